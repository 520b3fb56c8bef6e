AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: every event for other systems, by Kafka. From there AWS takes trades to a queue (SQS), files (Firehose) and
  tables (Redshift). Optional; the records stack writes here when it knows the brokers.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the network stack
  StartingPosition:
    Type: String
    Default: TRIM_HORIZON
    AllowedValues: [TRIM_HORIZON, LATEST]
    Description: Where the pipes begin. LATEST can miss trades. Cannot be changed

Resources:
  # --- Kafka, with a broker in each zone

  BrokerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Kafka
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 9096
          ToPort: 9096
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: portcullis-records, with SCRAM
        - IpProtocol: tcp
          FromPort: 9098
          ToPort: 9098
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Consumers and services of AWS, with their roles
  Settings:
    Type: AWS::MSK::Configuration
    Properties:
      Name: !Ref Venue
      ServerProperties: |
        auto.create.topics.enable=true
        default.replication.factor=3
        min.insync.replicas=2
        transaction.state.log.min.isr=2
  Brokers:
    Type: AWS::MSK::Cluster
    Properties:
      ClusterName: !Ref Venue
      KafkaVersion: 3.8.x
      NumberOfBrokerNodes: 3
      ConfigurationInfo: { Arn: !GetAtt Settings.Arn, Revision: !GetAtt Settings.LatestRevision.Revision }
      BrokerNodeGroupInfo:
        InstanceType: kafka.m7g.large
        ClientSubnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
        SecurityGroups: [!Ref BrokerGroup]
        StorageInfo: { EBSStorageInfo: { VolumeSize: 500 } }
      ClientAuthentication: { Sasl: { Iam: { Enabled: true }, Scram: { Enabled: true } }, Unauthenticated: { Enabled: false } }
      EncryptionInfo: { EncryptionInTransit: { ClientBroker: TLS, InCluster: true } }
  # The recorder's client has no IAM logon. MSK takes a password only from a secret with this prefix and a key of its own.
  LoginKey:
    Type: AWS::KMS::Key
    Properties:
      Description: !Sub "Encrypts the Kafka password of ${Venue}"
      EnableKeyRotation: true
  Login:
    Type: AWS::SecretsManager::Secret
    Properties:
      Name: !Sub "AmazonMSK_${Venue}_recorder"
      KmsKeyId: !Ref LoginKey
      GenerateSecretString:
        SecretStringTemplate: '{"username": "recorder"}'
        GenerateStringKey: password
        PasswordLength: 40
        ExcludePunctuation: true
  Logins:
    Type: AWS::MSK::BatchScramSecret
    Properties: { ClusterArn: !Ref Brokers, SecretArnList: [!Ref Login] }

  # --- To a queue: what is not handled five times goes to one of its own

  Trades:
    Type: AWS::SQS::Queue
    Properties:
      SqsManagedSseEnabled: true
      VisibilityTimeout: 60
      RedrivePolicy: { deadLetterTargetArn: !GetAtt Unhandled.Arn, maxReceiveCount: 5 }
  Unhandled:
    Type: AWS::SQS::Queue
    Properties: { SqsManagedSseEnabled: true, MessageRetentionPeriod: 1209600 }
  PipeRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: pipes.amazonaws.com }, Action: sts:AssumeRole }]
      # Connections to the brokers in this network.
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/service-role/AWSLambdaMSKExecutionRole"]
      Policies:
        - PolicyName: read-and-send
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action:
                  - kafka-cluster:Connect
                  - kafka-cluster:DescribeClusterDynamicConfiguration
                  - kafka-cluster:DescribeTopic
                  - kafka-cluster:ReadData
                  - kafka-cluster:DescribeGroup
                  - kafka-cluster:AlterGroup
                Resource:
                  - !GetAtt Brokers.Arn
                  - !Sub "arn:${AWS::Partition}:kafka:${AWS::Region}:${AWS::AccountId}:topic/${Venue}/*"
                  - !Sub "arn:${AWS::Partition}:kafka:${AWS::Region}:${AWS::AccountId}:group/${Venue}/*"
              - { Effect: Allow, Action: sqs:SendMessage, Resource: !GetAtt Trades.Arn }
              - { Effect: Allow, Action: [firehose:PutRecord, firehose:PutRecordBatch], Resource: !GetAtt ToFiles.Arn }
  TradesToQueue:
    Type: AWS::Pipes::Pipe
    Properties:
      RoleArn: !GetAtt PipeRole.Arn
      Source: !GetAtt Brokers.Arn
      SourceParameters:
        ManagedStreamingKafkaParameters: { TopicName: portcullis.trades, StartingPosition: !Ref StartingPosition, ConsumerGroupID: queue }
      Target: !GetAtt Trades.Arn
      # Without a template the target gets the record in base64, and with a bare `<$.value>` JSON without its quotes.
      TargetParameters: { InputTemplate: '{"trade": <$.value>}' }

  # --- To files

  Files:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      BucketEncryption:
        ServerSideEncryptionConfiguration: [{ ServerSideEncryptionByDefault: { SSEAlgorithm: AES256 } }]
      PublicAccessBlockConfiguration: { BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true }
  FilesRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: firehose.amazonaws.com }, Action: sts:AssumeRole }]
      Policies:
        - PolicyName: write
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: [s3:PutObject, s3:AbortMultipartUpload, s3:GetObject], Resource: !Sub "${Files.Arn}/*" }
              - { Effect: Allow, Action: [s3:ListBucket, s3:GetBucketLocation, s3:ListBucketMultipartUploads], Resource: !GetAtt Files.Arn }
  ToFiles:
    Type: AWS::KinesisFirehose::DeliveryStream
    Properties:
      DeliveryStreamType: DirectPut
      DeliveryStreamEncryptionConfigurationInput: { KeyType: AWS_OWNED_CMK }
      ExtendedS3DestinationConfiguration:
        BucketARN: !GetAtt Files.Arn
        RoleARN: !GetAtt FilesRole.Arn
        Prefix: trades/
        ErrorOutputPrefix: errors/
        CompressionFormat: GZIP
        BufferingHints: { IntervalInSeconds: 60, SizeInMBs: 64 }
        ProcessingConfiguration: { Enabled: true, Processors: [{ Type: AppendDelimiterToRecord }] } # One trade a line.
  TradesToFiles:
    Type: AWS::Pipes::Pipe
    Properties:
      RoleArn: !GetAtt PipeRole.Arn
      Source: !GetAtt Brokers.Arn
      SourceParameters:
        ManagedStreamingKafkaParameters: { TopicName: portcullis.trades, StartingPosition: !Ref StartingPosition, ConsumerGroupID: files }
      Target: !GetAtt ToFiles.Arn
      TargetParameters: { InputTemplate: '{"trade": <$.value>}' }

  # --- To tables: Redshift reads the topics itself (docs/aws.md has the two statements)

  AnalysisRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: redshift.amazonaws.com }, Action: sts:AssumeRole }]
      Policies:
        - PolicyName: read
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: [kafka-cluster:Connect, kafka-cluster:DescribeTopic, kafka-cluster:ReadData]
                Resource:
                  - !GetAtt Brokers.Arn
                  - !Sub "arn:${AWS::Partition}:kafka:${AWS::Region}:${AWS::AccountId}:topic/${Venue}/*"
              - { Effect: Allow, Action: kafka:GetBootstrapBrokers, Resource: !GetAtt Brokers.Arn }
  AnalysisGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Redshift
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 5439
          ToPort: 5439
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Queries
  Tables:
    Type: AWS::RedshiftServerless::Namespace
    Properties:
      NamespaceName: !Ref Venue
      ManageAdminPassword: true
      IamRoles: [!GetAtt AnalysisRole.Arn]
      DefaultIamRoleArn: !GetAtt AnalysisRole.Arn
  Analysis:
    Type: AWS::RedshiftServerless::Workgroup
    DependsOn: Tables
    Properties:
      WorkgroupName: !Ref Venue
      NamespaceName: !Ref Venue
      BaseCapacity: 8
      EnhancedVpcRouting: true
      PubliclyAccessible: false
      SubnetIds: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
      SecurityGroupIds: [!Ref AnalysisGroup]

Outputs:
  Brokers: { Value: !Ref Brokers, Description: "ARN; `aws kafka get-bootstrap-brokers --cluster-arn` prints the addresses for the records stack" }
  Login: { Value: !Ref Login, Description: For the records stack }
  LoginKey: { Value: !GetAtt LoginKey.Arn, Description: For the records stack }
  Trades: { Value: !Ref Trades, Description: The queue }
  Unhandled: { Value: !Ref Unhandled, Description: What nobody could handle }
