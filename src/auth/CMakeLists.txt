livetea_layer(auth
    SOURCES
        audience.c authenticate.c cookie.c guesses.c id_token.c nonces.c origin.c password.c
        provider.c proxy_login.c trusted_networks.c
    BELOW config client pages live web store chat base
    USES PkgConfig::SODIUM PkgConfig::CJOSE)
