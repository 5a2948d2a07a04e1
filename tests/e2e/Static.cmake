# The static program. Only the release run builds it for the other processor, too.
if(CMAKE_HOST_SYSTEM_PROCESSOR STREQUAL aarch64)
    set(native arm64)
    set(foreign amd64)
else()
    set(native amd64)
    set(foreign arm64)
endif()
set(static ${CMAKE_SOURCE_DIR}/build/static)
add_test(NAME e2e.pack_static WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND sh -ec
    "rm -rf $0/package
    [ \"$LIVETEA_RELEASE\" = 1 ] || [ \"$LIVETEA_ALL\" = 1 ] ||
        exec scripts/package --static --arch ${native} $0/package
    scripts/package --static $0/package
    cmake --build $0/${foreign}/program --target livetea_emulated" build/static)
set_tests_properties(e2e.pack_static PROPERTIES
    LABELS e2e FIXTURES_SETUP static PROCESSORS ${cores} TIMEOUT 3600 COST 3000)
livetea_tier(system e2e.pack_static)

# The end-to-end files of the core tier run again with it. Tests that need LD_PRELOAD skip.
get_property(tests DIRECTORY PROPERTY TESTS)
foreach(test ${tests})
    get_property(tier TEST ${test} PROPERTY LIVETEA_TIER)
    if(NOT tier STREQUAL core)
        continue()
    endif()
    string(REPLACE e2e. "" name ${test})
    get_property(file TEST ${test} PROPERTY LIVETEA_SOURCE)
    add_test(NAME e2e.static.${name} COMMAND ${node_in_session} --test-reporter=spec ${file})
    foreach(property TIMEOUT COST RESOURCE_LOCK ENVIRONMENT)
        get_property(value TEST ${test} PROPERTY ${property})
        list(TRANSFORM value REPLACE "^LIVETEA_BIN=.*"
            LIVETEA_BIN=${static}/package/livetea-${PROJECT_VERSION}-linux-${native})
        set_property(TEST e2e.static.${name} PROPERTY ${property} ${value})
    endforeach()
    set_property(TEST e2e.static.${name} APPEND PROPERTY ENVIRONMENT LIVETEA_STATIC=1)
    set_tests_properties(e2e.static.${name} PROPERTIES LABELS "e2e;static" FIXTURES_REQUIRED static)
    if(NOT name MATCHES "^(failover|commands|conversation)$")
        livetea_only_in_release(e2e.static.${name})
    endif()
    livetea_tier(system e2e.static.${name})
endforeach()

foreach(name static static_setup static_demo)
    livetea_e2e(${name} system)
    set_tests_properties(e2e.${name} PROPERTIES FIXTURES_REQUIRED static)
endforeach()
livetea_e2e(static_chroot long)
