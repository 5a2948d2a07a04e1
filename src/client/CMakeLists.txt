livetea_floor(client
    SOURCES address.c outgoing.c
    BELOW base
    USES PkgConfig::CURL)
