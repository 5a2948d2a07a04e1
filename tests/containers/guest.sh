#!/usr/bin/env bash
# Runs stories inside the guest of scripts/try-containers, which puts its files into /srv.
# Never run it elsewhere: it deletes all containers and volumes, and resets the machine.
#
#   try STORY...    runs these stories
#   try --boot      runs the host's stories, or goes on after a story's reboot
set -uo pipefail
grep -q systemd.unit=try.service /proc/cmdline || {
    echo 'This runs only in the guest of scripts/try-containers.' >&2
    exit 2
}
# shellcheck source=/dev/null
for part in typing people stories; do . "/srv/scripts/$part.sh"; done

export BUILDX_GIT_INFO=false # or each build warns that the guest has no git
queue=~/queue # the functions that have yet to run, one on each line
failures=~/failures

make_stand_ins() {
    [ -n "$(ss -Hltn sport 8000)" ] || busybox httpd -p 172.17.0.1:8000 -h /srv
    [ -z "$(docker images -q caddy)" ] || return 0
    docker --version
    docker compose version
    docker import /opt/debian.tar docker.io/library/debian:trixie-slim
    docker build -q -t docker.io/library/caddy:2 -f - /opt/caddy/usr/bin <<'END'
FROM docker.io/library/debian:trixie-slim
COPY caddy /usr/bin/
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]
END
}

# Resets the guest without a shutdown or a sync. The story goes on in the given function.
cut_power() { # function
    echo "$1" | cat - $queue >$queue.new
    mv $queue.new $queue
    sync $queue ~ ~/people/*
    echo b >/proc/sysrq-trigger
}

show_containers() {
    local name
    docker ps -a --format '{{.Names}}: {{.Status}}'
    for name in $(docker ps -a --format '{{.Names}}'); do
        docker logs --tail 8 "$name" 2>&1 | sed "s/^/$name: /"
    done
}

run_queue() {
    local next code
    while read -r next <$queue; do
        sed -i 1d $queue
        echo "==== $next"
        SECONDS=0
        (
            set -eE
            shopt -s inherit_errexit
            trap 'echo "FAILED in ${FUNCNAME[*]}: $BASH_COMMAND" >&2' ERR
            # A job that outlives a failed story would disturb the next one, and keep the guest up.
            trap 'jobs -pr | xargs -r kill 2>/dev/null || true' EXIT
            "$next"
        ) # as a condition, it would ignore `set -e`
        code=$?
        echo "==== $next has ended with $code after $SECONDS s"
        [ $code = 0 ] || { echo "$next" >>$failures && show_containers; }
    done
    if [ -e $failures ]; then
        echo "These stories have failed: $(xargs <$failures)"
    else
        echo 'All stories have passed.'
    fi
}

plan() { # story...
    rm -f $failures
    for story; do echo "story_$story"; done >$queue
}

read -ra wanted </srv/stories
if [ "${1-}" != --boot ]; then plan "$@"; elif [ ! -e $queue ]; then plan "${wanted[@]}"; fi
make_stand_ins
[ ! -s $queue ] || run_queue </dev/null 2>&1 | cat # without a terminal, Docker prints plain lines
[ "${1-}" != --boot ] || [ ${#wanted[@]} -gt 0 ] || exec bash
