#!/usr/bin/env bash
# The stories of scripts/try-containers. Each function story_NAME begins with an empty Docker.

tea() { docker exec livetea-tea-1-1 livetea "$@"; }
status_in() { docker exec "$1-tea-1-1" livetea status -o table; } # project

start_with_tls() {
    follow 'Compose'
    follow 'TLS and accounts'
    visit https://chat.localhost
    stranger_gets 401
    kari_joins
    kari_writes first
    only_kari_reads
}

# Fails if the command stops a node while another one is not yet healthy again.
one_by_one() { # command...
    local watcher
    docker events --since "$(date +%s)" -f event=die -f event=health_status \
        --format '{{.Actor.Attributes.name}} {{.Action}}' >~/events &
    watcher=$!
    "$@"
    kill $watcher
    awk '!/-tea-/ { next } { print }
        / die/ { stops++; if (++down > 1) overlaps++ }
        / healthy/ && down { down-- }
        END { exit overlaps || stops != 3 }' ~/events
}

image_sends_mail() {
    local server
    python3 -u -m aiosmtpd --nosetuid --listen 172.17.0.1:2525 >~/mails &
    server=$!
    docker exec tea livetea config set mail.url smtp://172.17.0.1:2525 \
        mail.from tea@example.test mail.plain true
    eventually docker exec tea livetea mail test kari@example.test
    prints 'To: kari@example.test' cat ~/mails
    docker exec tea livetea config unset mail.url
    kill $server
}

# The image alone: the link in the log, a reboot, and a platform's host name and port.
story_image() {
    begin_with new
    follow 'Start a closed chat' 1
    visit http://localhost:4000
    eventually prints /-/join/ docker logs tea
    stranger_gets 401
    follow 'Start a closed chat' 2
    kari_joins
    prints "$(cut -c 1-7 /srv/new.commit)" docker exec tea livetea version
    image_sends_mail
    sync # Docker's own files
    kari_writes first
    cut_power image_after_reboot
}

image_after_reboot() {
    visit http://localhost:4000
    only_kari_reads
    docker rm --force tea
    docker run -d --name tea --read-only --hostname "deployment-$(cat /srv/new.commit)" \
        -e PORT=8080 -p 127.0.0.1:4000:8080 -v tea:/var/lib/livetea \
        --env-file <(blocks ini 'Run on a hosting platform') localhost/livetea
    eventually docker exec tea livetea status --ready
    visit http://127.0.0.1:4000
    only_kari_reads
}

# One server with TLS: IPv6, a setting, a backup, two ways to restore it, and a new name.
story_server() {
    begin_with new
    blocks json 'Let visitors come over IPv6' >/etc/docker/daemon.json
    follow 'Let visitors come over IPv6'
    start_with_tls
    lacks 'pulling|refused|warn' <~/output
    eventually prints 'Last backup: .* ago' status_in livetea
    docker compose logs caddy | lacks 'tea-[23]'

    eventually prints 429 sign_in_over_ipv6 1 nobody wrong-password
    prints 201 sign_in_over_ipv6 2
    prints 2001:db8:1: docker compose logs --tail 20 tea-1

    follow 'One node'
    lacks 'recreate|orphan' <~/output
    follow 'Back up'
    follow 'Restore'
    kari_signs_in
    only_kari_reads

    follow "Change the chat's DNS name"
    visit https://tea.localhost
    kari_writes renamed
    only_kari_reads

    follow 'Back up'
    follow 'Copy the backups out'
    empty_docker
    follow 'Restore from a copy'
    kari_signs_in
    only_kari_reads
}

# A chat that began without accounts, copies through restic, and the loss of the machine.
story_bucket() {
    begin_with new
    follow 'Compose'
    follow 'One node'
    visit http://localhost:4001
    kari_writes open
    follow 'Stop the chat'
    follow 'Change a setting'
    prints 'timezone = Europe/Oslo' tea check-config
    type_in 'docker compose exec tea-1 livetea accounts enable'
    kari_joins
    kari_writes closed

    rm -rf /var/bucket
    install -d -o 10001 /var/bucket
    echo 'services: { backup: { volumes: ["/var/bucket:/bucket"] } }' >compose.override.yaml
    type_in "$(blocks sh 'Back up to a bucket every quarter of an hour' |
        sed 's|s3:.*|/bucket|; s/=15m/=1m/')"
    eventually prints . ls /var/bucket/snapshots
    # The backups go on after a restart of the node.
    docker compose restart tea-1
    kari_writes later
    eventually has_two_snapshots_since "$(date +%s)"
    empty_docker
    follow 'Restore from the bucket'
    kari_signs_in
    only_kari_reads
}

