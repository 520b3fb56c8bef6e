AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: alarms and a dashboard. The hosts send the metrics (agent/metrics.py). `deploy` updates this stack when
  records, web or a second region come or go.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the network stack
  Mail:
    Type: String
    AllowedPattern: "[^@ ]+@[^@ ]+"
    Description: Who is told. The address must confirm the first message
  LatencySeconds:
    Type: Number
    Default: 0.02
    Description: Limit of the 99th percentile of commit and match. It is measured in powers of two, and rounded up
  DiskPercent: { Type: Number, Default: 80, MinValue: 1, Description: Share of a host's usable disk space at which an alarm fires }
  Records:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether there is a records stack
  SecondRegion:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether a second region follows the log
  Web: { Type: String, Default: ",,", Description: Output Watched of the web stack }
  HostsOf2: { Type: String, Default: ",,", Description: Output Hosts of the stack core-2. `deploy` sets it }
  HostsOf3: { Type: String, Default: ",,", Description: Output Hosts of the stack core-3. `deploy` sets it }
  HostsOf4: { Type: String, Default: ",,", Description: Output Hosts of the stack core-4. `deploy` sets it }

Conditions:
  HasPartition2: !Not [!Equals [!Ref HostsOf2, ",,"]]
  HasPartition3: !Not [!Equals [!Ref HostsOf3, ",,"]]
  HasPartition4: !Not [!Equals [!Ref HostsOf4, ",,"]]
  HasRecords: !Equals [!Ref Records, "yes"]
  HasSecondRegion: !Equals [!Ref SecondRegion, "yes"]
  HasCopyOf2: !And [!Condition HasSecondRegion, !Condition HasPartition2]
  HasCopyOf3: !And [!Condition HasSecondRegion, !Condition HasPartition3]
  HasCopyOf4: !And [!Condition HasSecondRegion, !Condition HasPartition4]
  HasWeb: !Not [!Equals [!Ref Web, ",,"]]

Resources:
  # CloudWatch may not use the AWS managed key of SNS, whose policy cannot be changed.
  AlarmKey:
    Type: AWS::KMS::Key
    Properties:
      Description: !Sub "Encrypts the alarm topic of ${Venue}"
      EnableKeyRotation: true
      KeyPolicy:
        Version: "2012-10-17"
        Statement:
          - Sid: AccountAdministersTheKey
            Effect: Allow
            Principal: { AWS: !Sub "arn:${AWS::Partition}:iam::${AWS::AccountId}:root" }
            Action: kms:*
            Resource: "*" # In a key policy: this key.
          - Sid: AlarmsPublish
            Effect: Allow
            Principal: { Service: cloudwatch.amazonaws.com }
            Action: [kms:Decrypt, kms:GenerateDataKey*]
            Resource: "*"
  Alarms:
    Type: AWS::SNS::Topic
    Properties:
      KmsMasterKeyId: !Ref AlarmKey
      Subscription: [{ Protocol: email, Endpoint: !Ref Mail }]
  Test:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A test by `deploy verify`. Nothing is wrong
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_test
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- Every kind of problem that has no alarm of its own below. The hosts apply the delays (agent/problems.py).

  ProblemPage:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A problem needs an operator now. The dashboard names its kind, and docs/troubleshooting.md its remedy
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: severity, Value: page }]
      MetricName: portcullis_problems
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  ProblemWarning:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A problem needs an operator soon. The dashboard names its kind, and docs/troubleshooting.md its remedy
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: severity, Value: warning }]
      MetricName: portcullis_problems
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- The exchange. A host that is down sends nothing, so missing data breaches where that matters.

  NobodyCanTrade:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: No host accepts clients
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_ready
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  RedundancyLost:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The cluster loses its quorum if one more host fails
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_cluster_failure_tolerance
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  HostUnfitToLead:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A host has a stalled disk or engine, or a skewed clock
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_cluster_member_unfit
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  DiskFilling:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: A host's volume is filling up. At 100 percent, new orders are refused
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_disk_used_percent
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: !Ref DiskPercent
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  DiskLow:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: New orders are refused because a disk is nearly full
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_disk_low
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  JournalStalled:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The log commits nothing although commands wait
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_journal_stalled
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  EngineStalled:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: An engine is stalled
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_engine_stalled
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  OrdersAreSlow:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The 99th percentile of commit and match exceeds its limit
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_commit_and_match_seconds_p99
      Statistic: Average
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: GreaterThanThreshold
      Threshold: !Ref LatencySeconds
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  ConfigurationDrift:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The configuration file of a host has unapplied edits or lacks a key
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_configuration_drift
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 15
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LogRetentionHalfFull:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: The hosts will soon delete commands that a log consumer lacks
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_log_retention_percent
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 50
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LogConsumerLost:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmDescription: No host has the commands that a log consumer lacks
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_log_consumer_lost
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  SecondRegionLags:
    Type: AWS::CloudWatch::Alarm
    Condition: HasSecondRegion
    Properties:
      AlarmDescription: The second region does not follow the log, or lags
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_second_region_behind_commands
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: GreaterThanThreshold
      Threshold: 100000
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  SecondRegionLags2:
    Type: AWS::CloudWatch::Alarm
    Condition: HasCopyOf2
    Properties:
      AlarmDescription: The second region does not follow partition 2, or lags
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "2" }]
      MetricName: portcullis_second_region_behind_commands
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: GreaterThanThreshold
      Threshold: 100000
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  SecondRegionLags3:
    Type: AWS::CloudWatch::Alarm
    Condition: HasCopyOf3
    Properties:
      AlarmDescription: The second region does not follow partition 3, or lags
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "3" }]
      MetricName: portcullis_second_region_behind_commands
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: GreaterThanThreshold
      Threshold: 100000
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  SecondRegionLags4:
    Type: AWS::CloudWatch::Alarm
    Condition: HasCopyOf4
    Properties:
      AlarmDescription: The second region does not follow partition 4, or lags
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "4" }]
      MetricName: portcullis_second_region_behind_commands
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: GreaterThanThreshold
      Threshold: 100000
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- Links between partitions: the worst of all. `operate show links` names it.

  LinkIsDown:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: A link between partitions is down
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_link_up
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LinkLags:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: A link between partitions lags by more than a second
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_link_lag_seconds
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LinkQueueFilling:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: The queue of a link is filling up. At 50 percent, new orders are rejected
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_link_queue_percent
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 25
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- Further partitions: the alarms in which a healthy one would hide another. The others above cover all hosts.

  NobodyCanTrade2:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: No host of partition 2 accepts clients
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "2" }]
      MetricName: portcullis_ready
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  RedundancyLost2:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: Partition 2 loses its quorum if one more host fails
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "2" }]
      MetricName: portcullis_cluster_failure_tolerance
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  OrdersAreSlow2:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: The 99th percentile of commit and match in partition 2 exceeds its limit
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "2" }]
      MetricName: portcullis_commit_and_match_seconds_p99
      Statistic: Average
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: GreaterThanThreshold
      Threshold: !Ref LatencySeconds
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LogConsumerLost2:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition2
    Properties:
      AlarmDescription: No host of partition 2 has the commands that a log consumer lacks
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "2" }]
      MetricName: portcullis_log_consumer_lost
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  NobodyCanTrade3:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition3
    Properties:
      AlarmDescription: No host of partition 3 accepts clients
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "3" }]
      MetricName: portcullis_ready
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  RedundancyLost3:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition3
    Properties:
      AlarmDescription: Partition 3 loses its quorum if one more host fails
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "3" }]
      MetricName: portcullis_cluster_failure_tolerance
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  OrdersAreSlow3:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition3
    Properties:
      AlarmDescription: The 99th percentile of commit and match in partition 3 exceeds its limit
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "3" }]
      MetricName: portcullis_commit_and_match_seconds_p99
      Statistic: Average
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: GreaterThanThreshold
      Threshold: !Ref LatencySeconds
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LogConsumerLost3:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition3
    Properties:
      AlarmDescription: No host of partition 3 has the commands that a log consumer lacks
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "3" }]
      MetricName: portcullis_log_consumer_lost
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  NobodyCanTrade4:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition4
    Properties:
      AlarmDescription: No host of partition 4 accepts clients
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "4" }]
      MetricName: portcullis_ready
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  RedundancyLost4:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition4
    Properties:
      AlarmDescription: Partition 4 loses its quorum if one more host fails
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "4" }]
      MetricName: portcullis_cluster_failure_tolerance
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  OrdersAreSlow4:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition4
    Properties:
      AlarmDescription: The 99th percentile of commit and match in partition 4 exceeds its limit
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "4" }]
      MetricName: portcullis_commit_and_match_seconds_p99
      Statistic: Average
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: GreaterThanThreshold
      Threshold: !Ref LatencySeconds
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  LogConsumerLost4:
    Type: AWS::CloudWatch::Alarm
    Condition: HasPartition4
    Properties:
      AlarmDescription: No host of partition 4 has the commands that a log consumer lacks
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }, { Name: partition, Value: "4" }]
      MetricName: portcullis_log_consumer_lost
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- Records: the worst of all stores. `portcullis-records status` names it.

  RecorderIsDown:
    Type: AWS::CloudWatch::Alarm
    Condition: HasRecords
    Properties:
      AlarmDescription: The recorder is down, or does not get the log
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_records_venue_up
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  StoreIsFailing:
    Type: AWS::CloudWatch::Alarm
    Condition: HasRecords
    Properties:
      AlarmDescription: A store accepts no writes
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_records_up
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: LessThanThreshold
      Threshold: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  StoreLags:
    Type: AWS::CloudWatch::Alarm
    Condition: HasRecords
    Properties:
      AlarmDescription: A store lags by more than five minutes
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_records_lag_seconds
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 300
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  BalancesDiffer:
    Type: AWS::CloudWatch::Alarm
    Condition: HasRecords
    Properties:
      AlarmDescription: A store has other balances than the exchange
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_records_differences
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  DeadLetters:
    Type: AWS::CloudWatch::Alarm
    Condition: HasRecords
    Properties:
      AlarmDescription: A database has refused rows
      Namespace: portcullis
      Dimensions: [{ Name: venue, Value: !Ref Venue }]
      MetricName: portcullis_records_dead_letters
      Statistic: Maximum
      Period: 60
      EvaluationPeriods: 1
      ComparisonOperator: GreaterThanThreshold
      Threshold: 0
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  # --- Web

  WebOrdersLackRedundancy:
    Type: AWS::CloudWatch::Alarm
    Condition: HasWeb
    Properties:
      AlarmDescription: Fewer than two containers take orders
      Namespace: AWS/ApplicationELB
      Dimensions:
        - { Name: LoadBalancer, Value: !Select [0, !Split [",", !Ref Web]] }
        - { Name: TargetGroup, Value: !Select [1, !Split [",", !Ref Web]] }
      MetricName: HealthyHostCount
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: LessThanThreshold
      Threshold: 2
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  WebMarketLacksRedundancy:
    Type: AWS::CloudWatch::Alarm
    Condition: HasWeb
    Properties:
      AlarmDescription: Fewer than two containers serve market data
      Namespace: AWS/ApplicationELB
      Dimensions:
        - { Name: LoadBalancer, Value: !Select [0, !Split [",", !Ref Web]] }
        - { Name: TargetGroup, Value: !Select [2, !Split [",", !Ref Web]] }
      MetricName: HealthyHostCount
      Statistic: Minimum
      Period: 60
      EvaluationPeriods: 5
      ComparisonOperator: LessThanThreshold
      Threshold: 2
      TreatMissingData: breaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  WebRequestsFail:
    Type: AWS::CloudWatch::Alarm
    Condition: HasWeb
    Properties:
      AlarmDescription: The containers respond with server errors
      Namespace: AWS/ApplicationELB
      Dimensions:
        - { Name: LoadBalancer, Value: !Select [0, !Split [",", !Ref Web]] }
      MetricName: HTTPCode_Target_5XX_Count
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 3
      ComparisonOperator: GreaterThanThreshold
      Threshold: 10
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]
  WebIsUnreachable:
    Type: AWS::CloudWatch::Alarm
    Condition: HasWeb
    Properties:
      AlarmDescription: The load balancer gets no response from the containers
      Namespace: AWS/ApplicationELB
      Dimensions:
        - { Name: LoadBalancer, Value: !Select [0, !Split [",", !Ref Web]] }
      MetricName: HTTPCode_ELB_5XX_Count
      Statistic: Sum
      Period: 60
      EvaluationPeriods: 2
      ComparisonOperator: GreaterThanThreshold
      Threshold: 10
      TreatMissingData: notBreaching
      AlarmActions: [!Ref Alarms]
      OKActions: [!Ref Alarms]

  Dashboard:
    Type: AWS::CloudWatch::Dashboard
    Properties:
      DashboardName: !Sub "${Venue}-${AWS::Region}"
      DashboardBody:
        Fn::Sub:
          - |
            {"widgets": [
              {"type": "metric", "width": 24, "height": 6, "properties": {"title": "Problems", "region": "${AWS::Region}", "period": 60, "legend": {"position": "right"}, "metrics": [
                [{"id": "kinds", "expression": "SEARCH('{portcullis,kind,source,venue} MetricName=\"portcullis_problem\" venue=\"${Venue}\"', 'Maximum', 60)"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Commit and match, p99 in seconds", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_commit_and_match_seconds_p99", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Leader, and further failures tolerated", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_ready", "venue", "${Venue}", {"stat": "Maximum"}],
                ["portcullis", "portcullis_cluster_failure_tolerance", "venue", "${Venue}", {"stat": "Minimum"}],
                ["portcullis", "portcullis_cluster_member_unfit", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Replication lag", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_cluster_behind_batches", "venue", "${Venue}", {"stat": "Maximum"}],
                ["portcullis", "portcullis_second_region_behind_commands", "venue", "${Venue}", {"stat": "Minimum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Open orders and connected sessions", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_open_orders", "venue", "${Venue}", {"stat": "Maximum"}],
                ["portcullis", "portcullis_sessions_connected", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Packets above the network allowances", "region": "${AWS::Region}", "period": 60, "metrics": [
                [{"id": "allowances", "expression": "SEARCH('{portcullis,allowance,venue} MetricName=\"portcullis_allowance_exceeded_packets\" venue=\"${Venue}\"', 'Sum', 60)"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Free disk space", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_disk_free_bytes", "venue", "${Venue}", {"stat": "Minimum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Log retention, percent of the limit", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_log_retention_percent", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Records: lag in seconds", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_records_lag_seconds", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Records: all stores up, differences, dead letters", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["portcullis", "portcullis_records_up", "venue", "${Venue}", {"stat": "Minimum"}],
                ["portcullis", "portcullis_records_differences", "venue", "${Venue}", {"stat": "Maximum"}],
                ["portcullis", "portcullis_records_dead_letters", "venue", "${Venue}", {"stat": "Maximum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Web: healthy containers", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["AWS/ApplicationELB", "HealthyHostCount", "TargetGroup", "${Orders}", "LoadBalancer", "${Balancer}", {"stat": "Minimum"}],
                ["AWS/ApplicationELB", "HealthyHostCount", "TargetGroup", "${Market}", "LoadBalancer", "${Balancer}", {"stat": "Minimum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Web: requests and errors", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["AWS/ApplicationELB", "RequestCount", "LoadBalancer", "${Balancer}", {"stat": "Sum"}],
                ["AWS/ApplicationELB", "HTTPCode_Target_5XX_Count", "LoadBalancer", "${Balancer}", {"stat": "Sum"}],
                ["AWS/ApplicationELB", "HTTPCode_ELB_5XX_Count", "LoadBalancer", "${Balancer}", {"stat": "Sum"}]]}},
              {"type": "metric", "width": 8, "height": 6, "properties": {"title": "Web: response time, p99 in seconds", "region": "${AWS::Region}", "period": 60, "metrics": [
                ["AWS/ApplicationELB", "TargetResponseTime", "TargetGroup", "${Orders}", "LoadBalancer", "${Balancer}", {"stat": "p99"}],
                ["AWS/ApplicationELB", "TargetResponseTime", "TargetGroup", "${Market}", "LoadBalancer", "${Balancer}", {"stat": "p99"}]]}}]}
          - Balancer: !If [HasWeb, !Select [0, !Split [",", !Ref Web]], none]
            Orders: !If [HasWeb, !Select [1, !Split [",", !Ref Web]], none]
            Market: !If [HasWeb, !Select [2, !Split [",", !Ref Web]], none]
