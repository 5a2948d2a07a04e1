livetea_layer(api
    SOURCES
        access.c admin_api.c backup_api.c bots_api.c context.c events.c input.c message.c
        messages.c metrics.c monitoring.c parameters.c rejection.c rooms.c routes.c search.c send.c
        slack_body.c slack_webhook.c status.c webhooks_api.c
        accounts/deleting.c accounts/entering.c accounts/lists.c accounts/managing.c
        accounts/notifications.c accounts/own.c accounts/room_actions.c accounts/routes.c
        accounts/services.c accounts/task.c
        files/download.c files/find.c files/piece_pool.c files/upload.c
        files/upload_routes.c
        slack/arguments.c slack/call.c slack/channel.c slack/files.c slack/messages.c
        slack/methods.c slack/post.c slack/token.c
    BELOW auth node config push slack pages live web cluster store chat base)
