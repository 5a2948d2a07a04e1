livetea_floor(node
    SOURCES background.c commands.c disk_space.c domain_thread.c event_waits.c fatal.c
        health.c loop_delay.c mentions.c newest_stored.c notices.c older.c
        overview_make.c readers.c readiness.c reads_keeper.c report.c report_make.c
        room_changes.c room_lists.c rooms.c stats.c store_thread.c
        tails.c viewer_commands.c viewers.c web_mail.c web_thread.c
    BELOW config webhooks pages live web cluster store chat base)
