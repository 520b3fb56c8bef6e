AWSTemplateFormatVersion: "2010-09-09"
Description: >
  portcullis: the name that browsers and bots use, near them. CloudFront keeps the page and passes on everything else, to
  the second region while the first one does not answer. Belongs into us-east-1, where AWS wants certificates and rules
  of CloudFront. Optional: the load balancer of the web stack works without it.

Parameters:
  Venue:
    Type: String
    Default: portcullis
    AllowedPattern: "[a-z][a-z0-9-]{1,15}"
    Description: As in the web stack
  Name:
    Type: String
    AllowedPattern: "[a-z0-9.-]+"
    Description: Name for clients, such as trade.example.com
  Zone:
    Type: AWS::Route53::HostedZone::Id
    Description: Id of the hosted zone of this name
  Certificate:
    Type: String
    AllowedPattern: "arn:[a-z-]+:acm:us-east-1:.*"
    Description: Certificate of this name, in us-east-1
  Origin:
    Type: String
    AllowedPattern: "[A-Za-z0-9.-]+"
    Description: Output Address of the web stack, whose certificate must be for the name of clients
  Other:
    Type: String
    Default: ""
    AllowedPattern: "[A-Za-z0-9.-]*"
    Description: The same of a second region
  RequestLimit:
    Type: Number
    Default: 10000000
    MinValue: 100
    Description: Requests from one address in five minutes, above which the firewall blocks them
  Shield:
    Type: String
    Default: "no"
    AllowedValues: ["no", "yes"]
    Description: Protection by Shield Advanced. The account must have subscribed to it

Mappings:
  Policies: # Of CloudFront itself: Managed-CachingOptimized
    Page: { Cache: 658327ea-f89d-4fab-a63d-7e88639e58f6 }

Conditions:
  HasOther: !Not [!Equals [!Ref Other, ""]]
  HasShield: !Equals [!Ref Shield, "yes"]

Resources:
  # --- Which region answers

  Health:
    Type: AWS::Route53::HealthCheck
    Properties:
      HealthCheckConfig:
        Type: HTTPS
        FullyQualifiedDomainName: !Ref Origin
        ResourcePath: /ready
        RequestInterval: 10
        FailureThreshold: 3
  First:
    Type: AWS::Route53::RecordSet
    Properties:
      HostedZoneId: !Ref Zone
      Name: !Sub "origin.${Name}"
      Type: CNAME
      TTL: "30"
      SetIdentifier: first
      Failover: PRIMARY
      HealthCheckId: !Ref Health
      ResourceRecords: [!Ref Origin]
  Second:
    Type: AWS::Route53::RecordSet
    Condition: HasOther
    Properties:
      HostedZoneId: !Ref Zone
      Name: !Sub "origin.${Name}"
      Type: CNAME
      TTL: "30"
      SetIdentifier: second
      Failover: SECONDARY
      ResourceRecords: [!Ref Other]

  # --- Near the clients

  # If cookies were forwarded, a cached file would give every client the same stickiness cookie, and so the same
  # container. The load balancer's certificate is for the name in Host.
  PageRequests:
    Type: AWS::CloudFront::OriginRequestPolicy
    Properties:
      OriginRequestPolicyConfig:
        Name: !Sub "${Venue}-page"
        HeadersConfig: { HeaderBehavior: whitelist, Headers: [Host] }
        CookiesConfig: { CookieBehavior: none }
        QueryStringsConfig: { QueryStringBehavior: none }
  Distribution:
    Type: AWS::CloudFront::Distribution
    Properties:
      DistributionConfig:
        Enabled: true
        HttpVersion: http2and3
        IPV6Enabled: true
        Aliases: [!Ref Name]
        ViewerCertificate: { AcmCertificateArn: !Ref Certificate, SslSupportMethod: sni-only, MinimumProtocolVersion: TLSv1.2_2021 }
        WebACLId: !GetAtt Firewall.Arn
        Origins:
          - Id: web
            DomainName: !Sub "origin.${Name}"
            CustomOriginConfig: { OriginProtocolPolicy: https-only, OriginSSLProtocols: [TLSv1.2], OriginReadTimeout: 60, OriginKeepaliveTimeout: 60 }
            # Tells this distribution from everybody else's. `deploy` creates the secret.
            OriginCustomHeaders: [{ HeaderName: x-portcullis-origin, HeaderValue: !Sub "{{resolve:secretsmanager:${Venue}/origin}}" }]
        DefaultCacheBehavior:
          TargetOriginId: web
          ViewerProtocolPolicy: https-only
          AllowedMethods: [GET, HEAD, OPTIONS, PUT, PATCH, POST, DELETE]
          CachePolicyId: 4135ea2d-6df8-44a3-9df3-4b5a84be39ad # Managed-CachingDisabled
          OriginRequestPolicyId: 216adef6-5c7f-47e4-b989-5492eafa07d3 # Managed-AllViewer
        # The files of the page, as long as their headers permit.
        CacheBehaviors:
          - { PathPattern: /, TargetOriginId: web, ViewerProtocolPolicy: https-only, Compress: true, CachePolicyId: !FindInMap [Policies, Page, Cache], OriginRequestPolicyId: !Ref PageRequests }
          - { PathPattern: "*.js", TargetOriginId: web, ViewerProtocolPolicy: https-only, Compress: true, CachePolicyId: !FindInMap [Policies, Page, Cache], OriginRequestPolicyId: !Ref PageRequests }
          - { PathPattern: "*.css", TargetOriginId: web, ViewerProtocolPolicy: https-only, Compress: true, CachePolicyId: !FindInMap [Policies, Page, Cache], OriginRequestPolicyId: !Ref PageRequests }
  Firewall:
    Type: AWS::WAFv2::WebACL
    Properties:
      Scope: CLOUDFRONT
      DefaultAction: { Allow: {} }
      VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: edge }
      Rules:
        - Name: rate
          Priority: 0
          Action: { Block: {} }
          Statement:
            RateBasedStatement:
              AggregateKeyType: IP
              Limit: !Ref RequestLimit
          VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: rate }
        - Name: known-attackers
          Priority: 1
          OverrideAction: { None: {} }
          Statement: { ManagedRuleGroupStatement: { VendorName: AWS, Name: AWSManagedRulesAmazonIpReputationList } }
          VisibilityConfig: { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: true, MetricName: known-attackers }
  Protection:
    Type: AWS::Shield::Protection
    Condition: HasShield
    Properties:
      Name: !Sub "${Venue}-edge"
      ResourceArn: !Sub "arn:${AWS::Partition}:cloudfront::${AWS::AccountId}:distribution/${Distribution}"
  Record:
    Type: AWS::Route53::RecordSet
    Properties:
      HostedZoneId: !Ref Zone
      Name: !Ref Name
      Type: A
      AliasTarget: { DNSName: !GetAtt Distribution.DomainName, HostedZoneId: Z2FDTNDATAQYW2, EvaluateTargetHealth: false } # CloudFront's
  RecordOfIpv6:
    Type: AWS::Route53::RecordSet
    Properties:
      HostedZoneId: !Ref Zone
      Name: !Ref Name
      Type: AAAA
      AliasTarget: { DNSName: !GetAtt Distribution.DomainName, HostedZoneId: Z2FDTNDATAQYW2, EvaluateTargetHealth: false }
