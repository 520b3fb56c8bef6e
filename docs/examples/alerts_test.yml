# promtool test rules docs/examples/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: an auction is extended, and is then released
    interval: 1m
    input_series:
      - series: 'portcullis_auctions_extended{job="portcullis",instance="a"}'
        values: 0 1 0
      - series: 'portcullis_auctions_wait_for_operator{job="portcullis",instance="a"}'
        values: 1 1 1
    alert_rule_test:
      - alertname: AuctionExtended
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis }
            exp_annotations:
              summary: "An auction price is outside its range. See `show instruments`, and release it with `uncross`."
      - alertname: AuctionExtended
        eval_time: 2m
        exp_alerts: []
  - name: an extension that ends by itself pages nobody
    interval: 1m
    input_series:
      - series: 'portcullis_auctions_extended{job="portcullis",instance="a"}'
        values: 0 1 0
      - series: 'portcullis_auctions_wait_for_operator{job="portcullis",instance="a"}'
        values: 0 0 0
    alert_rule_test:
      - alertname: AuctionExtended
        eval_time: 1m
        exp_alerts: []
  - name: one cause of a recovery ends in time, and the other lasts until the operator reopens
    interval: 1m
    input_series:
      - series: 'portcullis_recovery{job="portcullis",instance="a",partition="2",cause="outage"}'
        values: 0 1 0 0 0
      - series: 'portcullis_recovery{job="portcullis",instance="a",partition="2",cause="operator"}'
        values: 0 1 1 1 0
    alert_rule_test:
      - alertname: RecoveryLasts
        eval_time: 1m
        exp_alerts: []
      - alertname: RecoveryLasts
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2", cause: operator }
            exp_annotations:
              summary: "The recovery (operator) in partition 2 has not ended: only cancels are accepted."
      - alertname: RecoveryLasts
        eval_time: 4m
        exp_alerts: []
  - name: an approval waits for a day, and is then decided
    interval: 1m
    input_series:
      - series: 'portcullis_approvals_oldest_seconds{job="portcullis",instance="a"}'
        values: 86280+60x4 0x2
    alert_rule_test:
      - alertname: ApprovalOverdue
        eval_time: 2m
        exp_alerts: []
      - alertname: ApprovalOverdue
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis }
            exp_annotations: { summary: "A command has waited for a second key for more than a day." }
      - alertname: ApprovalOverdue
        eval_time: 6m
        exp_alerts: []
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
            exp_annotations: { summary: a does not respond. }
      - alertname: DiskLow
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, instance: b }
            exp_annotations: { summary: b has a nearly full disk; as leader it rejects new orders. }
  - name: capacities at 80 %, and then above
    interval: 1m
    input_series:
      - series: 'portcullis_capacity_used{job="portcullis",instance="a",capacity="accounts"}'
        values: 800x4 810x5
      - series: 'portcullis_capacity_limit{job="portcullis",instance="a",capacity="accounts"}'
        values: 1000x10
      - series: 'portcullis_capacity_used{job="portcullis",instance="b",capacity="accounts"}'
        values: 800x4 810x5
      - series: 'portcullis_capacity_limit{job="portcullis",instance="b",capacity="accounts"}'
        values: 1000x10
      - series: 'portcullis_capacity_used{job="portcullis",instance="a",capacity="orders"}'
        values: 810x10
      - series: 'portcullis_capacity_limit{job="portcullis",instance="a",capacity="orders"}'
        values: 2000x10
      - series: 'portcullis_capacity_used{job="portcullis",instance="b",capacity="disk_bytes"}'
        values: 80x4 81x5
      - series: 'portcullis_capacity_limit{job="portcullis",instance="b",capacity="disk_bytes"}'
        values: 100x10
    alert_rule_test:
      - alertname: CapacityNearlyFull
        eval_time: 4m
        exp_alerts: []
      - alertname: DiskNearlyFull
        eval_time: 4m
        exp_alerts: []
      - alertname: CapacityNearlyFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, capacity: accounts }
            exp_annotations: { summary: The venue uses 81% of its capacity for accounts. }
      - alertname: DiskNearlyFull
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, instance: b, capacity: disk_bytes }
            exp_annotations: { summary: b uses more than 80 % of the disk space outside its reserve. }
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
  - name: a healthy partition does not hide the faults of another
    interval: 1m
    input_series:
      - series: 'up{job="portcullis",instance="a1",partition="1"}'
        values: 1x10
      - series: 'up{job="portcullis",instance="a2",partition="2"}'
        values: 1x5 0x4
      - series: 'portcullis_ready{job="portcullis",instance="a1",partition="1"}'
        values: 1x10
      - series: 'portcullis_ready{job="portcullis",instance="a2",partition="2"}'
        values: 1x5 stale
      - series: 'portcullis_cluster_leads{job="portcullis",instance="a1",partition="1"}'
        values: 1x10
      - series: 'portcullis_cluster_leads{job="portcullis",instance="a2",partition="2"}'
        values: 1x10
      - series: 'portcullis_cluster_leads{job="portcullis",instance="b2",partition="2"}'
        values: 0x5 1x4
      - series: 'portcullis_cluster_failure_tolerance{job="portcullis",instance="a1",partition="1"}'
        values: 1x10
      - series: 'portcullis_cluster_failure_tolerance{job="portcullis",instance="a2",partition="2"}'
        values: 0x10
      - series: 'portcullis_capacity_used{job="portcullis",instance="a1",partition="1",capacity="orders"}'
        values: 10x10
      - series: 'portcullis_capacity_used{job="portcullis",instance="a2",partition="2",capacity="orders"}'
        values: 90x10
      - series: 'portcullis_capacity_limit{job="portcullis",instance="a1",partition="1",capacity="orders"}'
        values: 100x10
      - series: 'portcullis_capacity_limit{job="portcullis",instance="a2",partition="2",capacity="orders"}'
        values: 100x10
      - series: 'portcullis_cluster_member_unfit{job="portcullis",instance="a1",partition="1",host="b",reason="disk stalled"}'
        values: 0x10
      - series: 'portcullis_cluster_member_unfit{job="portcullis",instance="a2",partition="2",host="b",reason="disk stalled"}'
        values: 1x10
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="a1",partition="1",host="b"}'
        values: 0x10
      - series: 'portcullis_cluster_member_clock_offset_seconds{job="portcullis",instance="a2",partition="2",host="b"}'
        values: 0.4x10
      - series: 'portcullis_approvals_oldest_seconds{job="portcullis",instance="a1",partition="1"}'
        values: 0x10
      - series: 'portcullis_approvals_oldest_seconds{job="portcullis",instance="a2",partition="2"}'
        values: 90000x10
      - series: 'portcullis_log_consumer_lost{job="portcullis",instance="a1",partition="1",consumer="records"}'
        values: 0x10
      - series: 'portcullis_log_consumer_lost{job="portcullis",instance="a2",partition="2",consumer="records"}'
        values: 1x10
    alert_rule_test:
      - { alertname: NobodyCanTrade, eval_time: 5m, exp_alerts: [] }
      - alertname: NobodyCanTrade
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, partition: "2" }
            exp_annotations: { summary: "No host accepts clients in partition 2." }
      - { alertname: TwoLeaders, eval_time: 5m, exp_alerts: [] }
      - alertname: TwoLeaders
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2" }
            exp_annotations: { summary: "More than one host reports that it is the leader in partition 2." }
      - alertname: RedundancyLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2" }
            exp_annotations: { summary: "The cluster in partition 2 loses its quorum if one more host fails." }
      - alertname: CapacityNearlyFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, partition: "2", capacity: orders }
            exp_annotations: { summary: "The venue uses 90% of its capacity for orders in partition 2." }
      - alertname: HostUnfitToLead
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2", host: b, reason: disk stalled }
            exp_annotations: { summary: "Host b is unfit to lead in partition 2: disk stalled." }
      - alertname: ClockSkew
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, partition: "2", host: b }
            exp_annotations: { summary: "The clock of host b in partition 2 is more than 250 ms from the majority's." }
      - alertname: ApprovalOverdue
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, partition: "2" }
            exp_annotations: { summary: "A command in partition 2 has waited for a second key for more than a day." }
      - alertname: LogConsumerLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: page, partition: "2", consumer: records }
            exp_annotations: { summary: "No host in partition 2 has the commands that records lacks." }
  - name: a link lags and then fails, and a follower is out of date
    interval: 1m
    input_series:
      - series: 'portcullis_ready{job="portcullis",instance="a2",partition="2"}'
        values: 1x10
      - series: 'portcullis_ready{job="portcullis",instance="b2",partition="2"}'
        values: 0x10
      - series: 'portcullis_link_up{job="portcullis",instance="a2",partition="2",peer="1"}'
        values: 1x5 0x4
      - series: 'portcullis_link_up{job="portcullis",instance="b2",partition="2",peer="1"}'
        values: 0x10
      - series: 'portcullis_link_lag_seconds{job="portcullis",instance="a2",partition="2",peer="1"}'
        values: 0x2 3x7
      - series: 'portcullis_link_queue_bytes{job="portcullis",instance="a2",partition="2",peer="1"}'
        values: 25x6 30x3
      - series: 'portcullis_link_queue_bytes_max{job="portcullis",instance="a2",partition="2",peer="1"}'
        values: 100x10
    alert_rule_test:
      - { alertname: LinkLags, eval_time: 2m, exp_alerts: [] }
      - alertname: LinkLags
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, job: portcullis, partition: "2", peer: "1" }
            exp_annotations: { summary: "Partition 1 lags behind the link from 2 by more than a second." }
      - { alertname: LinkLags, eval_time: 8m, exp_alerts: [] }
      - { alertname: LinkDown, eval_time: 5m, exp_alerts: [] }
      - alertname: LinkDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2", peer: "1" }
            exp_annotations: { summary: "The link from partition 2 to 1 is down." }
      - { alertname: LinkQueueFilling, eval_time: 5m, exp_alerts: [] }
      - alertname: LinkQueueFilling
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "2", peer: "1" }
            exp_annotations: { summary: "The queue from partition 2 to 1 is 30% full." }
  - name: no target is scraped
    alert_rule_test:
      - alertname: NobodyCanTrade
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "No host accepts clients." }
  - name: the records
    interval: 1m
    input_series:
      - series: 'portcullis_log_consumer_retained_bytes{instance="a",consumer="records"}'
        values: 0+20x9
      - series: 'portcullis_log_consumer_retained_bytes_max{instance="a",consumer="records"}'
        values: 200x9
      - series: 'portcullis_log_consumer_lost{instance="a",consumer="records"}'
        values: 0x5 1x3
      - series: 'portcullis_log_consumer_lost{instance="b",consumer="records"}'
        values: 1x9
      - series: 'up{job="portcullis-records",instance="r"}'
        values: 0x9
      - series: 'portcullis_records_venue_up{instance="r"}'
        values: 0x9
      - series: 'portcullis_records_venue_up{instance="s"}'
        values: 1x9
      - series: 'portcullis_records_retained{instance="r"}'
        values: 0x9
      - series: 'portcullis_records_retained{instance="s"}'
        values: 0x9
      - series: 'portcullis_records_up{store="pg"}'
        values: 0x9
      - series: 'portcullis_records_lag_seconds{store="pg"}'
        values: 0+60x9
      - series: 'portcullis_records_differences{store="pg"}'
        values: 1x9
      - series: 'portcullis_records_dead_letters{store="pg"}'
        values: 1x9
    alert_rule_test:
      - alertname: LogConsumerLost
        eval_time: 5m
        exp_alerts: []
      - alertname: LogConsumerLost
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, consumer: records }
            exp_annotations: { summary: "No host has the commands that records lacks." }
      - alertname: LogRetentionHalfFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: page, instance: a, consumer: records }
            exp_annotations: { summary: "a will soon delete commands that records lacks." }
      - alertname: RecorderIsDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis-records, instance: r }
            exp_annotations: { summary: "The recorder r does not respond." }
      - alertname: RecorderHasLostTheVenue
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: page, instance: r }
            exp_annotations: { summary: "r does not get the venue's log." }
      - alertname: LogIsNotRetained
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: s }
            exp_annotations: { summary: "The venue does not retain its log for s." }
      - alertname: StoreIsFailing
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: page, store: pg }
            exp_annotations: { summary: "Store pg accepts no writes." }
      - alertname: StoreLags
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, store: pg }
            exp_annotations: { summary: "Store pg lags by more than five minutes." }
      - alertname: BalancesDiffer
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, store: pg }
            exp_annotations: { summary: "Store pg has other balances than the venue." }
      - alertname: DeadLetters
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, store: pg }
            exp_annotations: { summary: "Store pg has rejected rows." }
  - interval: 1m
    input_series:
      - series: portcullis_web_requests_total{instance="a",api="rest",status="200"}
        values: 0+90x20
      - series: portcullis_web_requests_total{instance="a",api="rest",status="503"}
        values: 0+10x20
      - series: portcullis_web_requests_total{instance="b",api="rest",status="429"}
        values: 0+90x20
      - series: portcullis_web_requests_total{instance="b",api="other",status="503"}
        values: 0+90x20
      - series: portcullis_web_evictions_total{instance="a",limit="connections"}
        values: 0+0x15 300+0x5
    alert_rule_test:
      - eval_time: 15m
        alertname: WebRequestsFail
        exp_alerts:
          - exp_labels: { instance: a, severity: page }
            exp_annotations:
              summary: "More than 5 % of the requests to a get a server error."
      - eval_time: 15m
        alertname: WebEvictsConnections
      - eval_time: 17m
        alertname: WebEvictsConnections
        exp_alerts:
          - exp_labels: { instance: a, limit: connections, severity: warning }
            exp_annotations:
              summary: "a has reached its limit of connections."
  - name: the order interface of a fails and a steps down; segments miss the XDP program of b
    interval: 1m
    input_series:
      - series: portcullis_xdp_link_up{instance="a"}
        values: 1 1 0 stale
      - series: portcullis_xdp_link_up{instance="b"}
        values: _x3 1x12
      - series: portcullis_xdp_stray_segments_total{instance="b"}
        values: _x3 0x2 7x9
    alert_rule_test:
      - eval_time: 1m
        alertname: OrderInterfaceIsDown
      - eval_time: 4m
        alertname: OrderInterfaceIsDown
        exp_alerts:
          - exp_labels: { instance: a, severity: page }
            exp_annotations:
              summary: "The AF_XDP interface of a has been down in the last 5 minutes."
      - eval_time: 8m
        alertname: OrderInterfaceIsDown
      - eval_time: 5m
        alertname: OrderTrafficMissesXdp
      - eval_time: 7m
        alertname: OrderTrafficMissesXdp
        exp_alerts:
          - exp_labels: { instance: b, severity: warning }
            exp_annotations:
              summary: "Segments for the order ports of b miss the XDP program and are dropped."
      - eval_time: 13m
        alertname: OrderTrafficMissesXdp
  - interval: 1m
    input_series:
      - series: portcullis_derived_data_behind_commands{instance="a"}
        values: 0+200000x8
      - series: portcullis_derived_data_behind_commands{instance="b"}
        values: 0 900000 0 900000 0 900000 0 900000 0
    alert_rule_test:
      - eval_time: 5m
        alertname: ShadowEngineBehind
        exp_alerts:
          - exp_labels: { instance: a, severity: page }
            exp_annotations:
              summary: "The shadow engine of a falls behind, so resends and a restart take longer."
