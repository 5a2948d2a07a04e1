livetea_layer(site SOURCES forms.c search.c site.c upgrade.c
    BELOW api auth node pages live web chat base)
