# Live Tea: one program, built layer by layer. Each layer is a static library that links the
# layers below it and nothing else (docs/architecture.md), so code that calls upwards does not link.
cmake_minimum_required(VERSION 3.25)
project(livetea VERSION 0.2.0 LANGUAGES C)

# Without a build type CMake compiles without optimisation, and says nothing.
get_property(is_multi_config GLOBAL PROPERTY GENERATOR_IS_MULTI_CONFIG)
if(NOT is_multi_config AND NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo, ..." FORCE)
endif()

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)

option(LIVETEA_WERROR "Warnings are errors" OFF)
option(LIVETEA_FUZZ "Build the fuzz targets (clang only)" OFF)
option(LIVETEA_TESTS "Build the tests" ON)
set(LIVETEA_SANITIZE "" CACHE STRING "Sanitizers, as given to -fsanitize=")

include(Dependencies)
include(Compiler)
include(Layers)

add_subdirectory(src/tools)
add_subdirectory(src/base)
add_subdirectory(src/chat)
add_subdirectory(src/store)
add_subdirectory(cluster)
add_subdirectory(src/web)
add_subdirectory(src/live)
add_subdirectory(src/pages)
add_subdirectory(src/client)
add_subdirectory(src/cli)
add_subdirectory(src/webhooks)
add_subdirectory(src/config)
add_subdirectory(src/offline)
add_subdirectory(src/node)
add_subdirectory(src/api)
add_subdirectory(src/app)
include(Install)

if(LIVETEA_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
