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
  - name: partition 1 restarts or replaces each host while it leads, and four leaders of partition 2 crash
    interval: 1m
    input_series:
      - { series: 'portcullis_cluster_term{job="j",partition="1",instance="a"}', values: 7 0 8 9 10x20 }
      - { series: 'up{job="j",partition="1",instance="a"}', values: 1x25 }
      - { series: 'portcullis_cluster_term{job="j",partition="1",instance="b"}', values: 7 8 0 9 10x20 }
      - { series: 'up{job="j",partition="1",instance="b"}', values: 1x25 }
      - { series: 'portcullis_cluster_term{job="j",partition="1",instance="c"}', values: 7 8 9 0 10x20 }
      - { series: 'up{job="j",partition="1",instance="c"}', values: 1x25 }
      - { series: 'portcullis_cluster_term{job="j",partition="2",instance="a"}', values: 7 8 9 10 11x20 }
      - { series: 'up{job="j",partition="2",instance="a"}', values: 1x25 }
      - { series: 'portcullis_cluster_term{job="j",partition="2",instance="b"}', values: 7 8 9 10 11x20 }
      - { series: 'up{job="j",partition="2",instance="b"}', values: 1x25 }
      - { series: 'portcullis_cluster_term{job="j",partition="2",instance="c"}', values: 7 8 9 10 11x20 }
      - { series: 'up{job="j",partition="2",instance="c"}', values: 1x25 }
    promql_expr_test:
      - expr: count by (partition) (count_over_time(ALERTS{alertname="ElectionsRepeat",alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{ labels: '{partition="2"}', value: 1 }]
      - { expr: 'ALERTS{alertname="ElectionsRepeat"}', eval_time: 20m }
  - name: slow orders
    interval: 1m
    input_series:
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="0.008"}'
        values: 0+90x15
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="0.032"}'
        values: 0+100x15
      - series: 'portcullis_request_stage_seconds_bucket{instance="a",stage="commit_and_match",le="+Inf"}'
        values: 0+100x15
    alert_rule_test:
      - alertname: OrdersAreSlow
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: One request in a hundred waits more than 10 ms for log and matching on a.
  - name: two leaders, first for one scrape and then for good
    interval: 1m
    input_series:
      - series: 'portcullis_cluster_leads{job="portcullis",instance="a"}'
        values: 1x40
      - series: 'portcullis_cluster_leads{job="portcullis",instance="b"}'
        values: 0x40
      - series: 'portcullis_cluster_leads{job="portcullis",instance="c"}'
        values: 0 1 0x7 1x30
    alert_rule_test:
      - { alertname: TwoLeaders, eval_time: 90s, exp_alerts: [] }
      - alertname: TwoLeaders
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis }
            exp_annotations: { summary: "More than one host reports that it is the leader." }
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
  - name: no target is scraped
    alert_rule_test:
      - alertname: NobodyCanTrade
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations: { summary: "No host accepts clients." }
  - name: the recorder is down
    interval: 1m
    input_series:
      - series: 'up{job="portcullis-records",instance="r"}'
        values: 0x9
    alert_rule_test:
      - alertname: RecorderIsDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis-records, instance: r }
            exp_annotations: { summary: "The recorder r does not respond." }
  - name: server errors of the web gateway
    interval: 1m
    input_series:
      - series: portcullis_ready{job="portcullis",instance="host"}
        values: 1x20
      - series: portcullis_web_requests_total{instance="a",api="rest",status="200"}
        values: 0+90x20
      - series: portcullis_web_requests_total{instance="a",api="rest",status="503"}
        values: 0+10x20
      - series: portcullis_web_requests_total{instance="b",api="rest",status="429"}
        values: 0+90x20
      - series: portcullis_web_requests_total{instance="b",api="other",status="503"}
        values: 0+90x20
    alert_rule_test:
      - eval_time: 15m
        alertname: WebRequestsFail
        exp_alerts:
          - exp_labels: { instance: a, severity: page }
            exp_annotations:
              summary: "More than 5 % of the requests to a get a server error."
  - name: after an outage of the venue, only a web gateway that keeps failing alerts
    interval: 1m
    input_series:
      - { series: 'portcullis_ready{job="portcullis",instance="a"}', values: 0x11 1x18 }
      - { series: 'portcullis_web_requests_total{instance="recovered",api="rest",status="503"}', values: 0+60x13 780x16 }
      - { series: 'portcullis_web_requests_total{instance="recovered",api="rest",status="200"}', values: 0x12 0+60x17 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="0.1"}', values: 0x12 0+60x17 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="1"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="+Inf"}', values: 0+60x30 }
      - { series: 'portcullis_web_requests_total{instance="lasting",api="rest",status="503"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="lasting",api="rest",le="1"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="lasting",api="rest",le="+Inf"}', values: 0+60x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="NobodyCanTrade",alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="NobodyCanTrade"}', value: 1 }]
      - expr: count by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[17m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="WebRequestsFail",instance="lasting"}', value: 1 }
          - { labels: '{alertname="WebIsSlow",instance="lasting"}', value: 1 }
  - name: after an outage of web gateways, only the one that keeps failing alerts
    interval: 1m
    input_series:
      - { series: 'portcullis_ready{job="portcullis",instance="a"}', values: 1x30 }
      - { series: 'portcullis_web_ready{instance="recovered"}', values: 0x11 1x18 }
      - { series: 'portcullis_web_ready{instance="lasting"}', values: 0x11 1x18 }
      - { series: 'portcullis_web_requests_total{instance="recovered",api="rest",status="503"}', values: 0+60x13 780x16 }
      - { series: 'portcullis_web_requests_total{instance="recovered",api="rest",status="200"}', values: 0x12 0+60x17 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="0.1"}', values: 0x12 0+60x17 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="1"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="recovered",api="rest",le="+Inf"}', values: 0+60x30 }
      - { series: 'portcullis_web_requests_total{instance="lasting",api="rest",status="503"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="lasting",api="rest",le="1"}', values: 0+60x30 }
      - { series: 'portcullis_web_request_seconds_bucket{instance="lasting",api="rest",le="+Inf"}', values: 0+60x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="WebIsDown",alertstate="firing"})
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="WebIsDown"}', value: 2 }]
      - expr: count by (alertname, instance) (count_over_time(ALERTS{alertstate="firing"}[17m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="WebRequestsFail",instance="lasting"}', value: 1 }
          - { labels: '{alertname="WebIsSlow",instance="lasting"}', value: 1 }
  - name: a healthy venue raises no alert
    interval: 1m
    input_series:
      - &ready { series: 'portcullis_ready{job="portcullis",instance="a",partition="2"}', values: 1x120 }
    promql_expr_test:
      - { expr: &firing 'sum without (alertstate) (ALERTS{alertstate="firing"})', eval_time: 5m }
  - name: many subjects page once, and the alert names them
    interval: 1m
    input_series:
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="L"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="K"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="J"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="I"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="H"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="G"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="F"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="E"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="D"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="C"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="B"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="A"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="b",partition="2",kind="AuctionExtended",subject="A"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="c",partition="1",kind="AuctionExtended",subject="Z"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="r",kind="RecorderHasLostTheVenue",subject="pg"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="r",kind="RecorderHasLostTheVenue",subject="kafka"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="r",kind="RecorderHasLostTheVenue",subject="archive"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",kind="JournalStalled",subject=""}', values: 1x20 }
    alert_rule_test:
      - alertname: AuctionExtended
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, partition: "1" }
            exp_annotations:
              summary: >-
                An auction's price is outside its range, and the auction waits for the operator.
                Partition: 1. Affected: Z.
              remedy: Check the price with `portcullis operate show instruments`, and release it with `portcullis operate uncross SYMBOL PRICE`.
          - exp_labels: { severity: page, job: portcullis, partition: "2" }
            exp_annotations:
              summary: >-
                An auction's price is outside its range, and the auction waits for the operator.
                Partition: 2. Affected: A, B, C, D, E, F, G, H, I, J, … (12 in all).
              remedy: Check the price with `portcullis operate show instruments`, and release it with `portcullis operate uncross SYMBOL PRICE`.
      - alertname: RecorderHasLostTheVenue
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, job: records, instance: r }
            exp_annotations:
              summary: "The recorder does not get the venue's log. Instance: r. Affected: archive, kafka, pg."
              remedy: Check the venue, `venue.hosts` and the key, and follow the text.
      - alertname: JournalStalled
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, job: portcullis, instance: a }
            exp_annotations:
              summary: "The log commits nothing although commands wait. Instance: a."
              remedy: Check the disk and the quorum.
  - name: a consumer is lost only when no host of its partition has its commands
    interval: 1m
    input_series:
      - *ready
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LogConsumerLost",subject="r"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="b",partition="2",kind="LogConsumerLost",subject="r"}', values: _x5 1x5 }
      - { series: 'portcullis_log_consumer_lost{instance="a",partition="2",consumer="r"}', values: 1x10 }
      - { series: 'portcullis_log_consumer_lost{instance="b",partition="2",consumer="r"}', values: 0x4 1x5 }
      - { series: 'portcullis_log_consumer_lost{instance="c",partition="1",consumer="r"}', values: 0x10 }
    promql_expr_test:
      - { expr: *firing, eval_time: 4m }
      - expr: *firing
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="LogConsumerLost",severity="page",partition="2",consumer="r"}', value: 1 }]
  - name: the alerts of release 0.3.0 keep their names, severities and labels
    interval: 1m
    input_series:
      - *ready
      - { series: 'portcullis_log_consumer_lost{instance="a",partition="2",consumer="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="JournalStalled",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="ShadowEngineBehind",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="DiskLow",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="CapacityNearlyFull",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="DiskNearlyFull",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="FeedPacketsUnsent",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="ClockStepped",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="EngineStalled",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="RedundancyLost",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="HostNotParticipating",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="HostUnfitToLead",subject="x: disk stalled"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="ClockSkew",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="ConfigurationDrift",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="AuctionExtended",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="RecoveryLasts",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="ApprovalOverdue",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LogRetentionHalfFull",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LogConsumerLost",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="OrderInterfaceIsDown",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="OrderTrafficMissesXdp",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LinkDown",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LinkQueueFilling",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="portcullis",instance="a",partition="2",kind="LinkLags",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="RecorderHasLostTheVenue",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="LogIsNotRetained",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="StoreIsFailing",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="StoreLags",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="BalancesDiffer",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="records",instance="a",kind="DeadLetters",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="web",instance="a",kind="WebLacksPartition",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="web",instance="a",kind="WebEvictsConnections",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="web",instance="a",kind="WebCannotReadRecords",subject="x"}', values: 1x20 }
      - { series: 'portcullis_problem{job="web",instance="a",kind="RequestLogLosesLines",subject="x"}', values: 1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="JournalStalled",severity="page",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="ShadowEngineBehind",severity="page",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="DiskLow",severity="page",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="CapacityNearlyFull",severity="warning",job="portcullis",partition="2",capacity="x"}', value: 1 }
          - { labels: '{alertname="DiskNearlyFull",severity="warning",job="portcullis",instance="a",partition="2",capacity="disk_bytes"}', value: 1 }
          - { labels: '{alertname="FeedPacketsUnsent",severity="warning",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="ClockStepped",severity="warning",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="EngineStalled",severity="page",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="RedundancyLost",severity="page",job="portcullis",partition="2"}', value: 1 }
          - { labels: '{alertname="HostNotParticipating",severity="warning",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="HostUnfitToLead",severity="page",job="portcullis",partition="2",host="x",reason="disk stalled"}', value: 1 }
          - { labels: '{alertname="ClockSkew",severity="warning",job="portcullis",partition="2",host="x"}', value: 1 }
          - { labels: '{alertname="ConfigurationDrift",severity="warning",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="AuctionExtended",severity="page",job="portcullis",partition="2"}', value: 1 }
          - { labels: '{alertname="RecoveryLasts",severity="page",job="portcullis",partition="2",cause="x"}', value: 1 }
          - { labels: '{alertname="ApprovalOverdue",severity="warning",job="portcullis",partition="2"}', value: 1 }
          - { labels: '{alertname="LogRetentionHalfFull",severity="page",job="portcullis",instance="a",partition="2",consumer="x"}', value: 1 }
          - { labels: '{alertname="LogConsumerLost",severity="page",partition="2",consumer="x"}', value: 1 }
          - { labels: '{alertname="OrderInterfaceIsDown",severity="page",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="OrderTrafficMissesXdp",severity="warning",job="portcullis",instance="a",partition="2"}', value: 1 }
          - { labels: '{alertname="LinkDown",severity="page",job="portcullis",partition="2",peer="x"}', value: 1 }
          - { labels: '{alertname="LinkQueueFilling",severity="page",job="portcullis",partition="2",peer="x"}', value: 1 }
          - { labels: '{alertname="LinkLags",severity="warning",job="portcullis",partition="2",peer="x"}', value: 1 }
          - { labels: '{alertname="RecorderHasLostTheVenue",severity="page",job="records",instance="a"}', value: 1 }
          - { labels: '{alertname="LogIsNotRetained",severity="warning",job="records",instance="a"}', value: 1 }
          - { labels: '{alertname="StoreIsFailing",severity="page",job="records",instance="a",store="x"}', value: 1 }
          - { labels: '{alertname="StoreLags",severity="warning",job="records",instance="a",store="x"}', value: 1 }
          - { labels: '{alertname="BalancesDiffer",severity="page",job="records",instance="a",store="x"}', value: 1 }
          - { labels: '{alertname="DeadLetters",severity="page",job="records",instance="a",store="x"}', value: 1 }
          - { labels: '{alertname="WebLacksPartition",severity="page",job="web",instance="a",partition="x"}', value: 1 }
          - { labels: '{alertname="WebEvictsConnections",severity="warning",job="web",instance="a",limit="x"}', value: 1 }
          - { labels: '{alertname="WebCannotReadRecords",severity="warning",job="web",instance="a"}', value: 1 }
          - { labels: '{alertname="RequestLogLosesLines",severity="warning",job="web",instance="a"}', value: 1 }

  # Each kind with a rule fires exactly one alert after its delay, and clears. The others fire none.
  # Generated by scripts/tools/problem-rules from gateway/platform/problems/src/kinds.rs.
  - name: every kind
    interval: 1m
    input_series:
      - { series: 'portcullis_problem{job="j",instance="a",partition="CertificateExpires",kind="CertificateExpires",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="CertificateExpiresSoon",kind="CertificateExpiresSoon",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ReloadFails",kind="ReloadFails",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="SetupIsLimited",kind="SetupIsLimited",severity="advice",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="NobodyCanTrade",kind="NobodyCanTrade",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RecoveryLasts",kind="RecoveryLasts",severity="page",subject="cause 1"}', values: 1x3 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="AuctionExtended",kind="AuctionExtended",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ApprovalOverdue",kind="ApprovalOverdue",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="CommandsMayBeLost",kind="CommandsMayBeLost",severity="advice",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="CapacityNearlyFull",kind="CapacityNearlyFull",severity="warning",subject="capacity 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="JournalStalled",kind="JournalStalled",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="EngineStalled",kind="EngineStalled",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ThreadStalled",kind="ThreadStalled",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RequestsWait",kind="RequestsWait",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ShadowEngineBehind",kind="ShadowEngineBehind",severity="page",subject="x"}', values: 1x4 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="DiskLow",kind="DiskLow",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="DiskNearlyFull",kind="DiskNearlyFull",severity="warning",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="FileAccessFails",kind="FileAccessFails",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="MessageStoreDamaged",kind="MessageStoreDamaged",severity="warning",subject="session 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ClockStepped",kind="ClockStepped",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ConfigurationDrift",kind="ConfigurationDrift",severity="warning",subject="x"}', values: 1x16 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="FeedPacketsUnsent",kind="FeedPacketsUnsent",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="FeedReaderTooSlow",kind="FeedReaderTooSlow",severity="warning",subject="x"}', values: 1x11 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="MarketDataIsLate",kind="MarketDataIsLate",severity="warning",subject="thread 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LogonsEvicted",kind="LogonsEvicted",severity="warning",subject="x"}', values: 1x11 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ReaderLimitReached",kind="ReaderLimitReached",severity="warning",subject="limit 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="OrderInterfaceIsDown",kind="OrderInterfaceIsDown",severity="page",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="OrderTrafficMissesXdp",kind="OrderTrafficMissesXdp",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="TracesLost",kind="TracesLost",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HostIsDown",kind="HostIsDown",severity="page",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RedundancyLost",kind="RedundancyLost",severity="page",subject="x"}', values: 1x3 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HostNotParticipating",kind="HostNotParticipating",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HostIsBehind",kind="HostIsBehind",severity="warning",subject="host 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HostUnfitToLead",kind="HostUnfitToLead",severity="page",subject="host 1: reason 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ClockSkew",kind="ClockSkew",severity="warning",subject="host 1"}', values: 1x3 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HostCannotServe",kind="HostCannotServe",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LogRetentionHalfFull",kind="LogRetentionHalfFull",severity="page",subject="consumer 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LogConsumerLost",kind="LogConsumerLost",severity="page",subject="consumer 1"}', values: 1x2 stale }
      - { series: 'portcullis_log_consumer_lost{job="j",instance="a",partition="LogConsumerLost",consumer="consumer 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LogConsumerIsAbsent",kind="LogConsumerIsAbsent",severity="warning",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="StandbyIsDown",kind="StandbyIsDown",severity="warning",subject="standby 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ReportIsRejected",kind="ReportIsRejected",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LinkDown",kind="LinkDown",severity="page",subject="peer 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LinkQueueFilling",kind="LinkQueueFilling",severity="page",subject="peer 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LinkLags",kind="LinkLags",severity="warning",subject="peer 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ProblemsUnknown",kind="ProblemsUnknown",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RecorderHasLostTheVenue",kind="RecorderHasLostTheVenue",severity="page",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="LogIsNotRetained",kind="LogIsNotRetained",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="PartitionIsNotRecorded",kind="PartitionIsNotRecorded",severity="page",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="StoreIsFailing",kind="StoreIsFailing",severity="page",subject="store 1"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="StoreLags",kind="StoreLags",severity="warning",subject="store 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="BalancesDiffer",kind="BalancesDiffer",severity="page",subject="store 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="DeadLetters",kind="DeadLetters",severity="page",subject="store 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RetentionFails",kind="RetentionFails",severity="warning",subject="store 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="HousekeepingIsPostponed",kind="HousekeepingIsPostponed",severity="warning",subject="x"}', values: 1x31 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ViewBypassesPolicy",kind="ViewBypassesPolicy",severity="warning",subject="store 1"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="SubscriberIsStalled",kind="SubscriberIsStalled",severity="warning",subject="store 1"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebIsDown",kind="WebIsDown",severity="page",subject="x"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebLacksPartition",kind="WebLacksPartition",severity="page",subject="WebLacksPartition"}', values: 1x2 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebOmitsPartition",kind="WebOmitsPartition",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebCannotReadRecords",kind="WebCannotReadRecords",severity="warning",subject="x"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebNearlyFull",kind="WebNearlyFull",severity="warning",subject="limit 1"}', values: 1x6 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="WebEvictsConnections",kind="WebEvictsConnections",severity="warning",subject="limit 1"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="RequestLogLosesLines",kind="RequestLogLosesLines",severity="warning",subject="x"}', values: 1x1 stale }
      - { series: 'portcullis_problem{job="j",instance="a",partition="ApiKeyIsUnusable",kind="ApiKeyIsUnusable",severity="warning",subject="x"}', values: 1x6 stale }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing",partition="CertificateExpires"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="CertificateExpires",job="j",instance="a",partition="CertificateExpires",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="CertificateExpires"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="CertificateExpiresSoon"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="CertificateExpiresSoon",job="j",instance="a",partition="CertificateExpiresSoon",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="CertificateExpiresSoon"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ReloadFails"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="ReloadFails"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="ReloadFails",job="j",instance="a",partition="ReloadFails",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ReloadFails"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="SetupIsLimited"}', eval_time: 1m }
      - { expr: 'ALERTS{alertstate="firing",partition="NobodyCanTrade"}', eval_time: 1m }
      - { expr: 'ALERTS{alertstate="firing",partition="RecoveryLasts"}', eval_time: 119s }
      - { expr: 'ALERTS{alertstate="firing",partition="RecoveryLasts"}', eval_time: 3m,
          exp_samples: [{ labels: 'ALERTS{alertname="RecoveryLasts",job="j",partition="RecoveryLasts",cause="cause 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RecoveryLasts"}', eval_time: 4m }
      - { expr: 'ALERTS{alertstate="firing",partition="AuctionExtended"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="AuctionExtended",job="j",partition="AuctionExtended",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="AuctionExtended"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ApprovalOverdue"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="ApprovalOverdue",job="j",partition="ApprovalOverdue",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ApprovalOverdue"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="CommandsMayBeLost"}', eval_time: 1m }
      - { expr: 'ALERTS{alertstate="firing",partition="CapacityNearlyFull"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="CapacityNearlyFull"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="CapacityNearlyFull",job="j",partition="CapacityNearlyFull",capacity="capacity 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="CapacityNearlyFull"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="JournalStalled"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="JournalStalled",job="j",instance="a",partition="JournalStalled",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="JournalStalled"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="EngineStalled"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="EngineStalled",job="j",instance="a",partition="EngineStalled",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="EngineStalled"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ThreadStalled"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="ThreadStalled",job="j",instance="a",partition="ThreadStalled",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ThreadStalled"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="RequestsWait"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="RequestsWait",job="j",instance="a",partition="RequestsWait",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RequestsWait"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ShadowEngineBehind"}', eval_time: 179s }
      - { expr: 'ALERTS{alertstate="firing",partition="ShadowEngineBehind"}', eval_time: 4m,
          exp_samples: [{ labels: 'ALERTS{alertname="ShadowEngineBehind",job="j",instance="a",partition="ShadowEngineBehind",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ShadowEngineBehind"}', eval_time: 5m }
      - { expr: 'ALERTS{alertstate="firing",partition="DiskLow"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="DiskLow",job="j",instance="a",partition="DiskLow",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="DiskLow"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="DiskNearlyFull"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="DiskNearlyFull"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="DiskNearlyFull",job="j",instance="a",partition="DiskNearlyFull",severity="warning",capacity="disk_bytes",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="DiskNearlyFull"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="FileAccessFails"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="FileAccessFails"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="FileAccessFails",job="j",instance="a",partition="FileAccessFails",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="FileAccessFails"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="MessageStoreDamaged"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="MessageStoreDamaged",job="j",instance="a",partition="MessageStoreDamaged",session="session 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="MessageStoreDamaged"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockStepped"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockStepped"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="ClockStepped",job="j",instance="a",partition="ClockStepped",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockStepped"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="ConfigurationDrift"}', eval_time: 899s }
      - { expr: 'ALERTS{alertstate="firing",partition="ConfigurationDrift"}', eval_time: 16m,
          exp_samples: [{ labels: 'ALERTS{alertname="ConfigurationDrift",job="j",instance="a",partition="ConfigurationDrift",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ConfigurationDrift"}', eval_time: 17m }
      - { expr: 'ALERTS{alertstate="firing",partition="FeedPacketsUnsent"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="FeedPacketsUnsent",job="j",instance="a",partition="FeedPacketsUnsent",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="FeedPacketsUnsent"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="FeedReaderTooSlow"}', eval_time: 599s }
      - { expr: 'ALERTS{alertstate="firing",partition="FeedReaderTooSlow"}', eval_time: 11m,
          exp_samples: [{ labels: 'ALERTS{alertname="FeedReaderTooSlow",job="j",instance="a",partition="FeedReaderTooSlow",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="FeedReaderTooSlow"}', eval_time: 12m }
      - { expr: 'ALERTS{alertstate="firing",partition="MarketDataIsLate"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="MarketDataIsLate"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="MarketDataIsLate",job="j",instance="a",partition="MarketDataIsLate",thread="thread 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="MarketDataIsLate"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="LogonsEvicted"}', eval_time: 599s }
      - { expr: 'ALERTS{alertstate="firing",partition="LogonsEvicted"}', eval_time: 11m,
          exp_samples: [{ labels: 'ALERTS{alertname="LogonsEvicted",job="j",instance="a",partition="LogonsEvicted",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LogonsEvicted"}', eval_time: 12m }
      - { expr: 'ALERTS{alertstate="firing",partition="ReaderLimitReached"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="ReaderLimitReached",job="j",instance="a",partition="ReaderLimitReached",limit="limit 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ReaderLimitReached"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="OrderInterfaceIsDown"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="OrderInterfaceIsDown",job="j",instance="a",partition="OrderInterfaceIsDown",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="OrderInterfaceIsDown"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="OrderTrafficMissesXdp"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="OrderTrafficMissesXdp",job="j",instance="a",partition="OrderTrafficMissesXdp",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="OrderTrafficMissesXdp"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="TracesLost"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="TracesLost"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="TracesLost",job="j",instance="a",partition="TracesLost",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="TracesLost"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="HostIsDown"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="RedundancyLost"}', eval_time: 119s }
      - { expr: 'ALERTS{alertstate="firing",partition="RedundancyLost"}', eval_time: 3m,
          exp_samples: [{ labels: 'ALERTS{alertname="RedundancyLost",job="j",partition="RedundancyLost",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RedundancyLost"}', eval_time: 4m }
      - { expr: 'ALERTS{alertstate="firing",partition="HostNotParticipating"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="HostNotParticipating"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="HostNotParticipating",job="j",instance="a",partition="HostNotParticipating",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="HostNotParticipating"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="HostIsBehind"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="HostIsBehind"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="HostIsBehind",job="j",partition="HostIsBehind",host="host 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="HostIsBehind"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="HostUnfitToLead"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="HostUnfitToLead"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="HostUnfitToLead",job="j",partition="HostUnfitToLead",host="host 1",reason="reason 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="HostUnfitToLead"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockSkew"}', eval_time: 119s }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockSkew"}', eval_time: 3m,
          exp_samples: [{ labels: 'ALERTS{alertname="ClockSkew",job="j",partition="ClockSkew",host="host 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ClockSkew"}', eval_time: 4m }
      - { expr: 'ALERTS{alertstate="firing",partition="HostCannotServe"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="HostCannotServe"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="HostCannotServe",job="j",instance="a",partition="HostCannotServe",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="HostCannotServe"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="LogRetentionHalfFull"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="LogRetentionHalfFull",job="j",instance="a",partition="LogRetentionHalfFull",consumer="consumer 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LogRetentionHalfFull"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="LogConsumerLost"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="LogConsumerLost"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="LogConsumerLost",partition="LogConsumerLost",consumer="consumer 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LogConsumerLost"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="LogConsumerIsAbsent"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="StandbyIsDown"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="StandbyIsDown"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="StandbyIsDown",job="j",partition="StandbyIsDown",standby="standby 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="StandbyIsDown"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="ReportIsRejected"}', eval_time: 1m }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkDown"}', eval_time: 14s }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkDown"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="LinkDown",job="j",partition="LinkDown",peer="peer 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkDown"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkQueueFilling"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="LinkQueueFilling",job="j",partition="LinkQueueFilling",peer="peer 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkQueueFilling"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkLags"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkLags"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="LinkLags",job="j",partition="LinkLags",peer="peer 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LinkLags"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="ProblemsUnknown"}', eval_time: 1m }
      - { expr: 'ALERTS{alertstate="firing",partition="RecorderHasLostTheVenue"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="RecorderHasLostTheVenue"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="RecorderHasLostTheVenue",job="j",instance="a",partition="RecorderHasLostTheVenue",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RecorderHasLostTheVenue"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="LogIsNotRetained"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="LogIsNotRetained"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="LogIsNotRetained",job="j",instance="a",partition="LogIsNotRetained",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="LogIsNotRetained"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="PartitionIsNotRecorded"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="PartitionIsNotRecorded"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="PartitionIsNotRecorded",job="j",instance="a",partition="PartitionIsNotRecorded",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="PartitionIsNotRecorded"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="StoreIsFailing"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="StoreIsFailing"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="StoreIsFailing",job="j",instance="a",partition="StoreIsFailing",store="store 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="StoreIsFailing"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="StoreLags"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="StoreLags",job="j",instance="a",partition="StoreLags",store="store 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="StoreLags"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="BalancesDiffer"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="BalancesDiffer",job="j",instance="a",partition="BalancesDiffer",store="store 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="BalancesDiffer"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="DeadLetters"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="DeadLetters",job="j",instance="a",partition="DeadLetters",store="store 1",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="DeadLetters"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="RetentionFails"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="RetentionFails",job="j",instance="a",partition="RetentionFails",store="store 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RetentionFails"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="HousekeepingIsPostponed"}', eval_time: 1799s }
      - { expr: 'ALERTS{alertstate="firing",partition="HousekeepingIsPostponed"}', eval_time: 31m,
          exp_samples: [{ labels: 'ALERTS{alertname="HousekeepingIsPostponed",job="j",instance="a",partition="HousekeepingIsPostponed",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="HousekeepingIsPostponed"}', eval_time: 32m }
      - { expr: 'ALERTS{alertstate="firing",partition="ViewBypassesPolicy"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="ViewBypassesPolicy"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="ViewBypassesPolicy",job="j",instance="a",partition="ViewBypassesPolicy",store="store 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ViewBypassesPolicy"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="SubscriberIsStalled"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="SubscriberIsStalled"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="SubscriberIsStalled",job="j",instance="a",partition="SubscriberIsStalled",store="store 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="SubscriberIsStalled"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebIsDown"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebLacksPartition"}', eval_time: 59s }
      - { expr: 'ALERTS{alertstate="firing",partition="WebLacksPartition"}', eval_time: 2m,
          exp_samples: [{ labels: 'ALERTS{alertname="WebLacksPartition",job="j",instance="a",partition="WebLacksPartition",severity="page",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="WebLacksPartition"}', eval_time: 3m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebOmitsPartition"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="WebOmitsPartition"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="WebOmitsPartition",job="j",instance="a",partition="WebOmitsPartition",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="WebOmitsPartition"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebCannotReadRecords"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="WebCannotReadRecords"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="WebCannotReadRecords",job="j",instance="a",partition="WebCannotReadRecords",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="WebCannotReadRecords"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebNearlyFull"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="WebNearlyFull"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="WebNearlyFull",job="j",instance="a",partition="WebNearlyFull",limit="limit 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="WebNearlyFull"}', eval_time: 7m }
      - { expr: 'ALERTS{alertstate="firing",partition="WebEvictsConnections"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="WebEvictsConnections",job="j",instance="a",partition="WebEvictsConnections",limit="limit 1",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="WebEvictsConnections"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="RequestLogLosesLines"}', eval_time: 1m,
          exp_samples: [{ labels: 'ALERTS{alertname="RequestLogLosesLines",job="j",instance="a",partition="RequestLogLosesLines",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="RequestLogLosesLines"}', eval_time: 2m }
      - { expr: 'ALERTS{alertstate="firing",partition="ApiKeyIsUnusable"}', eval_time: 299s }
      - { expr: 'ALERTS{alertstate="firing",partition="ApiKeyIsUnusable"}', eval_time: 6m,
          exp_samples: [{ labels: 'ALERTS{alertname="ApiKeyIsUnusable",job="j",instance="a",partition="ApiKeyIsUnusable",severity="warning",alertstate="firing"}', value: 1 }] }
      - { expr: 'ALERTS{alertstate="firing",partition="ApiKeyIsUnusable"}', eval_time: 7m }
  # End of the generated part.
