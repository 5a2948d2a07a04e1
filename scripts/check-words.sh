#!/usr/bin/env bash
# Checks for functions and types that our C code avoids, or uses only in certain files. Also checks
# that no comment is wider than 100 columns.
set -euo pipefail
cd "$(dirname "$0")/.."

# ---- C code, without comments and string literals ----

# pattern | files that may use it (- for none) | reason
rules='
(strcpy|strcat|sprintf|vsprintf|strncpy|strncat|strtok|gets|alloca)[[:space:]]*\( | - | does not know the size of its buffer
(atoi|atol|atof)[[:space:]]*\( | - | does not report invalid numbers
(rand|srand|random|srandom|drand48)[[:space:]]*\( | - | use base/crypto for random bytes
(time|gettimeofday|localtime|gmtime)[[:space:]]*\( | src/base/clock.c | use base/clock
(malloc|calloc|realloc|free|strdup|strndup|asprintf)[[:space:]]*\( | src/base/mem.c src/tools/* | use base/mem, which never returns NULL
(ctime|asctime|gethostbyname|getpwnam|getgrnam|inet_ntoa|setlocale|setenv|putenv|unsetenv)[[:space:]]*\( | src/app/config_commands.c src/setup/system.c | is not thread-safe
(volatile|_Atomic|stdatomic|uv_mutex_t|uv_mutex_[a-z]+|pthread_mutex_t|uv_rwlock_t|uv_cond_t)([^a-z_]|$) | src/base/shared.* src/base/mailbox.* src/base/log.c src/base/fold.c src/live/statics.* src/auth/nonces.* src/auth/guesses.* src/api/slack/unanswered.c src/auth/provider.c src/node/security_log.c src/chat/rooms/bot_rooms.c src/projections/tree.c src/store/search_filter.c src/store/event_store_internal.h src/store/fault.c src/store/rejoin.h src/base/interrupt.c src/webhooks/delivery.c src/client/smtp.h src/node/mail_thread.c src/config/files_mount.c | threads share data only through base/shared and base/mailbox
goto[[:space:]]+([^f]|f[^a]|fa[^i]|fai[^l]|fail[^;[:space:]]) | - | the only label is fail
NDEBUG | - | assertions stay on in all builds
'

files=$(scripts/sources 'src/*.c' 'src/*.h' 'cluster/*.c' 'cluster/*.h')
[ -n "$files" ] || { echo "check-words: no C files found" >&2 && exit 1; }

# Runs grep. Finding nothing is fine, but an invalid pattern or an unreadable file is an error.
search() { grep "$@" || [ $? -eq 1 ]; }

wrong=0
# Removes comments and the content of strings, but keeps the lines.
# shellcheck disable=SC2016
strip='
FNR == 1 { inside = 0 }
{
    out = ""
    n = length($0)
    for (i = 1; i <= n; i++) {
        c = substr($0, i, 1); two = substr($0, i, 2)
        if (inside) { if (two == "*/") { inside = 0; i++ } continue }
        if (two == "/*") { inside = 1; i++; out = out " "; continue }
        if (two == "//") break
        if (c == "\"" || c == "\047") {
            for (i++; i <= n && substr($0, i, 1) != c; i++) if (substr($0, i, 1) == "\\") i++
            out = out "\"\""
            continue
        }
        out = out c
    }
    print FILENAME ":" FNR ":" out
}'
# shellcheck disable=SC2086
stripped=$(awk "$strip" $files)

while IFS='|' read -r -a fields; do
    # The pattern may contain bars, so the last two fields are the files and the reason.
    count=${#fields[@]}
    [ "$count" -ge 3 ] || continue
    why=${fields[count - 1]# }
    allowed=${fields[count - 2]}
    pattern=$(
        IFS='|'
        echo "${fields[*]:0:count-2}"
    )
    pattern=${pattern% }
    hits=$(echo "$stripped" | search -E "^[^:]*:[0-9]*:(.*[^A-Za-z0-9_.>]|)$pattern")
    while IFS=: read -r file line text; do
        [ -n "$file" ] || continue
        fine=
        set -f
        for place in $allowed; do
            # shellcheck disable=SC2254
            case $file in $place) fine=yes ;; esac
        done
        set +f
        [ -z "$fine" ] || continue
        echo "$file:$line: ${text#"${text%%[![:space:]]*}"}  <- $why" >&2
        wrong=1
    done <<<"$hits"
done <<<"$rules"

# ---- the width of comments ----

texts=$(scripts/sources '*.c' '*.h' '*.mjs' '*.js' '*.css' '*.heex' '*.md' \
    '*.cmake' '*CMakeLists.txt' '*.sh' 'scripts/*' 'deploy/*')
mapfile -t text_files <<<"$texts"
too_wide='^(?=.{101})(\s*(/\*|\*|//|#)\s|.*\s(/\*|//)\s)'
hits=$(LC_ALL=C.UTF-8 search -HnP -- "$too_wide" "${text_files[@]}")
while IFS=: read -r file line _; do
    [ -n "$file" ] || continue
    echo "$file:$line: comments have at most 100 columns" >&2
    wrong=1
done <<<"$hits"
exit "$wrong"
