livetea_layer(live
    SOURCES channel.c directory.c file_tokens.c kept.c live.c pubsub.c reactors.c render.c
        say.c token.c
    BELOW chat base emoji_list)
# Every join reply contains the client's version.
target_compile_definitions(livetea_live PRIVATE LIVETEA_CLIENT_VERSION="${LIVETEA_CLIENT_VERSION}")
