livetea_layer(webhooks
    SOURCES delivery.c endpoints.c
    BELOW client store chat base)
