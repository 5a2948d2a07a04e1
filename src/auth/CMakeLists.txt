livetea_layer(auth
    SOURCES audience.c authenticate.c cookie.c nonces.c origin.c proxy_login.c trusted_networks.c
    BELOW config pages live web store chat base)
