AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: `portcullis-web` for browsers and trading bots, in containers behind a load balancer. Each follows the log
  on its own, so any of them can go.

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
    Type: String
    Description: Image with portcullis-web, such as 123456789012.dkr.ecr.eu-central-1.amazonaws.com/portcullis-web:0.8.0
  ImageArchitecture:
    Type: String
    Default: X86_64
    AllowedValues: [X86_64, ARM64]
    Description: ARM64 selects Graviton
  ToolImage:
    Type: String
    Default: public.ecr.aws/aws-cli/aws-cli:latest
    Description: Image with bash, curl and the AWS CLI, which prepares each task. In production, name a digest
  Accounts:
    Type: String
    AllowedPattern: "arn:[a-z-]+:secretsmanager:.*"
    Description: ARN of a secret with the API keys, as the option --accounts takes them (docs/web.md)
  OtherAccounts:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:secretsmanager:.*)?"
    Description: The same with another session of the exchange
  Sessions:
    Type: String
    Default: ""
    AllowedPattern: "([A-Za-z0-9._-]{1,24},?)*"
    Description: Further sessions with the password in Accounts, such as WEB2,WEB3,WEB4. Each container for orders takes one
  SpareSessions:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether there are two sessions for each container, so that an update can start new ones first. `deploy` sets it
  SecretsKey:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:secretsmanager:.*)?"
    Description: Secret with the exchange's `host.secrets_key`. `deploy` sets it
  History:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether older trades and orders come from the records stack. `deploy` chooses yes if that exists
  Certificate:
    Type: String
    AllowedPattern: "arn:[a-z-]+:acm:.*"
    Description: ARN of a certificate in this region, for the name that clients use
  Most:
    Type: Number
    Default: 6
    MinValue: 2
    Description: Containers for market data at the highest load
  MostOrders: { Type: Number, Default: 2, MinValue: 2, Description: Containers for orders at the highest load }
  BusyFrom:
    Type: String
    Default: ""
    AllowedPattern: "(cron\\(.+\\))?"
    Description: When BusyLeast and BusyLeastOrders begin to apply, such as cron(0 9 ? * MON-FRI *)
  BusyUntil: { Type: String, Default: "", AllowedPattern: "(cron\\(.+\\))?", Description: When they end }
  BusyTimeZone: { Type: String, Default: UTC, Description: "Of both, such as America/New_York" }
  BusyLeast: { Type: Number, Default: 2, MinValue: 2, Description: Fewest containers for market data in between }
  BusyLeastOrders: { Type: Number, Default: 2, MinValue: 2, Description: Fewest containers for orders in between }
  Spot:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether most containers for market data beyond the first two use Fargate Spot
  Operators:
    Type: String
    Default: ""
    AllowedPattern: "(([0-9]{1,3}\\.){3}[0-9]{1,3}/[0-9]{1,2})?"
    Description: Private addresses that reach the admin API and the console. Without them, neither is served
  AdminCertificate:
    Type: String
    Default: ""
    AllowedPattern: "(arn:[a-z-]+:acm:.*)?"
    Description: Certificate of the name that operators use; by default Certificate
  Edge:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Whether clients come through the edge stack. Nobody else then reaches the load balancer
  EdgeAddresses: { Type: String, Default: "", Description: Prefix list of CloudFront in this region. `deploy` sets it }
  CheckerAddresses: { Type: String, Default: "", Description: Prefix list of the health checks of Route 53. `deploy` sets it }
  Accelerator:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Two fixed anycast addresses from Global Accelerator, instead of the edge stack
  RequestLimit:
    Type: Number
    Default: 10000000
    MinValue: 100
    Description: Requests from one address in five minutes, above which the firewall blocks them. With Edge=yes, that stack's limit applies
  Shield:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Protection by Shield Advanced. The account must have subscribed to it
  HostsOf2: { Type: String, Default: ",,", Description: Output Hosts of the stack core-2. `deploy` sets it }
  HostsOf3: { Type: String, Default: ",,", Description: Output Hosts of the stack core-3. `deploy` sets it }
  HostsOf4: { Type: String, Default: ",,", Description: Output Hosts of the stack core-4. `deploy` sets it }

