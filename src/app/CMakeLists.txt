livetea_layer(app SOURCES config_commands.c dispatch.c serve.c shared_command.c storage.c
    BELOW site api auth node setup import offline config pages live web cli cluster store chat base)

add_executable(livetea main.c program.c)
target_link_libraries(livetea PRIVATE livetea_app livetea_compiler)

if(LIVETEA_ARCH) # cmake/Static.cmake
    target_sources(livetea PRIVATE static.c)
    # For tests/e2e/static.mjs: the same program as a node under qemu-user.
    add_executable(livetea_emulated EXCLUDE_FROM_ALL
        main.c program.c static.c ${CMAKE_SOURCE_DIR}/tests/lib/no_aio.c)
    target_link_libraries(livetea_emulated PRIVATE livetea_app livetea_compiler -Wl,--wrap=syscall)
endif()

# Writes the manual pages and completions: cmake/Install.cmake.
add_executable(livetea_manual manual.c manual_complete.c manual_options.c manual_pages.c program.c)
target_link_libraries(livetea_manual PRIVATE livetea_app livetea_compiler)
