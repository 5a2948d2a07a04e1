# Alerts for Prometheus. `critical`: people notice, or soon will. `warning`: look at it today.
# docs/operations.md says what to do.
groups:
  - name: livetea
    rules:
      - alert: LiveTeaDown
        # Works with any job name: the target was a Live Tea node at some time in two weeks.
        expr: up == 0 and on (job, instance) count_over_time(livetea_build_info[2w]) > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: LiveTeaAllDown
        expr: max by (job) (up and on (job, instance) count_over_time(livetea_build_info[2w]) > 0) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No node of {{ $labels.job }} answers"}
      - alert: LiveTeaNoLeader
        expr: max by (job) (livetea_raft_has_leader) == 0
        for: 10s
        labels: {severity: critical}
        annotations: {summary: "No node of {{ $labels.job }} knows a leader: nothing can be sent"}
      - alert: LiveTeaNotReady
        expr: livetea_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} runs but takes no browsers: /readyz?verbose says why"}
      - alert: LiveTeaPeerAway
        expr: livetea_raft_peer_up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.peer }} is away, seen from {{ $labels.instance }}"}
      - alert: LiveTeaOtherHistory
        expr: livetea_raft_peer_other_history == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.peer }} has another history than {{ $labels.instance }}: keep its data"}
      - alert: LiveTeaSecondCluster
        expr: livetea_second_cluster == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} sees a second cluster: stop one of the two"}
      - alert: LiveTeaBehind
        expr: livetea_raft_peer_behind_entries > 1000
        for: 30s
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.peer }} is more than 1,000 entries behind"}
      - alert: LiveTeaCatchingUp
        expr: livetea_history_missing_events > 0 and deriv(livetea_history_missing_events[5m]) >= 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} lacks {{ $value }} events and does not get nearer"}
      - alert: LiveTeaHealing
        expr: >-
          sum without (step) (
            livetea_healing{step!="done"} unless livetea_healing{cause="rescue",step="stuck"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has not healed yet: see livetea status"}
      - alert: LiveTeaHealed
        # Fires for an hour. A disk that has lost data once may do so again.
        expr: >-
          livetea_healing{cause=~"empty|damaged|event",step="done"} == 1
          unless min_over_time(livetea_healing[1h]) == 1
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has repaired its data: check its disk"}
      - alert: LiveTeaRescueLeft
        expr: livetea_healing{cause="rescue",step="stuck"} == 1
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has changes that the chat lacks: run livetea rescue"}
      - alert: LiveTeaDiskFull
        expr: livetea_disk_full == 1 unless livetea_store_map_full == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} takes nothing new: its disk is full"}
      - alert: LiveTeaMapFull
        expr: livetea_store_map_full == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} takes nothing new: raise store.map_size"}
      - alert: LiveTeaMapFilling
        expr: livetea_store_size_bytes{part="history"} / ignoring (part) livetea_store_map_size_bytes > 0.8
        labels: {severity: warning}
        annotations: {summary: "The history of {{ $labels.instance }} uses over 80 % of store.map_size"}
      - alert: LiveTeaFilesFull
        expr: livetea_files_full == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has less room than files.min_free, and takes no files"}
      - alert: LiveTeaFilesAway
        expr: livetea_files_away == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot use its folder of files: see livetea status"}
      - alert: LiveTeaFilesLost
        expr: livetea_files_lost > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} lacks files that no other node has"}
      - alert: LiveTeaSlowDisk
        expr: histogram_quantile(0.99, rate(livetea_disk_fsync_duration_seconds_bucket{part="raft"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Raft's log takes over 100 ms to reach the disk of {{ $labels.instance }}"}
      - alert: LiveTeaWebhookStuck
        expr: max by (job, name) (livetea_webhook_stuck) == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The webhook {{ $labels.name }} of {{ $labels.job }} has received nothing for ten minutes, and events are waiting"}
      - alert: LiveTeaPushesFailing
        # Summed over the nodes, because the leader changes. Up to five failures do not count.
        expr: >-
          sum by (job, service) (increase(livetea_web_pushes_total{result="failed"}[1h])) > 5
          > sum by (job, service) (increase(livetea_web_pushes_total{result="sent"}[1h]))
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Most push notifications of {{ $labels.job }} to {{ $labels.service }} fail"}
      - alert: LiveTeaLeaderChanges
        expr: max by (job) (increase(livetea_raft_leader_changes_total[10m])) > 3
        labels: {severity: warning}
        annotations: {summary: "The leader of {{ $labels.job }} changed more than three times in ten minutes"}
      - alert: LiveTeaDiskFilling
        # Free bytes of the file system, whoever fills it. Below 50 MiB the node takes nothing new.
        expr: >-
          livetea_store_free_bytes{part="history"} < 2^30
          or predict_linear(livetea_store_free_bytes{part="history"}[6h], 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} has less than 1 GiB free, or will be full within a day"}
      - alert: LiveTeaBackupOld
        # For a backup each night. A cluster that has never had one reports 0, and so fires too.
        expr: time() - max by (job) (livetea_last_backup_timestamp_seconds) > 25 * 3600
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has had no good backup for over a day"}
      - alert: LiveTeaProblem
        expr: livetea_problem == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The check {{ $labels.check }} fails on {{ $labels.instance }}"}
