# The built-in files are made by livetea_embed (src/tools) from assets/ and the two stock clients.
set(SCRIPTS store outbox box early log reading missed notices days links rooms people times ask lines copy actions describe app)
list(TRANSFORM SCRIPTS REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/assets/\\1.js")
list(JOIN SCRIPTS "+" APP_JS)
set(ASSET_FILES
    phoenix.min.js=${phoenix_js}
    phoenix_live_view.min.js=${phoenix_live_view_js}
    app.js=${APP_JS}
    livetea.css=${CMAKE_SOURCE_DIR}/assets/livetea.css
    account.css=${CMAKE_SOURCE_DIR}/assets/account.css
    account.js=${CMAKE_SOURCE_DIR}/assets/account.js
    favicon.svg=${CMAKE_SOURCE_DIR}/assets/favicon.svg
    robots.txt=${CMAKE_SOURCE_DIR}/assets/robots.txt)
set(ASSET_INPUTS)
foreach(asset ${ASSET_FILES})
    string(REGEX REPLACE "^[^=]*=" "" inputs ${asset})
    string(REPLACE "+" ";" inputs ${inputs})
    list(APPEND ASSET_INPUTS ${inputs})
endforeach()
add_custom_command(
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c
    COMMAND livetea_embed ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c ${ASSET_FILES}
    DEPENDS livetea_embed ${ASSET_INPUTS}
    COMMENT "Building the assets in" VERBATIM)
livetea_layer(web
    SOURCES ip_counts.c assets.c conn.c conn_http.c conn_server.c conn_ws.c http.c listener.c out.c router.c wheel.c ws.c ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c
    BELOW base
    USES livetea_llhttp livetea_wslay)
