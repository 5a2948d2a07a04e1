# Simulated clusters of real nodes, and single nodes on the real raft_uv.

# Functions that replace a library's, and those that cmocka calls, seldom use all their parameters.
# Link this after livetea_compiler: for clang the last option counts.
add_library(livetea_callbacks INTERFACE)
target_compile_options(livetea_callbacks INTERFACE -Wno-unused-parameter)

function(livetea_sim_test name)
    add_executable(test_${name} test_${name}.c ${ARGN})
    target_link_libraries(test_${name} PRIVATE livetea_compiler livetea_callbacks
        PkgConfig::RAFT PkgConfig::CMOCKA)
    add_test(NAME sim.${name} COMMAND test_${name})
    set_tests_properties(sim.${name} PROPERTIES LABELS sim TIMEOUT 900)
endfunction()

foreach(name cut raft_files)
    livetea_sim_test(${name})
    target_link_libraries(test_${name} PRIVATE livetea_cluster)
endforeach()

livetea_sim_test(checker checker.c checker_accounts.c checker_changes.c checker_rooms.c)
target_link_libraries(test_checker PRIVATE livetea_base)

# What both simulations share: the oracle for unread counts, and the tour through all kinds.
add_library(livetea_oracle STATIC checker_counts.c checker_states.c kind_counts.c oracle.c
    oracle_guests.c oracle_later.c oracle_rules.c tour.c)
target_link_libraries(livetea_oracle PUBLIC livetea_projections
    PRIVATE livetea_declared livetea_compiler)

# The light simulation, which runs many more seeds.
livetea_sim_test(counts company.c replicas.c schedule.c summaries.c)
target_link_libraries(test_counts PRIVATE livetea_oracle)

# The simulation. It replaces libuv, raft_uv and base/mem.h, and these functions.
add_library(livetea_simulation OBJECT ../lib/faulty_io.c
    ../../src/offline/bin.c ../../src/offline/fresh_dir.c
    checker.c checker_accounts.c checker_changes.c checker_files.c checker_rooms.c commands.c
    computer.c computer_counts.c computer_files.c bad_events.c data_faults.c healings.c ledger.c
    dates.c directory.c disk_log.c faults.c file_disk.c file_faults.c forming.c
    lines.c loop.c names.c network.c nodes.c operator.c pages.c process.c raft_disk.c restoring.c
    remains.c rooms.c run.c schedule.c simulation.c sockets.c team.c tourist.c twins.c uploads.c
    old_data.c rescues.c users.c waits.c)
target_include_directories(livetea_simulation PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(livetea_simulation PUBLIC livetea_cluster livetea_oracle livetea_compiler
    livetea_callbacks PkgConfig::RAFT PkgConfig::CRYPTO PkgConfig::CMOCKA)
foreach(function
        clock_ns clock_ms clock_wall_ms crypto_random log_enabled log_line # process.c
        clock_boot_ms
        EVP_CIPHER_CTX_new EVP_CIPHER_CTX_free
        getaddrinfo log_check_forget_beginning                             # names.c, raft_disk.c
        write ftruncate fsync unlink link mkdir statvfs file_list nftw     # file_disk.c
        log_check_entries                                                  # raft_disk.c
        data_dir_check_same
        rescue_file_add                                                    # rescues.c
        change_allowed                                                     # checker_files.c
        node_looks_for_cluster                                             # restoring.c
        fallocate formats_common node_migrate propose_pump)                # computer.c
    target_link_options(livetea_simulation PUBLIC -Wl,--wrap=${function})
endforeach()
foreach(name simulation mutations scenarios marker_sync members nodes unfit first_start troubles
        copies images stand_bys leading failover messages disk_errors rivals upgrade file_copies
        ledger excuses twins pulse returning)
    livetea_sim_test(${name})
    target_link_libraries(test_${name} PRIVATE livetea_simulation)
endforeach()
livetea_sim_test(bad_events)
target_link_libraries(test_bad_events PRIVATE livetea_simulation)
livetea_sim_test(status)
target_link_libraries(test_status PRIVATE livetea_simulation)
livetea_sim_test(replacing)
target_link_libraries(test_replacing PRIVATE livetea_simulation)
livetea_sim_test(schedules)
target_link_libraries(test_schedules PRIVATE livetea_simulation)
target_link_options(test_schedules PRIVATE
    -Wl,--wrap=users_answered,--wrap=users_asks_again,--wrap=users_line,--wrap=users_tell_readers)
target_link_options(test_scenarios PRIVATE
    -Wl,--wrap=guard_send_commit,--wrap=raft_set_max_inflight_entries)
target_link_options(test_troubles PRIVATE
    -Wl,--wrap=transport_open,--wrap=transport_close,--wrap=raft_codec_encode)

# Some seeds for every change; scripts/soak runs more.
add_executable(soak soak.c)
target_link_libraries(soak PRIVATE livetea_simulation)
foreach(half 0 1)
    math(EXPR from "1 + 25 * ${half}")
    add_test(NAME sim.soak_${half} COMMAND soak --from ${from} --seeds 25)
    set_tests_properties(sim.soak_${half} PROPERTIES LABELS sim TIMEOUT 900)
endforeach()

# Seeds that once failed. A change of the simulation's random draws changes their course, so they
# count only as further seeds. The test of a fault is a scenario.
foreach(further 1383 9302 10720 12870 14665 15480 17004 17600 19759 29226 31155 32281 34246 46438
        12864 18384 68235 501962 509800 514332 518073 518672)
    add_test(NAME sim.further_${further} COMMAND soak --seed ${further})
    set_tests_properties(sim.further_${further} PROPERTIES LABELS sim TIMEOUT 900)
    livetea_tier(nodes sim.further_${further})
    livetea_only_in_release(sim.further_${further})
endforeach()

# Too long for core.
livetea_tier(nodes sim.mutations sim.copies sim.images sim.counts sim.replacing sim.soak_1)
livetea_label_tests()
