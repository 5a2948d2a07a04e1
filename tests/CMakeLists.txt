pkg_check_modules(CMOCKA IMPORTED_TARGET cmocka)
if(NOT CMOCKA_FOUND)
    message(FATAL_ERROR "The tests need cmocka. ${LIVETEA_SETUP} (or -DLIVETEA_TESTS=OFF)")
endif()

include(Tiers)
include_directories(lib) # promise.h
add_subdirectory(lib)
add_subdirectory(unit)
foreach(label golden sim e2e chaos bench fuzz)
    add_subdirectory(${label})
endforeach()
livetea_check_promises()

# A file that is not registered would never run. The thread sanitizer's build leaves some out.
file(GLOB files CONFIGURE_DEPENDS unit/test_*.c sim/test_*.c fuzz/fuzz_*.c)
foreach(file ${files})
    cmake_path(GET file STEM name)
    if(NOT TARGET ${name} AND NOT LIVETEA_SANITIZE MATCHES "thread")
        message(FATAL_ERROR "${file} needs a line in the CMakeLists.txt beside it")
    endif()
endforeach()

# The first report ends its process, so that the test fails.
if(LIVETEA_SANITIZE MATCHES "thread")
    file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/tsan.cmake
        "if(NOT DEFINED ENV{TSAN_OPTIONS})\n"
        "set(ENV{TSAN_OPTIONS} \"suppressions='${CMAKE_CURRENT_SOURCE_DIR}/tsan.supp' halt_on_error=1\")\n"
        "endif()\n")
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/tsan.cmake)
endif()
