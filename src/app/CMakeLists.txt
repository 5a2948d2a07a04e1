livetea_layer(app SOURCES config_commands.c dispatch.c serve.c shared_command.c storage.c
    BELOW site api auth node setup export import offline config pages live web cli cluster store chat base)

# The ABI that the node's seccomp filter allows. With 0, the node runs without the filter.
set(abi 0)
if(CMAKE_SIZEOF_VOID_P EQUAL 8 AND CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$")
    string(TOUPPER AUDIT_ARCH_${CMAKE_SYSTEM_PROCESSOR} abi)
endif()
string(REGEX MATCH "-fsanitize=[a-z,]*(address|thread)" sanitizer
    "-fsanitize=${LIVETEA_SANITIZE} ${CMAKE_C_FLAGS}")
set_property(SOURCE config_commands.c PROPERTY COMPILE_DEFINITIONS
    OWN_ABI=${abi} IS_SANITIZED=$<BOOL:${sanitizer}>)

add_executable(livetea main.c program.c)
target_link_libraries(livetea PRIVATE livetea_app livetea_compiler)

if(LIVETEA_ARCH) # cmake/Static.cmake
    target_sources(livetea PRIVATE static.c)
    # For tests/e2e/operations/static.mjs: the same program as a node under qemu-user.
    add_executable(livetea_emulated EXCLUDE_FROM_ALL
        main.c program.c static.c ${CMAKE_SOURCE_DIR}/tests/lib/no_aio.c)
    target_link_libraries(livetea_emulated PRIVATE livetea_app livetea_compiler -Wl,--wrap=syscall)
endif()

# Writes the manual pages and completions: cmake/Install.cmake.
add_executable(livetea_manual manual.c manual_complete.c manual_options.c manual_pages.c program.c)
target_link_libraries(livetea_manual PRIVATE livetea_app livetea_compiler)
