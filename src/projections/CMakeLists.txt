livetea_layer(projections
    SOURCES checkpoint.c inbox.c lines.c mentions.c projections.c replay.c rooms.c summary.c
        table.c threads.c
    BELOW store chat base)
