livetea_layer(live
    SOURCES channel.c live.c params.c pubsub.c reactors.c render.c say.c token.c
    BELOW chat base)
# Every join reply contains the client's version.
target_compile_definitions(livetea_live PRIVATE LIVETEA_CLIENT_VERSION="${LIVETEA_CLIENT_VERSION}")