Rules:
  OneWayIn:
    RuleCondition: !Equals [!Ref Edge, "yes"]
    Assertions: [{ Assert: !Equals [!Ref Accelerator, "no"], AssertDescription: Edge and Accelerator exclude each other }]

Conditions:
  HasPartition2: !Not [!Equals [!Ref HostsOf2, ",,"]]
  HasPartition3: !Not [!Equals [!Ref HostsOf3, ",,"]]
  HasPartition4: !Not [!Equals [!Ref HostsOf4, ",,"]]
  HasOtherAccounts: !Not [!Equals [!Ref OtherAccounts, ""]]
  HasSpareSessions: !Equals [!Ref SpareSessions, "yes"]
  HasSecretsKey: !Not [!Equals [!Ref SecretsKey, ""]]
  HasHistory: !Equals [!Ref History, "yes"]
  HasSchedule: !Not [!Equals [!Ref BusyFrom, ""]]
  HasSpot: !Equals [!Ref Spot, "yes"]
  HasAdmin: !Not [!Equals [!Ref Operators, ""]]
  HasAdminCertificate: !Not [!Equals [!Ref AdminCertificate, ""]]
  HasEdge: !Equals [!Ref Edge, "yes"]
  HasAccelerator: !Equals [!Ref Accelerator, "yes"]
  HasShield: !Equals [!Ref Shield, "yes"]

