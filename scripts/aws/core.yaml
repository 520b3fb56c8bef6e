AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: the exchange. Three hosts with one log; any two of them go on. They are never scaled or replaced
  automatically: a lost host is replaced by the operator, because its disk may still have what others lack. Never on
  Spot: two hosts taken at once stop the exchange.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the network stack
  Size:
    Type: String
    Default: trial
    AllowedValues: [trial, small, production]
    Description: Processors and disk of each host (docs/aws.md has the costs)
  Zones:
    Type: String
    Default: one
    AllowedValues: [one, three]
    Description: >
      one: all hosts close together, lowest latency. three: one host in each zone; survives the loss of a zone, and each
      order waits for the way to another zone
  Files:
    Type: String
    AllowedPattern: "[a-z0-9.-]{3,63}"
    Description: Bucket with the files for the hosts (scripts/aws/deploy)
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/debian/release/12/latest/amd64
    Description: Debian 12
  Members:
    Type: String
    Default: 10.0.0.0/8
    AllowedPattern: "([0-9]{1,3}\\.){3}[0-9]{1,3}/[0-9]{1,2}"
    Description: Addresses of members and subscribers
  Followers:
    Type: String
    Default: ""
    Description: Addresses of the second region, whose host copies the log
  Certificate:
    Type: String
    Default: ""
    Description: ARN of a certificate; with it the load balancer also offers the three services over TLS
  # A change of the launch template makes a new version of it, which replaces nothing: otherwise one update would
  # replace all three hosts at once.
  VersionOfA:
    Type: Number
    Default: 1
    Description: Version of the launch template of host a. Another one replaces the host (scripts/aws/replace)
  VersionOfB: { Type: Number, Default: 1, Description: The same for host b }
  VersionOfC: { Type: Number, Default: 1, Description: The same for host c }

Mappings:
  Sizes: # Processors of their own. Hot: the cores that the gateway and the engine have to themselves
    trial: { Type: c7i.xlarge, Cores: "2", Threads: "2", Hot: "", Volume: gp3, Gigabytes: "100", Iops: "3000" }
    small: { Type: c7i.2xlarge, Cores: "4", Threads: "1", Hot: 2-3, Volume: gp3, Gigabytes: "500", Iops: "16000" }
    production: { Type: c7i.8xlarge, Cores: "16", Threads: "1", Hot: 2-3, Volume: io2, Gigabytes: "1000", Iops: "16000" }

Conditions:
  IsClose: !Equals [!Ref Zones, one]
  HasFollowers: !Not [!Equals [!Ref Followers, ""]]
  HasCertificate: !Not [!Equals [!Ref Certificate, ""]]

