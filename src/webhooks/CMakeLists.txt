livetea_layer(webhooks
    SOURCES delivery.c endpoints.c webhook_id.c
    BELOW client store chat base)
