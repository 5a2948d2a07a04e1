livetea_layer(auth
    SOURCES
        audience.c authenticate.c cookie.c guesses.c id_token.c nonces.c origin.c password.c
        provider.c proxy_login.c trusted_networks.c
    BELOW config client pages live web store chat base
    USES PkgConfig::SODIUM PkgConfig::CJOSE)

set(passwords_h ${CMAKE_CURRENT_BINARY_DIR}/common_passwords.h)
add_custom_command(OUTPUT ${passwords_h}
    COMMAND ${CMAKE_COMMAND} -DINPUT=${passwords_json} -DOUTPUT=${passwords_h}
        -P ${CMAKE_SOURCE_DIR}/cmake/Passwords.cmake
    DEPENDS ${passwords_json} ${CMAKE_SOURCE_DIR}/cmake/Passwords.cmake VERBATIM)
target_sources(livetea_auth PRIVATE ${passwords_h})
target_include_directories(livetea_auth PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
