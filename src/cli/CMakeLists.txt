livetea_floor(cli
    SOURCES admin.c answer.c backup.c cli.c client.c connection.c export.c
        finish_upgrade.c hand_over.c history.c letter.c members.c new_file.c options.c programs.c
        search.c send.c standing.c status.c table.c tail.c tls.c wait.c webhooks.c
    BELOW client store chat base
    USES livetea_llhttp PkgConfig::SSL)
