livetea_layer(chat
    SOURCES
        apply.c chat.c command.c dedup.c event.c event_json.c execute.c form_ids.c ids.c kinds.c
        outcome.c permissions.c rate.c read_model.c rejections.c validate.c
        accounts/account.c accounts/account_body.c accounts/account_codec.c accounts/account_rules.c
        accounts/account_words.c accounts/accounts.c accounts/address_list.c accounts/bot_makers.c
        accounts/bots.c accounts/credentials.c accounts/grant.c accounts/items.c
        accounts/lookalike_counts.c accounts/mail_address.c accounts/mailed_links.c
        accounts/name_index.c accounts/notifications.c accounts/token.c
        files/file_names.c files/file_tokens.c files/files.c files/media.c
        markup/blocks.c markup/groups.c markup/links.c markup/names.c markup/people.c markup/spans.c
        markup/tables.c markup/url.c
        messages/changes.c messages/deletion_rules.c messages/deletions.c messages/fallback_names.c
        messages/invalidations.c messages/mentions.c messages/message_rules.c messages/poll.c
        messages/split.c messages/votes.c
        rescue/lost_part.c rescue/overruling.c rescue/rescue.c rescue/rescue_accounts.c
        rescue/rescue_kinds.c rescue/rescue_messages.c rescue/rescue_rooms.c
        rooms/bot_rooms.c rooms/catalog.c rooms/guest_isolation.c rooms/membership.c rooms/room.c
        rooms/room_access.c rooms/room_rules.c rooms/sections.c
        schedules/schedules.c schedules/send_job.c
        search/search.c search/search_bits.c search/search_match.c search/word_forms.c
    BELOW base
    USES PkgConfig::MSGPACK livetea_stemmer)
# A search looks at every message of the history: -O3 compares many bytes at once.
set_source_files_properties(search/search_match.c PROPERTIES
    COMPILE_OPTIONS "$<$<CONFIG:RelWithDebInfo>:-O3>")
