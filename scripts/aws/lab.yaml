AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: temporary hosts in a network of their own, for `deploy try` and `deploy bench`. They have no open port,
  are reached through Systems Manager, and terminate themselves at a deadline. Nothing else in this stack costs money.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: Prefix of all names
  Hours: { Type: Number, Default: 2, MinValue: 0.5, Description: "Time after which each host terminates itself, from 0.5 to 72" }
  InstanceType:
    Type: String
    Default: c7i-flex.large
    AllowedPattern: "[a-z][a-z0-9-]*\\.[a-z0-9-]+"
    Description: With at least 2 GiB of memory. For an arm64 package the default is t4g.small
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/debian/release/12/latest/amd64
    Description: Systems Manager parameter with the id of a Debian 12 image
  Folder: { Type: String, Description: "Bucket and prefix with the files for the hosts" }
  HostZone: { Type: String, Description: A zone that offers the instance type }
  HostCount: { Type: String, Default: "1", AllowedValues: ["1", "2", "4"], Description: Several hosts get a cluster placement group }
  HostRole: { Type: String, Default: sandbox, Description: Their role in agent/main.py }
  Deadline: { Type: String, Description: Seconds since 1970 at which the hosts terminate themselves }

Conditions:
  HasSeveral: !Not [!Equals [!Ref HostCount, "1"]]
  HasFour: !Equals [!Ref HostCount, "4"]

Resources:
  # A public address takes the place of a NAT gateway. It serves only connections that the host opens.
  Network:
    Type: AWS::EC2::VPC
    Properties:
      CidrBlock: 10.42.0.0/20
      EnableDnsHostnames: true
      EnableDnsSupport: true
      Tags: [{ Key: Name, Value: !Ref "AWS::StackName" }]
  Subnet:
    Type: AWS::EC2::Subnet
    Properties: { VpcId: !Ref Network, AvailabilityZone: !Ref HostZone, CidrBlock: 10.42.0.0/20, MapPublicIpOnLaunch: true }
  Internet:
    Type: AWS::EC2::InternetGateway
  InternetOfNetwork:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: { VpcId: !Ref Network, InternetGatewayId: !Ref Internet }
  Routes:
    Type: AWS::EC2::RouteTable
    Properties: { VpcId: !Ref Network }
  ToInternet:
    Type: AWS::EC2::Route
    DependsOn: InternetOfNetwork
    Properties: { RouteTableId: !Ref Routes, DestinationCidrBlock: 0.0.0.0/0, GatewayId: !Ref Internet }
  SubnetRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref Subnet, RouteTableId: !Ref Routes }
  Hosts:
    Type: AWS::EC2::SecurityGroup
    Properties: { GroupDescription: Temporary hosts. Nobody else connects to them, VpcId: !Ref Network }
  AmongHosts:
    Type: AWS::EC2::SecurityGroupIngress
    Condition: HasSeveral
    Properties: { GroupId: !Ref Hosts, SourceSecurityGroupId: !Ref Hosts, IpProtocol: "-1" }
  Close:
    Type: AWS::EC2::PlacementGroup
    Condition: HasSeveral
    Properties: { Strategy: cluster }

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ec2.amazonaws.com }, Action: sts:AssumeRole }]
      ManagedPolicyArns: [!Sub "arn:${AWS::Partition}:iam::aws:policy/AmazonSSMManagedInstanceCore"]
      Policies:
        - PolicyName: files
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: [s3:GetObject, s3:PutObject], Resource: !Sub "arn:${AWS::Partition}:s3:::${Folder}/*" }
              - { Effect: Allow, Action: cloudformation:SignalResource, Resource: !Ref "AWS::StackId" }
  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: { Roles: [!Ref Role] }
  Template:
    Type: AWS::EC2::LaunchTemplate
    DependsOn: [ToInternet, SubnetRoutes]
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !Ref InstanceType
        InstanceInitiatedShutdownBehavior: terminate
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        SecurityGroupIds: [!Ref Hosts]
        Placement: !If [HasSeveral, { GroupName: !Ref Close }, !Ref "AWS::NoValue"]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 20, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        # The deadline comes first and needs no network, so it also ends a host whose first boot hangs.
        # Hosts differ by their addresses: HostN has 10.42.0.1N.
        UserData: !Base64
          Fn::Sub: |
            #!/bin/bash
            set -euo pipefail
            echo ${Deadline} >/etc/portcullis-deadline
            cat >/usr/local/sbin/portcullis-deadline <<'END'
            while [ "$(date +%s)" -lt "$(cat /etc/portcullis-deadline)" ]; do sleep 5; done
            systemctl poweroff
            END
            cat >/etc/systemd/system/portcullis-deadline.service <<'END'
            [Service]
            ExecStart=/bin/sh /usr/local/sbin/portcullis-deadline
            Restart=on-failure
            [Install]
            WantedBy=multi-user.target
            END
            systemctl enable --now --no-block portcullis-deadline
            cat >/etc/portcullis-aws.env <<END
            ROLE=${HostRole}
            VENUE=${Venue}
            FILES=${Folder}
            STACK=${AWS::StackName}
            AWS_DEFAULT_REGION=${AWS::Region}
            RESOURCE=Host$(hostname -I | sed -E 's/.*10\.42\.0\.1([1-4]).*/\1/')
            END
            for _ in {1..20}; do
              aws s3 cp --region ${AWS::Region} s3://${Folder}/hosts/first-boot /root/first-boot && break
              sleep 15
            done
            exec bash /root/first-boot
  Host1:
    Type: AWS::EC2::Instance
    CreationPolicy: { ResourceSignal: { Timeout: PT20M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: "1" }
      SubnetId: !Ref Subnet
      PrivateIpAddress: 10.42.0.11
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-1" }]
  Host2:
    Type: AWS::EC2::Instance
    Condition: HasSeveral
    CreationPolicy: { ResourceSignal: { Timeout: PT20M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: "1" }
      SubnetId: !Ref Subnet
      PrivateIpAddress: 10.42.0.12
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-2" }]
  Host3:
    Type: AWS::EC2::Instance
    Condition: HasFour
    CreationPolicy: { ResourceSignal: { Timeout: PT20M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: "1" }
      SubnetId: !Ref Subnet
      PrivateIpAddress: 10.42.0.13
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-3" }]
  Host4:
    Type: AWS::EC2::Instance
    Condition: HasFour
    CreationPolicy: { ResourceSignal: { Timeout: PT20M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: "1" }
      SubnetId: !Ref Subnet
      PrivateIpAddress: 10.42.0.14
      Tags: [{ Key: Name, Value: !Sub "${AWS::StackName}-4" }]

Outputs:
  Host: { Value: !Ref Host1 }
  Hours: { Value: !Ref Hours }
