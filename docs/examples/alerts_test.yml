# promtool test rules docs/examples/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: three hosts, of which one leads, until it dies
    interval: 15s
    input_series:
      - series: 'portcullis_ready{job="portcullis",instance="a"}'
        values: 1x8 0x8
      - series: 'portcullis_ready{job="portcullis",instance="b"}'
        values: 0x16
      - series: 'up{job="portcullis",instance="a"}'
        values: 1x8 0x8
      - series: 'portcullis_disk_low{job="portcullis",instance="b"}'
        values: 0x8 1x8
    alert_rule_test:
      - alertname: NobodyCanTrade
        eval_time: 2m
        exp_alerts: []
      - alertname: NobodyCanTrade
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: No host accepts clients. }
      - alertname: HostIsDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, instance: a }
            exp_annotations: { summary: a does not answer. }
      - alertname: DiskLow
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, instance: b }
            exp_annotations: { summary: b refuses new orders because its disk is nearly full. }
  - name: slow orders, and packets that are lost
    interval: 1m
    input_series:
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="0.008"}'
        values: 0+90x15
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="0.032"}'
        values: 0+100x15
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="+Inf"}'
        values: 0+100x15
      - series: 'portcullis_feed_unsent_packets_total{instance="a"}'
        values: 5x15
    alert_rule_test:
      - alertname: OrdersAreSlow
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: One request in a hundred waits more than 10 ms for log and matching on a.
      - alertname: FeedPacketsUnsent
        eval_time: 12m
        exp_alerts: []
  - name: cluster faults, first for one scrape and then for good
    interval: 1m
    input_series:
      - series: 'portcullis_engine_stalled{job="portcullis",instance="a"}'
        values: 0 1 0x7 1x30
      - series: 'portcullis_cluster_failure_tolerance{job="portcullis",instance="a"}'
        values: 1 0 1x7 0x30
      - series: 'portcullis_cluster_failure_tolerance{job="portcullis",instance="b"}'
        values: 0x40
      - series: 'portcullis_cluster_leads{job="portcullis",instance="a"}'
        values: 1x40
      - series: 'portcullis_cluster_participates{job="portcullis",instance="c"}'
        values: 1 0 1x7 0x30
      - series: 'portcullis_cluster_leads{job="portcullis",instance="b"}'
        values: 0x40
      - series: 'portcullis_cluster_leads{job="portcullis",instance="c"}'
        values: 0 1 0x7 1x30
      - series: 'portcullis_cluster_member_unfit{job="portcullis",instance="a",host="c",reason="disk stalled"}'
        values: 0 1 0x7 1x30
      - series: 'portcullis_cluster_member_unfit{job="portcullis",instance="b",host="c",reason="disk stalled"}'
        values: 0 1 0x7 1x30
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="a",host="a"}'
        values: 0x40
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="b",host="a"}'
        values: 0x40
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="c",host="a"}'
        values: 0x9 0.5x30
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="a",host="c"}'
        values: 0x9 -0.5x30
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="b",host="c"}'
        values: 0x9 -0.5x30
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="c",host="c"}'
        values: 0x40
      - series: 'portcullis_configuration_drift{job="portcullis",instance="b"}'
        values: 0 1 0x7 1x30
    alert_rule_test:
      - { alertname: EngineStalled, eval_time: 5m, exp_alerts: [] }
      - alertname: EngineStalled
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, instance: a }
            exp_annotations: { summary: "The engine of a is stalled." }
      - { alertname: RedundancyLost, eval_time: 90s, exp_alerts: [] }
      - alertname: RedundancyLost
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis }
            exp_annotations: { summary: "The cluster loses its quorum if one more host fails." }
      - { alertname: HostNotParticipating, eval_time: 90s, exp_alerts: [] }
      - alertname: HostNotParticipating
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, instance: c }
            exp_annotations: { summary: "c is running, but does not count towards the quorum." }
      - { alertname: TwoLeaders, eval_time: 90s, exp_alerts: [] }
      - alertname: TwoLeaders
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis }
            exp_annotations: { summary: "More than one host reports that it is the leader." }
      - { alertname: HostUnfitToLead, eval_time: 90s, exp_alerts: [] }
      - alertname: HostUnfitToLead
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, host: c, reason: disk stalled }
            exp_annotations: { summary: "Host c is unfit to lead: disk stalled." }
      - { alertname: ClockSkew, eval_time: 90s, exp_alerts: [] }
      - alertname: ClockSkew
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, host: c }
            exp_annotations: { summary: "The clock of host c is more than 250 ms from the majority's." }
      - { alertname: ConfigurationDrift, eval_time: 90s, exp_alerts: [] }
      - alertname: ConfigurationDrift
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, instance: b }
            exp_annotations: { summary: "The configuration file of b has unapplied edits or lacks a key." }
