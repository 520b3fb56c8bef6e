# Prometheus alerts for a venue, or three hosts, of the job "portcullis". docs/monitoring.md has the metrics.
# With several partitions, give each target the label `partition`.
groups:
  - name: portcullis
    rules:
      - alert: NobodyCanTrade
        # A host that is down has only `up`.
        expr: >
          sum by (partition) (portcullis_ready{job="portcullis"} or 0 * up{job="portcullis"}) < 1
          or absent(portcullis_ready{job="portcullis"} or up{job="portcullis"})
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "No host accepts clients{{ with $labels.partition }} in partition {{ . }}{{ end }}."
      - alert: HostIsDown
        expr: up{job="portcullis"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not respond."
      - alert: JournalStalled
        expr: portcullis_journal_stalled == 1
        labels: { severity: page }
        annotations:
          summary: "The log of {{ $labels.instance }} commits nothing although commands wait."
      - alert: ShadowEngineBehind
        # The lag rises during each snapshot, so only its lowest value counts.
        expr: min_over_time(portcullis_derived_data_behind_commands[2m]) > 100000
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The shadow engine of {{ $labels.instance }} falls behind, so resends and a restart take longer."
      - alert: DiskLow
        expr: portcullis_disk_low == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has a nearly full disk; as leader it rejects new orders."
      - alert: CapacityNearlyFull
        # All hosts of a partition have the same tables, so one alert for each is enough.
        expr: >
          max by (job, partition, capacity)
            (portcullis_capacity_used{capacity!="disk_bytes"} / portcullis_capacity_limit) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The venue uses {{ $value | humanizePercentage }} of its capacity for {{ $labels.capacity }}{{ with $labels.partition }} in partition {{ . }}{{ end }}."
      - alert: DiskNearlyFull
        expr: portcullis_capacity_used{capacity="disk_bytes"} > 0.8 * portcullis_capacity_limit
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of the disk space outside its reserve."
      - alert: OrdersAreSlow
        expr: >
          histogram_quantile(0.99,
            sum by (instance, le) (rate(portcullis_request_stage_seconds_bucket{stage="commit_and_match"}[5m]))) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One request in a hundred waits more than 10 ms for log and matching on {{ $labels.instance }}."
      - alert: FeedPacketsUnsent
        expr: increase(portcullis_feed_unsent_packets_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not send packets of the feed."
      - alert: ClockStepped
        expr: abs(portcullis_clock_difference_seconds) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} was set: the log's time differs from it."
      - alert: EngineStalled
        expr: portcullis_engine_stalled == 1
        labels: { severity: page }
        annotations:
          summary: "The engine of {{ $labels.instance }} is stalled."
      - alert: RedundancyLost
        expr: max by (job, partition) (portcullis_cluster_failure_tolerance and portcullis_cluster_leads == 1) < 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The cluster{{ with $labels.partition }} in partition {{ . }}{{ end }} loses its quorum if one more host fails."
      - alert: HostNotParticipating
        expr: portcullis_cluster_participates == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running, but does not count towards the quorum."
      - alert: TwoLeaders
        expr: sum by (job, partition) (portcullis_cluster_leads) > 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "More than one host reports that it is the leader{{ with $labels.partition }} in partition {{ . }}{{ end }}."
      - alert: HostUnfitToLead
        expr: max by (job, partition, host, reason) (portcullis_cluster_member_unfit) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Host {{ $labels.host }} is unfit to lead{{ with $labels.partition }} in partition {{ . }}{{ end }}: {{ $labels.reason }}."
      - alert: ClockSkew
        # The median over all observers names the host that is wrong.
        expr: abs(quantile by (job, partition, host) (0.5, portcullis_cluster_member_clock_offset_seconds)) > 0.25
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The clock of host {{ $labels.host }}{{ with $labels.partition }} in partition {{ . }}{{ end }} is more than 250 ms from the majority's."
      - alert: ConfigurationDrift
        expr: portcullis_configuration_drift == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The configuration file of {{ $labels.instance }} has unapplied edits or lacks a key."
      - alert: AuctionExtended
        # Only an auction that waits for the operator needs a person.
        expr: >-
          max by (job, partition) (portcullis_auctions_extended) > 0
          unless max by (job, partition) (portcullis_auctions_wait_for_operator) == 0
        labels: { severity: page }
        annotations:
          summary: "An auction price is outside its range. See `show instruments`, and release it with `uncross`."
      - alert: RecoveryLasts
        # Keep `for` above venue.reopen_ms.
        expr: max by (job, partition, cause) (portcullis_recovery) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The recovery ({{ $labels.cause }}){{ with $labels.partition }} in partition {{ . }}{{ end }} has not ended: only cancels are accepted."
      - alert: ApprovalOverdue
        # Keep this below venue.approval_hours, after which the command expires.
        expr: max by (job, partition) (portcullis_approvals_oldest_seconds) > 24 * 3600
        labels: { severity: warning }
        annotations:
          summary: "A command{{ with $labels.partition }} in partition {{ . }}{{ end }} has waited for a second key for more than a day."
      - alert: LogRetentionHalfFull
        expr: portcullis_log_consumer_retained_bytes > portcullis_log_consumer_retained_bytes_max / 2
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} will soon delete commands that {{ $labels.consumer }} lacks."
      - alert: LogConsumerLost
        expr: min by (partition, consumer) (portcullis_log_consumer_lost) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No host{{ with $labels.partition }} in partition {{ . }}{{ end }} has the commands that {{ $labels.consumer }} lacks."
      - alert: OrderInterfaceIsDown
        # No `for`: a leader transfers leadership after 3 s, so the gauge may be 0 for only one scrape.
        expr: min_over_time(portcullis_xdp_link_up[5m]) == 0
        labels: { severity: page }
        annotations:
          summary: "The AF_XDP interface of {{ $labels.instance }} has been down in the last 5 minutes."
      - alert: OrderTrafficMissesXdp
        expr: increase(portcullis_xdp_stray_segments_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Segments for the order ports of {{ $labels.instance }} miss the XDP program and are dropped."
  # Only the host that accepts clients counts: a follower's state can be out of date.
  - name: portcullis-links
    rules:
      - alert: LinkDown
        expr: min by (job, partition, peer) (portcullis_link_up and on (job, instance) portcullis_ready == 1) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "The link from partition {{ $labels.partition }} to {{ $labels.peer }} is down."
      - alert: LinkQueueFilling
        # At half of the limit, new orders are rejected.
        expr: >
          max by (job, partition, peer) (portcullis_link_queue_bytes / portcullis_link_queue_bytes_max
            and on (job, instance) portcullis_ready == 1) > 0.25
        labels: { severity: page }
        annotations:
          summary: "The queue from partition {{ $labels.partition }} to {{ $labels.peer }} is {{ $value | humanizePercentage }} full."
      - alert: LinkLags
        expr: >
          max by (job, partition, peer) (portcullis_link_lag_seconds and portcullis_link_up == 1
            and on (job, instance) portcullis_ready == 1) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Partition {{ $labels.peer }} lags behind the link from {{ $labels.partition }} by more than a second."
  - name: portcullis-records
    rules:
      - alert: RecorderIsDown
        expr: up{job="portcullis-records"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The recorder {{ $labels.instance }} does not respond."
      - alert: RecorderHasLostTheVenue
        expr: portcullis_records_venue_up == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not get the venue's log."
      - alert: LogIsNotRetained
        expr: portcullis_records_retained == 0 and portcullis_records_venue_up == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The venue does not retain its log for {{ $labels.instance }}."
      - alert: StoreIsFailing
        expr: portcullis_records_up == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Store {{ $labels.store }} accepts no writes."
      - alert: StoreLags
        expr: portcullis_records_lag_seconds > 300
        labels: { severity: warning }
        annotations:
          summary: "Store {{ $labels.store }} lags by more than five minutes."
      - alert: BalancesDiffer
        expr: portcullis_records_differences > 0
        labels: { severity: page }
        annotations:
          summary: "Store {{ $labels.store }} has other balances than the venue."
      - alert: DeadLetters
        expr: portcullis_records_dead_letters > 0
        labels: { severity: page }
        annotations:
          summary: "Store {{ $labels.store }} has rejected rows."
  - name: portcullis-web
    rules:
      - alert: WebIsDown
        expr: up{job="portcullis-web"} == 0 or portcullis_web_ready == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The web gateway {{ $labels.instance }} is down or not ready."
      - alert: WebLacksPartition
        expr: portcullis_web_partition_up == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The web gateway {{ $labels.instance }} cannot serve partition {{ $labels.partition }}."
      - alert: WebRequestsFail
        expr: >-
          sum by (instance) (rate(portcullis_web_requests_total{api!="other",status=~"5.."}[5m]))
          > 0.05 * sum by (instance) (rate(portcullis_web_requests_total{api!="other"}[5m]))
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "More than 5 % of the requests to {{ $labels.instance }} get a server error."
      - alert: WebIsSlow
        expr: >-
          histogram_quantile(0.99, rate(portcullis_web_request_seconds_bucket{api=~"rest|websocket"}[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 of {{ $labels.api }} at {{ $labels.instance }} is above 500 ms."
      - alert: WebEvictsConnections
        expr: increase(portcullis_web_evictions_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has reached its limit of {{ $labels.limit }}."
      - alert: WebCannotReadRecords
        expr: portcullis_web_records_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot serve older history."
      - alert: RequestLogLosesLines
        expr: increase(portcullis_web_request_log_lost_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The request log of {{ $labels.instance }} is incomplete."
