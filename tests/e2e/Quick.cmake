# The files that use a program without sanitizers in the ordinary run of whole tiers. scripts/test
# sets the option, and tests/README.md says which files belong here.
option(LIVETEA_QUICK_NODES "Some end-to-end files use the program of the preset plain" OFF)
if(NOT LIVETEA_QUICK_NODES)
    return()
endif()

set(quick_build ${CMAKE_SOURCE_DIR}/build/plain)
add_test(NAME e2e.quick_build WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND sh -ec
    "cmake --preset plain >/dev/null
    scripts/build plain livetea
    scripts/build plain livetea_manuals")
set_tests_properties(e2e.quick_build PROPERTIES
    LABELS e2e FIXTURES_SETUP quick_build TIMEOUT 3600 COST 4000)
livetea_tier(nodes e2e.quick_build)

function(livetea_quick)
    foreach(name ${ARGN})
        get_property(variables TEST e2e.${name} PROPERTY ENVIRONMENT)
        list(TRANSFORM variables REPLACE "^LIVETEA_BIN=.*"
            LIVETEA_BIN=${quick_build}/src/app/livetea)
        set_property(TEST e2e.${name} PROPERTY ENVIRONMENT ${variables})
        set_property(TEST e2e.${name} APPEND PROPERTY FIXTURES_REQUIRED quick_build)
    endforeach()
endfunction()

# These are about the page's scripts and looks.
livetea_quick(accessible early_display essentials expected file_cache first_keys habits installed
    languages look lost_requests meaning media missed_messages moved_pages moving offline
    open_for_long other_scripts outbox own_menu page_work paste phone_layout picker push_browser
    reading reading_place reloading room_change script_words senders shell time_zones
    typing unread_in_sight webkit double_clicks)
# These follow the manual, with many commands and starts.
livetea_quick(access backup_restic by_hand compose demo green guide kubernetes login sample_team
    slack_move staging tutorial watching year)
# These are about other releases.
livetea_quick(old_pages upgrade_roles upgrade_team)
# These repeat ordinary requests, mostly as a load or to make a large history.
livetea_quick(admin conformance disk_full later_cluster members missed_failover openapi restart
    planned_stops rolling unwell years)
