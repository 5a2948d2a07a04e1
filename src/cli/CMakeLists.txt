livetea_layer(cli
    SOURCES
        accounts.c admin.c backup.c bearer.c bots.c cli.c deleting.c diagnosis.c export.c
        finish_upgrade.c hand_over.c history.c members.c new_file.c search.c send.c status.c table.c tail.c
        webhooks.c write_request.c
    BELOW client store chat base)
