"""Checks the templates with cfn-lint and with the rules, and the rules with planted faults."""

import subprocess
import sys
import unittest
from pathlib import Path

from rules import RULES
from templates import FOLDER, parse, read, stacks

EVERY_OPTION = dict.fromkeys("Xdp HostTls History SpareSessions Spot Edge Shield Records SecondRegion".split(), "yes")
EVERY_OPTION |= {"Size": "production", "Zones": "three", "Architecture": "arm64", "ZoneIds": "z1,z2,z3"}
EVERY_OPTION |= {"MemberAccounts": "arn:a", "Operators": "10.1.0.0/16", "BusyFrom": "cron(…)", "Web": "l,o,m"}
EVERY_OPTION |= {"ProxyProtocol": "yes", "CopyTo": "arn:b", "LockDays": "30", "HostCount": "4", "Sources": "a,b,c"}
EVERY_OPTION |= {"SubscriberAccounts": "1,2", "SubscriberRange": "10.2.0.0/16"}
OTHER_OPTIONS = {"Size": "small", "Xdp": "yes", "NatGateways": "one", "Accelerator": "yes", "Reserved": "yes"}
EVERY_OPTION |= {f"HostsOf{number}": f"{number}a,{number}b,{number}c" for number in (2, 3, 4)}
OTHER_OPTIONS |= {"HostsOf2": "2a,2b,2c"}
CHOICES = [{}, EVERY_OPTION, OTHER_OPTIONS, {"Zones": "spread", "Reserved": "yes", "HostCount": "2"}]

