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
    Description: Processors and disk of each host (docs/aws.md has the costs). A change reaches a host when it is replaced
  Zones:
    Type: String
    Default: one
    AllowedValues: [one, spread, three]
    Description: >
      one: lowest latency, but hosts may share hardware. spread: one zone and three racks; the default of a new stack
      with Size=production. three: survives the loss of a zone, and each order waits for another zone. Cannot be changed
  Partitions:
    Type: String
    Default: "1"
    AllowedValues: ["1", "2", "3", "4"]
    Description: >
      Each has three hosts and a load balancer, in the stacks core, core-2 and so on. It must match the published
      configuration, from which a new stack takes it. Cannot be lowered
  PartitionNumber: { Type: String, Default: "", AllowedPattern: "[2-4]?", Description: That of this stack; empty for partition 1 }
  FirstPlacement: { Type: String, Default: none, Description: The cluster placement group of partition 1. A further one joins it }
  Reserved:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: With Zones=one, reserves capacity for three hosts, so that a replacement can launch. `deploy` chooses yes for a new stack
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
  Xdp:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Order entry over AF_XDP, on a second interface of each host (docs/xdp.md). Cannot be changed
  Members:
    Type: String
    Default: 10.0.0.0/8
    AllowedPattern: "([0-9]{1,3}\\.){3}[0-9]{1,3}/[0-9]{1,2}"
    Description: Private addresses of members and subscribers, which may connect to the hosts
  MemberAccounts:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:iam::[0-9]{12}:[^,*]+,?)*"
    Description: Who may request the private link, such as arn:aws:iam::111122223333:root, separated by commas
  Followers:
    Type: String
    Default: ""
    Description: Addresses of the second region, whose host copies the log
  Certificate:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:(acm|iam):.*)?"
    Description: ARN of a certificate; with it the load balancer also offers the three services over TLS
  HostTls:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether venue.toml has [tls]; `deploy` sets it. Without Certificate, the load balancer passes those ports on
  ProxyProtocol:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether the load balancer sends PROXY protocol headers. `deploy` sets it once all hosts have host.trusted_proxies
  # A change of the launch template makes a new version of it, which replaces nothing: otherwise one update would
  # replace all three hosts at once. Volumes change one at a time too.
  VersionOfA:
    Type: Number
    Default: 1
    Description: Version of the launch template of host a. Another one replaces the host (`deploy replace`)
  VersionOfB: { Type: Number, Default: 1, Description: The same for host b }
  VersionOfC: { Type: Number, Default: 1, Description: The same for host c }
  DiskOfA:
    Type: String
    Default: trial
    AllowedValues: [trial, small, production]
    Description: Size of the volume of host a. `deploy` sets it from Size when it creates or replaces the host
  DiskOfB: { Type: String, Default: trial, AllowedValues: [trial, small, production], Description: The same for host b }
  DiskOfC: { Type: String, Default: trial, AllowedValues: [trial, small, production], Description: The same for host c }
  VolumeOfA:
    Type: String
    Default: ""
    AllowedPattern: "(vol-[0-9a-f]+|none)?"
    Description: A volume with the log of host a, from a deleted stack. `none` makes the stack forget a lost volume
  VolumeOfB: { Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+|none)?", Description: The same for host b }
  VolumeOfC: { Type: String, Default: "", AllowedPattern: "(vol-[0-9a-f]+|none)?", Description: The same for host c }

Rules:
  XdpHasOnePartition:
    RuleCondition: !Equals [!Ref Xdp, "yes"]
    Assertions: [{ Assert: !Equals [!Ref Partitions, "1"], AssertDescription: Xdp does not support partitions }]

Mappings:
  Sizes: # Processors of their own. Hot: the cores to isolate, on which host.dedicated places the threads
    trial: { amd64: c7i.xlarge, arm64: c7g.xlarge, Cores: "2", Threads: "2", Hot: "", Volume: gp3, Gigabytes: "100", Iops: "3000" }
    small: { amd64: c7i.2xlarge, arm64: c7g.2xlarge, Cores: "4", Threads: "1", Hot: 2-3, Volume: gp3, Gigabytes: "500", Iops: "16000" }
    production: { amd64: c7i.8xlarge, arm64: c7g.8xlarge, Cores: "16", Threads: "1", Hot: 2-6, Volume: io2, Gigabytes: "1000", Iops: "16000" }

