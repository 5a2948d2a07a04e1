livetea_layer(site
    SOURCES
        admin.c app_manifest.c cookies.c form_page.c forms.c oidc.c room_settings.c rooms.c
        security.c settings.c sign_in.c site.c upgrade.c
    BELOW api auth node pages live web store chat base
    USES PkgConfig::QRENCODE)
livetea_template(livetea_site admin.heex room_settings.heex security.heex settings.heex sign_in.heex)
