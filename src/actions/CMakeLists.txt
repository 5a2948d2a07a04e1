livetea_layer(actions
    SOURCES deleting.c entering.c following.c managing.c notifications.c own.c room_actions.c task.c
    BELOW config push store chat base)