Conditions:
  IsClose: !Not [!Equals [!Ref Zones, three]]
  IsFirst: !Equals [!Ref PartitionNumber, ""]
  # A spread placement group holds seven hosts in a zone, so each partition has its own.
  HasOwnPlacement: !And [!Condition IsClose, !Equals [!Ref FirstPlacement, none]]
  IsSpread: !Equals [!Ref Zones, spread]
  IsReserved: !And [!Equals [!Ref Zones, one], !Equals [!Ref Reserved, "yes"]]
  SendsHeaders: !Equals [!Ref ProxyProtocol, "yes"]
  IsGraviton: !Equals [!Ref Architecture, arm64]
  HasXdp: !Equals [!Ref Xdp, "yes"]
  HasFollowers: !Not [!Equals [!Ref Followers, ""]]
  HasMemberAccounts: !Not [!Equals [!Ref MemberAccounts, ""]]
  HasCertificate: !Not [!Equals [!Ref Certificate, ""]]
  HasHostTls: !Equals [!Ref HostTls, "yes"]
  HasTls: !Or [!Condition HasHostTls, !Condition HasCertificate]
  PassesTls: !And [!Condition HasHostTls, !Not [!Condition HasCertificate]]
  HasDiskA: !Equals [!Ref VolumeOfA, ""]
  HasDiskB: !Equals [!Ref VolumeOfB, ""]
  HasDiskC: !Equals [!Ref VolumeOfC, ""]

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
        # The links between partitions use the log stream too.
        - IpProtocol: tcp
          FromPort: 9005
          ToPort: 9006
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: Log stream for the other hosts, the web and the records; health and metrics
        - IpProtocol: tcp
          FromPort: 9104
          ToPort: 9104
          CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }
          Description: The feed through the load balancer
        - !If
          - HasHostTls
          - { IpProtocol: tcp, FromPort: 9011, ToPort: 9013, CidrIp: !Ref Members, Description: The same over TLS }
          - !Ref AWS::NoValue
        - !If
          - HasHostTls
          - { IpProtocol: tcp, FromPort: 9011, ToPort: 9013, CidrIp: { "Fn::ImportValue": !Sub "${Venue}-range" }, Description: TLS through the load balancer }
          - !Ref AWS::NoValue
        - !If
          - HasFollowers
          - { IpProtocol: tcp, FromPort: 9005, ToPort: 9005, CidrIp: !Ref Followers, Description: The second region }
          - !Ref AWS::NoValue
  # `deploy` protects it and the hosts from deletion once the stack exists. Here, that would block a rollback.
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
        # Only the leader is healthy, so each zone's node must be able to reach it.
        - { Key: load_balancing.cross_zone.enabled, Value: "true" }
        # Otherwise DNS picks any node, and a member in the leader's zone is mostly sent through another zone.
        - { Key: dns_record.client_routing_policy, Value: availability_zone_affinity }
  # Only the leader is healthy. Clients that know all three hosts find it within a second; those that know this
  # address wait for two checks. Targets are addresses, which stay when a host is replaced.
  # Hosts accept a PROXY header only from the load balancer's own addresses, so it excludes preserve_client_ip.
  FixTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9001
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  BinaryTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9002
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  MarketDataTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9003
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !GetAtt AddressA.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressB.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressC.PrimaryPrivateIpAddress
  FeedTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9104
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !GetAtt AddressA.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressB.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressC.PrimaryPrivateIpAddress
  Fix:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9001, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargets }] }
  Binary:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9002, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargets }] }
  MarketData:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9003, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref MarketDataTargets }] }
  Feed:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9104, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FeedTargets }] }

  # --- TLS, ended by the load balancer or by the hosts

  FixTlsTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Condition: PassesTls
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9011
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  FixOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasTls
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: !If [PassesTls, TCP, TLS]
      Port: 9011
      SslPolicy: !If [PassesTls, !Ref "AWS::NoValue", ELBSecurityPolicy-TLS13-1-2-2021-06]
      Certificates: !If [PassesTls, !Ref "AWS::NoValue", [{ CertificateArn: !Ref Certificate }]]
      DefaultActions: [{ Type: forward, TargetGroupArn: !If [PassesTls, !Ref FixTlsTargets, !Ref FixTargets] }]
  BinaryTlsTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Condition: PassesTls
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9012
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  BinaryOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasTls
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: !If [PassesTls, TCP, TLS]
      Port: 9012
      SslPolicy: !If [PassesTls, !Ref "AWS::NoValue", ELBSecurityPolicy-TLS13-1-2-2021-06]
      Certificates: !If [PassesTls, !Ref "AWS::NoValue", [{ CertificateArn: !Ref Certificate }]]
      DefaultActions: [{ Type: forward, TargetGroupArn: !If [PassesTls, !Ref BinaryTlsTargets, !Ref BinaryTargets] }]
  MarketDataTlsTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Condition: PassesTls
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9013
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !GetAtt AddressA.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressB.PrimaryPrivateIpAddress
        - Id: !GetAtt AddressC.PrimaryPrivateIpAddress
  MarketDataOverTls:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasTls
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: !If [PassesTls, TCP, TLS]
      Port: 9013
      SslPolicy: !If [PassesTls, !Ref "AWS::NoValue", ELBSecurityPolicy-TLS13-1-2-2021-06]
      Certificates: !If [PassesTls, !Ref "AWS::NoValue", [{ CertificateArn: !Ref Certificate }]]
      DefaultActions: [{ Type: forward, TargetGroupArn: !If [PassesTls, !Ref MarketDataTlsTargets, !Ref MarketDataTargets] }]

  # --- Members in networks of their own connect by a private link. It cannot carry the hosts' addresses, so each host
  # has ports of its own, and a client that tries them in turn does not wait for health checks.

  FixTargetOfA:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9001
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
  FixOfA:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9021, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargetOfA }] }
  FixTargetOfB:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9001
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
  FixOfB:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9022, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargetOfB }] }
  FixTargetOfC:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9001
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  FixOfC:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9023, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref FixTargetOfC }] }
  BinaryTargetOfA:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9002
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersA.PrimaryPrivateIpAddress, !GetAtt AddressA.PrimaryPrivateIpAddress]
  BinaryOfA:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9031, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargetOfA }] }
  BinaryTargetOfB:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9002
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersB.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress]
  BinaryOfB:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9032, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargetOfB }] }
  BinaryTargetOfC:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: TCP
      Port: 9002
      TargetType: ip
      HealthCheckProtocol: HTTP
      HealthCheckPort: "9006"
      HealthCheckPath: /live
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes:
        - { Key: preserve_client_ip.enabled, Value: !If [SendsHeaders, "false", "true"] }
        - { Key: proxy_protocol_v2.enabled, Value: !If [SendsHeaders, "true", "false"] }
      Targets:
        - Id: !If [HasXdp, !GetAtt OrdersC.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]
  BinaryOfC:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties: { LoadBalancerArn: !Ref Balancer, Protocol: TCP, Port: 9033, DefaultActions: [{ Type: forward, TargetGroupArn: !Ref BinaryTargetOfC }] }
  MemberLink:
    Type: AWS::EC2::VPCEndpointService
    Properties: { NetworkLoadBalancerArns: [!Ref Balancer], AcceptanceRequired: true }
  MemberLinkUsers:
    Type: AWS::EC2::VPCEndpointServicePermissions
    Condition: HasMemberAccounts
    Properties: { ServiceId: !Ref MemberLink, AllowedPrincipals: !Split [",", !Ref MemberAccounts] }

  # --- Hosts

  Close:
    Type: AWS::EC2::PlacementGroup
    Condition: HasOwnPlacement
    Properties: { Strategy: !If [IsSpread, spread, cluster] }
  # Hosts are launched one by one, and a cluster placement group may have no room for a later one.
  Capacity:
    Type: AWS::EC2::CapacityReservation
    Condition: IsReserved
    # cfn-lint's pattern for PlacementGroupArn has a ^ in its middle, and so matches no name.
    Metadata: { cfn-lint: { config: { ignore_checks: [W1031] } } }
    Properties:
      AvailabilityZone: { "Fn::ImportValue": !Sub "${Venue}-zone-a" }
      PlacementGroupArn: !Sub
        - arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:placement-group/${Group}
        - Group: !If [HasOwnPlacement, !Ref Close, !Ref FirstPlacement]
      InstanceType: !FindInMap [Sizes, !Ref Size, !Ref Architecture]
      InstancePlatform: Linux/UNIX
      InstanceCount: 3
      InstanceMatchCriteria: open
  # All partitions have the keys of the first, with which they link.
  LogKey:
    Type: AWS::SecretsManager::Secret
    Condition: IsFirst
    Properties:
      Description: Key of the log stream
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }
  ReadKey:
    Type: AWS::SecretsManager::Secret
    Condition: IsFirst
    Properties:
      Description: Read-only key of the log stream
      GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true }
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
      # Shells without an open port, and traces.
      ManagedPolicyArns:
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/AmazonSSMManagedInstanceCore"
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/AWSXRayDaemonWriteAccess"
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
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/venue.toml"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/founding${PartitionNumber}.json"
                  - !Sub "arn:${AWS::Partition}:s3:::${Files}/copy${PartitionNumber}.tar"
              - { Effect: Allow, Action: s3:PutObject, Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/boot-logs/*" }
              - { Effect: Allow, Action: cloudformation:SignalResource, Resource: !Ref "AWS::StackId" }
              - { Effect: Allow, Action: [logs:CreateLogStream, logs:PutLogEvents], Resource: !GetAtt Journal.Arn }
              - Effect: Allow
                Action: secretsmanager:GetSecretValue
                Resource:
                  - !If [IsFirst, !Ref LogKey, { "Fn::ImportValue": !Sub "${Venue}-log-key" }]
                  - !If [IsFirst, !Ref ReadKey, { "Fn::ImportValue": !Sub "${Venue}-read-key" }]
                  - !Sub "arn:${AWS::Partition}:secretsmanager:${AWS::Region}:${AWS::AccountId}:secret:${Venue}/keys/*"
              - Effect: Allow
                Action: cloudwatch:PutMetricData
                Resource: "*" # The action has no resources.
                Condition: { StringEquals: { "cloudwatch:namespace": portcullis } }
              - { Effect: Allow, Action: ec2:DescribeVolumes, Resource: "*" } # The action has no resources.
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource: !Sub "arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*"
                Condition: { StringLike: { "aws:ResourceTag/Name": !Sub "${Venue}-${PartitionNumber}?" } }
              - Effect: Allow
                Action: ec2:AttachVolume
                Resource:
                  - !Sub ["arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Id}", { Id: !If [HasDiskA, !Ref DiskA, !Ref VolumeOfA] }]
                  - !Sub ["arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Id}", { Id: !If [HasDiskB, !Ref DiskB, !Ref VolumeOfB] }]
                  - !Sub ["arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:volume/${Id}", { Id: !If [HasDiskC, !Ref DiskC, !Ref VolumeOfC] }]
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
  OrdersA:
    Type: AWS::EC2::NetworkInterface
    Condition: HasXdp
    Properties:
      SubnetId: { "Fn::ImportValue": !Sub "${Venue}-core-a" }
      GroupSet: [!Ref Hosts]
  OrdersB:
    Type: AWS::EC2::NetworkInterface
    Condition: HasXdp
    Properties:
      SubnetId: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-core-a" }, { "Fn::ImportValue": !Sub "${Venue}-core-b" }]
      GroupSet: [!Ref Hosts]
  OrdersC:
    Type: AWS::EC2::NetworkInterface
    Condition: HasXdp
    Properties:
      SubnetId: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-core-a" }, { "Fn::ImportValue": !Sub "${Venue}-core-c" }]
      GroupSet: [!Ref Hosts]

  # The log outlives its host and the stack. Each host attaches its own volume (agent/volume.py).
  DiskA:
    Type: AWS::EC2::Volume
    Condition: HasDiskA
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: { "Fn::ImportValue": !Sub "${Venue}-zone-a" }
      VolumeType: !FindInMap [Sizes, !Ref DiskOfA, Volume]
      Size: !FindInMap [Sizes, !Ref DiskOfA, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref DiskOfA, Iops]
      Encrypted: true
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}a" }, { Key: venue, Value: !Ref Venue }, { Key: host, Value: !Sub "${PartitionNumber}a" }]
  DiskB:
    Type: AWS::EC2::Volume
    Condition: HasDiskB
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-zone-a" }, { "Fn::ImportValue": !Sub "${Venue}-zone-b" }]
      VolumeType: !FindInMap [Sizes, !Ref DiskOfB, Volume]
      Size: !FindInMap [Sizes, !Ref DiskOfB, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref DiskOfB, Iops]
      Encrypted: true
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}b" }, { Key: venue, Value: !Ref Venue }, { Key: host, Value: !Sub "${PartitionNumber}b" }]
  DiskC:
    Type: AWS::EC2::Volume
    Condition: HasDiskC
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      AvailabilityZone: !If [IsClose, { "Fn::ImportValue": !Sub "${Venue}-zone-a" }, { "Fn::ImportValue": !Sub "${Venue}-zone-c" }]
      VolumeType: !FindInMap [Sizes, !Ref DiskOfC, Volume]
      Size: !FindInMap [Sizes, !Ref DiskOfC, Gigabytes]
      Iops: !FindInMap [Sizes, !Ref DiskOfC, Iops]
      Encrypted: true
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}c" }, { Key: venue, Value: !Ref Venue }, { Key: host, Value: !Sub "${PartitionNumber}c" }]

  Template:
    Type: AWS::EC2::LaunchTemplate
    Metadata: { After: !If [IsReserved, !Ref Capacity, none] } # DependsOn cannot be conditional.
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: !FindInMap [Sizes, !Ref Size, !Ref Architecture]
        CpuOptions: !If # Graviton has one thread a core.
          - IsGraviton
          - !Ref AWS::NoValue
          - { CoreCount: !FindInMap [Sizes, !Ref Size, Cores], ThreadsPerCore: !FindInMap [Sizes, !Ref Size, Threads] }
        IamInstanceProfile: { Arn: !GetAtt Profile.Arn }
        Placement: !If [IsClose, { GroupName: !If [HasOwnPlacement, !Ref Close, !Ref FirstPlacement] }, !Ref "AWS::NoValue"]
        MetadataOptions: { HttpTokens: required, HttpPutResponseHopLimit: 1 }
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: { VolumeSize: 20, VolumeType: gp3, Encrypted: true, DeleteOnTermination: true }
        # Hosts of one template differ by their addresses.
        UserData: !Base64
          Fn::Sub:
            - |
              #!/bin/bash
              set -euo pipefail
              cat >/etc/portcullis-aws.env <<'END'
              ROLE=exchange
              VENUE=${Venue}
              FILES=${Files}
              STACK=${AWS::StackName}
              AWS_DEFAULT_REGION=${AWS::Region}
              HOSTS=${AddressA.PrimaryPrivateIpAddress},${AddressB.PrimaryPrivateIpAddress},${AddressC.PrimaryPrivateIpAddress}
              XDP_ADDRESSES=${XdpAddresses}
              VOLUMES=${A},${B},${C}
              RANGE=${Range}
              HOT=${Hot}
              LOG_KEY=${MemberKey}
              READ_KEY=${ConsumerKey}${Further}
              END
              for _ in {1..20}; do
                aws s3 cp --region ${AWS::Region} s3://${Files}/hosts/first-boot /root/first-boot && break
                sleep 15
              done
              exec bash /root/first-boot
            - Hot: !FindInMap [Sizes, !Ref Size, Hot]
              Range: { "Fn::ImportValue": !Sub "${Venue}-range" }
              MemberKey: !If [IsFirst, !Ref LogKey, { "Fn::ImportValue": !Sub "${Venue}-log-key" }]
              ConsumerKey: !If [IsFirst, !Ref ReadKey, { "Fn::ImportValue": !Sub "${Venue}-read-key" }]
              Further: !If
                - IsFirst
                - ""
                - !Sub ["\nPARTITION=${PartitionNumber}\nFIRST_HOSTS=${First}", { First: { "Fn::ImportValue": !Sub "${Venue}-hosts" } }]
              A: !If [HasDiskA, !Ref DiskA, !Ref VolumeOfA]
              B: !If [HasDiskB, !Ref DiskB, !Ref VolumeOfB]
              C: !If [HasDiskC, !Ref DiskC, !Ref VolumeOfC]
              XdpAddresses: !If [HasXdp, !Sub "${OrdersA.PrimaryPrivateIpAddress},${OrdersB.PrimaryPrivateIpAddress},${OrdersC.PrimaryPrivateIpAddress}", ""]

  HostA:
    Type: AWS::EC2::Instance
    CreationPolicy: { ResourceSignal: { Timeout: PT55M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfA }
      NetworkInterfaces:
        - { NetworkInterfaceId: !Ref AddressA, DeviceIndex: "0" }
        - !If [HasXdp, { NetworkInterfaceId: !Ref OrdersA, DeviceIndex: "1" }, !Ref "AWS::NoValue"]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}a" }]
  HostB:
    Type: AWS::EC2::Instance
    CreationPolicy: { ResourceSignal: { Timeout: PT55M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfB }
      NetworkInterfaces:
        - { NetworkInterfaceId: !Ref AddressB, DeviceIndex: "0" }
        - !If [HasXdp, { NetworkInterfaceId: !Ref OrdersB, DeviceIndex: "1" }, !Ref "AWS::NoValue"]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}b" }]
  HostC:
    Type: AWS::EC2::Instance
    CreationPolicy: { ResourceSignal: { Timeout: PT55M } }
    Properties:
      LaunchTemplate: { LaunchTemplateId: !Ref Template, Version: !Ref VersionOfC }
      NetworkInterfaces:
        - { NetworkInterfaceId: !Ref AddressC, DeviceIndex: "0" }
        - !If [HasXdp, { NetworkInterfaceId: !Ref OrdersC, DeviceIndex: "1" }, !Ref "AWS::NoValue"]
      Tags: [{ Key: Name, Value: !Sub "${Venue}-${PartitionNumber}c" }]

Outputs:
  Address:
    Description: Members connect here with FIX; clients that know all three hosts find the leader sooner
    Value: !GetAtt Balancer.DNSName
  Hosts:
    Value: !Join [",", [!GetAtt AddressA.PrimaryPrivateIpAddress, !GetAtt AddressB.PrimaryPrivateIpAddress, !GetAtt AddressC.PrimaryPrivateIpAddress]]
    Export: { Name: !Sub "${Venue}-hosts${PartitionNumber}" }
  LogKey: { Condition: IsFirst, Value: !Ref LogKey, Export: { Name: !Sub "${Venue}-log-key" } }
  ReadKey: { Condition: IsFirst, Value: !Ref ReadKey, Export: { Name: !Sub "${Venue}-read-key" } }
  OrderHosts:
    Description: Where the hosts take orders, for members and for `venue.hosts` of the web gateway
    Value: !If [HasXdp, !Sub "${OrdersA.PrimaryPrivateIpAddress},${OrdersB.PrimaryPrivateIpAddress},${OrdersC.PrimaryPrivateIpAddress}", !Sub "${AddressA.PrimaryPrivateIpAddress},${AddressB.PrimaryPrivateIpAddress},${AddressC.PrimaryPrivateIpAddress}"]
  MemberLink: { Value: !Ref MemberLink }
  MemberLinkName:
    Description: Members create an interface endpoint for this service
    Value: !Sub "com.amazonaws.vpce.${AWS::Region}.${MemberLink}"
