AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: the records. One host runs `portcullis-records`, which follows the log and fills a database, a cache and an
  archive. If any of this is down, trading goes on and the records catch up.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the network stack
  Files:
    Type: String
    AllowedPattern: "[a-z0-9.-]{3,63}"
    Description: Bucket with the files for the hosts (scripts/aws/deploy)
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/debian/release/12/latest/amd64
    Description: Systems Manager parameter with the id of a Debian 12 image
  Architecture:
    Type: String
    Default: amd64
    AllowedValues: [amd64, arm64]
    Description: That of the package; arm64 selects Graviton. `deploy` sets it, and the Image that goes with it
  Least:
    Type: Number
    Default: 0.5
    Description: Smallest capacity of the database; a unit has about 2 GiB of memory
  Most:
    Type: Number
    Default: 8
    Description: Largest capacity
  Days:
    Type: Number
    Default: 400
    MinValue: 31
    Description: How long the database has orders and trades. The archive keeps all of them
  Kafka:
    Type: String
    Default: ""
    AllowedPattern: "[A-Za-z0-9.,:-]*"
    Description: Brokers of the stream stack, if other systems get the events from Kafka
  KafkaLogin:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:secretsmanager:.*)?"
    Description: Secret for SCRAM at those brokers. `deploy` takes it from the stream stack
  KafkaLoginKey:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:kms:.*)?"
    Description: Key of that secret, from the same stack
  SharedTopics:
    Type: String
    Default: inherited
    AllowedValues: [inherited, "no", "yes"]
    Description: Whether a partition with Kafka topics of its own, from release 0.2.0, also writes to the venue's. By default only if it did under 0.3.0
  Queries:
    Type: String
    Default: ""
    AllowedPattern: "(([0-9]{1,3}\\.){3}[0-9]{1,3}/[0-9]{1,2})?"
    Description: Addresses that may query the database, as the user `reader`
  CopyTo:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:s3:::.+)?"
    Description: ARN of the bucket of the second region that gets a copy of the archive
  LockDays:
    Type: Number
    Default: 0
    Description: Days for which S3 Object Lock keeps each new file of the archive; 0 for no lock. It cannot be turned off again
  LockMode:
    Type: String
    Default: GOVERNANCE
    AllowedValues: [GOVERNANCE, COMPLIANCE]
    Description: In COMPLIANCE mode nobody can delete a locked file or shorten its retention, not even the root user
  HostsOf2: { Type: String, Default: ",,", Description: Output Hosts of the stack core-2. `deploy` sets it }
  HostsOf3: { Type: String, Default: ",,", Description: Output Hosts of the stack core-3. `deploy` sets it }
  HostsOf4: { Type: String, Default: ",,", Description: Output Hosts of the stack core-4. `deploy` sets it }

Conditions:
  HasPartition2: !Not [!Equals [!Ref HostsOf2, ",,"]]
  IsLocked: !Not [!Equals [!Ref LockDays, "0"]]
  HasCopy: !Not [!Equals [!Ref CopyTo, ""]]
  HasKafkaLogin: !Not [!Equals [!Ref KafkaLogin, ""]]
  HasKafkaLoginKey: !Not [!Equals [!Ref KafkaLoginKey, ""]]
  HasQueries: !Not [!Equals [!Ref Queries, ""]]
  InheritsSharedTopics: !Equals [!Ref SharedTopics, inherited]
  IsGraviton: !Equals [!Ref Architecture, arm64]

