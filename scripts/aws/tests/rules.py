"""What the templates must hold and cfn-lint does not know. Each rule yields what is wrong."""

from __future__ import annotations

import functools
import json
import re
from collections.abc import Iterator
from typing import Any

from agent import configuration, metrics, partitions, problems, records
from templates import FOLDER, Template

Stacks = dict[str, Template]
PROJECT = FOLDER.parent.parent
PING_S = 20
"""Time between two pings on a WebSocket of portcullis-web."""
WEB_CONNECTIONS = PROJECT / "gateway/services/web/src/connections.rs"
(IDLE_S,) = re.findall(r"IDLE_TIMEOUT: .*from_secs\((\d+)\)", WEB_CONNECTIONS.read_text())
SIGNED_PATHS = ["/api/v3/order", "/api/v3/openOrders", "/sapi/v1/account/status"]
WITHOUT_RESOURCES = {"cloudwatch:PutMetricData", "ec2:DescribeVolumes"}
"""Actions that IAM cannot limit to a resource."""


def each(stacks: Stacks, kind: str) -> Iterator[tuple[str, dict[str, Any]]]:
    """All resources of a kind, with their names for messages."""
    for stack, template in stacks.items():
        for name, properties in template.resources(kind).items():
            yield f"{stack}.{name}", properties


def zones(stacks: Stacks) -> Iterator[str]:
    """A volume is in the zone of its host, a placement group is in one zone, and members stay in theirs."""
    core = stacks["core"]
    interfaces, volumes = core.resources("AWS::EC2::NetworkInterface"), core.resources("AWS::EC2::Volume")
    places = set()
    for name, host in core.resources("AWS::EC2::Instance").items():
        subnets = {interfaces[one["NetworkInterfaceId"].strip("<>")]["SubnetId"] for one in host["NetworkInterfaces"]}
        places |= subnets
        if {volumes[f"Disk{name[-1]}"]["AvailabilityZone"].replace(".AvailabilityZone", "")} != subnets:
            yield f"core.{name}: host and volume are in different zones"
    if len(places) != (1 if core.resources("AWS::EC2::PlacementGroup") else 3):
        yield f"core: the hosts are in {len(places)} zones"
    balancer = core.resources("AWS::ElasticLoadBalancingV2::LoadBalancer")["Balancer"]
    attributes = {one["Key"]: one["Value"] for one in balancer["LoadBalancerAttributes"]}
    if attributes.get("dns_record.client_routing_policy") != "availability_zone_affinity":
        yield "core.Balancer: a member in the leader's zone may connect through another zone"
    if attributes.get("load_balancing.cross_zone.enabled") != "true":
        yield "core.Balancer: a member in another zone cannot reach the leader"
    for name, subnet in each({"network": stacks["network"]}, "AWS::EC2::Subnet"):
        chosen = stacks["network"].known["ZoneIds"].split(",")["ABC".index(name[-1])]
        if subnet.get("AvailabilityZoneId", "") != chosen:
            yield f"{name}: not in the zone that ZoneIds names"


def egress(stacks: Stacks) -> Iterator[str]:
    """The loss of one zone cuts no other zone off from AWS's services."""
    network = stacks["network"]
    routes = network.resources("AWS::EC2::Route").values()
    gateway_of = {route["RouteTableId"]: route["NatGatewayId"] for route in routes if "NatGatewayId" in route}
    gateways = network.resources("AWS::EC2::NatGateway")
    for name, one in network.resources("AWS::EC2::SubnetRouteTableAssociation").items():
        if network.known["NatGateways"] == "three" and not name.startswith("Public"):
            if gateways[gateway_of[one["RouteTableId"]].strip("<>")]["SubnetId"][-2] != one["SubnetId"][-2]:
                yield f"network.{name}: depends on the NAT gateway of another zone"


