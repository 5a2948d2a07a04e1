livetea_layer(config
    SOURCES admin.c config_show.c load.c load_checks.c load_file.c load_owner.c load_value.c
        secret.c settings.c
        files_mount.c reserves.c shared.c welcome.c
    BELOW push webhooks cluster store chat base)
