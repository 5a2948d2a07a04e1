livetea_floor(api
    SOURCES access.c addressee.c admin_api.c admin_check.c api.c backup_api.c events.c
        exchange.c forms.c inside.c login.c message.c messages.c metrics.c monitoring.c nonces.c
        origin.c parameters.c programs_api.c refusal.c rooms.c routes.c search.c send.c site.c slack.c
        slack_body.c slack_hook.c slack_text.c status.c upgrade.c webhooks_api.c who.c
    BELOW node config pages live web cluster store chat base)