# The first may have begun earlier. A round needs a new event, and signing in makes one.
has_two_snapshots_since() { # time
    status_of /api/sessions --json "$(credentials)"
    sleep 10
    [ "$(find /var/bucket/snapshots -type f -newermt "@$1" | wc -l)" -ge 2 ]
}

# Three nodes by one command: the leader is killed, a volume deleted, and the power cut.
story_demo() {
    local leader other
    begin_with new
    follow 'Compose'
    follow 'Try a cluster' 1
    lacks 'pulling|refused|warn' <~/output
    visit http://localhost:4001
    kari_writes open
    type_in 'docker exec livetea-demo-tea-1-1 livetea accounts enable'
    kari_joins

    eventually prints '^.? *tea-. .*leader' status_in livetea-demo
    leader=$(grep -oP 'tea-\K.' ~/attempt | sed -n 1p)
    other=$((leader % 3 + 1))
    type_in "$(blocks sh 'Try a cluster' 2 | sed "s/tea-1/tea-$leader/")"
    visit http://localhost:400$other
    kari_writes killed
    only_kari_reads

    type_in "$(blocks sh 'Try a cluster' 3 | sed "s/tea-2/tea-$other/")"
    demo_is_whole
    sync # Docker's own files
    kari_writes healed
    cut_power demo_after_reboot
}

demo_is_whole() {
    local port
    eventually prints 'All 3 nodes are up' status_in livetea-demo
    for port in 4001 4002 4003; do
        visit http://localhost:$port
        only_kari_reads
    done
}

demo_after_reboot() {
    visit http://localhost:4001
    kari_writes rebooted
    demo_is_whole
    cd ~/livetea/deploy || return
    follow 'Try a cluster' 4
}

# The real chat grows to three nodes, loses a volume, and is restored.
story_three() {
    begin_with new
    echo TEA_IPV6=false >deploy/.env
    start_with_tls
    follow 'Three nodes' 1
    one_by_one follow 'Three nodes' 2
    kari_writes three
    docker compose rm --stop --force tea-3
    docker volume rm livetea_tea-3
    follow 'Replace a lost volume'
    eventually prints 'All 3 nodes are up' status_in livetea
    follow 'Back up'
    docker compose kill tea-1
    only_kari_reads
    follow 'Restore' 2
    follow 'Three nodes' 1
    eventually prints 'All 3 nodes are up' status_in livetea
    kari_signs_in
    only_kari_reads
}

follow_old_compose() {
    follow_old 'Compose'
    follow_old 'One node'
    visit http://localhost:4001
    kari_writes open
    follow_old 'TLS and accounts'
    visit https://chat.localhost
    kari_joins
    follow_old 'Three nodes'
    kari_writes three
    only_kari_reads
}

# Three nodes of release 0.7.0 are upgraded, taken back, and upgraded for good.
story_upgrade() {
    begin_with old
    follow_old_compose
    follow 'Upgrade with Compose' 1
    upgrade_and_write upgraded

    check_out old
    follow 'Compose'
    follow 'Upgrade with Compose' 3
    tea version | lacks "$(cut -c 1-7 /srv/new.commit)"
    only_kari_reads

    upgrade_and_write again
    follow 'Upgrade with Compose' 4
    prints 'newest data format' cat ~/output
    eventually prints '\.bak' docker compose exec backup ls
    only_kari_reads
}

upgrade_and_write() { # word
    check_out new
    follow 'Compose'
    one_by_one follow 'Upgrade with Compose' 2
    prints "$(cut -c 1-7 /srv/new.commit)" tea version
    kari_writes "$1"
    only_kari_reads
}

# The commands of release 0.7.0 work with today's files, and its volume with today's image.
story_released() {
    begin_with old
    follow_old 'Start a closed chat' 1
    visit http://localhost:4000
    eventually prints /-/join/ docker logs tea
    follow_old 'Start a closed chat' 2
    kari_joins
    kari_writes old
    docker rm --force tea
    check_out new
    follow_old 'Start a closed chat' 1
    only_kari_reads

    begin_with new
    follow_old_compose
}