def first_boot(stacks: Stacks) -> Iterator[str]:
    """Each host runs the common first boot, and CloudFormation waits for its signal, also in an update."""
    for stack, template in stacks.items():
        for name, one in template.content["Resources"].items():
            if one["Type"] in ("AWS::EC2::Instance", "AWS::AutoScaling::AutoScalingGroup"):
                if "ResourceSignal" not in one.get("CreationPolicy", {}):
                    yield f"{stack}.{name}: a failed boot would be a successful stack"
            if one["Type"] == "AWS::AutoScaling::AutoScalingGroup":
                rolling = one.get("UpdatePolicy", {}).get("AutoScalingRollingUpdate", {})
                if (rolling.get("WaitOnResourceSignals"), rolling.get("MinInstancesInService")) != (True, 0):
                    yield f"{stack}.{name}: an update must replace its host, the old one first"
            if one["Type"] == "AWS::EC2::VolumeAttachment":
                yield f"{stack}.{name}: comes after the signal, which needs the volume"
    for name, one in each(stacks, "AWS::EC2::LaunchTemplate"):
        data = one["LaunchTemplateData"]
        if "/hosts/first-boot" not in data["UserData"]:
            yield f"{name}: must run hosts/first-boot"
        if re.search(r"\bapt(-get)? ", data["UserData"]):
            yield f"{name}: nothing reports a failure of apt before hosts/first-boot"
        is_graviton = stacks["core"].known["Architecture"] == "arm64"
        if not name.startswith("lab.") and ("g." in data["InstanceType"]) != is_graviton:  # `deploy` chooses a lab's.
            yield f"{name}: {data['InstanceType']} cannot run the package"


def rollback(stacks: Stacks) -> Iterator[str]:
    """Nothing keeps a failed creation from rolling back. `deploy` protects afterwards."""
    for stack, template in stacks.items():
        for word in re.findall("DisableApiTermination|DeletionProtection|deletion_protection", str(template.content)):
            yield f"{stack}: {word} blocks a rollback"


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
    for name in core.resources("AWS::EC2::Volume"):
        if "{'Ref': 'Size'}" in str(core.content["Resources"][name]):
            yield f"core.{name}: one update would modify all volumes at once"


def containers(stacks: Stacks) -> dict[str, dict[str, Any]]:
    """portcullis-web in each task."""
    tasks = stacks["web"].resources("AWS::ECS::TaskDefinition")
    return {name: task["ContainerDefinitions"][0] for name, task in tasks.items()}


def option(container: dict[str, Any], name: str) -> str:
    return next((word.partition("=")[2] for word in container["Command"] if word.startswith(f"--{name}=")), "")


