# Writes the C header OUTPUT with the commonest passwords of INPUT, a JSON array that is sorted by
# frequency. See docs/decisions/0039-common-passwords-come-from-zxcvbn.md.
file(READ ${INPUT} json)
# Other characters are rare, and would need escapes in CMake or C.
string(REGEX MATCHALL "\"[a-z0-9@!._-]+\"" words "${json}")
string(REPLACE "\"" "" words "${words}")

# Short words are too short for a password, but people add a year to them.
list(SUBLIST words 0 1500 stems)
list(FILTER words INCLUDE REGEX "^........")
list(SUBLIST words 0 7000 words)
list(APPEND words ${stems})
# Obvious choices for an account at work, which the list lacks or ranks too low.
list(APPEND words livetea slack chat company guest user login root temp default
    p@ssword pa$$word passord contrasena senha qwertz qwe abc abcd trustno)
list(REMOVE_DUPLICATES words)

list(JOIN words "\\n" lines)
file(WRITE ${OUTPUT} "/* From zxcvbn. Copyright (c) 2012-2016 Dan Wheeler and Dropbox, Inc. MIT licence. */
__extension__ static const char common_passwords[] = \"\\n${lines}\\n\";
")
