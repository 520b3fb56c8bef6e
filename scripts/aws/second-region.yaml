AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: what a second region needs to go on when the first one is lost. A host copies each partition's log;
  a bucket gets the archive. Belongs into the second region, on a network stack of its own.
  `deploy standby` creates both and connects them to the first region.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the network stack of this region
  Files:
    Type: String
    AllowedPattern: "[a-z0-9.-]{3,63}"
    Description: Bucket of this region with the files for the hosts (scripts/aws/deploy)
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/debian/release/12/latest/amd64
    Description: Systems Manager parameter with the id of a Debian 12 image
  Architecture:
    Type: String
    Default: amd64
    AllowedValues: [amd64, arm64]
    Description: That of the package; arm64 selects Graviton. `deploy` sets it, and the Image that goes with it
  FirstRegion:
    Type: String
    AllowedPattern: "[a-z]{2}-[a-z]+-[0-9]"
    Description: Where the exchange is
  FirstNetwork:
    Type: String
    AllowedPattern: "vpc-[0-9a-f]+"
    Description: Its network
  FirstRange:
    Type: String
    Default: 10.40.0.0/16
    Description: Addresses of that network. This one must have others
  Hosts:
    Type: String
    AllowedPattern: "[0-9.]+,[0-9.]+,[0-9.]+"
    Description: Addresses of the three hosts, as the core stack prints them
  HostsOf2: { Type: String, Default: ",,", Description: Output Hosts of the stack core-2. `deploy` sets it }
  HostsOf3: { Type: String, Default: ",,", Description: Output Hosts of the stack core-3. `deploy` sets it }
  HostsOf4: { Type: String, Default: ",,", Description: Output Hosts of the stack core-4. `deploy` sets it }
  LogKey:
    Type: String
    AllowedPattern: "arn:[a-z-]+:secretsmanager:.*"
    Description: Copy of the core stack's ReadKey in this region
  LockDays:
    Type: Number
    Default: 0
    Description: As in the records stack, from which `deploy standby` takes it. S3 replicates locked files only to a locked bucket
  LockMode:
    Type: String
    Default: GOVERNANCE
    AllowedValues: [GOVERNANCE, COMPLIANCE]
    Description: In COMPLIANCE mode nobody can delete a locked file or shorten its retention, not even the root user

Conditions:
  HasPartition2: !Not [!Equals [!Ref HostsOf2, ",,"]]
  IsLocked: !Not [!Equals [!Ref LockDays, "0"]]
  IsGraviton: !Equals [!Ref Architecture, arm64]

Resources:
  Peering:
    Type: AWS::EC2::VPCPeeringConnection
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      PeerVpcId: !Ref FirstNetwork
      PeerRegion: !Ref FirstRegion
  ToFirstRegion:
    Type: AWS::EC2::Route
    Properties:
      RouteTableId: { "Fn::ImportValue": !Sub "${Venue}-private-routes" }
      DestinationCidrBlock: !Ref FirstRange
      VpcPeeringConnectionId: !Ref Peering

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

  # --- The host that copies the log

  # The copy outlives its host: once the first region is lost, it cannot be made again.
  Disk:
    Type: AWS::EC2::Volume
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: { "Fn::ImportValue": !Sub "${Venue}-zone-a" }
      VolumeType: gp3
      Size: 500
      Encrypted: true
      Tags: [{ Key: Name, Value: !Sub "${Venue}-follower" }, { Key: venue, Value: !Ref Venue }, { Key: host, Value: follower }]
  FollowerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Copies the log. Nobody connects to it
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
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
        - PolicyName: files-and-key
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
              - { Effect: Allow, Action: [s3:PutObject, s3:AbortMultipartUpload], Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/copy*.tar" }
              # `deploy verify` checks the archive's copy from here.
              - { Effect: Allow, Action: s3:GetObject, Resource: !Sub "${Archive.Arn}/*" }
              - { Effect: Allow, Action: s3:ListBucket, Resource: !GetAtt Archive.Arn }
              - { Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref LogKey }
              - { Effect: Allow, Action: ec2:DescribeVolumes, Resource: "*" } # The action has no resources.
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*"
                Condition: { StringEquals: { "aws:ResourceTag/Name": !Sub "${Venue}-follower" } }
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource:
                  - !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Disk}"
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
        SecurityGroupIds: [!Ref FollowerGroup]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 20, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        UserData: !Base64
          Fn::Sub:
            - |
              #!/bin/bash
              set -euo pipefail
              cat >/etc/portcullis-aws.env <<'END'
              ROLE=follower
              VENUE=${Venue}
              FILES=${Files}
              STACK=${AWS::StackName}
              AWS_DEFAULT_REGION=${AWS::Region}
              RESOURCE=Follower
              HOSTS=${Hosts}${Further}
              VOLUMES=${Disk}
              READ_KEY=${LogKey}
              END
              for _ in {1..20}; do
                aws s3 cp --region ${AWS::Region} s3://${Files}/hosts/first-boot /root/first-boot && break
                sleep 15
              done
              exec bash /root/first-boot
            - Further: !If [HasPartition2, !Sub "\nPARTITION_HOSTS=${HostsOf2} ${HostsOf3} ${HostsOf4}", ""]
  # A group of one, in the zone of its volume.
  Follower:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: ToFirstRegion
    CreationPolicy: { ResourceSignal: { Count: 1, Timeout: PT30M } }
    UpdatePolicy:
      AutoScalingRollingUpdate: { MinInstancesInService: 0, MaxBatchSize: 1, WaitOnResourceSignals: true, PauseTime: PT30M }
    Properties:
      MinSize: "1"
      MaxSize: "1"
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber }
      VPCZoneIdentifier: [!Select [0, !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]]]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-follower", PropagateAtLaunch: true }]

Outputs:
  Peering: { Value: !Ref Peering, Description: For the network stack of the first region }
  Archive: { Value: !GetAtt Archive.Arn, Description: For the records stack of the first region }
