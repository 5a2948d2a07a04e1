livetea_layer(chat
    SOURCES kinds.c ids.c command.c event.c event_json.c dedup.c rate.c bots.c chat.c changes.c removals.c search.c read_model.c
        split.c account.c account_body.c account_codec.c account_rules.c accounts.c
        credentials.c permissions.c room.c room_access.c room_rules.c catalog.c
        membership.c mentions.c deletions.c
    BELOW base
    USES PkgConfig::MSGPACK)
# A search looks at every message of the history: -O3 compares many bytes at once.
set_source_files_properties(search.c PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:RelWithDebInfo>:-O3>")