Resources:
  BalancerGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: HTTPS for everybody
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - !If
          - HasEdge
          - { IpProtocol: tcp, FromPort: 443, ToPort: 443, SourcePrefixListId: !Ref EdgeAddresses, Description: CloudFront }
          - { IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: 0.0.0.0/0, Description: HTTPS }
  # Both prefix lists in one group would exceed its quota of rules.
  CheckerGroup:
    Type: AWS::EC2::SecurityGroup
    Condition: HasEdge
    Properties:
      GroupDescription: Health checks of Route 53
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, SourcePrefixListId: !Ref CheckerAddresses, Description: Route 53 }
  ServiceGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: portcullis-web
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - IpProtocol: tcp
          FromPort: 8080
          ToPort: 8080
          SourceSecurityGroupId: !Ref BalancerGroup
          Description: The load balancer

  Balancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Properties:
      Type: application
      Scheme: internet-facing
      Subnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-public" }]
      SecurityGroups: [!Ref BalancerGroup, !If [HasEdge, !Ref CheckerGroup, !Ref "AWS::NoValue"]]
      LoadBalancerAttributes:
        # Longer than the 20 seconds between two pings on a WebSocket, shorter than the containers' 150.
        - { Key: idle_timeout.timeout_seconds, Value: "120" }
        - { Key: routing.http.drop_invalid_header_fields.enabled, Value: "true" }
        # Rate limits count the last address. Behind CloudFront that is the client, unless CloudFront's is appended.
        - { Key: routing.http.xff_header_processing.mode, Value: !If [HasEdge, preserve, append] }
  # ECS replaces a container that fails these checks, so they outlast a failover of the exchange.
  OrderTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: HTTP
      Port: 8080
      TargetType: ip
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 3
      TargetGroupAttributes:
        - { Key: deregistration_delay.timeout_seconds, Value: "30" }
        - { Key: load_balancing.algorithm.type, Value: least_outstanding_requests }
        # A client that keeps cookies stays with one container, and reads its own writes.
        - { Key: stickiness.enabled, Value: "true" }
        - { Key: stickiness.type, Value: lb_cookie }
  MarketTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: HTTP
      Port: 8080
      TargetType: ip
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 3
      TargetGroupAttributes:
        - { Key: deregistration_delay.timeout_seconds, Value: "30" }
        - { Key: load_balancing.algorithm.type, Value: least_outstanding_requests }
  Https:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: HTTPS
      Port: 443
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{ CertificateArn: !Ref Certificate }]
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref OrderTargets }]
  # What most of the load is, and needs no API key.
  MarketStreams:
    Type: AWS::ElasticLoadBalancingV2::ListenerRule
    Properties:
      ListenerArn: !Ref Https
      Priority: 1
      Conditions: [{ Field: path-pattern, PathPatternConfig: { Values: [/ws, /ws/*, /stream] } }]
      Actions: [{ Type: forward, TargetGroupArn: !Ref MarketTargets }]
  MarketQueries:
    Type: AWS::ElasticLoadBalancingV2::ListenerRule
    Properties:
      ListenerArn: !Ref Https
      Priority: 2
      Conditions:
        - { Field: path-pattern, PathPatternConfig: { Values: [/api/v3/depth, /api/v3/klines, /api/v3/ticker*] } }
        - { Field: http-request-method, HttpRequestMethodConfig: { Values: [GET] } }
      Actions: [{ Type: forward, TargetGroupArn: !Ref MarketTargets }]

  # --- The service

  Cluster:
    Type: AWS::ECS::Cluster
  Providers:
    Type: AWS::ECS::ClusterCapacityProviderAssociations
    Properties:
      Cluster: !Ref Cluster
      CapacityProviders: [FARGATE, FARGATE_SPOT]
      DefaultCapacityProviderStrategy: [{ CapacityProvider: FARGATE, Weight: 1 }]
  Log:
    Type: AWS::Logs::LogGroup
    Properties: { RetentionInDays: 30 }
  StartRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ecs-tasks.amazonaws.com }, Action: sts:AssumeRole }]
      ManagedPolicyArns:
        - !Sub "arn:${AWS::Partition}:iam::aws:policy/service-role/AmazonECSTaskExecutionRolePolicy"
      Policies:
        - PolicyName: secrets
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: secretsmanager:GetSecretValue
                Resource:
                  - { "Fn::ImportValue": !Sub "${Venue}-read-key" }
                  - !Ref Accounts
                  - !If [HasOtherAccounts, !Ref OtherAccounts, !Ref "AWS::NoValue"]
                  - !If [HasSecretsKey, !Ref SecretsKey, !Ref "AWS::NoValue"]
                  - !If [HasHistory, { "Fn::ImportValue": !Sub "${Venue}-reader-login" }, !Ref "AWS::NoValue"]

  # --- Orders. A session of the exchange has one connection, so each task first takes a free one (hosts/web-task).

  SessionOwners:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{ AttributeName: session, AttributeType: S }]
      KeySchema: [{ AttributeName: session, KeyType: HASH }]
  OrdersRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ecs-tasks.amazonaws.com }, Action: sts:AssumeRole }]
      Policies:
        - PolicyName: prepare
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: s3:GetObject, Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/hosts/web-task" }
              - { Effect: Allow, Action: [dynamodb:GetItem, dynamodb:PutItem], Resource: !GetAtt SessionOwners.Arn }
              - Effect: Allow
                Action: ecs:DescribeTasks
                Resource: !Sub "arn:${AWS::Partition}:ecs:${AWS::Region}:${AWS::AccountId}:task/${Cluster}/*"
  OrdersTask:
    Type: AWS::ECS::TaskDefinition
    Properties:
      RequiresCompatibilities: [FARGATE]
      RuntimePlatform: { OperatingSystemFamily: LINUX, CpuArchitecture: !Ref ImageArchitecture }
      NetworkMode: awsvpc
      Cpu: "1024"
      Memory: "2048"
      ExecutionRoleArn: !GetAtt StartRole.Arn
      TaskRoleArn: !GetAtt OrdersRole.Arn
      Volumes: [{ Name: task }]
      ContainerDefinitions:
        - Name: web
          Image: !Ref Image
          Essential: true
          ReadonlyRootFilesystem: true
          DependsOn: [{ ContainerName: prepare, Condition: SUCCESS }]
          MountPoints: [{ SourceVolume: task, ContainerPath: /task, ReadOnly: true }]
          PortMappings: [{ ContainerPort: 8080 }]
          Ulimits: [{ Name: nofile, SoftLimit: 65535, HardLimit: 65535 }]
          Command:
            - --listen=0.0.0.0:8080
            - --admin-listen=127.0.0.1:8081
            - !Sub ["--trusted-proxies=${Range}", { Range: { "Fn::ImportValue": !Sub "${Venue}-range" } }]
            - !Sub ["--from=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", { "Fn::ImportValue": !Sub "${Venue}-hosts" }]] }]
            - !If [HasPartition2, !Sub ["--partition=2=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf2]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition3, !Sub ["--partition=3=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf3]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition4, !Sub ["--partition=4=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf4]] }], !Ref "AWS::NoValue"]
            - --accounts=/task/accounts.toml
            - !If [HasSecretsKey, "--secrets-key=env:PORTCULLIS_SECRETS_KEY", !Ref "AWS::NoValue"]
            - !If
              - HasHistory
              - !Sub
                - --records=postgres://reader@${Database}/portcullis?sslmode=verify-full&sslrootcert=/task/rds.pem
                - Database: { "Fn::ImportValue": !Sub "${Venue}-database" }
              - !Ref AWS::NoValue
          Secrets:
            - { Name: PORTCULLIS_LOG_KEY, ValueFrom: { "Fn::ImportValue": !Sub "${Venue}-read-key" } }
            - !If [HasHistory, { Name: PGPASSWORD, ValueFrom: { "Fn::ImportValue": !Sub "${Venue}-reader-login" } }, !Ref "AWS::NoValue"]
            - !If [HasSecretsKey, { Name: PORTCULLIS_SECRETS_KEY, ValueFrom: !Ref SecretsKey }, !Ref "AWS::NoValue"]
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: !Ref Log, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: orders }
        - Name: prepare
          Image: !Ref ToolImage
          Essential: false
          StartTimeout: 120
          MountPoints: [{ SourceVolume: task, ContainerPath: /task }]
          EntryPoint: [bash, -c]
          Command: [!Sub "aws s3 cp --only-show-errors s3://${Files}/hosts/web-task /tmp/web-task && bash /tmp/web-task"]
          Environment:
            - { Name: HISTORY, Value: !Ref History }
            - { Name: TABLE, Value: !Ref SessionOwners }
            - { Name: CLUSTER, Value: !Ref Cluster }
            - { Name: SESSIONS, Value: !Ref Sessions }
            - !If [HasPartition2, { Name: PARTITION_HOSTS, Value: !Sub "${HostsOf2} ${HostsOf3} ${HostsOf4}" }, !Ref "AWS::NoValue"]
          Secrets:
            - { Name: ACCOUNTS, ValueFrom: !Ref Accounts }
            - !If [HasOtherAccounts, { Name: OTHER_ACCOUNTS, ValueFrom: !Ref OtherAccounts }, !Ref "AWS::NoValue"]
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: !Ref Log, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: orders }
  # Services that scale have no DesiredCount, to which an update would reset them.
  Orders:
    Type: AWS::ECS::Service
    DependsOn: Https
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref OrdersTask
      LaunchType: FARGATE
      # It reads the log before it answers.
      HealthCheckGracePeriodSeconds: 300
      # Without spare sessions, half of the containers stop before their replacements start.
      AvailabilityZoneRebalancing: !If [HasSpareSessions, ENABLED, DISABLED]
      DeploymentConfiguration:
        MinimumHealthyPercent: !If [HasSpareSessions, 100, 50]
        MaximumPercent: !If [HasSpareSessions, 200, 100]
        DeploymentCircuitBreaker: { Enable: true, Rollback: true }
      NetworkConfiguration:
        AwsvpcConfiguration:
          Subnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
          SecurityGroups: [!Ref ServiceGroup, !If [HasHistory, { "Fn::ImportValue": !Sub "${Venue}-reader-group" }, !Ref "AWS::NoValue"]]
      LoadBalancers: [{ ContainerName: web, ContainerPort: 8080, TargetGroupArn: !Ref OrderTargets }]
  NumberForOrders:
    Type: AWS::ApplicationAutoScaling::ScalableTarget
    Properties:
      ServiceNamespace: ecs
      ScalableDimension: ecs:service:DesiredCount
      ResourceId: !Sub "service/${Cluster}/${Orders.Name}"
      MinCapacity: 2
      MaxCapacity: !Ref MostOrders
      ScheduledActions: !If
        - HasSchedule
        - - { ScheduledActionName: busy, Schedule: !Ref BusyFrom, Timezone: !Ref BusyTimeZone, ScalableTargetAction: { MinCapacity: !Ref BusyLeastOrders } }
          - { ScheduledActionName: quiet, Schedule: !Ref BusyUntil, Timezone: !Ref BusyTimeZone, ScalableTargetAction: { MinCapacity: 2 } }
        - !Ref AWS::NoValue
  OrdersByLoad:
    Type: AWS::ApplicationAutoScaling::ScalingPolicy
    Properties:
      PolicyName: by-load
      PolicyType: TargetTrackingScaling
      ScalingTargetId: !Ref NumberForOrders
      TargetTrackingScalingPolicyConfiguration:
        TargetValue: 60
        PredefinedMetricSpecification: { PredefinedMetricType: ECSServiceAverageCPUUtilization }

  # --- Market data

  MarketRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement: [{ Effect: Allow, Principal: { Service: ecs-tasks.amazonaws.com }, Action: sts:AssumeRole }]
      Policies:
        - PolicyName: prepare
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - { Effect: Allow, Action: s3:GetObject, Resource: !Sub "arn:${AWS::Partition}:s3:::${Files}/hosts/web-task" }
  MarketTask:
    Type: AWS::ECS::TaskDefinition
    Properties:
      RequiresCompatibilities: [FARGATE]
      RuntimePlatform: { OperatingSystemFamily: LINUX, CpuArchitecture: !Ref ImageArchitecture }
      NetworkMode: awsvpc
      Cpu: "1024"
      Memory: "2048"
      ExecutionRoleArn: !GetAtt StartRole.Arn
      TaskRoleArn: !GetAtt MarketRole.Arn
      Volumes: [{ Name: task }]
      ContainerDefinitions:
        - Name: web
          Image: !Ref Image
          Essential: true
          ReadonlyRootFilesystem: true
          DependsOn: [{ ContainerName: prepare, Condition: SUCCESS }]
          MountPoints: [{ SourceVolume: task, ContainerPath: /task, ReadOnly: true }]
          PortMappings: [{ ContainerPort: 8080 }]
          Ulimits: [{ Name: nofile, SoftLimit: 65535, HardLimit: 65535 }]
          Command:
            - --listen=0.0.0.0:8080
            - --admin-listen=127.0.0.1:8081
            - !Sub ["--trusted-proxies=${Range}", { Range: { "Fn::ImportValue": !Sub "${Venue}-range" } }]
            - !Sub ["--from=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", { "Fn::ImportValue": !Sub "${Venue}-hosts" }]] }]
            - !If [HasPartition2, !Sub ["--partition=2=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf2]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition3, !Sub ["--partition=3=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf3]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition4, !Sub ["--partition=4=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf4]] }], !Ref "AWS::NoValue"]
            - !If
              - HasHistory
              - !Sub
                - --records=postgres://reader@${Database}/portcullis?sslmode=verify-full&sslrootcert=/task/rds.pem
                - Database: { "Fn::ImportValue": !Sub "${Venue}-database" }
              - !Ref AWS::NoValue
          Secrets:
            - { Name: PORTCULLIS_LOG_KEY, ValueFrom: { "Fn::ImportValue": !Sub "${Venue}-read-key" } }
            - !If [HasHistory, { Name: PGPASSWORD, ValueFrom: { "Fn::ImportValue": !Sub "${Venue}-reader-login" } }, !Ref "AWS::NoValue"]
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: !Ref Log, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: market }
        - Name: prepare
          Image: !Ref ToolImage
          Essential: false
          StartTimeout: 120
          MountPoints: [{ SourceVolume: task, ContainerPath: /task }]
          EntryPoint: [bash, -c]
          Command: [!Sub "aws s3 cp --only-show-errors s3://${Files}/hosts/web-task /tmp/web-task && bash /tmp/web-task"]
          Environment:
            - { Name: HISTORY, Value: !Ref History }
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: !Ref Log, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: market }
  Market:
    Type: AWS::ECS::Service
    # ECS rejects a target group that no rule has attached to the load balancer yet.
    DependsOn: [MarketStreams, MarketQueries, Providers]
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref MarketTask
      LaunchType: !If [HasSpot, !Ref "AWS::NoValue", FARGATE]
      CapacityProviderStrategy: !If
        - HasSpot
        - [{ CapacityProvider: FARGATE, Base: 2, Weight: 1 }, { CapacityProvider: FARGATE_SPOT, Weight: 3 }]
        - !Ref AWS::NoValue
      HealthCheckGracePeriodSeconds: 300
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        DeploymentCircuitBreaker: { Enable: true, Rollback: true }
      NetworkConfiguration:
        AwsvpcConfiguration:
          Subnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
          SecurityGroups: [!Ref ServiceGroup, !If [HasHistory, { "Fn::ImportValue": !Sub "${Venue}-reader-group" }, !Ref "AWS::NoValue"]]
      LoadBalancers: [{ ContainerName: web, ContainerPort: 8080, TargetGroupArn: !Ref MarketTargets }]
  Number:
    Type: AWS::ApplicationAutoScaling::ScalableTarget
    Properties:
      ServiceNamespace: ecs
      ScalableDimension: ecs:service:DesiredCount
      ResourceId: !Sub "service/${Cluster}/${Market.Name}"
      MinCapacity: 2
      MaxCapacity: !Ref Most
      ScheduledActions: !If
        - HasSchedule
        - - { ScheduledActionName: busy, Schedule: !Ref BusyFrom, Timezone: !Ref BusyTimeZone, ScalableTargetAction: { MinCapacity: !Ref BusyLeast } }
          - { ScheduledActionName: quiet, Schedule: !Ref BusyUntil, Timezone: !Ref BusyTimeZone, ScalableTargetAction: { MinCapacity: 2 } }
        - !Ref AWS::NoValue
  ByLoad:
    Type: AWS::ApplicationAutoScaling::ScalingPolicy
    Properties:
      PolicyName: by-load
      PolicyType: TargetTrackingScaling
      ScalingTargetId: !Ref Number
      TargetTrackingScalingPolicyConfiguration:
        TargetValue: 60
        PredefinedMetricSpecification: { PredefinedMetricType: ECSServiceAverageCPUUtilization }

  # --- Admin API and console, on a load balancer without public addresses

  AdminBalancerGroup:
    Type: AWS::EC2::SecurityGroup
    Condition: HasAdmin
    Properties:
      GroupDescription: HTTPS for operators
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 443, ToPort: 443, CidrIp: !Ref Operators, Description: Operators }
  AdminGroup:
    Type: AWS::EC2::SecurityGroup
    Condition: HasAdmin
    Properties:
      GroupDescription: The admin API of portcullis-web
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      SecurityGroupIngress:
        - { IpProtocol: tcp, FromPort: 8081, ToPort: 8081, SourceSecurityGroupId: !Ref AdminBalancerGroup, Description: The load balancer }
  AdminBalancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    Condition: HasAdmin
    Properties:
      Type: application
      Scheme: internal
      Subnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
      SecurityGroups: [!Ref AdminBalancerGroup]
      LoadBalancerAttributes:
        - { Key: idle_timeout.timeout_seconds, Value: "120" }
        - { Key: routing.http.drop_invalid_header_fields.enabled, Value: "true" }
  AdminTargets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Condition: HasAdmin
    Properties:
      VpcId: { "Fn::ImportValue": !Sub "${Venue}-network" }
      Protocol: HTTP
      Port: 8081
      TargetType: ip
      HealthCheckPath: /ready
      HealthCheckIntervalSeconds: 10
      HealthCheckTimeoutSeconds: 5
      HealthyThresholdCount: 2
      TargetGroupAttributes: [{ Key: deregistration_delay.timeout_seconds, Value: "30" }]
  AdminHttps:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Condition: HasAdmin
    Properties:
      LoadBalancerArn: !Ref AdminBalancer
      Protocol: HTTPS
      Port: 443
      SslPolicy: ELBSecurityPolicy-TLS13-1-2-2021-06
      Certificates: [{ CertificateArn: !If [HasAdminCertificate, !Ref AdminCertificate, !Ref Certificate] }]
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref AdminTargets }]
  AdminTask:
    Type: AWS::ECS::TaskDefinition
    Condition: HasAdmin
    Properties:
      RequiresCompatibilities: [FARGATE]
      RuntimePlatform: { OperatingSystemFamily: LINUX, CpuArchitecture: !Ref ImageArchitecture }
      NetworkMode: awsvpc
      Cpu: "1024"
      Memory: "2048"
      ExecutionRoleArn: !GetAtt StartRole.Arn
      ContainerDefinitions:
        - Name: web
          Image: !Ref Image
          Essential: true
          ReadonlyRootFilesystem: true
          PortMappings: [{ ContainerPort: 8081 }]
          Command:
            - --listen=127.0.0.1:8080
            - --admin-listen=0.0.0.0:8081
            - !Sub ["--trusted-proxies=${Range}", { Range: { "Fn::ImportValue": !Sub "${Venue}-range" } }]
            - !Sub ["--from=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", { "Fn::ImportValue": !Sub "${Venue}-hosts" }]] }]
            - !If [HasPartition2, !Sub ["--partition=2=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf2]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition3, !Sub ["--partition=3=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf3]] }], !Ref "AWS::NoValue"]
            - !If [HasPartition4, !Sub ["--partition=4=${Hosts}:9005", { Hosts: !Join [":9005,", !Split [",", !Ref HostsOf4]] }], !Ref "AWS::NoValue"]
          Secrets:
            - { Name: PORTCULLIS_LOG_KEY, ValueFrom: { "Fn::ImportValue": !Sub "${Venue}-read-key" } }
          LogConfiguration:
            LogDriver: awslogs
            Options: { awslogs-group: !Ref Log, awslogs-region: !Ref "AWS::Region", awslogs-stream-prefix: admin }
  Admin:
    Type: AWS::ECS::Service
    Condition: HasAdmin
    DependsOn: AdminHttps
    Properties:
      Cluster: !Ref Cluster
      TaskDefinition: !Ref AdminTask
      LaunchType: FARGATE
      DesiredCount: 2
      HealthCheckGracePeriodSeconds: 300
      DeploymentConfiguration:
        MinimumHealthyPercent: 100
        DeploymentCircuitBreaker: { Enable: true, Rollback: true }
      NetworkConfiguration:
        AwsvpcConfiguration:
          Subnets: !Split [",", { "Fn::ImportValue": !Sub "${Venue}-services" }]
          SecurityGroups: [!Ref AdminGroup]
      LoadBalancers: [{ ContainerName: web, ContainerPort: 8081, TargetGroupArn: !Ref AdminTargets }]

  # --- Global Accelerator

  Anycast:
    Type: AWS::GlobalAccelerator::Accelerator
    Condition: HasAccelerator
    Properties: { Name: !Sub "${Venue}-${AWS::Region}" }
  AnycastHttps:
    Type: AWS::GlobalAccelerator::Listener
    Condition: HasAccelerator
    Properties: { AcceleratorArn: !Ref Anycast, Protocol: TCP, PortRanges: [{ FromPort: 443, ToPort: 443 }] }
  AnycastTargets:
    Type: AWS::GlobalAccelerator::EndpointGroup
    Condition: HasAccelerator
    Properties:
      ListenerArn: !Ref AnycastHttps
      EndpointGroupRegion: !Ref AWS::Region
      EndpointConfigurations: [{ EndpointId: !Ref Balancer, ClientIPPreservationEnabled: true }]

  # --- Guards. The firewall cannot check an API key, so its rate limit counts all requests. Those with a key skip only
  # the string rules, which could block a cancel.

  Firewall:
    Type: AWS::WAFv2::WebACL
    Properties:
      Scope: REGIONAL
      DefaultAction: { Allow: {} }
      VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: web }
      Rules:
        - !If
          - HasEdge
          # Anybody's distribution has CloudFront's addresses. The edge stack limits the rate.
          - Name: origin
            Priority: 0
            Action: { Block: {} }
            Statement:
              NotStatement:
                Statement:
                  OrStatement:
                    Statements:
                      - ByteMatchStatement:
                          FieldToMatch: { SingleHeader: { Name: x-portcullis-origin } }
                          PositionalConstraint: EXACTLY
                          SearchString: !Sub "{{resolve:secretsmanager:${Venue}/origin}}"
                          TextTransformations: [{ Priority: 0, Type: NONE }]
                      - ByteMatchStatement: # Route 53 sends no header.
                          FieldToMatch: { UriPath: {} }
                          PositionalConstraint: EXACTLY
                          SearchString: /ready
                          TextTransformations: [{ Priority: 0, Type: NONE }]
            VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: origin }
          - Name: rate
            Priority: 0
            Action: { Block: {} }
            Statement:
              RateBasedStatement:
                AggregateKeyType: IP
                Limit: !Ref RequestLimit
            VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: rate }
        - Name: known-bad-addresses
          Priority: 1
          OverrideAction: { None: {} }
          Statement:
            ManagedRuleGroupStatement: { VendorName: AWS, Name: AWSManagedRulesAmazonIpReputationList }
          VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: addresses }
        - Name: common
          Priority: 2
          OverrideAction: { None: {} }
          Statement:
            ManagedRuleGroupStatement:
              VendorName: AWS
              Name: AWSManagedRulesCommonRuleSet
              # Trading bots need not say who they are, and may ask for many symbols at once.
              RuleActionOverrides:
                - { Name: NoUserAgent_HEADER, ActionToUse: { Count: {} } }
                - { Name: SizeRestrictions_QUERYSTRING, ActionToUse: { Count: {} } }
              ScopeDownStatement: # Not the signed requests
                NotStatement:
                  Statement:
                    AndStatement:
                      Statements:
                        - SizeConstraintStatement:
                            FieldToMatch: { SingleHeader: { Name: x-mbx-apikey } }
                            ComparisonOperator: GT
                            Size: 0
                            TextTransformations: [{ Priority: 0, Type: NONE }]
                        - RegexMatchStatement:
                            FieldToMatch: { UriPath: {} }
                            RegexString: ^/s?api/
                            TextTransformations: [{ Priority: 0, Type: NONE }]
          VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: common }
  FirewallOfBalancer:
    Type: AWS::WAFv2::WebACLAssociation
    Properties: { WebACLArn: !GetAtt Firewall.Arn, ResourceArn: !Ref Balancer }
  Protection:
    Type: AWS::Shield::Protection
    Condition: HasShield
    Properties: { Name: !Sub "${Venue}-web", ResourceArn: !Ref Balancer }

Outputs:
  Address:
    Description: Let the name of the certificate point here
    Value: !If [HasAccelerator, !GetAtt Anycast.DnsName, !GetAtt Balancer.DNSName]
  AdminAddress:
    Condition: HasAdmin
    Description: The admin API and the console
    Value: !GetAtt AdminBalancer.DNSName
  Watched:
    Description: For the watch stack
    Value: !Sub "${Balancer.LoadBalancerFullName},${OrderTargets.TargetGroupFullName},${MarketTargets.TargetGroupFullName}"
