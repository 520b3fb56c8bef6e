AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: what a second region needs to go on when the first one is lost. A host copies the log all the time;
  a bucket gets the archive. Belongs into the second region, on a network stack of its own.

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
    Description: Debian 12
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
  LogKey:
    Type: String
    AllowedPattern: "arn:[a-z-]+:secretsmanager:.*"
    Description: Copy of the core stack's ReadKey in this region (aws secretsmanager replicate-secret-to-regions)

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
      BucketEncryption:
        ServerSideEncryptionConfiguration: [{ ServerSideEncryptionByDefault: { SSEAlgorithm: AES256 } }]
      PublicAccessBlockConfiguration: { BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true }

  # --- The host that copies the log

  FollowerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: Copies the log. Nobody connects to it
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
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
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/portcullis.deb"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/follower"
              - { Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: !Ref LogKey }
  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: { Roles: [!Ref Role] }
  Template:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: m7i.large
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        SecurityGroupIds: [!Ref FollowerGroup]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 500, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        UserData: !Base64
          Fn::Sub: |
            #!/bin/bash
            set -euo pipefail
            export AWS_DEFAULT_REGION=${AWS::Region} FILES=s3://${Files} HOSTS=${Hosts} LOG_KEY=${LogKey}
            apt-get update -qq
            DEBIAN_FRONTEND=noninteractive apt-get install -y -qq awscli >/dev/null
            aws s3 cp --quiet $FILES/follower /root/first-boot
            bash /root/first-boot
  # A group of one: a lost copy is made again.
  Follower:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: ToFirstRegion
    Properties:
      MinSize: "1"
      MaxSize: "1"
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !GetAtt Template.LatestVersionNumber }
      VPCZoneIdentifier: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-follower", PropagateAtLaunch: true }]

Outputs:
  Peering: { Value: !Ref Peering, Description: For the network stack of the first region }
  Archive: { Value: !GetAtt Archive.Arn, Description: For the records stack of the first region }
