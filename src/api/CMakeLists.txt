livetea_layer(api
    SOURCES
        access.c admin_api.c admin_check.c api.c audience.c backup_api.c bots_api.c context.c
        cookie.c events.c forms.c message.c messages.c metrics.c monitoring.c nonces.c origin.c
        parameters.c proxy_login.c rejection.c rooms.c routes.c search.c send.c site.c slack.c
        slack_body.c slack_text.c slack_webhook.c status.c trusted_networks.c upgrade.c
        webhooks_api.c
    BELOW node config pages live web cluster store chat base)
