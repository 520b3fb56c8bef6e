# Alertmanager configuration for alerts.yml, with which one cause pages once. See docs/monitoring.md.
# Add your integration to the receiver, or copy `inhibit_rules` into your own file.
# If several venues share an Alertmanager, give the Prometheus of each the external label `venue`.
route:
  receiver: operators
  # A dead machine with several partitions is one notification.
  group_by: [venue, alertname]
  # An effect can fire before its cause. Keep this at least the sum of Prometheus's scrape and evaluation intervals.
  group_wait: 30s
  group_interval: 1m

receivers:
  - name: operators

inhibit_rules:
  # A single host or a partition is dead, or a quorum is lost.
  - source_matchers: [alertname=NobodyCanTrade]
    target_matchers: [alertname=~HostIsDown|HostNotParticipating|RedundancyLost|StandbyIsDown|WebLacksPartition]
    equal: [venue, partition]
  # These alerts name no partition.
  - source_matchers: [alertname=NobodyCanTrade]
    target_matchers: [alertname=~RecorderHasLostTheVenue|WebRequestsFail|WebIsSlow]
    equal: [venue]
  # Partition 1, or a venue without partitions.
  - source_matchers: [alertname=NobodyCanTrade, 'partition=~"1|"']
    target_matchers: [alertname=WebIsDown, 'state="not ready"']
    equal: [venue]
  - source_matchers: [alertname=NobodyCanTrade, partition=1]
    target_matchers: [alertname=RecoveryLasts, cause=isolated]
    equal: [venue]

  # One host of a cluster is dead.
  - source_matchers: [alertname=HostIsDown]
    target_matchers: [alertname=RedundancyLost]
    equal: [venue, partition]

  # A web gateway is dead or not ready.
  - source_matchers: [alertname=WebIsDown]
    target_matchers: [alertname=~WebLacksPartition|WebRequestsFail|WebIsSlow]
    equal: [venue, instance]

  # The links to a dead partition. `equal` cannot compare `partition` with `peer`, so each partition has a rule.
  - { source_matchers: [alertname=NobodyCanTrade, partition=1], target_matchers: [alertname=~LinkDown|LinkLags, peer=1], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=2], target_matchers: [alertname=~LinkDown|LinkLags, peer=2], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=3], target_matchers: [alertname=~LinkDown|LinkLags, peer=3], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=4], target_matchers: [alertname=~LinkDown|LinkLags, peer=4], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=5], target_matchers: [alertname=~LinkDown|LinkLags, peer=5], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=6], target_matchers: [alertname=~LinkDown|LinkLags, peer=6], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=7], target_matchers: [alertname=~LinkDown|LinkLags, peer=7], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=8], target_matchers: [alertname=~LinkDown|LinkLags, peer=8], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=9], target_matchers: [alertname=~LinkDown|LinkLags, peer=9], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=10], target_matchers: [alertname=~LinkDown|LinkLags, peer=10], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=11], target_matchers: [alertname=~LinkDown|LinkLags, peer=11], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=12], target_matchers: [alertname=~LinkDown|LinkLags, peer=12], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=13], target_matchers: [alertname=~LinkDown|LinkLags, peer=13], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=14], target_matchers: [alertname=~LinkDown|LinkLags, peer=14], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=15], target_matchers: [alertname=~LinkDown|LinkLags, peer=15], equal: [venue] }
  - { source_matchers: [alertname=NobodyCanTrade, partition=16], target_matchers: [alertname=~LinkDown|LinkLags, peer=16], equal: [venue] }
