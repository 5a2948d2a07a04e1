livetea_floor(cluster
    SOURCES
        # a node, from the top down
        node.c node_status.c node_raft.c node_change_request.c node_change.c node_programs.c
        node_join.c node_beats.c node_form.c node_old_copy.c node_members.c node_gap.c
        node_disk.c node_wipe.c node_commands.c node_problems.c node_leader.c node_append.c
        node_clocks.c node_reads.c node_rivals.c node_raft_io.c node_state.c
        # its decisions, without raft or libuv
        backfill.c barrier.c beat.c change.c form.c formats.c forward.c manifest.c membership.c
        outlook.c peers.c presence.c propose.c reads_exchange.c unreached.c wall_clock.c watchdog.c
        witness.c
        # raft
        guard.c guard_disk.c guard_messages.c guard_policy.c guard_prompt.c machine.c
        null_transport.c raft_wire.c scan.c
        # links to other nodes, and reads for them
        backfill_read.c link.c mesh.c rpc.c seal.c transport.c
    BELOW store chat base
    USES PkgConfig::RAFT PkgConfig::CRYPTO m)
