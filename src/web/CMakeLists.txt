# The built-in files are made by livetea_embed (src/tools) from assets/ and from npm packages.
set(ASSETS ${CMAKE_SOURCE_DIR}/assets)
set(BUILT ${CMAKE_CURRENT_BINARY_DIR})

# livetea_minify(NAME source...): joins our sources into the file NAME here (docs/decisions/0028).
# Scripts keep their global names. Styles only lose comments and blanks.
function(livetea_minify name)
    set(how --minify)
    if(name MATCHES "\\.css$")
        set(how --minify-whitespace --loader=css)
    endif()
    add_custom_command(
        OUTPUT ${BUILT}/${name}
        COMMAND ${CMAKE_COMMAND} -E cat ${ARGN} |
            ${ESBUILD} ${how} --charset=utf8 --log-level=warning > ${BUILT}/${name}
        DEPENDS ${ARGN}
        COMMENT "Minifying ${name}" VERBATIM)
endfunction()

# The classes, the connection, and then the scripts that use both.
file(GLOB CLASSES CONFIGURE_DEPENDS ${ASSETS}/*.js)
list(FILTER CLASSES EXCLUDE REGEX "/(account|app|start|sw|setup_[a-z]+)\\.js$")
set(SCRIPTS app setup_reading setup_messages setup_shell setup_choosers setup_files setup_installed
    setup_push start)
list(TRANSFORM SCRIPTS REPLACE "(.+)" "${ASSETS}/\\1.js")
livetea_minify(app.js ${CLASSES} ${SCRIPTS})
set(ACCOUNT_JS installed scaler account store push_device setup_settings)
list(TRANSFORM ACCOUNT_JS REPLACE "(.+)" "${ASSETS}/\\1.js")
livetea_minify(account.js ${ACCOUNT_JS})
livetea_minify(sw.js ${ASSETS}/sw.js)

file(GLOB STYLES CONFIGURE_DEPENDS ${ASSETS}/styles/*.css)
file(GLOB ICON_USERS CONFIGURE_DEPENDS ${ASSETS}/*.js ${CMAKE_SOURCE_DIR}/src/pages/*.c
    ${CMAKE_SOURCE_DIR}/src/pages/*.heex ${CMAKE_SOURCE_DIR}/src/site/*.heex)
set(ICONS_CSS ${CMAKE_CURRENT_BINARY_DIR}/icons.css)
add_custom_command(
    OUTPUT ${ICONS_CSS}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${ICONS_CSS} -DICONS=${lucide_icons}
        "-DUSERS=${ICON_USERS}" -P ${CMAKE_SOURCE_DIR}/cmake/Icons.cmake
    DEPENDS ${ICON_USERS} ${CMAKE_SOURCE_DIR}/cmake/Icons.cmake
    COMMENT "Collecting the icons" VERBATIM)
livetea_minify(livetea.css ${ASSETS}/livetea.css ${STYLES} ${ICONS_CSS})
livetea_minify(account.css ${ASSETS}/account.css)

set(ASSET_FILES
    phoenix.min.js=${phoenix_js}
    phoenix_live_view.min.js=${phoenix_live_view_js}
    app.js=${BUILT}/app.js
    livetea.css=${BUILT}/livetea.css
    account.css=${BUILT}/account.css
    account.js=${BUILT}/account.js
    sw.js=${BUILT}/sw.js
    favicon.svg=${ASSETS}/favicon.svg
    robots.txt=${ASSETS}/robots.txt)
macro(livetea_png name pixels shape)
    set(png ${CMAKE_CURRENT_BINARY_DIR}/${name}-${pixels}.png)
    add_custom_command(OUTPUT ${png} COMMAND livetea_icon ${png} ${pixels} ${shape}
        DEPENDS livetea_icon VERBATIM)
    list(APPEND ASSET_FILES ${name}-${pixels}.png=${png})
endmacro()
livetea_png(icon 192 rounded)
livetea_png(icon 512 rounded)
livetea_png(maskable 512 square)
livetea_png(apple 180 square)
livetea_png(badge 96 bare)
list(TRANSFORM ASSET_FILES REPLACE "^[^=]*=(.*)" "\\1" OUTPUT_VARIABLE ASSET_INPUTS)
add_custom_command(
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c
    COMMAND livetea_embed ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c ${ASSET_FILES}
    DEPENDS livetea_embed ${ASSET_INPUTS}
    COMMENT "Building the assets in" VERBATIM)
livetea_layer(web
    SOURCES ip_counts.c assets.c conn.c conn_http.c conn_limits.c conn_server.c conn_ws.c gzip.c http.c listener.c multipart.c out.c range.c router.c stream.c wheel.c ws.c ${CMAKE_CURRENT_BINARY_DIR}/assets_data.c
    BELOW base
    USES livetea_llhttp livetea_wslay PkgConfig::ZLIB)
