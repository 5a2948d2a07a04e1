livetea_layer(import
    SOURCES
        copies.c doubts.c emoji_command.c export.c fetch.c fetch_rules.c slack_emoji.c slack_get.c
        gather.c import_command.c known.c past.c past_rows.c people.c
        people_file.c records.c renumber.c replay.c report.c rooms.c spool.c table.c
        team.c texts.c titles.c unread.c uploads.c writer.c
    BELOW offline config cli client slack cluster projections store chat base
    USES PkgConfig::ZIP)
