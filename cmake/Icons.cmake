# Writes a CSS rule for each class i-NAME in the files USERS, with Lucide's icon NAME from the
# folder ICONS. So the stylesheet has only the icons that pages use. Run it with cmake -P.
set(names)
foreach(user ${USERS})
    file(READ ${user} text)
    string(REGEX MATCHALL "[ \"]i-[a-z][a-z0-9-]*" found "${text}")
    list(TRANSFORM found REPLACE "^.i-" "")
    list(APPEND names ${found})
endforeach()
list(REMOVE_DUPLICATES names)
list(SORT names)

set(css "/* Icons by Lucide, ISC licence. */\n")
foreach(name ${names})
    if(NOT EXISTS ${ICONS}/${name}.svg)
        message(FATAL_ERROR "A page uses the class i-${name}, but ${ICONS} has no ${name}.svg.")
    endif()
    file(READ ${ICONS}/${name}.svg svg)
    string(REGEX REPLACE "<!--[^>]*>|class=\"[^\"]*\"" "" svg "${svg}")
    string(REGEX REPLACE "[ \n]+" " " svg "${svg}")
    string(REGEX REPLACE " ?(<|/?>) ?" "\\1" svg "${svg}")
    # The mask gives the size, and nobody sees a thousandth of a pixel.
    string(REPLACE " width=\"24\" height=\"24\" viewBox" " viewBox" svg "${svg}")
    string(REGEX REPLACE "([.][0-9][0-9])[0-9]+" "\\1" svg "${svg}")
    string(REPLACE "\"" "'" svg "${svg}")
    string(APPEND css ".i-${name}{--icon:url(\"data:image/svg+xml,${svg}\")}\n")
endforeach()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "${css}" @ONLY) # only if it differs