FAULTS = [
    ("zones", "core", "Value: availability_zone_affinity", "Value: any_availability_zone"),
    ("zones", "core", 'cross_zone.enabled, Value: "true"', 'cross_zone.enabled, Value: "false"'),
    ("zones", "core", '${Venue}-core-c" }]', '${Venue}-core-b" }]'),
    ("zones", "core", "${Venue}-zone-c", "${Venue}-zone-b"),
    ("zones", "network", "!Select [1, !Split", "!Select [0, !Split"),
    (
        "egress",
        "network",
        "!Ref CoreC, RouteTableId: !Ref PrivateRoutesC",
        "!Ref CoreC, RouteTableId: !Ref PrivateRoutes",
    ),
    ("first_boot", "core", "    CreationPolicy: { ResourceSignal: { Timeout: PT55M } }\n", ""),
    ("first_boot", "records", "WaitOnResourceSignals: true", "WaitOnResourceSignals: false"),
    ("first_boot", "second-region", "aws s3 cp", "apt-get update && aws s3 cp"),
    ("first_boot", "records", "m7g.large, m7i.large", "m7i.large, m7i.large"),
    (
        "rollback",
        "records",
        "      StorageEncrypted: true",
        "      StorageEncrypted: true\n      DeletionProtection: true",
    ),
    ("hosts", "core", "!Ref DiskOfB, Gigabytes", "!Ref Size, Gigabytes"),
    ("timeouts", "web", 'Value: "120"', 'Value: "600"'),
    ("services", "web", "[MarketStreams, MarketQueries, Providers]", "[Https, Providers]"),
    ("services", "web", "[HasSpareSessions, 100, 50]", "[HasSpareSessions, 100, 0]"),
    ("services", "web", "[HasSpareSessions, 200, 100]", "[HasSpareSessions, 200, 200]"),
    ("services", "web", "Rollback: true", "Rollback: false"),
    ("services", "web", "${Orders.Name}", "${Market.Name}"),
    ("web_access", "web", "            - --admin-listen=127.0.0.1:8081\n", ""),
    ("web_access", "web", "--trusted-proxies=", "--proxies="),
    ("web_access", "web", "Scheme: internal", "Scheme: internet-facing"),
    ("web_access", "web", "SourcePrefixListId: !Ref EdgeAddresses", "CidrIp: 0.0.0.0/0"),
    ("web_access", "web", "preserve, append", "append, append"),
    ("web_access", "edge", "x-portcullis-origin", "x-other"),
    ("web_access", "records", "-read-key", "-log-key"),
    ("caching", "edge", "CookieBehavior: none", "CookieBehavior: all"),
    ("caching", "edge", "Headers: [Host]", "Headers: [Origin]"),
    ("caching", "edge", "!Ref PageRequests", "216adef6-5c7f-47e4-b989-5492eafa07d3"),
    (
        "rule_quota",
        "web",
        "Description: Route 53 }",
        "Description: Route 53 }\n        - { SourcePrefixListId: !Ref EdgeAddresses }",
    ),
    ("history", "web", "sslmode=verify-full", "sslmode=require"),
    ("history", "records", "SourceSecurityGroupId: !Ref ReaderGroup", "SourceSecurityGroupId: !Ref CacheGroup"),
    ("private_link", "core", "    Condition: HasMemberAccounts", "    Condition: HasFollowers"),
    ("private_link", "core", "com.amazonaws.vpce.", ""),
    ("private_link", "core", "!Ref FeedTargets", "!Ref FixTargets"),
    ("private_link", "core", "!GetAtt OrdersB.", "!GetAtt AddressB."),
    ("stream", "stream", "Unauthenticated: { Enabled: false }", "Unauthenticated: { Enabled: true }"),
    ("stream", "stream", """'{"trade": <$.value>}'""", "<$.value>"),
    ("stream", "stream", "DescribeClusterDynamicConfiguration", "DescribeCluster"),
    ("retained", "second-region", "{ Key: venue, Value: !Ref Venue }, ", ""),
    ("coverage", "watch", "TreatMissingData: breaching", "TreatMissingData: missing"),
    ("coverage", "watch", "MetricName: portcullis_records_dead_letters", "MetricName: portcullis_records_up"),
    ("coverage", "watch", '{"widgets": [', '{"widgets": [,'),
    ("hosts", "core", "amd64: c7i.xlarge", "amd64: t3.xlarge"),
    ("hosts", "core", "MetadataOptions:", "InstanceMarketOptions:"),
    ("hosts", "core", "Version: !Ref VersionOfB", "Version: !GetAtt Template.LatestVersionNumber"),
    ("ports", "core", "FromPort: 9104", "FromPort: 9101"),
    ("ports", "web", "          FromPort: 8080", "          FromPort: 8079"),
    ("ports", "records", "FromPort: 5432, ToPort: 5432", "FromPort: 5432, ToPort: 5433"),
    ("health", "core", "HealthCheckTimeoutSeconds: 2", "HealthCheckTimeoutSeconds: 6"),
    ("health", "core", "HealthCheckPath: /ready", "HealthCheckPath: /live"),
    ("timeouts", "web", 'Value: "120"', 'Value: "15"'),
    ("secrets", "records", '!Sub "{{resolve:secretsmanager:${DatabaseLogin}}}"', "a password in a template"),
    (
        "secrets",
        "web",
        "          Secrets:\n",
        "          Environment: [{ Name: PASSWORD, Value: web1 }]\n          Secrets:\n",
    ),
    ("stores", "core", "Encrypted: true", "Encrypted: false"),
    ("stores", "records", "TransitEncryptionEnabled: true", "TransitEncryptionEnabled: false"),
    ("stores", "stream", "ClientBroker: TLS", "ClientBroker: TLS_PLAINTEXT"),
    ("stores", "records", "BlockPublicAcls: true", "BlockPublicAcls: false"),
    ("stores", "records", "PubliclyAccessible: false", "PubliclyAccessible: true"),
    ("retained", "core", "DeletionPolicy: RetainExceptOnCreate", "DeletionPolicy: Delete"),
    ("permissions", "core", "Action: secretsmanager:GetSecretValue", "Action: secretsmanager:*"),
    (
        "permissions",
        "records",
        "Action: s3:ListBucket, Resource: !GetAtt Archive.Arn",
        'Action: s3:ListBucket, Resource: "*"',
    ),
    (
        "firewall",
        "web",
        "{ Name: NoUserAgent_HEADER, ActionToUse: { Count: {} } }",
        "{ Name: NoUserAgent_HEADER, ActionToUse: { Block: {} } }",
    ),
    ("multicast", "feed", "StaticSourcesSupport: disable", "StaticSourcesSupport: enable"),
    ("ports", "records", "      Port: 5432", ""),
    ("stores", "watch", "KmsMasterKeyId: !Ref AlarmKey", ""),
    ("alarms", "watch", "!Ref AlarmKey", "alias/aws/sns"),
    ("alarms", "watch", "Service: cloudwatch.amazonaws.com", "Service: sns.amazonaws.com"),
    ("alarms", "watch", "kms:Decrypt, ", ""),
    ("firewall", "web", "Default: 100000", "Default: 12000"),
    ("firewall", "edge", "Limit: !Ref RequestLimit", "Limit: 100000"),
    ("firewall", "edge", "AggregateKeyType: IP", "ScopeDownStatement: {}"),
    ("firewall", "web", "\n              ScopeDownStatement:", "\n              Other:"),
    ("firewall", "web", "^/s?api/", "^/api/"),
    ("firewall", "web", "^/s?api/", "^/"),
    ("firewall", "web", "Name: x-mbx-apikey", "Name: authorization"),
    ("placement", "core", "[IsSpread, spread, cluster]", "[IsSpread, cluster, cluster]"),
    ("placement", "core", "InstanceCount: 3", "InstanceCount: 2"),
    ("placement", "core", "PlacementGroupArn:", "OutPostArn:"),
    ("placement", "core", "!Ref Capacity, none", "none, none"),
    ("proxy_protocol", "core", '[SendsHeaders, "false", "true"]', '[SendsHeaders, "true", "true"]'),
    ("proxy_protocol", "core", '[SendsHeaders, "true", "false"]', '[SendsHeaders, "false", "false"]'),
    ("archive", "records", "DeleteMarkerReplication: { Status: Enabled", "DeleteMarkerReplication: { Status: Disabled"),
    ("archive", "records", ", s3:ReplicateDelete", ""),
    ("archive", "records", ", s3:GetObjectRetention", ""),
    ("archive", "second-region", "[IsLocked, true,", "[IsLocked, false,"),
    ("archive", "second-region", "s3:ListBucket", "s3:GetBucketLocation"),
    ("journal", "core", ", logs:PutLogEvents", ""),
    ("journal", "records", "/portcullis/${AWS::StackName}", "/portcullis/${Venue}"),
    ("coverage", "watch", "Value: warning", "Value: page"),
    ("coverage", "watch", "Default: 80", "Default: 100"),
    ("stream", "stream", "Default: TRIM_HORIZON", "Default: LATEST"),
    ("multicast", "feed", "        - !GetAtt Groups.TransitGatewayMulticastDomainArn\n", ""),
    ("multicast", "feed", "-private-routes-c", "-private-routes-b"),
    ("multicast", "feed", "${Host}/32", "${Host}/16"),
    ("lab", "lab", "Behavior: terminate", "Behavior: stop"),
    ("lab", "lab", "enable --now", "enable"),
    ("lab", "lab", "SourceSecurityGroupId: !Ref Hosts", "CidrIp: 0.0.0.0/0"),
    ("lab", "lab", "AWS::EC2::InternetGateway", "AWS::EC2::NatGateway"),
    ("lab", "lab", "Condition: HasFour", "Condition: HasSeveral"),
    ("partition_stack", "core", "!Ref FirstPlacement] }", "!Ref Close] }"),
    ("partition_stack", "core", "MemberKey: !If [IsFirst", "MemberKey: !If [HasDiskA"),
    ("partition_stack", "core", "founding${PartitionNumber}", "founding"),
    ("partition_stack", "core", "FromPort: 9005", "FromPort: 9006"),
    ("partition_stack", "core", '"${PartitionNumber}b"', '"b"'),
    ("partition_stack", "core", "${PartitionNumber}?", "?"),
    ("partition_stack", "core", "-hosts${PartitionNumber}", "-hosts"),
    ("partition_users", "feed", "FromPort: 9121", "FromPort: 9111"),
    ("partition_users", "web", "--partition=3", "--partition=2"),
    ("partition_users", "web", " ${HostsOf4}", ""),
    ("partition_users", "records", "${KafkaLogin}${Further}", "${KafkaLogin}"),
    ("partition_users", "records", "venue-p2/", "venue/"),
    ("partition_users", "records", "venue/partition-4/", "venue/"),
    ("stream", "stream", "portcullis.trades", "portcullis.p2.trades"),
    ("partition_users", "watch", 'Value: "3"', 'Value: "2"'),
    ("partition_users", "watch", "portcullis_link_up", "portcullis_ready"),
    ("partition_users", "watch", "Condition: HasPartition4", "Condition: HasPartition2"),
]
"""A rule, and a change of a template that it must find."""


def problems(contents, rules):
    for given in CHOICES:
        templates = stacks(contents, given)
        yield from (problem for rule in rules for problem in rule(templates))


class Templates(unittest.TestCase):
    def test_cfn_lint_finds_nothing(self):
        subprocess.run([Path(sys.executable).parent / "cfn-lint", *FOLDER.glob("*.yaml")], check=True)

    def test_the_rules_hold(self):
        self.assertEqual(list(problems(read(), RULES)), [])

    def test_each_rule_finds_its_planted_faults(self):
        contents, rules = read(), {rule.__name__: rule for rule in RULES}
        self.assertEqual({fault[0] for fault in FAULTS}, rules.keys())
        for rule, name, right, wrong in FAULTS:
            with self.subTest(rule=rule, wrong=wrong):
                text = (FOLDER / f"{name}.yaml").read_text()
                self.assertTrue(right in text, f"{name}.yaml no longer has {right!r}")
                faulty = contents | {name: parse(text.replace(right, wrong, 1))}
                self.assertTrue(any(problems(faulty, [rules[rule]])))
        print(f"{len(FAULTS)} planted faults")
