"""What the templates must hold and cfn-lint does not know. Each rule yields what is wrong."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from templates import FOLDER, Template

Stacks = dict[str, Template]
PROJECT = FOLDER.parent.parent
PING_S = 20
"""Time between two pings on a WebSocket of portcullis-web."""


def each(stacks: Stacks, kind: str) -> Iterator[tuple[str, dict[str, Any]]]:
    """All resources of a kind, with their names for messages."""
    for stack, template in stacks.items():
        for name, properties in template.resources(kind).items():
            yield f"{stack}.{name}", properties


def zones(stacks: Stacks) -> Iterator[str]:
    """A volume is in the zone of its host, and hosts of one placement group are in one zone."""
    core, network = stacks["core"], stacks["network"]
    subnets = network.resources("AWS::EC2::Subnet")
    interfaces, volumes = core.resources("AWS::EC2::NetworkInterface"), core.resources("AWS::EC2::Volume")
    zone_of = {}
    for name, host in core.resources("AWS::EC2::Instance").items():
        interface = interfaces[host["NetworkInterfaces"][0]["NetworkInterfaceId"].strip("<>")]
        zone_of[name] = subnets[interface["SubnetId"].strip("<>")]["AvailabilityZone"]
    for name, disk in core.resources("AWS::EC2::VolumeAttachment").items():
        volume = volumes[disk["VolumeId"].strip("<>")]
        if volume["AvailabilityZone"] != zone_of[disk["InstanceId"].strip("<>")]:
            yield f"core.{name}: host and volume are in different zones"
    number = len(set(zone_of.values()))
    if number != (1 if core.resources("AWS::EC2::PlacementGroup") else 3):
        yield f"core: the hosts are in {number} zones"


def hosts(stacks: Stacks) -> Iterator[str]:
    """Hosts of the exchange have processors of their own, and nobody but the operator replaces them."""
    core = stacks["core"]
    for name, template in core.resources("AWS::EC2::LaunchTemplate").items():
        data = template["LaunchTemplateData"]
        if re.match(r"t\d", data["InstanceType"]):
            yield f"core.{name}: {data['InstanceType']} shares its processors"
        if "InstanceMarketOptions" in data:
            yield f"core.{name}: AWS may take Spot hosts away at any time"
    for name in core.resources("AWS::AutoScaling::AutoScalingGroup"):
        yield f"core.{name}: hosts of the exchange are not scaled"
    for name in core.resources("AWS::EC2::Instance"):
        version = core.content["Resources"][name]["Properties"]["LaunchTemplate"]["Version"]
        if version != {"Ref": f"VersionOf{name[-1]}"}:
            yield f"core.{name}: without a version of its own, one update replaces all hosts at once"


def ports_in(text: str, pattern: str) -> set[int]:
    return {int(port) for port in re.findall(pattern, text, re.MULTILINE)}


def ports(stacks: Stacks) -> Iterator[str]:
    """Security groups open exactly the ports on which something listens."""
    exchange = (FOLDER / "hosts/exchange").read_text()
    records = (FOLDER / "hosts/records").read_text()
    demo = (PROJECT / "gateway/src/server/config/demo.toml").read_text()
    web = {
        port
        for _, task in each(stacks, "AWS::ECS::TaskDefinition")
        for port in ports_in(str(task), r"--listen=0\.0\.0\.0:(\d+)")
    }
    used = {
        "core.Hosts": ports_in(demo, r'^listen = ".*:(\d+)"') | ports_in(exchange, r"0\.0\.0\.0:(\d+)"),
        "records.RecorderGroup": ports_in(records, r"0\.0\.0\.0:(\d+)"),
        "records.DatabaseGroup": {5432},
        "records.CacheGroup": ports_in(records, r"rediss://.*:(\d+)"),
        "web.BalancerGroup": {
            one["Port"] for one in stacks["web"].resources("AWS::ElasticLoadBalancingV2::Listener").values()
        },
        "web.ServiceGroup": web,
        "stream.BrokerGroup": {9094, 9098},
        "stream.AnalysisGroup": {5439},
        "feed.Subscribers": set(),
        "second-region.FollowerGroup": set(),
    }
    for name, group in each(stacks, "AWS::EC2::SecurityGroup"):
        rules = [rule for rule in group.get("SecurityGroupIngress", []) if rule["IpProtocol"] == "tcp"]
        opened = {port for rule in rules for port in range(rule["FromPort"], rule["ToPort"] + 1)}
        if opened != used.get(name):
            yield f"{name}: opens {sorted(opened)}, used are {sorted(used.get(name, []))}"
    for name, cluster in each(stacks, "AWS::RDS::DBCluster"):
        port = int(cluster.get("Port", 3306))  # CloudFormation's default, even for PostgreSQL.
        if {port} != used["records.DatabaseGroup"]:
            yield f"{name}: listens on {port}, which the recorder does not use"


def health(stacks: Stacks) -> Iterator[str]:
    """Health checks can pass, and ask what tells a leader from other hosts."""
    for name, group in each(stacks, "AWS::ElasticLoadBalancingV2::TargetGroup"):
        if group["HealthCheckTimeoutSeconds"] >= group["HealthCheckIntervalSeconds"]:
            yield f"{name}: the timeout is not shorter than the interval"
        if group["HealthCheckPath"] != "/ready":
            yield f"{name}: only /ready says whether clients are accepted"
        if name.startswith("core.") and group.get("HealthCheckPort") != "9006":
            yield f"{name}: /ready is at port 9006"


def timeouts(stacks: Stacks) -> Iterator[str]:
    """A quiet WebSocket stays open."""
    for name, balancer in each(stacks, "AWS::ElasticLoadBalancingV2::LoadBalancer"):
        attributes = {one["Key"]: one["Value"] for one in balancer["LoadBalancerAttributes"]}
        if (
            balancer["Type"] == "application"
            and int(attributes.get("idle_timeout.timeout_seconds", "60")) <= 2 * PING_S
        ):
            yield f"{name}: ends connections between two pings"


def sessions(stacks: Stacks) -> Iterator[str]:
    """A container that enters orders is alone with its session, also during an update."""
    web = stacks["web"]
    tasks = web.resources("AWS::ECS::TaskDefinition")
    for name, service in web.resources("AWS::ECS::Service").items():
        enters_orders = "--accounts" in str(tasks[service["TaskDefinition"].strip("<>")])
        if enters_orders and (service["DesiredCount"], service["DeploymentConfiguration"].get("MaximumPercent")) != (
            1,
            100,
        ):
            yield f"web.{name}: two containers would use one session"


def secrets(stacks: Stacks) -> Iterator[str]:
    """No secret is written in a template, a parameter or a variable."""
    word = re.compile(r"password|secret|token|key$|login", re.IGNORECASE)
    for stack, template in stacks.items():
        for name, one in template.content.get("Parameters", {}).items():
            if word.search(name) and "arn:" not in one.get("AllowedPattern", ""):
                yield f"{stack}.{name}: a secret as a parameter; take the ARN of one in Secrets Manager"
    for name, cluster in each(stacks, "AWS::RDS::DBCluster"):
        if not cluster["MasterUserPassword"].startswith("{{resolve:secretsmanager:"):
            yield f"{name}: the password is written in the template"
    for name, task in each(stacks, "AWS::ECS::TaskDefinition"):
        for variable in task["ContainerDefinitions"][0].get("Environment", []):
            if word.search(variable["Name"]):
                yield f"{name}: {variable['Name']} belongs into Secrets"


def stores(stacks: Stacks) -> Iterator[str]:
    """What keeps data is encrypted and private."""
    wanted: dict[str, list[tuple[str, Any]]] = {
        "AWS::EC2::Volume": [("Encrypted", True)],
        "AWS::RDS::DBCluster": [("StorageEncrypted", True)],
        "AWS::RDS::DBInstance": [("PubliclyAccessible", False)],
        "AWS::ElastiCache::ReplicationGroup": [("AtRestEncryptionEnabled", True), ("TransitEncryptionEnabled", True)],
        "AWS::SQS::Queue": [("SqsManagedSseEnabled", True)],
        "AWS::RedshiftServerless::Workgroup": [("PubliclyAccessible", False)],
    }
    for kind, settings in wanted.items():
        for name, store in each(stacks, kind):
            for key, value in settings:
                if store.get(key) != value:
                    yield f"{name}: {key} must be {value}"
    for name, topic in each(stacks, "AWS::SNS::Topic"):
        if not topic.get("KmsMasterKeyId"):
            yield f"{name}: not encrypted"
    for name, brokers in each(stacks, "AWS::MSK::Cluster"):
        if brokers["EncryptionInfo"]["EncryptionInTransit"] != {"ClientBroker": "TLS", "InCluster": True}:
            yield f"{name}: messages are not encrypted on their way"
    for name, bucket in each(stacks, "AWS::S3::Bucket"):
        block = bucket.get("PublicAccessBlockConfiguration", {})
        if list(block.values()) != [True] * 4 or "BucketEncryption" not in bucket:
            yield f"{name}: not private, or not encrypted"
    for name, template in each(stacks, "AWS::EC2::LaunchTemplate"):
        for disk in template["LaunchTemplateData"]["BlockDeviceMappings"]:
            if not disk["Ebs"]["Encrypted"]:
                yield f"{name}: the disk is not encrypted"


def retained(stacks: Stacks) -> Iterator[str]:
    """Deleting a stack, or replacing a resource, deletes no records."""
    wanted = {"AWS::EC2::Volume": "Retain", "AWS::S3::Bucket": "Retain", "AWS::RDS::DBCluster": "Snapshot"}
    for stack, template in stacks.items():
        for name, one in template.content["Resources"].items():
            policy = wanted.get(one["Type"])
            if policy and (one.get("DeletionPolicy"), one.get("UpdateReplacePolicy")) != (policy, policy):
                yield f"{stack}.{name}: DeletionPolicy and UpdateReplacePolicy must be {policy}"


def permissions(stacks: Stacks) -> Iterator[str]:
    """Nobody may do everything, or something with everything."""
    policies = [(name, one["PolicyDocument"]) for name, one in each(stacks, "AWS::IAM::RolePolicy")]
    for name, role in each(stacks, "AWS::IAM::Role"):
        policies += [(name, policy["PolicyDocument"]) for policy in role.get("Policies", [])]
    for name, document in policies:
        for statement in document["Statement"]:
            actions, places = statement["Action"], statement["Resource"]
            if "*" in str(actions) or "*" in (places if isinstance(places, list) else [places]):
                yield f"{name}: {actions} on {places}"


def firewall(stacks: Stacks) -> Iterator[str]:
    """Managed rules let the requests of trading bots pass: without User-Agent, or with a long query."""
    (common,) = [
        group
        for rule in stacks["web"].resources("AWS::WAFv2::WebACL")["Firewall"]["Rules"]
        if (group := rule["Statement"].get("ManagedRuleGroupStatement", {})).get("Name")
        == "AWSManagedRulesCommonRuleSet"
    ]
    counted = {one["Name"] for one in common["RuleActionOverrides"] if "Count" in one["ActionToUse"]}
    if counted != {"NoUserAgent_HEADER", "SizeRestrictions_QUERYSTRING"}:
        yield "web.Firewall: blocks requests of the API"


def multicast(stacks: Stacks) -> Iterator[str]:
    """AWS refuses a domain with IGMP and static sources."""
    for name, domain in each(stacks, "AWS::EC2::TransitGatewayMulticastDomain"):
        options = domain["Options"]
        if options["Igmpv2Support"] == options["StaticSourcesSupport"] == "enable":
            yield f"{name}: IGMP and static sources exclude each other"


def alarms(stacks: Stacks) -> Iterator[str]:
    """CloudWatch may use the key of each topic to which an alarm publishes."""
    for stack, template in stacks.items():
        topics, keys = template.resources("AWS::SNS::Topic"), template.resources("AWS::KMS::Key")
        for name, alarm in template.resources("AWS::CloudWatch::Alarm").items():
            for target in alarm.get("AlarmActions", []) + alarm.get("OKActions", []):
                key = topics.get(target.strip("<>"), {}).get("KmsMasterKeyId")
                if key and not admits_cloudwatch(keys.get(key.strip("<>"), {})):
                    yield f"{stack}.{name}: cannot publish, because CloudWatch may not use the key {key}"


def admits_cloudwatch(key: dict[str, Any]) -> bool:
    return any(
        statement["Effect"] == "Allow"
        and statement["Principal"] == {"Service": "cloudwatch.amazonaws.com"}
        and {"kms:Decrypt", "kms:GenerateDataKey*"} <= set(statement["Action"])
        for statement in key.get("KeyPolicy", {}).get("Statement", [])
    )


RULES = [
    zones,
    hosts,
    ports,
    health,
    timeouts,
    sessions,
    secrets,
    stores,
    retained,
    permissions,
    firewall,
    multicast,
    alarms,
]
