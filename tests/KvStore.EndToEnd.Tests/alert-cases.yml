# The cases of AlertRulesSpec. Usage: promtool test rules alert-cases.yml. Each series has one value a minute.
rule_files: [../../docs/operations/prometheus/alerts.yml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster, with a few failures and conflicts
    interval: 1m
    input_series:
      - { series: 'up{instance="a",job="kvstore"}', values: 1x70 }
      - { series: 'kv_data_risk{instance="a"}', values: 0x70 }
      - { series: 'kv_buckets_full{instance="a"}', values: 0x70 }
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="done"}', values: 0+1000x70 }
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="failed"}', values: 0+5x70 }
      - { series: 'kv_port_requests_total{instance="a",port="http",data="keys",outcome="done"}', values: 0x70 }
      - { series: 'kv_port_requests_total{instance="a",port="http",data="keys",outcome="failed"}', values: 0x70 }
      - { series: 'kv_journal_refused_total{instance="a",reason="fenced"}', values: 0+1x70 }
      - { series: 'kv_dynamodb_errors_total{instance="a",error="ConditionalCheckFailedException"}', values: 0+9x70 }
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: a burst of failures during a failover
    interval: 1m
    input_series:
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="done"}', values: 0+100x20 }
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="failed"}', values: 0x5 50x14 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples: []

  - name: a journal fails beside a busy cache
    interval: 1m
    input_series:
      - { series: 'kv_port_requests_total{instance="a",port="client",data="keys",outcome="done"}', values: 0+100000x15 }
      - { series: 'kv_port_requests_total{instance="a",port="client",data="keys",outcome="failed"}', values: 0x15 }
      - { series: 'kv_port_requests_total{instance="a",port="client",data="journals",outcome="done"}', values: 0+10x15 }
      - { series: 'kv_port_requests_total{instance="a",port="client",data="journals",outcome="failed"}', values: 0+10x15 }
    alert_rule_test:
      - alertname: KvRequestsFail
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, port: client, data: journals }
            exp_annotations: { summary: 50% of client requests for journals on a are failing }

  - name: all commands fail, and then recover
    interval: 1m
    input_series:
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="done"}', values: 0x10 100+100x10 }
      - { series: 'kv_port_requests_total{instance="a",port="resp",data="keys",outcome="failed"}', values: 0+10x10 100x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="KvRequestsFail"}', value: 1 }
      - expr: *firing
        eval_time: 17m
        exp_samples: []

  - name: nodes are lost
    interval: 1m
    input_series:
      - { series: 'up{instance="a",job="kvstore"}', values: 0x70 }
      - { series: 'kv_members_unreachable{instance="a"}', values: 2x70 }
      - { series: 'kv_data_risk{instance="a"}', values: 2x70 }
      - { series: 'kv_hints_waiting{instance="a"}', values: 9x70 }
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="KvNodeDown"}', value: 1 }
          - { labels: '{alertname="KvDataAtRisk"}', value: 1 }
      - expr: *firing
        eval_time: 61m
        exp_samples:
          - { labels: '{alertname="KvNodeDown"}', value: 1 }
          - { labels: '{alertname="KvDataAtRisk"}', value: 1 }
          - { labels: '{alertname="KvNodeUnreachable"}', value: 1 }
          - { labels: '{alertname="KvDataDegraded"}', value: 1 }
          - { labels: '{alertname="KvHintsWait"}', value: 1 }

  - name: a node is overloaded
    interval: 1m
    input_series:
      - { series: 'kv_members_slow{instance="a",member="b",reason="disk"}', values: 1x20 }
      - { series: 'kv_requests_duration_seconds_bucket{instance="a",le="0.5"}', values: 0+50x20 }
      - { series: 'kv_requests_duration_seconds_bucket{instance="a",le="1"}', values: 0+100x20 }
      - { series: 'kv_requests_duration_seconds_bucket{instance="a",le="+Inf"}', values: 0+100x20 }
      - { series: 'kv_requests_refused_total{instance="a",reason="busy"}', values: 0+5x20 }
      - { series: 'kv_dynamodb_errors_total{instance="a",error="ThrottlingException"}', values: 0+5x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KvNodeSlow"}', value: 1 }
          - { labels: '{alertname="KvRequestsSlow"}', value: 1 }
          - { labels: '{alertname="KvRequestsRefused"}', value: 1 }
          - { labels: '{alertname="KvDynamoDbRequestsFail"}', value: 1 }

  - name: writes are refused
    interval: 1m
    input_series:
      - { series: 'kv_storage_behind{instance="a"}', values: 1x20 }
      - { series: 'kv_buckets_full{instance="a"}', values: 1x20 }
      - { series: 'kv_outbox_size_bytes{instance="a"}', values: 0+1000x20 }
      - { series: 'kv_journal_refused_total{instance="a",reason="index_behind"}', values: 0+5x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KvWritesRefused"}', value: 1 }
          - { labels: '{alertname="KvBucketFull"}', value: 1 }
          - { labels: '{alertname="KvOutboxGrows"}', value: 1 }
          - { labels: '{alertname="KvJournalWritesRefused"}', value: 1 }

  - name: counters appear with their first event
    interval: 1m
    input_series:
      - { series: 'kv_port_failures_total{instance="a",port="resp"}', values: _x5 1x80 }
      - { series: 'kv_replica_damaged_total{instance="a"}', values: _x5 1x80 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="KvRequestsHitBugs"}', value: 1 }
          - { labels: '{alertname="KvDiskDamaged"}', value: 1 }
      - expr: *firing
        eval_time: 70m
        exp_samples: []

  - name: a backup, a ring and a clock fall behind
    interval: 1m
    input_series:
      - { series: 'kv_backup_age_seconds{instance="a",backup="nightly"}', values: 0+60x20 }
      - { series: 'kv_ring_epoch{instance="a"}', values: 4x20 }
      - { series: 'kv_ring_epoch{instance="b"}', values: 5x20 }
      - { series: 'kv_clock_offset_seconds{instance="a"}', values: -2x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="KvBackupStalled"}', value: 1 }
          - { labels: '{alertname="KvRingsDiffer"}', value: 1 }
          - { labels: '{alertname="KvClockOff"}', value: 1 }
