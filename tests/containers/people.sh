#!/usr/bin/env bash
# The people of the stories: the member Kari, and a stranger. They use the chat at $url.
# ~/people has Kari's session and her acknowledged messages, so both survive a reboot.

url=
password='correct horse battery'
messages=/api/rooms/lobby/messages

visit() { url=$1; }
ask() { curl -sSk --max-time 60 "$url$1" "${@:2}"; } # path [option...]
status_of() { ask "$@" -o /dev/null -w '%{http_code}'; }
credentials() { printf '{"login":"%s","password":"%s"}' "${1:-kari}" "${2:-$password}"; }

# In a chat without accounts, she has no session.
as_kari() { # path [option...]
    touch ~/people/session
    ask "$@" --fail-with-body -H @"$HOME/people/session"
}

kari_signs_in() {
    eventually ask /api/sessions --fail-with-body --json "$(credentials)"
    jq -r '"Authorization: Bearer " + .token' ~/attempt >~/people/session
}

# Fills in the form behind the last link that the operator's commands have printed.
kari_joins() {
    local link csrf browser=(-b ~/people/cookies -c ~/people/cookies)
    link=$(grep -o "$url/-/join/[A-Za-z0-9_-]*" ~/output | tail -n 1)
    eventually ask "${link#"$url"}" --fail "${browser[@]}"
    csrf=$(grep -oP 'name="_csrf_token" value="\K[^"]*' ~/attempt | tail -n 1)
    prints 303 status_of "${link#"$url"}" "${browser[@]}" -H "Origin: $url" \
        -d 'do=join&name=Kari&login=kari' \
        --data-urlencode "new_password=$password" --data-urlencode "_csrf_token=$csrf"
    kari_signs_in
}

file_of() { seq -f "$1 %g" 5000; } # word

# Sends the word with a file. The word is also the idempotency key.
kari_writes() { # word
    local message sender=
    file_of "$1" >~/upload.txt
    eventually as_kari /api/uploads -F file=@"$HOME/upload.txt"
    [ -s ~/people/session ] || sender=', sender: "Kari"'
    message=$(jq --arg word "$1" "{text: \$word, id: \$word, files: [.upload]$sender}" ~/attempt)
    eventually as_kari $messages --json "$message"
    echo "$1" >>~/people/sent
}

has_all_messages() {
    as_kari $messages | jq -r '.messages[] | "\(.text) \(.files[0].url)"' >~/people/read &&
        cut -d ' ' -f 1 ~/people/read | diff - ~/people/sent
}
has_file() { as_kari "$2" | cmp - <(file_of "$1"); } # word path

kari_reads_everything() {
    local word path
    eventually has_all_messages
    while read -r word path; do eventually has_file "$word" "$path"; done <~/people/read
    echo "ok: at $url, Kari reads $(xargs <~/people/sent)"
}

stranger_gets() { # status
    eventually prints "^$1\$" status_of $messages
    eventually prints "^$1\$" status_of $messages --json '{"sender":"Eve","text":"Hello"}'
}

only_kari_reads() {
    local word path
    kari_reads_everything
    stranger_gets 401
    eventually prints 'id="sign-in-form"' ask /lobby --location
    eventually prints '^40[13]$' status_of /api/events
    while read -r word path; do eventually prints '^401$' status_of "$path"; done <~/people/read
    echo 'ok: a stranger reads nothing'
}

# Asks from a network namespace with the address 2001:db8:NETWORK::2, and prints the status.
sign_in_over_ipv6() { # network [login password]
    local name=visitor$1 prefix=2001:db8:$1:
    if [ ! -e "/run/netns/$name" ]; then
        ip netns add "$name"
        ip link add "$name" up type veth peer name eth0 netns "$name"
        ip address add "$prefix:1/64" dev "$name" nodad
        ip -n "$name" address add "$prefix:2/64" dev eth0 nodad
        ip -n "$name" link set eth0 up
    fi
    ip netns exec "$name" curl -sSk --max-time 60 --connect-to "::[$prefix:1]:" \
        -o /dev/null -w '%{http_code}' "$url/api/sessions" --json "$(credentials "${@:2}")"
}
