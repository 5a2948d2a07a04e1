livetea_layer(client
    SOURCES address.c client.c connection.c outgoing.c response.c tls.c
    BELOW base
    USES livetea_llhttp PkgConfig::CURL PkgConfig::SSL)
