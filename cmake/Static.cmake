# The toolchain of the static program and its libraries: scripts/package --static.
# LIVETEA_ARCH is amd64 or arm64. scripts/static-libraries fills the sysroot.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES LIVETEA_ARCH)
string(REPLACE amd64 x86_64 processor ${LIVETEA_ARCH})
string(REPLACE arm64 aarch64 processor ${processor})
set(triplet ${processor}-linux-gnu)

set(CMAKE_C_COMPILER ${triplet}-gcc)
if(NOT processor STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
    set(CMAKE_SYSTEM_NAME Linux)
    set(CMAKE_SYSTEM_PROCESSOR ${processor})
    set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${processor}) # for src/tools
endif()

get_filename_component(CMAKE_SYSROOT ${CMAKE_CURRENT_LIST_DIR}/../build/static/${LIVETEA_ARCH}/root ABSOLUTE)
set(CMAKE_LIBRARY_ARCHITECTURE ${triplet})
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
    set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_PATH} "")
unset(ENV{PKG_CONFIG_SYSROOT_DIR}) # pkgconf splits it at spaces, and CMake searches the sysroot
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/${triplet}/pkgconfig:${CMAKE_SYSROOT}/usr/lib/pkgconfig)

# Debian's cross compilers prefer their own C library, which gets no security updates.
set(CMAKE_C_FLAGS_INIT "-B\"${CMAKE_SYSROOT}/usr/lib/${triplet}\" \
-isystem \"${CMAKE_SYSROOT}/usr/include/${triplet}\" -isystem \"${CMAKE_SYSROOT}/usr/include\"")
set(CMAKE_C_FLAGS_RELWITHDEBINFO -O2 CACHE STRING "The file is stripped, so it needs no -g")
set(CMAKE_EXE_LINKER_FLAGS_INIT -static-pie)
# These end each link: what the archives need from each other, and the option that must follow
# CMake's own -pie.
set(CMAKE_C_STANDARD_LIBRARIES
    "-lssl -lcrypto -ljansson -luv -llz4 -lz -lbrotlicommon -lm -static-pie" CACHE STRING "")
