# Faults of real processes, networks and disks: the checker, then short runs. scripts/chaos does
# long ones.
add_executable(power_loss power_loss.c)
target_link_libraries(power_loss PRIVATE livetea_compiler)

add_test(NAME chaos.checker
    COMMAND ${LIVETEA_NODE} --test --test-reporter=spec ${CMAKE_CURRENT_SOURCE_DIR}/checker.test.mjs)
set_tests_properties(chaos.checker PROPERTIES LABELS unit TIMEOUT 240)

# Runs each fault once, but does not judge times, because other tests run too. Without namespaces
# the first is skipped. The second needs none, and repeats some faults in scripts/test --all. They
# wait most of the time, so they start first, one after another.
function(livetea_chaos name)
    add_test(NAME chaos.${name}
        COMMAND ${CMAKE_SOURCE_DIR}/scripts/chaos --built --short ${ARGN})
    set_tests_properties(chaos.${name} PROPERTIES
        LABELS chaos
        TIMEOUT 1800
        COST 1000
        RESOURCE_LOCK calm
        ENVIRONMENT "LIVETEA_BIN=$<TARGET_FILE:livetea>;LIVETEA_POWER_LOSS=$<TARGET_FILE:power_loss>;LIVETEA_SLOW=1;LIVETEA_RATE=50;LIVETEA_SANITIZERS=${LIVETEA_SANITIZE}")
endfunction()
livetea_chaos(short --strict)
livetea_chaos(loopback --loopback --faults kill_one,kill_majority,stop_one,pause_one)
livetea_tier(system chaos.short)
livetea_tier(long chaos.loopback)

# A sample of the table that scripts/damage prints.
add_test(NAME chaos.damage
    COMMAND ${CMAKE_SOURCE_DIR}/scripts/damage --jobs 1
        --only "VERSION bad bit|open segment cut short|data.mdb old copy")
set_tests_properties(chaos.damage PROPERTIES
    LABELS chaos
    TIMEOUT 900
    ENVIRONMENT "LIVETEA_BIN=$<TARGET_FILE:livetea>;LIVETEA_SLOW=1")
livetea_tier(nodes chaos.damage)

livetea_label_tests()
