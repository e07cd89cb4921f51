# Copied from docs/operations/prometheus/alerts.yml by eng/generate-manifests.
groups:
  - name: kvstore
    rules:
      - alert: KvNodeDown
        expr: up{job="kvstore"} == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} is not responding" }

      - alert: KvNodeUnreachable
        expr: max by (instance) (kv_members_unreachable) > 0
        for: 5m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} cannot reach {{ $value }} other nodes" }

      - alert: KvDataAtRisk
        expr: max(kv_data_risk) == 2
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "at most half of the copies of some data are intact; kv status names the fix" }

      - alert: KvDataDegraded
        expr: max(kv_data_risk) > 0
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "not all copies of the data are intact; kv status names the fix" }

      - alert: KvNodeSlow
        # The window bridges short recoveries, and short changes of the reason.
        expr: max by (member, reason) (max_over_time(kv_members_slow[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "node {{ $labels.member }} is slow: {{ $labels.reason }}" }

      - alert: KvRequestsFail
        # Each port and kind of data has its own ratio, so that a busy cache does not hide a failing journal.
        expr: >
          sum by (instance, port, data) (rate(kv_port_requests_total{outcome="failed"}[5m]))
          / sum by (instance, port, data) (rate(kv_port_requests_total[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of {{ $labels.port }} requests for {{ $labels.data }}
            on {{ $labels.instance }} are failing

      - alert: KvJournalWritesRefused
        expr: sum by (instance) (increase(kv_journal_refused_total{reason="index_behind"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} refuses events, because a journal's indexes are behind" }

      - alert: KvBucketFull
        expr: max(kv_buckets_full) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "a bucket has reached its size limit, and refuses writes" }

      - alert: KvRequestsHitBugs
        # A counter is exported only after its first increment, which increase() misses. The last term covers that case.
        expr: >
          sum by (instance, port) (increase(kv_port_failures_total[1h])) > 0
          or sum by (instance, port) (kv_port_failures_total unless kv_port_failures_total offset 1h) > 0
        labels: { severity: warning }
        annotations: { summary: "a bug has failed a {{ $labels.port }} request on {{ $labels.instance }}; see its log" }

      - alert: KvRequestsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(kv_requests_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "p99 request latency on {{ $labels.instance }} is {{ $value }} s" }

      - alert: KvRequestsRefused
        expr: sum by (instance) (increase(kv_requests_refused_total{reason="busy"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} is overloaded and rejecting requests" }

      - alert: KvWritesRefused
        expr: max by (instance) (kv_storage_behind) == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "the disk of {{ $labels.instance }} is full or too slow, and writes are rejected" }

      - alert: KvDiskDamaged
        # A counter is exported only after its first increment, which increase() misses. The last term covers that case.
        expr: >
          max by (instance) (kv_storage_damage) > 0 or sum by (instance) (increase(kv_replica_damaged_total[1h])) > 0
          or sum by (instance) (kv_replica_damaged_total unless kv_replica_damaged_total offset 1h) > 0
          or sum by (instance) (increase(kv_data_repairs_total[1h])) > 0
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has read corrupt data from its disk; run kv repair, and check the disk" }

      - alert: KvBackupStalled
        expr: min by (backup) (kv_backup_age_seconds) > 60
        for: 4m
        labels: { severity: warning }
        annotations: { summary: "the last restorable time of backup {{ $labels.backup }} is {{ $value }} s old" }

      - alert: KvHintsWait
        expr: max by (instance) (kv_hints_waiting) > 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} has had undelivered hints for an hour (currently {{ $value }})" }

      - alert: KvOutboxGrows
        expr: sum by (instance) (delta(kv_outbox_size_bytes[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "indexes or streams are falling behind the writes on {{ $labels.instance }}" }

      - alert: KvDynamoDbRequestsFail
        expr: sum by (instance) (increase(kv_dynamodb_errors_total{error=~"ThrottlingException|InternalServerError"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "DynamoDB requests on {{ $labels.instance }} are throttled or failing" }

      - alert: KvRingsDiffer
        expr: max(kv_ring_epoch) - min(kv_ring_epoch) > 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: "the ring epoch differs between nodes" }

      - alert: KvClockOff
        expr: max by (instance) (abs(kv_clock_offset_seconds)) > 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "the clock of {{ $labels.instance }} differs from the other nodes by {{ $value }} s" }