Resources:
  # --- Database, in two zones

  DatabaseGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The database of the records
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 5432, ToPort: 5432, SourceSecurityGroupId: !Ref RecorderGroup, Description: portcullis-records }
        - { IpProtocol: tcp, FromPort: 5432, ToPort: 5432, SourceSecurityGroupId: !Ref ReaderGroup, Description: portcullis-web }
        - !If
          - HasQueries
          - { IpProtocol: tcp, FromPort: 5432, ToPort: 5432, CidrIp: !Ref Queries, Description: Queries }
          - !Ref AWS::NoValue
  ReaderGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Its members may query the database of the records
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
  ReaderLogin:
    Type: AWS::SecretsManager::Secret
    Properties:
      Description: Password of the user `reader`, who cannot change the records
      GenerateSecretString: { PasswordLength: 40, ExcludePunctuation: true }
  DatabaseLogin:
    Type: AWS::SecretsManager::Secret
    Properties:
      Description: Password of the database of the records
      GenerateSecretString: { PasswordLength: 40, ExcludePunctuation: true }
  DatabaseSubnets:
    Type: AWS::RDS::DBSubnetGroup
    Properties:
      DBSubnetGroupDescription: Services
      SubnetIds: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
  # `deploy` protects it from deletion once the stack exists. Here, that would block a rollback.
  Database:
    Type: AWS::RDS::DBCluster
    DeletionPolicy: Snapshot
    UpdateReplacePolicy: Snapshot
    Properties:
      Engine: aurora-postgresql
      EngineVersion: "17.7"
      Port: 5432 # CloudFormation defaults to 3306, even for PostgreSQL.
      DatabaseName: portcullis
      MasterUsername: portcullis
      MasterUserPassword: !Sub "{{resolve:secretsmanager:${DatabaseLogin}}}"
      StorageEncrypted: true
      BackupRetentionPeriod: 14
      EnableCloudwatchLogsExports: [postgresql]
      ServerlessV2ScalingConfiguration: { MinCapacity: !Ref Least, MaxCapacity: !Ref Most }
      DBSubnetGroupName: !Ref DatabaseSubnets
      VpcSecurityGroupIds: [!Ref DatabaseGroup]
  Writer:
    Type: AWS::RDS::DBInstance
    Properties: { DBClusterIdentifier: !Ref Database, Engine: aurora-postgresql, DBInstanceClass: db.serverless, PubliclyAccessible: false }
  Reader:
    Type: AWS::RDS::DBInstance
    Properties: { DBClusterIdentifier: !Ref Database, Engine: aurora-postgresql, DBInstanceClass: db.serverless, PubliclyAccessible: false }

  # --- Cache: the state of the market for other programs

  CacheGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The cache of market data
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 6379
          ToPort: 6379
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Programs in this network
  CacheSubnets:
    Type: AWS::ElastiCache::SubnetGroup
    Properties:
      Description: Services
      SubnetIds: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
  Cache:
    Type: AWS::ElastiCache::ReplicationGroup
    Properties:
      ReplicationGroupDescription: State of the market
      Engine: valkey
      CacheNodeType: cache.m7g.large
      NumCacheClusters: 2
      AutomaticFailoverEnabled: true
      MultiAZEnabled: true
      AtRestEncryptionEnabled: true
      TransitEncryptionEnabled: true
      CacheSubnetGroupName: !Ref CacheSubnets
      SecurityGroupIds: [!Ref CacheGroup]

  # --- Archive: the log, from which the exchange can be restored, and files for analytics

  Archive:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      VersioningConfiguration: { Status: Enabled }
      ObjectLockEnabled: !If [IsLocked, true, !Ref "AWS::NoValue"]
      ObjectLockConfiguration: !If
        - IsLocked
        - { ObjectLockEnabled: Enabled, Rule: { DefaultRetention: { Mode: !Ref LockMode, Days: !Ref LockDays } } }
        - !Ref AWS::NoValue
      BucketEncryption:
        ServerSideEncryptionConfiguration: [{ ServerSideEncryptionByDefault: { SSEAlgorithm: AES256 } }]
      PublicAccessBlockConfiguration: { BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true }
      LifecycleConfiguration:
        Rules:
          # Old files of log/ refill stores and restore to earlier times; they only get cheaper.
          - { Id: log, Status: Enabled, Prefix: venue/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - { Id: log-partition-2, Status: Enabled, Prefix: venue/partition-2/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - { Id: log-partition-3, Status: Enabled, Prefix: venue/partition-3/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - { Id: log-partition-4, Status: Enabled, Prefix: venue/partition-4/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          # Archives that release 0.2.0 has begun continue here.
          - { Id: log-p2, Status: Enabled, Prefix: venue-p2/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - { Id: log-p3, Status: Enabled, Prefix: venue-p3/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - { Id: log-p4, Status: Enabled, Prefix: venue-p4/log/, Transitions: [{ StorageClass: GLACIER_IR, TransitionInDays: 90 }] }
          - Id: replaced-files
            Status: Enabled
            NoncurrentVersionExpiration: { NoncurrentDays: 30 }
      ReplicationConfiguration: !If
        - HasCopy
        - Role: !GetAtt Copier.Arn
          Rules:
            - Id: second-region
              Status: Enabled
              Priority: 0
              Filter: { Prefix: "" }
              DeleteMarkerReplication: { Status: Enabled } # `rewind` moves the files of void trades.
              Destination: { Bucket: !Ref CopyTo }
        - !Ref AWS::NoValue
  Copier:
    Type: AWS::IAM::Role
    Condition: HasCopy
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: s3.amazonaws.com }, Action: sts:AssumeRole }]
  WhatCopierMay:
    Type: AWS::IAM::RolePolicy
    Condition: HasCopy
    Properties:
      RoleName: !Ref Copier
      PolicyName: copy
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - { Effect: Allow, Action: [s3:GetReplicationConfiguration, s3:ListBucket], Resource: !GetAtt Archive.Arn }
          - Effect: Allow
            Action: [s3:GetObjectVersionForReplication, s3:GetObjectVersionAcl, s3:GetObjectRetention, s3:GetObjectLegalHold]
            Resource: !Sub "${Archive.Arn}/*"
          - { Effect: Allow, Action: [s3:ReplicateObject, s3:ReplicateDelete], Resource: !Sub "${CopyTo}/*" }

  # --- The recorder. A second one must not write to the same stores.

  RecorderGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: portcullis-records
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 9007
          ToPort: 9007
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Status and metrics
  # The hosts' system journal, which outlives them here (agent/journal.py).
  Journal:
    Type: AWS::Logs::LogGroup
    Properties: { LogGroupName: !Sub "/portcullis/${AWS::StackName}", RetentionInDays: 90 }
  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ec2.amazonaws.com }, Action: sts:AssumeRole }]
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/AmazonSSMManagedInstanceCore"]
      Policies:
        - PolicyName: records
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/hosts/*"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/release.json"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/portcullis.deb"
              - { Effect: Allow, Action: s3:PutObject, Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/boot-logs/*" }
              - { Effect: Allow, Action: cloudformation:SignalResource, Resource: !Ref "AWS::StackId" }
              - { Effect: Allow, Action: [logs:CreateLogStream, logs:PutLogEvents], Resource: !GetAtt Journal.Arn }
              - { Effect: Allow, Action: [s3:GetObject, s3:PutObject, s3:DeleteObject], Resource: !Sub "${Archive.Arn}/*" }
              - { Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Archive.Arn }
              - Effect: Allow
                Action: secretsmanager:GetSecretValue
                Resource: [!Ref DatabaseLogin, !Ref ReaderLogin, { "Fn::ImportValue": !Sub "${Venue}-read-key" }]
              - !If
                - HasKafkaLogin
                - { Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref KafkaLogin }
                - !Ref AWS::NoValue
              - !If
                - HasKafkaLoginKey
                - { Effect: Allow, Action: kms:Decrypt, Resource: !Ref KafkaLoginKey }
                - !Ref AWS::NoValue
              - Effect: Allow
                Action: cloudwatch:PutMetricData
                Resource: "*" # The action has no resources.
                Condition: { StringEquals: { "cloudwatch:namespace": portcullis } }
  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: { Roles: [!Ref Role] }
  Template:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !If [IsGraviton, m7g.large, m7i.large]
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        SecurityGroupIds: [!Ref RecorderGroup]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 200, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        UserData: !Base64
          Fn::Sub:
            - |
              #!/bin/bash
              set -euo pipefail
              cat >/etc/portcullis-aws.env <<'END'
              ROLE=records
              VENUE=${Venue}
              FILES=${Files}
              STACK=${AWS::StackName}
              AWS_DEFAULT_REGION=${AWS::Region}
              RESOURCE=Recorder
              HOSTS=${Hosts}
              READ_KEY=${ReadKey}
              DATABASE=${Database.Endpoint.Address}
              DATABASE_LOGIN=${DatabaseLogin}
              READER_LOGIN=${ReaderLogin}
              DAYS=${Days}
              CACHE=${Cache.PrimaryEndPoint.Address}
              ARCHIVE=${Archive}
              KAFKA=${Kafka}
              KAFKA_LOGIN=${KafkaLogin}${Further}${Topics}
              END
              for _ in {1..20}; do
                aws s3 cp --region ${AWS::Region} s3://${Files}/hosts/first-boot /root/first-boot && break
                sleep 15
              done
              exec bash /root/first-boot
            - Hosts: { "Fn::ImportValue": !Sub "${Venue}-hosts" }
              Further: !If [HasPartition2, !Sub "\nPARTITION_HOSTS=${HostsOf2} ${HostsOf3} ${HostsOf4}", ""]
              Topics: !If [InheritsSharedTopics, "", !Sub "\nSHARED_TOPICS=${SharedTopics}"]
              ReadKey: { "Fn::ImportValue": !Sub "${Venue}-read-key" }
  # A group of one: a lost recorder is replaced, and goes on where its stores are. An update stops the old one first.
  Recorder:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: Writer
    CreationPolicy: { ResourceSignal: { Count: 1, Timeout: PT30M } }
    UpdatePolicy:
      AutoScalingRollingUpdate: { MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT30M }
    Properties:
      MinSize: "1"
      MaxSize: "1"
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber }
      VPCZoneIdentifier: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-records", PropagateAtLaunch: true }]

Outputs:
  Database: { Value: !GetAtt Database.ReadEndpoint.Address, Description: For queries, Export: { Name: !Sub "${Venue}-database" } }
  ReaderLogin: { Value: !Ref ReaderLogin, Description: Password of the user `reader`, Export: { Name: !Sub "${Venue}-reader-login" } }
  ReaderGroup: { Value: !Ref ReaderGroup, Description: Its members reach the database, Export: { Name: !Sub "${Venue}-reader-group" } }
  Cache: { Value: !GetAtt Cache.ReaderEndPoint.Address, Description: For programs that need prices }
  Archive: { Value: !Ref Archive }
