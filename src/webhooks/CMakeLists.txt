livetea_floor(webhooks
    SOURCES delivery.c endpoints.c
    BELOW client store chat base)
