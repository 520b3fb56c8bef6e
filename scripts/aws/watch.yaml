AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: alarms for what pages somebody. The hosts of the exchange send the metrics.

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
      AlarmActions: [!Ref Alarms]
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
      AlarmActions: [!Ref Alarms]