def ports(stacks: Stacks) -> Iterator[str]:
    """Security groups open exactly the ports on which something listens."""
    has_tls = stacks["core"].known["HostTls"] == "yes"
    exchange = {port for (table, _), port in configuration.PORTS.items() if has_tls or table != "tls"}
    used = {
        "core.Hosts": exchange | {configuration.LOG_PORT, configuration.READY_PORT, configuration.FEED_PORT},
        "records.RecorderGroup": {records.PORT},
        "records.DatabaseGroup": {records.DATABASE_PORT},
        "records.CacheGroup": {records.CACHE_PORT},
        "records.ReaderGroup": set(),
        "web.BalancerGroup": {443},
        "web.CheckerGroup": {443},
        "web.AdminBalancerGroup": {443},
        "web.ServiceGroup": {int(option(containers(stacks)["OrdersTask"], "listen").rpartition(":")[2])},
        "web.AdminGroup": {8081},
        "stream.BrokerGroup": {9096, 9098},
        "stream.AnalysisGroup": {5439},
        "feed.Subscribers": set(),
        "lab.Hosts": set(),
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
        if group["HealthCheckPath"] != ("/live" if len(group.get("Targets", [])) == 1 else "/ready"):
            yield f"{name}: only /ready says which of several targets accepts clients"
        if name.startswith("core.") and group.get("HealthCheckPort") != "9006":
            yield f"{name}: /ready is at port 9006"


def attributes(balancer: dict[str, Any]) -> dict[str, str]:
    return {one["Key"]: one["Value"] for one in balancer["LoadBalancerAttributes"]}


def timeouts(stacks: Stacks) -> Iterator[str]:
    """A quiet WebSocket stays open, and no connection is reused that a container is about to close."""
    for name, balancer in each(stacks, "AWS::ElasticLoadBalancingV2::LoadBalancer"):
        idle_s = int(attributes(balancer).get("idle_timeout.timeout_seconds", "60"))
        if balancer["Type"] == "application" and not 2 * PING_S < idle_s < int(IDLE_S):
            yield f"{name}: the idle timeout must be between {2 * PING_S} and {IDLE_S} s"


def services(stacks: Stacks) -> Iterator[str]:
    """A service waits for its listener, survives updates and bad images, and scales. Orders are never on Spot."""
    web = stacks["web"]
    ways = web.resources("AWS::ElasticLoadBalancingV2::Listener", "AWS::ElasticLoadBalancingV2::ListenerRule")
    scaled = str(web.resources("AWS::ApplicationAutoScaling::ScalableTarget"))
    for name, service in web.resources("AWS::ECS::Service").items():
        awaited = re.findall(r"\w+", str(web.content["Resources"][name].get("DependsOn")))
        if service["LoadBalancers"][0]["TargetGroupArn"] not in str([ways.get(way) for way in awaited]):
            yield f"web.{name}: does not wait until its target group has a load balancer"
        update = service["DeploymentConfiguration"]
        if update["MinimumHealthyPercent"] < 50 or not update.get("DeploymentCircuitBreaker", {}).get("Rollback"):
            yield f"web.{name}: an update can stop all containers, or keep a bad image"
        if (f"<{name}.Name>" in scaled) == ("DesiredCount" in service):
            yield f"web.{name}: must either scale or have a DesiredCount"
        if option(containers(stacks)[service["TaskDefinition"].strip("<>")], "accounts"):
            if web.known["SpareSessions"] == "no" and update.get("MaximumPercent") != 100:
                yield f"web.{name}: an update would start containers for which there are no sessions"
            if "SPOT" in str(service):
                yield f"web.{name}: AWS may take Spot containers away at any time"


def web_access(stacks: Stacks) -> Iterator[str]:
    """The admin API is private, consumers have no member key, and rate limits count the real client."""
    web = stacks["web"]
    balancers = web.resources("AWS::ElasticLoadBalancingV2::LoadBalancer")
    for name, container in containers(stacks).items():
        hidden = "listen" if name == "AdminTask" else "admin-listen"
        if not option(container, hidden).startswith("127.0.0.1:"):
            yield f"web.{name}: serves the admin API and the public one together"
        if option(container, "trusted-proxies") != stacks["network"].known["Range"]:
            yield f"web.{name}: all clients share the rate limit of the load balancer"
    if balancers.get("AdminBalancer", {"Scheme": "internal"})["Scheme"] != "internal":
        yield "web.AdminBalancer: public"
    for stack in ("web", "records"):
        if "-log-key" in str(stacks[stack].content):
            yield f"{stack}: has the member key"
    if web.known["Edge"] == "yes":
        if "0.0.0.0/0" in str(web.resources("AWS::EC2::SecurityGroup")):
            yield "web: clients can bypass the edge"
        if attributes(balancers["Balancer"])["routing.http.xff_header_processing.mode"] != "preserve":
            yield "web.Balancer: clients share the rate limit of a CloudFront server"
        distribution = stacks["edge"].resources("AWS::CloudFront::Distribution")["Distribution"]
        (header,) = distribution["DistributionConfig"]["Origins"][0]["OriginCustomHeaders"]
        rules = str(web.resources("AWS::WAFv2::WebACL"))
        if header["HeaderName"] not in rules or header["HeaderValue"] not in rules or "FORWARDED_IP" in rules:
            yield "web.Firewall: must demand the edge's header, and trust none of the client"


def caching(stacks: Stacks) -> Iterator[str]:
    """CloudFront caches Set-Cookie where it forwards cookies, and checks the origin's certificate against Host."""
    edge = stacks["edge"]
    policies = {f"<{name}>": one for name, one in edge.resources("AWS::CloudFront::OriginRequestPolicy").items()}
    distribution = edge.resources("AWS::CloudFront::Distribution")["Distribution"]["DistributionConfig"]
    for behaviour in distribution["CacheBehaviors"]:
        policy = policies.get(behaviour["OriginRequestPolicyId"], {}).get("OriginRequestPolicyConfig")
        if not policy or policy["CookiesConfig"]["CookieBehavior"] != "none":
            yield f"edge: {behaviour['PathPattern']} gives all clients one stickiness cookie"
        elif "Host" not in policy["HeadersConfig"]["Headers"]:
            yield f"edge: {behaviour['PathPattern']} does not forward the name of the origin's certificate"


def rule_quota(stacks: Stacks) -> Iterator[str]:
    """A security group has at most 60 inbound rules. A prefix list counts with its weight."""
    weights = {"<EdgeAddresses>": 55, "<CheckerAddresses>": 25}
    for stack, template in stacks.items():
        named = Template(template.content, template.exports, template.known | {key[1:-1]: key for key in weights})
        for name, group in named.resources("AWS::EC2::SecurityGroup").items():
            if sum(weights.get(one.get("SourcePrefixListId"), 1) for one in group.get("SecurityGroupIngress", [])) > 60:
                yield f"{stack}.{name}: exceeds the quota of rules"


def history(stacks: Stacks) -> Iterator[str]:
    """The web gateway reaches the database, as the reader, and checks its certificate."""
    web = stacks["web"]
    if web.known["History"] == "no":
        return
    admitted = str(stacks["records"].resources("AWS::EC2::SecurityGroup")["DatabaseGroup"])
    for name in ("Orders", "Market"):
        if not re.match(
            "postgres://reader@.*sslmode=verify-full", option(containers(stacks)[f"{name}Task"], "records")
        ):
            yield f"web.{name}Task: no history, or without the reader or a check of the server"
        network = web.resources("AWS::ECS::Service")[name]["NetworkConfiguration"]["AwsvpcConfiguration"]
        if not any(group in admitted for group in network["SecurityGroups"]):
            yield f"web.{name}: cannot reach the database"


def private_link(stacks: Stacks) -> Iterator[str]:
    """Members of other accounts can request it by name, and it carries the feed and each host's order entry."""
    core = stacks["core"]
    if core.known["MemberAccounts"] and not core.resources("AWS::EC2::VPCEndpointServicePermissions"):
        yield "core.MemberLink: nobody may request it"
    if "com.amazonaws.vpce.eu-central-1.<MemberLink>" not in str(core.value(core.content["Outputs"])):
        yield "core: no output has the link's service name"
    groups = core.resources("AWS::ElasticLoadBalancingV2::TargetGroup")
    listeners = core.resources("AWS::ElasticLoadBalancingV2::Listener").values()
    served = [groups[one["DefaultActions"][0]["TargetGroupArn"].strip("<>")] for one in listeners]
    alone = {(one["Port"], one["Targets"][0]["Id"]) for one in served if len(one["Targets"]) == 1}
    if configuration.FEED_PORT not in {one["Port"] for one in served} or len(alone) != 6:
        yield "core.Balancer: lacks the feed, or a port of a single host"
    for group in served:
        is_xdp = core.known["Xdp"] == "yes" and group["Port"] in (9001, 9002, 9011, 9012)
        if any(target["Id"].startswith("<Orders") != is_xdp for target in group["Targets"]):
            yield f"core.Balancer: port {group['Port']} goes to an interface on which nothing listens"


def stream(stacks: Stacks) -> Iterator[str]:
    """Kafka demands a logon, and the pipes may read it and deliver the trade as JSON."""
    for name, brokers in each(stacks, "AWS::MSK::Cluster"):
        if brokers["ClientAuthentication"]["Unauthenticated"]["Enabled"]:
            yield f"{name}: takes writes without a logon"
    for name, pipe in each(stacks, "AWS::Pipes::Pipe"):
        if not re.fullmatch(r"\{.*<\$\.value>.*\}", pipe.get("TargetParameters", {}).get("InputTemplate", "")):
            yield f"{name}: delivers the trade in base64, or as invalid JSON"
        if pipe["SourceParameters"]["ManagedStreamingKafkaParameters"]["StartingPosition"] != "TRIM_HORIZON":
            yield f"{name}: can miss the first trades"
        if pipe["SourceParameters"]["ManagedStreamingKafkaParameters"]["TopicName"] != "portcullis.trades":
            yield f"{name}: does not read the topic that all partitions share"
    if "DescribeClusterDynamicConfiguration" not in str(stacks["stream"].resources("AWS::IAM::Role")["PipeRole"]):
        yield "stream.PipeRole: lacks a permission that AWS lists for MSK sources"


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
        for variable in [one for part in task["ContainerDefinitions"] for one in part.get("Environment", [])]:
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
    wanted = {
        "AWS::EC2::Volume": ("RetainExceptOnCreate", "Retain"),
        "AWS::S3::Bucket": ("Retain", "Retain"),
        "AWS::RDS::DBCluster": ("Snapshot", "Snapshot"),
    }
    for stack, template in stacks.items():
        for name, one in template.content["Resources"].items():
            policy = wanted.get(one["Type"])
            if policy and (one.get("DeletionPolicy"), one.get("UpdateReplacePolicy")) != policy:
                yield f"{stack}.{name}: DeletionPolicy and UpdateReplacePolicy must be {policy}"
    for name, volume in each(stacks, "AWS::EC2::Volume"):
        if not {"venue", "host"} <= {tag["Key"] for tag in volume.get("Tags", [])}:
            yield f"{name}: cannot be found once its stack is gone"


def permissions(stacks: Stacks) -> Iterator[str]:
    """Nobody may do everything, or something with everything."""
    policies = [(name, one["PolicyDocument"]) for name, one in each(stacks, "AWS::IAM::RolePolicy")]
    for name, role in each(stacks, "AWS::IAM::Role"):
        policies += [(name, policy["PolicyDocument"]) for policy in role.get("Policies", [])]
    for name, document in policies:
        for statement in document["Statement"]:
            actions, places = statement["Action"], statement["Resource"]
            is_everywhere = "*" in (places if isinstance(places, list) else [places])
            if "*" in str(actions) or (is_everywhere and str(actions) not in WITHOUT_RESOURCES):
                yield f"{name}: {actions} on {places}"


def firewall(stacks: Stacks) -> Iterator[str]:
    """Managed rules let the requests of trading bots pass: without User-Agent, or with a long query.

    The rate limit counts every request: anybody can send a header with an API key.
    """
    (common,) = [
        group
        for rule in stacks["web"].resources("AWS::WAFv2::WebACL")["Firewall"]["Rules"]
        if (group := rule["Statement"].get("ManagedRuleGroupStatement", {})).get("Name")
        == "AWSManagedRulesCommonRuleSet"
    ]
    counted = {one["Name"] for one in common["RuleActionOverrides"] if "Count" in one["ActionToUse"]}
    if counted != {"NoUserAgent_HEADER", "SizeRestrictions_QUERYSTRING"}:
        yield "web.Firewall: blocks requests of the API"
    limits = []
    for name, acl in each(stacks, "AWS::WAFv2::WebACL"):
        for rule in acl["Rules"]:
            ((kind, statement),) = rule["Statement"].items()
            if statement == common:
                scope = statement.get("ScopeDownStatement")
                for path in SIGNED_PATHS:
                    if not scope or matches(scope, path, "key"):
                        yield f"{name}: {rule['Name']} can block a signed request to {path}"
                if scope and not (matches(scope, SIGNED_PATHS[0], "") and matches(scope, "/", "key")):
                    yield f"{name}: {rule['Name']} skips requests that are not signed"
            if kind == "RateBasedStatement":
                if "ScopeDownStatement" in statement:
                    yield f"{name}: a client can avoid {rule['Name']}"
                limits.append((name, int(statement["Limit"])))
    for name, limit in limits:
        if limit < (promised := unsigned_requests_in_five_minutes() + signed_requests_in_five_minutes()):
            yield f"{name}: blocks above {limit} requests, but the manual allows {promised}"


def matches(statement: dict[str, Any], path: str, api_key: str) -> bool:
    """Evaluates a statement of WAF for a request."""
    ((kind, one),) = statement.items()
    if kind == "NotStatement":
        return not matches(one["Statement"], path, api_key)
    if kind == "AndStatement":
        return all(matches(part, path, api_key) for part in one["Statements"])
    field = one["FieldToMatch"]
    text = path if "UriPath" in field else api_key if field["SingleHeader"]["Name"] == "x-mbx-apikey" else ""
    if kind == "SizeConstraintStatement":
        return one["ComparisonOperator"] == "GT" and len(text) > one["Size"]
    return bool(re.search(one["RegexString"], text))


@functools.cache
def unsigned_requests_in_five_minutes() -> int:
    """What the manual allows one address: requests of weight 1, and those without a weight."""
    (weight,) = re.findall(r"([\d ]+) a minute \(`--weight-limit`\)", (PROJECT / "docs/web.md").read_text())
    pattern = r"requests without a weight.*?\| ([\d ]+) in ten seconds"
    (weightless,) = re.findall(pattern, (PROJECT / "docs/web-operation.md").read_text())
    return 5 * int(weight.replace(" ", "")) + 30 * int(weightless.replace(" ", ""))


def signed_requests_in_five_minutes() -> int:
    """The orders that the manual allows one key, and a cancel for each."""
    (orders,) = re.findall(r"new orders \| API key \| ([\d ]+) in ten seconds", (PROJECT / "docs/web.md").read_text())
    return 2 * 30 * int(orders.replace(" ", ""))


def placement(stacks: Stacks) -> Iterator[str]:
    """`spread` has distinct hardware, and a reservation fits the hosts and exists before them."""
    core = stacks["core"]
    strategies = [one["Strategy"] for one in core.resources("AWS::EC2::PlacementGroup").values()]
    joined = core.known["FirstPlacement"].removeprefix("none")
    if strategies != {"one": [] if joined else ["cluster"], "spread": ["spread"], "three": []}[core.known["Zones"]]:
        yield f"core: Zones={core.known['Zones']} has the placement {strategies}"
    data = core.resources("AWS::EC2::LaunchTemplate")["Template"]["LaunchTemplateData"]
    found = [
        (one["InstanceType"], one["InstanceCount"], one.get("PlacementGroupArn", "").rpartition("/")[2])
        for one in core.resources("AWS::EC2::CapacityReservation").values()
    ]
    is_reserved = (core.known["Zones"], core.known["Reserved"]) == ("one", "yes")
    if found != ([(data["InstanceType"], 3, joined or "<Close>")] if is_reserved else []):
        yield f"core: reserves {found}"
    if is_reserved and "<Capacity>" not in str(core.value(core.content["Resources"]["Template"].get("Metadata"))):
        yield "core.Template: hosts may be launched before their reservation"


def proxy_protocol(stacks: Stacks) -> Iterator[str]:
    """All target groups send the header or none does, and never from the client's own address, which is not trusted."""
    is_on = stacks["core"].known["ProxyProtocol"] == "yes"
    wanted = {"proxy_protocol_v2.enabled": json.dumps(is_on), "preserve_client_ip.enabled": json.dumps(not is_on)}
    for name, group in stacks["core"].resources("AWS::ElasticLoadBalancingV2::TargetGroup").items():
        if {one["Key"]: one["Value"] for one in group["TargetGroupAttributes"]} != wanted:
            yield f"core.{name}: must have {wanted}"


def archive(stacks: Stacks) -> Iterator[str]:
    """The replica gets deletions and locks, and the follower may verify it."""
    records, second = stacks["records"], stacks["second-region"]
    for name in ("records", "second-region"):
        bucket = stacks[name].resources("AWS::S3::Bucket")["Archive"]
        days = bucket.get("ObjectLockConfiguration", {}).get("Rule", {}).get("DefaultRetention", {}).get("Days", "0")
        if days != str(records.known["LockDays"]) or bucket.get("ObjectLockEnabled", False) != (days != "0"):
            yield f"{name}.Archive: is not locked for LockDays"
    if replication := records.resources("AWS::S3::Bucket")["Archive"].get("ReplicationConfiguration"):
        if replication["Rules"][0]["DeleteMarkerReplication"]["Status"] != "Enabled":
            yield "records.Archive: the replica keeps the files that a rewind has moved"
        for action in ("s3:ReplicateDelete", "s3:GetObjectRetention", "s3:GetObjectLegalHold"):
            if action not in str(records.resources("AWS::IAM::RolePolicy")):
                yield f"records.Copier: lacks {action}"
    if not {("s3:ListBucket", "<Archive.Arn>"), ("s3:GetObject", "<Archive.Arn>/*")} <= rights(second):
        yield "second-region.Role: cannot verify the archive's copy"


def rights(template: Template) -> set[tuple[str, str]]:
    """Actions and resources of the hosts' role."""
    (policy,) = template.resources("AWS::IAM::Role")["Role"]["Policies"]
    return {
        (action, str(one["Resource"]))
        for one in policy["PolicyDocument"]["Statement"]
        for action in (one["Action"] if isinstance(one["Action"], list) else [one["Action"]])
    }


def journal(stacks: Stacks) -> Iterator[str]:
    """Each lasting host may ship its system journal to the log group that agent/journal.py names."""
    for name in ("core", "records", "second-region"):
        group = stacks[name].resources("AWS::Logs::LogGroup")["Journal"]
        if group["LogGroupName"] != "/portcullis/<AWS::StackName>":
            yield f"{name}.Journal: the hosts do not know its name"
        if {("logs:CreateLogStream", "<Journal.Arn>"), ("logs:PutLogEvents", "<Journal.Arn>")} - rights(stacks[name]):
            yield f"{name}.Role: cannot ship the journal"


def lab(stacks: Stacks) -> Iterator[str]:
    """Only the hosts cost money, they end at their deadline whatever else fails, and nobody can connect to them."""
    template = stacks["lab"]
    for kind in {one["Type"] for one in template.content["Resources"].values()}:
        if re.search("NatGateway|EIP|LoadBalancer|VPCEndpoint|::Volume|Secret", kind):
            yield f"lab: {kind} costs money after the deadline"
    data = template.resources("AWS::EC2::LaunchTemplate")["Template"]["LaunchTemplateData"]
    if data.get("InstanceInitiatedShutdownBehavior") != "terminate":
        yield "lab.Template: a host that has stopped keeps its volume"
    if not re.search(r"(?s)enable --now[^\n]* portcullis-deadline.*aws s3 cp", data["UserData"]):
        yield "lab.Template: the deadline must be running before the first download"
    if "CidrIp" in str(template.resources("AWS::EC2::SecurityGroup", "AWS::EC2::SecurityGroupIngress")):
        yield "lab.Hosts: the sandbox accepts any password, so no port may be open"
    count = len(template.resources("AWS::EC2::Instance"))
    if count != int(template.known["HostCount"]) or ("Placement" in data) != (count > 1):
        yield f"lab: {count} hosts, of which several need a placement group"


def multicast(stacks: Stacks) -> Iterator[str]:
    """Subscribers can attach and reach the replay service, and admit only the hosts. IGMP excludes static sources."""
    feed = stacks["feed"]
    if feed.known["SubscriberAccounts"]:
        shared = str(feed.resources("AWS::RAM::ResourceShare"))
        if "transit-gateway/<Gateway>" not in shared or "<Groups." not in shared:
            yield "feed: must share the gateway and its domain"
    if feed.known["SubscriberRange"]:
        tables = {one["RouteTableId"] for one in feed.resources("AWS::EC2::Route").values()}
        for name, one in stacks["network"].resources("AWS::EC2::SubnetRouteTableAssociation").items():
            if name.startswith("Core") and one["RouteTableId"] not in tables:
                yield f"feed: {one['SubnetId']} has no route back to the subscribers"
    if feed.known["Sources"] != ",,":
        rules = feed.resources("AWS::EC2::SecurityGroup")["Subscribers"]["SecurityGroupIngress"]
        sources = [one["CidrIp"] for one in rules if one.get("FromPort") == 9101]
        if sources != [f"{host}/32" for host in feed.known["Sources"].split(",")]:
            yield f"feed.Subscribers: admits {sources}"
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


def coverage(stacks: Stacks) -> Iterator[str]:
    """The loss of each part raises an alarm, also when it falls silent, and the dashboard is JSON."""
    watch = stacks["watch"]
    found = watch.resources("AWS::CloudWatch::Alarm").values()
    silent = {one["MetricName"] for one in found if one["TreatMissingData"] == "breaching" and one["AlarmActions"]}
    wanted = {"portcullis_ready", "portcullis_cluster_failure_tolerance"}
    if watch.known["Records"] == "yes":
        wanted |= {"portcullis_records_venue_up", "portcullis_second_region_behind_commands", "HealthyHostCount"}
        for metric in {*metrics.RECORDS, "portcullis_log_retention_percent"} - {one["MetricName"] for one in found}:
            yield f"watch: no alarm for {metric}"
    if not any(one["MetricName"] == "portcullis_disk_used_percent" and one["Threshold"] < 100 for one in found):
        yield "watch: no alarm before a full disk refuses orders"
    watched = [(one["MetricName"], one["Dimensions"]) for one in found]
    for datum in metrics.of_problems([], problems.Timers(), 0, {"VENUE": "portcullis", "ROLE": "exchange"}):
        if watched.count((datum["MetricName"], datum["Dimensions"])) != 1:
            yield f"watch: not exactly one alarm for {datum}"
    for metric in wanted - silent:
        yield f"watch: no alarm if {metric} is missing"
    try:
        json.loads(watch.resources("AWS::CloudWatch::Dashboard")["Dashboard"]["DashboardBody"])
    except ValueError as error:
        yield f"watch.Dashboard: {error}"


def further(stacks: Stacks) -> dict[int, list[str]]:
    """The hosts of each further partition."""
    known = {number: stacks["feed"].known[f"HostsOf{number}"] for number in range(2, partitions.PARTITIONS_MAX + 1)}
    return {number: hosts.split(",") for number, hosts in known.items() if hosts != ",,"}


def partition_stack(stacks: Stacks) -> Iterator[str]:
    """A further core is beside partition 1, can link to it, and shares no name with it."""
    first = stacks["core"]
    exports = first.exports | {"portcullis-log-key": "first key"}
    core = Template(first.content, exports, first.known | {"PartitionNumber": "2", "FirstPlacement": "first"})
    data = core.resources("AWS::EC2::LaunchTemplate")["Template"]["LaunchTemplateData"]
    if core.known["Zones"] == "one":
        yield from placement(stacks | {"core": core})
        if data["Placement"] != {"GroupName": "first"}:
            yield "core-2: not in the placement group of partition 1"
    for line in ("LOG_KEY=first key", "PARTITION=2", f"FIRST_HOSTS={exports['portcullis-hosts']}"):
        if line not in data["UserData"].splitlines():
            yield f"core-2.Template: lacks {line}"
    if not all(one in str(rights(core)) for one in ("first key", partitions.founding_key(2), partitions.copy_key(2))):
        yield "core-2.Role: cannot read the log key, its founding file or its copy"
    if not any(
        rule["FromPort"] <= configuration.LOG_PORT <= rule["ToPort"] and rule["CidrIp"] == exports["portcullis-range"]
        for rule in first.resources("AWS::EC2::SecurityGroup")["Hosts"]["SecurityGroupIngress"]
    ):
        yield "core.Hosts: further partitions cannot link"
    for name, one in core.resources("AWS::EC2::Instance", "AWS::EC2::Volume").items():
        if not all(tag["Value"].endswith(f"2{name[-1].lower()}") for tag in one["Tags"] if tag["Key"] != "venue"):
            yield f"core-2.{name}: has a tag of partition 1"
    if "portcullis-2?" not in str(core.resources("AWS::IAM::Role")):
        yield "core-2.Role: its hosts cannot attach their volumes"
    for name, one in core.content["Outputs"].items():
        if "Export" in one and core.holds(one.get("Condition")) and core.value(one["Export"]["Name"]) in exports:
            yield f"core-2.{name}: partition 1 has this export"


def partition_users(stacks: Stacks) -> Iterator[str]:
    """Subscribers, the web gateway, the recorder and the alarms cover exactly the partitions that exist."""
    hosts = further(stacks)
    rules = stacks["feed"].resources("AWS::EC2::SecurityGroup")["Subscribers"]["SecurityGroupIngress"]
    admitted = [(one["CidrIp"], one["FromPort"], one["ToPort"]) for one in rules if one.get("FromPort", 0) > 9101]
    used = {number: [int(group[-4:]) for group in partitions.groups(number).values()] for number in hosts}
    if admitted != [(f"{host}/32", min(used[one]), max(used[one])) for one in hosts for host in hosts[one]]:
        yield f"feed.Subscribers: admits {admitted}"
    streams = {number: records.log_streams(",".join(own)) for number, own in hosts.items()}
    for name, container in containers(stacks).items():
        options = [word for word in container["Command"] if word.startswith("--partition")]
        if options != [f"--partition={number}={','.join(own)}" for number, own in streams.items()]:
            yield f"web.{name}: follows {options}"
    prepare = stacks["web"].resources("AWS::ECS::TaskDefinition")["OrdersTask"]["ContainerDefinitions"][1]
    data = stacks["records"].resources("AWS::EC2::LaunchTemplate")["Template"]["LaunchTemplateData"]
    for name, known in {
        "web.OrdersTask": {one["Name"]: one["Value"] for one in prepare["Environment"]},
        "records.Template": dict(re.findall(r"(?m)^([A-Z_]+)=(.*)$", data["UserData"])),
    }.items():
        if {one["number"]: one["hosts"] for one in records.further_partitions(known)} != streams:
            yield f"{name}: does not know all partitions"
    lifecycle = stacks["records"].resources("AWS::S3::Bucket")["Archive"]["LifecycleConfiguration"]["Rules"]
    logs = {f"{place}{number}/log/" for number in hosts for place in ("venue/partition-", "venue-p")}
    if not logs <= {one.get("Prefix") for one in lifecycle}:
        yield "records.Archive: the log of a partition stays in the most expensive storage class"
    watched = stacks["watch"].resources("AWS::CloudWatch::Alarm").values()
    found = {(one["MetricName"], str(one["Dimensions"])) for one in watched}
    absent = {"portcullis_second_region_behind_commands"} if stacks["watch"].known["SecondRegion"] == "no" else set()
    wanted = {(metric, number) for metric in metrics.OF_ONE_CLUSTER - absent for number in hosts}
    links = metrics.of_links([("portcullis_link_up", {"peer": "2"}, 1)])
    for metric, number in wanted | {(metric, number) for metric in links for number in hosts}:
        if (metric, str(metrics.dimensions(metric, {"VENUE": "portcullis", "PARTITION": str(number)}))) not in found:
            yield f"watch: no alarm for {metric} of partition {number}"
    if sum("partition" in dimensions for _, dimensions in found) != len(wanted):
        yield "watch: an alarm for a partition that does not exist"


RULES = [zones, egress, first_boot, rollback, hosts, ports, health, timeouts, services, web_access, history]
RULES += [private_link, stream, secrets, stores, retained, permissions, firewall, multicast, alarms, coverage]
RULES += [caching, rule_quota, placement, proxy_protocol, archive, journal, lab, partition_stack, partition_users]