Resources:
  # --- Who may speak with whom

  Hosts:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The hosts of the exchange
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 9001, ToPort: 9003, CidrIp: !Ref Members, Description: FIX and binary orders; market data }
        - { IpProtocol: tcp, FromPort: 9104, ToPort: 9104, CidrIp: !Ref Members, Description: The feed and its old messages }
        - { IpProtocol: udp, FromPort: 9104, ToPort: 9104, CidrIp: !Ref Members, Description: Requests for old messages }
        # Who comes through a private link has an address of this network.
        - IpProtocol: tcp
          FromPort: 9001
          ToPort: 9003
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: The load balancer
        - IpProtocol: tcp
          FromPort: 9005
          ToPort: 9006
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Log stream for the other hosts, the web and the records; health and metrics
        - !If
          - HasFollowers
          - { IpProtocol: tcp, FromPort: 9005, ToPort: 9005, CidrIp: !Ref Followers, Description: The second region }
          - !Ref AWS::NoValue
  Balancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Properties:
      Type: network
      Scheme: internal
      Subnets:
        - { "Fn::ImportValue": !Sub "${Venue}-core-a" }
        - { "Fn::ImportValue": !Sub "${Venue}-core-b" }
        - { "Fn::ImportValue": !Sub "${Venue}-core-c" }
      LoadBalancerAttributes:
        - { Key: load_balancing.cross_zone.enabled, Value: "true" }
        - { Key: deletion_protection.enabled, Value: "true" }
  # Only the leader is healthy. Clients that know all three hosts find it within a second; those that know this
  # address wait for two checks.
  FixTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9001
      TargetType: instance
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        # Connections to a leader that has lost its part end at once.
        - { Key: deregistration_delay.connection_termination.enabled, Value: "true" }
        - { Key: preserve_client_ip.enabled, Value: "true" }
      Targets: [{ Id: !Ref HostA }, { Id: !Ref HostB }, { Id: !Ref HostC }]
  BinaryTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9002
      TargetType: instance
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: deregistration_delay.connection_termination.enabled, Value: "true" }
        - { Key: preserve_client_ip.enabled, Value: "true" }
      Targets: [{ Id: !Ref HostA }, { Id: !Ref HostB }, { Id: !Ref HostC }]
  MarketDataTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9003
      TargetType: instance
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: deregistration_delay.connection_termination.enabled, Value: "true" }
        - { Key: preserve_client_ip.enabled, Value: "true" }
      Targets: [{ Id: !Ref HostA }, { Id: !Ref HostB }, { Id: !Ref HostC }]
  Fix:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9001, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargets }] }
  Binary:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9002, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargets }] }
  MarketData:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9003, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref MarketDataTargets }] }
  FixOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasCertificate
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: TLS
      Port: 9011
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{ CertificateArn: !Ref Certificate }]
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargets }]
  BinaryOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasCertificate
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: TLS
      Port: 9012
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{ CertificateArn: !Ref Certificate }]
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargets }]
  MarketDataOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasCertificate
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: TLS
      Port: 9013
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{ CertificateArn: !Ref Certificate }]
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref MarketDataTargets }]
  # Members in networks of their own connect by a private link.
  MemberLink:
    Type: AWS::EC2::VPCEndpointService
    Properties: { NetworkLoadBalancerArns: [!Ref Balancer], AcceptanceRequired: true }

  # --- Hosts

  Close:
    Type: AWS::EC2::PlacementGroup
    Condition: IsClose
    Properties: { Strategy: cluster }
  LogKey:
    Type: AWS::SecretsManager::Secret
    Properties:
      Description: Key of the log stream
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }
  ReadKey:
    Type: AWS::SecretsManager::Secret
    Properties:
      Description: Read-only key of the log stream
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }
  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ec2.amazonaws.com }, Action: sts:AssumeRole }]
      # Shells without an open port, metrics and traces.
      ManagedPolicyArns:
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/AmazonSSMManagedInstanceCore"
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/CloudWatchAgentServerPolicy"
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/AWSXRayDaemonWriteAccess"
      Policies:
        - PolicyName: files-and-key
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/portcullis.deb"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/venue.toml"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/exchange"
              - { Effect: Allow, Action: [s3:GetObject, s3:DeleteObject], Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/begin" }
              - { Effect: Allow, Action: secretsmanager:GetSecretValue, Resource: [!Ref LogKey, !Ref ReadKey] }
  Profile:
    Type: AWS::IAM::InstanceProfile
    Properties: { Roles: [!Ref Role] }

  # Addresses stay when a host is replaced.
  AddressA:
    Type: AWS::EC2::NetworkInterface
    Properties:
      SubnetId: { "Fn::ImportValue": !Sub "${Venue}-core-a" }
      GroupSet: [!Ref Hosts]
  AddressB:
    Type: AWS::EC2::NetworkInterface
    Properties:
      SubnetId: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-core-a" }, { "Fn::ImportValue": !Sub "${Venue}-core-b" }]
      GroupSet: [!Ref Hosts]
  AddressC:
    Type: AWS::EC2::NetworkInterface
    Properties:
      SubnetId: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-core-a" }, { "Fn::ImportValue": !Sub "${Venue}-core-c" }]
      GroupSet: [!Ref Hosts]

  # The log outlives its host. If the stack is deleted, the volumes stay.
  DiskA:
    Type: AWS::EC2::Volume
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !Select [0, !GetAZs ""]
      VolumeType: !FindInMap [Sizes, !Ref Size, Volume]
      Size: !FindInMap [Sizes, !Ref Size, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref Size, Iops]
      Encrypted: true
  DiskB:
    Type: AWS::EC2::Volume
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !If [IsClose, !Select [0, !GetAZs ""], !Select [1, !GetAZs ""]]
      VolumeType: !FindInMap [Sizes, !Ref Size, Volume]
      Size: !FindInMap [Sizes, !Ref Size, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref Size, Iops]
      Encrypted: true
  DiskC:
    Type: AWS::EC2::Volume
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !If [IsClose, !Select [0, !GetAZs ""], !Select [2, !GetAZs ""]]
      VolumeType: !FindInMap [Sizes, !Ref Size, Volume]
      Size: !FindInMap [Sizes, !Ref Size, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref Size, Iops]
      Encrypted: true

  Template:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !FindInMap [Sizes, !Ref Size, Type]
        CpuOptions:
          CoreCount: !FindInMap [Sizes, !Ref Size, Cores]
          ThreadsPerCore: !FindInMap [Sizes, !Ref Size, Threads]
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        Placement: !If [IsClose, { GroupName: !Ref Close }, !Ref "AWS::NoValue"]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        DisableApiTermination: true
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 20, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        # Hosts of one template differ by their addresses.
        UserData: !Base64
          Fn::Sub:
            - |
              #!/bin/bash
              set -euo pipefail
              export AWS_DEFAULT_REGION=${AWS::Region} VENUE=${Venue} FILES=s3://${Files} LOG_KEY=${LogKey} HOT=${Hot}
              export HOSTS=${AddressA.PrimaryPrivateIpAddress},${AddressB.PrimaryPrivateIpAddress},${AddressC.PrimaryPrivateIpAddress}
              export VOLUMES=${DiskA},${DiskB},${DiskC} READ_KEY=${ReadKey}
              apt-get update -qq
              DEBIAN_FRONTEND=noninteractive apt-get install -y -qq awscli >/dev/null
              aws s3 cp --quiet $FILES/exchange /root/first-boot
              bash /root/first-boot
            - Hot: !FindInMap [Sizes, !Ref Size, Hot]

  HostA:
    Type: AWS::EC2::Instance
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfA }
      NetworkInterfaces: [{ NetworkInterfaceId: !Ref AddressA, DeviceIndex: "0" }]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-a" }]
  HostB:
    Type: AWS::EC2::Instance
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfB }
      NetworkInterfaces: [{ NetworkInterfaceId: !Ref AddressB, DeviceIndex: "0" }]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-b" }]
  HostC:
    Type: AWS::EC2::Instance
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfC }
      NetworkInterfaces: [{ NetworkInterfaceId: !Ref AddressC, DeviceIndex: "0" }]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-c" }]
  DataOfA:
    Type: AWS::EC2::VolumeAttachment
    Properties: { InstanceId: !Ref HostA, VolumeId: !Ref DiskA, Device: /dev/sdf }
  DataOfB:
    Type: AWS::EC2::VolumeAttachment
    Properties: { InstanceId: !Ref HostB, VolumeId: !Ref DiskB, Device: /dev/sdf }
  DataOfC:
    Type: AWS::EC2::VolumeAttachment
    Properties: { InstanceId: !Ref HostC, VolumeId: !Ref DiskC, Device: /dev/sdf }

Outputs:
  Address:
    Description: Members connect here with FIX; clients that know all three hosts find the leader sooner
    Value: !GetAtt Balancer.DNSName
  Hosts:
    Value: !Join [",", [!GetAtt AddressA.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]]
    Export: { Name: !Sub "${Venue}-hosts" }
  LogKey: { Value: !Ref LogKey, Export: { Name: !Sub "${Venue}-log-key" } }
  ReadKey: { Value: !Ref ReadKey, Export: { Name: !Sub "${Venue}-read-key" } }
  MemberLink: { Value: !Ref MemberLink }
