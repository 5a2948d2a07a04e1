# Tests with real processes, sockets and disks, for Node's own test runner. They wait most of the
# time, so several can run at once. freePorts (tests/lib/cluster.mjs) gives each its own ports.
find_program(LIVETEA_NODE node)
if(NOT LIVETEA_NODE)
    message(FATAL_ERROR "The e2e tests need node. ${LIVETEA_SETUP}")
endif()

# Sanitizers make everything slower: clusters get longer timeouts, tests longer deadlines.
set(LIVETEA_SLOW 0)
if(LIVETEA_SANITIZE)
    set(LIVETEA_SLOW 1)
endif()

# livetea_e2e(NAME): tests/e2e/NAME.mjs with the program of this build. Tests have their own
# deadlines (tests/lib/wait.mjs). The timeout here is for tests that hang on much slower machines.
# Without --test, node runs the file itself and starts no second process.
function(livetea_e2e name)
    add_test(NAME e2e.${name}
        COMMAND ${LIVETEA_NODE} --test-reporter=spec ${CMAKE_CURRENT_SOURCE_DIR}/${name}.mjs)
    set_tests_properties(e2e.${name} PROPERTIES
        LABELS e2e
        TIMEOUT 1800
        COST 100 # before the unit tests, which are short
        ENVIRONMENT "LIVETEA_BIN=$<TARGET_FILE:livetea>;LIVETEA_SLOW=${LIVETEA_SLOW}")
endfunction()

livetea_e2e(checkers)
livetea_e2e(conformance)
livetea_e2e(http)
livetea_e2e(api)
livetea_e2e(search)
livetea_e2e(hooks)
livetea_e2e(alert_storm)
livetea_e2e(access)
livetea_e2e(receivers)
livetea_e2e(bots)
livetea_e2e(api_changes)
livetea_e2e(plain_pages)
livetea_e2e(commands)
livetea_e2e(proxies)
livetea_e2e(watching)
livetea_e2e(admin)
livetea_e2e(signed)
livetea_e2e(programs)
livetea_e2e(openapi)
livetea_e2e(attacks)
livetea_e2e(limits)
livetea_e2e(smuggling)
livetea_e2e(cluster_port)
livetea_e2e(relay)
livetea_e2e(ws_cases)
set_property(TEST e2e.ws_cases APPEND PROPERTY ENVIRONMENT "LIVETEA_ECHO_SERVER=$<TARGET_FILE:echo_server>")
livetea_e2e(failover)
livetea_e2e(promises)
livetea_e2e(first_start)
livetea_e2e(restart)
livetea_e2e(damage)
livetea_e2e(backup)
livetea_e2e(old_copy)
livetea_e2e(unwell)
livetea_e2e(gap)
livetea_e2e(backfill)
livetea_e2e(positions)
livetea_e2e(upgrade)
livetea_e2e(accounts)
livetea_e2e(team_api)
livetea_e2e(team_switch)
livetea_e2e(rooms_api)
livetea_e2e(threads_api)
livetea_e2e(files_api)
livetea_e2e(files_cli)
livetea_e2e(files_cluster)
livetea_e2e(push)
livetea_e2e(push_cluster)
livetea_e2e(slack_api)
livetea_e2e(slack_claim)
livetea_e2e(slack_import)
livetea_e2e(slack_move)
livetea_e2e(moderation)
livetea_e2e(history)
livetea_e2e(erased)
livetea_e2e(deleting)
livetea_e2e(rolling)
livetea_e2e(members)
livetea_e2e(containers)
livetea_e2e(package)
livetea_e2e(install) # skipped where there are no namespaces
livetea_e2e(disk_full) # skipped where nothing can be mounted
livetea_e2e(join_token)
livetea_e2e(by_hand) # skipped where there are no namespaces
livetea_e2e(compose) # skipped where there are no namespaces
livetea_e2e(setup) # skipped where there are no namespaces
livetea_e2e(guide) # skipped where there are no namespaces

# These install the Debian package, which is made once for all.
set(packed ${CMAKE_CURRENT_BINARY_DIR}/packed)
add_test(NAME e2e.pack
    COMMAND sh -c [[rm -rf "$0" && cpack -B "$0"]] ${packed} WORKING_DIRECTORY ${CMAKE_BINARY_DIR})
set_tests_properties(e2e.pack PROPERTIES LABELS e2e FIXTURES_SETUP packed COST 2000)
foreach(name by_hand guide install setup slack_move)
    set_tests_properties(e2e.${name} PROPERTIES FIXTURES_REQUIRED packed)
    set_property(TEST e2e.${name} APPEND PROPERTY ENVIRONMENT LIVETEA_PACKED=${packed})
endforeach()

# In a browser, with the stock clients (tests/lib/browser.mjs); the longest first. These need much
# CPU time. The locks let only a few run at once, so that they overlap with the tests that wait.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
set(lane 0)
foreach(name three_nodes outbox browser actions places choosers threads uploads files_shown changes missed look shell
        old_pages login reading accessible team sidebar essentials people markup habits heartbeat oidc
        installed push_browser bot_marks instant page_weight)
    livetea_e2e(${name})
    math(EXPR lane "(${lane} + 1) % (${cores} + 1)")
    set_tests_properties(e2e.${name} PROPERTIES RESOURCE_LOCK browser_${lane} COST 300)
endforeach()

# Start the longest tests first, so that none runs alone at the end.
set_tests_properties(e2e.guide e2e.by_hand e2e.setup e2e.members e2e.admin e2e.restart e2e.damage e2e.disk_full PROPERTIES COST 200)
# These mostly wait, so they run beside the browsers.
set_tests_properties(e2e.attacks e2e.gap e2e.push e2e.receivers e2e.watching PROPERTIES COST 250)
# Only one cluster can have the fixtures' addresses. Without the lock, these would wait for each
# other while the cores are idle.
set_tests_properties(e2e.accounts e2e.backup e2e.deleting e2e.erased e2e.moderation e2e.team_switch e2e.upgrade
    PROPERTIES RESOURCE_LOCK fixtures COST 260)
# scripts/test runs this only with --all, or by its label.
set_tests_properties(e2e.heartbeat PROPERTIES LABELS long)

# bad_clients.mjs compares times, so it needs a release build and no other load. Run it by hand:
#   LIVETEA_BIN=build/release/src/app/livetea node --test tests/e2e/bad_clients.mjs
livetea_e2e(hidden_room)
