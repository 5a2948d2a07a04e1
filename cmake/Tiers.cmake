# The tiers of the tests (tests/README.md). Each test has its tier as a label, beside its kind.
option(LIVETEA_NO_SKIPS "A test that this machine cannot run fails" OFF)

# Builds only what the core tier runs.
add_custom_target(core_programs)
add_dependencies(core_programs livetea)

# livetea_tier(TIER test...): for tests of the current directory.
function(livetea_tier tier)
    if(NOT tier MATCHES "^(core|nodes|browser|system|long)$")
        message(FATAL_ERROR "${ARGN}: the tier must be core, nodes, browser, system or long")
    endif()
    set_tests_properties(${ARGN} PROPERTIES LIVETEA_TIER ${tier})
endfunction()

# livetea_only_in_release(test...): repetitions that the ordinary run of CI leaves out.
function(livetea_only_in_release)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS release)
endfunction()

# Call this at the end of each directory with tests. Those without a tier are in core.
function(livetea_label_tests)
    get_property(tests DIRECTORY PROPERTY TESTS)
    foreach(test ${tests})
        get_property(tier TEST ${test} PROPERTY LIVETEA_TIER)
        if(NOT tier)
            set(tier core)
        endif()
        if(tier STREQUAL long) # no other label selects these
            set_property(TEST ${test} PROPERTY LABELS long)
        else()
            set_property(TEST ${test} APPEND PROPERTY LABELS ${tier})
            # These tests reach only their own servers, which an office's proxy cannot.
            foreach(name http_proxy https_proxy all_proxy no_proxy)
                string(TOUPPER ${name} upper)
                set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT_MODIFICATION
                    ${name}=unset: ${upper}=unset:)
            endforeach()
        endif()

        # cmocka prints the first pattern, tests/lib/skips.mjs the others. Chaos exits with 77.
        if(LIVETEA_NO_SKIPS)
            set_property(TEST ${test} PROPERTY FAIL_REGULAR_EXPRESSION
                "  SKIPPED " "cannot run here: " "this file ran no test")
        else()
            set_tests_properties(${test} PROPERTIES
                SKIP_RETURN_CODE 77 SKIP_REGULAR_EXPRESSION "this file ran no test")
        endif()

        if(tier STREQUAL core)
            string(REGEX REPLACE "^[a-z0-9]+[.]" "" name ${test})
            foreach(program test_${name} fuzz_${name} golden_live soak)
                if(TARGET ${program})
                    add_dependencies(core_programs ${program})
                endif()
            endforeach()
            get_property(script TEST ${test} PROPERTY LIVETEA_SOURCE)
            file(GLOB source test_${name}.c)
            set_property(GLOBAL APPEND PROPERTY LIVETEA_CORE_SOURCES ${script} ${source})
        endif()
    endforeach()
endfunction()

# Fails unless each promise of docs/reliability.md is in the title of a test in core.
function(livetea_check_promises)
    get_property(sources GLOBAL PROPERTY LIVETEA_CORE_SOURCES)
    set(titles "")
    foreach(source ${sources})
        file(READ ${source} text)
        string(REGEX MATCHALL "(PROMISE|PROMISE_WITH|test)[(][ \n]*[\"'`]P[P0-9 ]+" found "${text}")
        list(APPEND titles ${found})
    endforeach()
    file(READ ${CMAKE_SOURCE_DIR}/docs/reliability.md text)
    string(REGEX MATCHALL "P[0-9]+" promises "${text}")
    foreach(promise ${promises})
        if(NOT "${titles};" MATCHES "${promise}[ ;]")
            message(FATAL_ERROR "The promise ${promise} has no test in the core tier")
        endif()
    endforeach()
endfunction()
