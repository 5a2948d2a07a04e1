# Writes {"NAME": "HASH"} for each file rare_NAME.js in FILES to OUTPUT, for
# assets/connection/rare.js. The hash is the one that src/tools/embed.c computes.
set(json "{}")
foreach(file IN LISTS FILES)
    file(SHA256 ${file} hash)
    string(SUBSTRING ${hash} 0 16 hash)
    string(REGEX REPLACE ".*/rare_(.*)[.]js" "\\1" name ${file})
    string(JSON json SET ${json} ${name} "\"${hash}\"")
endforeach()
string(REGEX REPLACE "[ \n]" "" json ${json})
file(WRITE ${OUTPUT} ${json})
