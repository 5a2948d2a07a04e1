# Unit tests of deploy/prometheus-rules.yml, for promtool: when each alert fires, and when it must not.
rule_files: [../../../deploy/prometheus-rules.yml]
evaluation_interval: 15s

tests:
  - name: one of two nodes stops answering, and a target that was never a node is none of ours
    interval: 15s
    input_series:
      - {series: 'up{job="tea", instance="a"}', values: '1x8 0x40'}
      - {series: 'up{job="tea", instance="b"}', values: '1x48'}
      - {series: 'up{job="web", instance="c"}', values: '0x48'}
      - {series: 'livetea_build_info{job="tea", instance="a", version="1"}', values: '1x8 stale'}
      - {series: 'livetea_build_info{job="tea", instance="b", version="1"}', values: '1x48'}
    alert_rule_test:
      - {alertname: LiveTeaDown, eval_time: 3m, exp_alerts: []} # for less than a minute
      - alertname: LiveTeaDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: a does not answer}
      - {alertname: LiveTeaAllDown, eval_time: 10m, exp_alerts: []}

  - name: all nodes of one cluster stop answering, and another cluster is well
    interval: 15s
    input_series:
      - {series: 'up{job="tea", instance="a"}', values: '1x8 0x40'}
      - {series: 'up{job="tea", instance="b"}', values: '1x8 0x40'}
      - {series: 'up{job="office", instance="c"}', values: '1x48'}
      - {series: 'livetea_build_info{job="tea", instance="a"}', values: '1x8 stale'}
      - {series: 'livetea_build_info{job="tea", instance="b"}', values: '1x8 stale'}
      - {series: 'livetea_build_info{job="office", instance="c"}', values: '1x48'}
    alert_rule_test:
      - {alertname: LiveTeaAllDown, eval_time: 2m, exp_alerts: []}
      - alertname: LiveTeaAllDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: tea}
            exp_annotations: {summary: No node of tea answers}

  - name: a cluster without a leader is noticed beside one that has one
    interval: 15s
    input_series:
      - {series: 'livetea_raft_has_leader{job="tea", instance="a"}', values: '1x4 0x20'}
      - {series: 'livetea_raft_has_leader{job="tea", instance="b"}', values: '1x8 0x16'}
      - {series: 'livetea_raft_has_leader{job="office", instance="c"}', values: '1x24'}
    alert_rule_test:
      - {alertname: LiveTeaNoLeader, eval_time: 2m, exp_alerts: []} # b knows one
      - alertname: LiveTeaNoLeader
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: tea}
            exp_annotations: {summary: 'No node of tea knows a leader: nothing can be sent'}

  - name: a node runs and does not become ready
    interval: 15s
    input_series:
      - {series: 'livetea_ready{job="tea", instance="a"}', values: '0x60'}
      - {series: 'livetea_ready{job="tea", instance="b"}', values: '0x20 1x40'} # catches up first
    alert_rule_test:
      - {alertname: LiveTeaNotReady, eval_time: 9m, exp_alerts: []}
      - alertname: LiveTeaNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: 'a runs but takes no browsers: /readyz?verbose says why'}

  - name: a peer is away, and another was away for a moment
    interval: 15s
    input_series:
      - {series: 'livetea_raft_peer_up{job="tea", instance="a", peer="tea-2"}', values: '1x4 0x20'}
      - {series: 'livetea_raft_peer_up{job="tea", instance="a", peer="tea-3"}', values: '1x4 0x1 1x18'}
    alert_rule_test:
      - alertname: LiveTeaPeerAway
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, peer: tea-2}
            exp_annotations: {summary: 'tea-2 is away, seen from a'}

  - name: a peer has another history
    interval: 15s
    input_series:
      - {series: 'livetea_raft_peer_other_history{job="tea", instance="a", peer="tea-2"}', values: '0x4 1x4'}
    alert_rule_test:
      - {alertname: LiveTeaOtherHistory, eval_time: 1m, exp_alerts: []}
      - alertname: LiveTeaOtherHistory
        eval_time: 90s
        exp_alerts:
          - exp_labels: {severity: critical, job: tea, instance: a, peer: tea-2}
            exp_annotations: {summary: 'tea-2 has another history than a: keep its data'}

  - name: a peer is far behind, and another at the limit
    interval: 15s
    input_series:
      - {series: 'livetea_raft_peer_behind_entries{job="tea", instance="a", peer="tea-2"}', values: '0x4 1001x8'}
      - {series: 'livetea_raft_peer_behind_entries{job="tea", instance="a", peer="tea-3"}', values: '1000x12'}
    alert_rule_test:
      - alertname: LiveTeaBehind
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, peer: tea-2}
            exp_annotations: {summary: 'tea-2 is more than 1,000 entries behind'}

  - name: a node gets none of the events that it lacks, and another fetches them
    interval: 15s
    input_series:
      - {series: 'livetea_history_missing_events{job="tea", instance="a"}', values: '5000x60'}
      - {series: 'livetea_history_missing_events{job="tea", instance="b"}', values: '900000-10000x60'}
      - {series: 'livetea_history_missing_events{job="tea", instance="c"}', values: '0x60'}
    alert_rule_test:
      - alertname: LiveTeaCatchingUp
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: a lacks 5000 events and does not get nearer}

  - name: a disk is full
    interval: 15s
    input_series:
      - {series: 'livetea_disk_full{job="tea", instance="a"}', values: '0x4 1x4 0x4'}
    alert_rule_test:
      - alertname: LiveTeaDiskFull
        eval_time: 90s
        exp_alerts:
          - exp_labels: {severity: critical, job: tea, instance: a}
            exp_annotations: {summary: 'a takes nothing new: its disk is full'}
      - {alertname: LiveTeaDiskFull, eval_time: 150s, exp_alerts: []}

  - name: the history grows to store.map_size
    interval: 15s
    input_series:
      - {series: 'livetea_store_size_bytes{job="tea", instance="a", part="history"}', values: '79x3 81x3 94x3'}
      - {series: 'livetea_store_map_size_bytes{job="tea", instance="a"}', values: '100x11'}
      - {series: 'livetea_store_map_full{job="tea", instance="a"}', values: '0x7 1x3'}
      - {series: 'livetea_disk_full{job="tea", instance="a"}', values: '0x7 1x3'}
    alert_rule_test:
      - {alertname: LiveTeaMapFilling, eval_time: 30s, exp_alerts: []}
      - alertname: LiveTeaMapFilling
        eval_time: 90s
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: The history of a uses over 80 % of store.map_size}
      - {alertname: LiveTeaMapFull, eval_time: 90s, exp_alerts: []}
      - alertname: LiveTeaMapFull
        eval_time: 150s
        exp_alerts:
          - exp_labels: {severity: critical, job: tea, instance: a}
            exp_annotations: {summary: 'a takes nothing new: raise store.map_size'}
      - {alertname: LiveTeaDiskFull, eval_time: 150s, exp_alerts: []}

  - name: a second cluster runs
    interval: 15s
    input_series:
      - {series: 'livetea_second_cluster{job="tea", instance="a"}', values: '0x4 1x4'}
    alert_rule_test:
      - {alertname: LiveTeaSecondCluster, eval_time: 30s, exp_alerts: []}
      - alertname: LiveTeaSecondCluster
        eval_time: 90s
        exp_alerts:
          - exp_labels: {severity: critical, job: tea, instance: a}
            exp_annotations: {summary: 'a sees a second cluster: stop one of the two'}

  - name: two in a hundred writes of raft's log take long, and the history's disk does not count
    interval: 15s
    input_series:
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="a", part="raft", le="0.1"}', values: '0+98x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="a", part="raft", le="0.25"}', values: '0+100x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="a", part="raft", le="+Inf"}', values: '0+100x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="b", part="raft", le="0.1"}', values: '0+100x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="b", part="raft", le="+Inf"}', values: '0+100x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="b", part="history", le="0.1"}', values: '0x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="b", part="history", le="0.25"}', values: '0+100x60'}
      - {series: 'livetea_disk_fsync_duration_seconds_bucket{job="tea", instance="b", part="history", le="+Inf"}', values: '0+100x60'}
    alert_rule_test:
      - alertname: LiveTeaSlowDisk
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, part: raft}
            exp_annotations: {summary: Raft's log takes over 100 ms to reach the disk of a}

  - name: one webhook is stuck for good, and another for two minutes
    interval: 1m
    input_series:
      - {series: 'livetea_webhook_stuck{job="tea", instance="a", name="build"}', values: '1x20'}
      - {series: 'livetea_webhook_stuck{job="tea", instance="b", name="build"}', values: '1x20'}
      - {series: 'livetea_webhook_stuck{job="tea", instance="a", name="wiki"}', values: '0x9 1 1 0x9'}
    alert_rule_test:
      - alertname: LiveTeaWebhookStuck
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, name: build}
            exp_annotations: {summary: 'The webhook build of tea has received nothing for ten minutes, and events are waiting'}

  - name: most pushes fail at one service, a tenth at another, and two at a third
    interval: 1m
    input_series:
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="apple", result="failed"}', values: '0+2x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="apple", result="sent"}', values: '0+1x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="google", result="failed"}', values: '0+2x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="google", result="sent"}', values: '0x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="b", service="google", result="failed"}', values: '0x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="b", service="google", result="sent"}', values: '0+20x40'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="mozilla", result="failed"}', values: '0 1 2x38'}
      - {series: 'livetea_web_pushes_total{job="tea", instance="a", service="mozilla", result="sent"}', values: '0x40'}
    alert_rule_test:
      - {alertname: LiveTeaPushesFailing, eval_time: 10m, exp_alerts: []}
      - alertname: LiveTeaPushesFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, service: apple}
            exp_annotations: {summary: Most push notifications of tea to apple fail}

  - name: one cluster changes its leader again and again, and another during an upgrade
    interval: 15s
    input_series:
      - {series: 'livetea_raft_leader_changes_total{job="tea", instance="a"}', values: '1x8 2x4 3x4 4x4 5x20'}
      - {series: 'livetea_raft_leader_changes_total{job="tea", instance="b"}', values: '1x8 2x4 3x4 4x4 5x20'}
      - {series: 'livetea_raft_leader_changes_total{job="office", instance="c"}', values: '1x8 2x4 3x28'}
    alert_rule_test:
      - alertname: LiveTeaLeaderChanges
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea}
            exp_annotations: {summary: The leader of tea changed more than three times in ten minutes}

  - name: one node has no room for files, and another lacks a file only for a moment
    interval: 15s
    input_series:
      - {series: 'livetea_files_full{job="tea", instance="a"}', values: '1x40'}
      - {series: 'livetea_files_lost{job="tea", instance="a"}', values: '2x40'}
      - {series: 'livetea_files_away{job="tea", instance="a"}', values: '1x40'}
      - {series: 'livetea_files_away{job="tea", instance="b"}', values: '1x4 0x36'}
      - {series: 'livetea_files_full{job="tea", instance="b"}', values: '0x40'}
      - {series: 'livetea_files_lost{job="tea", instance="b"}', values: '1x4 0x36'}
    alert_rule_test:
      - {alertname: LiveTeaFilesFull, eval_time: 4m, exp_alerts: []}
      - alertname: LiveTeaFilesFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: 'a has less room than files.min_free, and takes no files'}
      - alertname: LiveTeaFilesAway
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: 'a cannot use its folder of files: see livetea status'}
      - alertname: LiveTeaFilesLost
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a}
            exp_annotations: {summary: a lacks files that no other node has}

  - name: a check fails
    interval: 15s
    input_series:
      - {series: 'livetea_problem{job="tea", instance="a", check="https"}', values: '0x4 1x20'}
    alert_rule_test:
      - {alertname: LiveTeaProblem, eval_time: 2m, exp_alerts: []}
      - alertname: LiveTeaProblem
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, check: https}
            exp_annotations: {summary: The check https fails on a}

  - name: a rescue leaves something until it is dismissed
    interval: 1m
    input_series:
      - series: 'livetea_healing{job="tea", instance="a", cause="rescue", step="stuck"}'
        values: '0x2 1x10 0x5'
    alert_rule_test:
      - {alertname: LiveTeaRescueLeft, eval_time: 1m, exp_alerts: []}
      - alertname: LiveTeaRescueLeft
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, cause: rescue, step: stuck}
            exp_annotations: {summary: 'a has changes that the chat lacks: run livetea rescue'}
      - {alertname: LiveTeaHealing, eval_time: 10m, exp_alerts: []}
      - {alertname: LiveTeaRescueLeft, eval_time: 16m, exp_alerts: []}

  - name: a node heals slowly
    interval: 1m
    input_series:
      - series: 'livetea_healing{job="tea", instance="a", cause="empty", step="waiting"}'
        values: '1x3 0x80'
      - series: 'livetea_healing{job="tea", instance="a", cause="empty", step="repairing"}'
        values: '0x3 1x3 0x76'
      - series: 'livetea_healing{job="tea", instance="a", cause="empty", step="done"}'
        values: '0x7 1x76'
    alert_rule_test:
      - {alertname: LiveTeaHealing, eval_time: 4m, exp_alerts: []}
      - alertname: LiveTeaHealing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, cause: empty}
            exp_annotations: {summary: 'a has not healed yet: see livetea status'}
      - {alertname: LiveTeaHealing, eval_time: 9m, exp_alerts: []}
      - {alertname: LiveTeaHealed, eval_time: 6m, exp_alerts: []}
      - alertname: LiveTeaHealed
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, cause: empty, step: done}
            exp_annotations: {summary: 'a has repaired its data: check its disk'}
      - {alertname: LiveTeaHealed, eval_time: 70m, exp_alerts: []}
