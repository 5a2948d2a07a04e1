livetea_layer(offline
    SOURCES backup_reader.c data_commands.c data_files.c fresh_dir.c import_command.c progress.c recover_command.c restore_command.c verify_command.c
        bin.c backup_mending.c later_histories.c old_history.c repeat_access.c
        repeat_deletions.c repeating.c
    BELOW config cli cluster projections store chat base)
