"""Checks the operator's parameters before anything changes, and adds those that follow from other stacks."""

import re
from ipaddress import IPv4Network, collapse_addresses
from typing import Any

from agent.system import Failure

from . import accounts, declarations, partitions, release, secrets, stacks
from .cli import REGION, Aws, say
from .declarations import declared
from .hosts import NAMES
from .stacks import Stack

Parameters = dict[str, str]
DEBIAN = "/aws/service/debian/release/12/latest/"
FINAL = {"core": ["Zones", "Xdp"], "network": ["Range", "ZoneIds"], "stream": ["StartingPosition"]}
"""A change would move or replace all hosts at once, or create a second pipe with the consumer group of the first."""
BY_REPLACE = [f"{kind}Of{name.upper()}" for kind in ("Version", "Disk", "Volume") for name in NAMES]
FURTHER_VOLUME = re.compile(r"VolumeOf(\d)([ABC])")
"""`VolumeOf2A` of `deploy core` is `VolumeOfA` of the stack `core-2`."""
OF_PARTITIONS = re.compile(r"PartitionNumber|FirstPlacement|HostsOf\d")
NEEDS = {
    "core": ["network"],
    "records": ["network", "core"],
    "web": ["network", "core"],
    "feed": ["network"],
    "stream": ["network"],
    "second-region": ["network"],
}
"""The stacks whose exports each one always imports."""


def validate(name: str, given: Parameters, stack: Stack | None) -> Parameters:
    """Returns the values that the stack would have."""
    known = declared(name)
    for key, value in given.items():
        declarations.check(name, FURTHER_VOLUME.sub(r"VolumeOf\2", key), value)
        if OF_PARTITIONS.fullmatch(key):
            raise Failure(f"deploy sets {key}\n  fix: leave it out; `deploy core Partitions=…` adds partitions")
    before = {key: one["Default"] for key, one in known.items() if "Default" in one}
    before |= stack.parameters if stack else {}
    if missing := [key for key in known if key not in before | given and key not in ("Files", "Venue")]:
        lines = [f"{name} needs {', '.join(missing)}", *(f"{key}: {known[key]['Description']}" for key in missing)]
        fix = "standby REGION, in the first region" if name == "second-region" else f"{name} {'=… '.join(missing)}=…"
        raise Failure("\n  ".join([*lines, f"fix: deploy {fix}"]))
    for key, value in given.items():
        if stack and value != before.get(key):
            if key in FINAL.get(name, []):
                present = before[key].strip(",") or "the default"
                fix = f"leave it out, or delete {name} and create it again"
                raise Failure(f"{key} is {present} and cannot change\n  fix: {fix}")
            if key in BY_REPLACE:
                raise Failure(f"{key} changes only with its host\n  fix: deploy replace {key[-1].lower()}")
    return before | given


def complete(aws: Aws, name: str, given: Parameters, stack: Stack | None) -> Parameters:
    """The operator's parameters win over derived ones."""
    if name == "edge" and aws.region != "us-east-1":
        raise Failure("CloudFront needs the edge stack in us-east-1\n  fix: AWS_REGION=us-east-1")
    values, known = validate(name, given, stack), declared(name)
    check_belonging(aws, given)
    for needed in [] if stack else NEEDS.get(name, []):
        stacks.required(aws, needed)
    derived = {"Venue": aws.venue}
    if "Files" in known:
        manifest = release.published(aws)
        derived["Files"] = aws.bucket
        if "Architecture" in known:
            derived |= for_package(manifest["architecture"], given, values)
        if name == "core":
            derived |= for_partitions(aws, given, values, stack, manifest)
            derived["HostTls"] = yes_no(manifest["tls"])
            if values["ProxyProtocol"] == "yes" and not trusts_balancer(aws, manifest):
                derived["ProxyProtocol"] = "no"
    if name in ("records", "web"):
        derived |= partitions.hosts(aws, stacks.required(aws, "core"))
    if name == "second-region" and "Hosts" in given:  # Other updates must work without the first region.
        first = aws.at(values["FirstRegion"])
        derived |= partitions.hosts(first, stacks.required(first, "core"))
    if "LockDays" in known:
        check_lock(aws, values, stack)
    if name == "core":
        derived |= for_core(given, values, stack)
    elif name == "feed":
        derived |= for_feed(aws, values)
    elif name == "records":
        if float(values["Least"]) > float(values["Most"]):
            raise Failure(f"Least={values['Least']} exceeds Most={values['Most']}\n  fix: raise Most")
        stream = stacks.existing(aws, "stream") if values["Kafka"] else None
        outputs = stream.outputs if stream and ".amazonaws.com:" in values["Kafka"] else {}
        if outputs or not values["Kafka"]:
            derived |= {"KafkaLogin": outputs.get("Login", ""), "KafkaLoginKey": outputs.get("LoginKey", "")}
    elif name == "web":
        derived |= for_web(aws, values, stack)
        accounts.check(aws, given)
    elif name == "watch":
        derived |= for_watch(aws)
    return derived | given


def check_belonging(aws: Aws, given: Parameters) -> None:
    """A stack must not be connected to another venue's stacks, or to another region's certificate."""
    if given.get("Venue", aws.venue) != aws.venue:
        raise Failure(f"the venue is {aws.venue}\n  fix: set the variable VENUE={given['Venue']} instead of Venue")
    if "Files" in given and given["Files"] != aws.bucket:
        raise Failure(f"`deploy files` publishes to {aws.bucket}\n  fix: leave Files out")
    for key in ("Certificate", "AdminCertificate"):
        region = "".join(given.get(key, "").split(":")[3:4])
        if REGION.fullmatch(region) and region != aws.region:
            raise Failure(f"{key} is in {region}\n  fix: request or import one in {aws.region}, where the stack is")


def yes_no(is_so: object) -> str:
    return "yes" if is_so else "no"


def for_package(architecture: str, given: Parameters, values: Parameters) -> Parameters:
    if given.get("Architecture", architecture) != architecture:
        raise Failure(f"the package is for {architecture}\n  fix: deploy files with one for {given['Architecture']}")
    image = {"Image": DEBIAN + architecture} if values["Image"].startswith(DEBIAN) else {}
    return {"Architecture": architecture} | image


def for_core(given: Parameters, values: Parameters, stack: Stack | None) -> Parameters:
    """The safer defaults apply only to a new stack, where they replace nothing."""
    if "ProxyProtocol" in given:
        raise Failure("ProxyProtocol follows the hosts\n  fix: set host.trusted_proxies, and deploy upgrade")
    derived = {}
    if not stack:
        derived = {f"DiskOf{host.upper()}": values["Size"] for host in NAMES}
        derived["Zones"] = given.get("Zones", "spread" if values["Size"] == "production" else "one")
        derived["Reserved"] = yes_no(derived["Zones"] == "one")
    if given.get("Reserved") == "yes" and (values | derived)["Zones"] != "one":
        raise Failure("Reserved is for the cluster placement group of Zones=one\n  fix: leave it out")
    return derived


def for_partitions(
    aws: Aws, given: Parameters, values: Parameters, stack: Stack | None, manifest: dict[str, Any]
) -> Parameters:
    count = int(values["Partitions"] if stack or "Partitions" in given else partitions.published(manifest))
    had = partitions.count(stack) if stack else 1
    if count < had:
        raise Failure(f"the venue has {had} partitions, and none can be removed\n  fix: leave Partitions out")
    partitions.check_release(count, manifest)
    for key in given:
        if (found := FURTHER_VOLUME.fullmatch(key)) and not 2 <= int(found[1]) <= count:
            raise Failure(f"{key} names no further partition\n  fix: leave it out, or write VolumeOf{found[2]}")
    if count > 1 and values["Xdp"] == "yes":
        problem = "with Xdp=yes, the web gateway would not know the order addresses of further partitions"
        raise Failure(f"{problem}\n  fix: use one partition, or a core without Xdp")
    return {"Partitions": str(count)}


def trusts_balancer(aws: Aws, manifest: dict[str, Any]) -> bool:
    """Whether a release accepts PROXY headers from all addresses of core's subnets, where the load balancer is."""
    if not (texts := [one for one in manifest.get("proxies", []) if ":" not in one]):
        return False
    trusted = list(collapse_addresses(IPv4Network(one) for one in texts))
    subnets = list(IPv4Network(stacks.required(aws, "network").parameters["Range"]).subnets(new_prefix=20))
    return all(any(subnet.subnet_of(one) for one in trusted) for subnet in subnets[: len(NAMES)])


def check_lock(aws: Aws, values: Parameters, stack: Stack | None) -> None:
    if values["LockDays"] == "0":
        if stack and stack.parameters.get("LockDays", "0") != "0":
            raise Failure("S3 cannot turn Object Lock off\n  fix: use LockDays=1, which applies to new files")
    elif copy := values.get("CopyTo"):
        command = ["s3api", "get-object-lock-configuration", "--bucket", copy.rpartition(":")[2]]
        if not aws.json_unless("ObjectLockConfigurationNotFoundError", *command):
            fix = f"in the second region: deploy second-region LockDays={values['LockDays']}"
            raise Failure(f"S3 replicates locked files only to a bucket with Object Lock\n  fix: {fix}")


def for_feed(aws: Aws, values: Parameters) -> Parameters:
    if values["SubscriberRange"]:
        network, subscribers = stacks.required(aws, "network"), IPv4Network(values["SubscriberRange"], strict=False)
        if "PrivateRoutesB" not in network.outputs:
            raise Failure("the network stack does not export all route tables yet\n  fix: deploy network")
        if subscribers.subnet_of(IPv4Network(network.parameters["Range"])) or not subscribers.prefixlen:
            raise Failure(f"{subscribers} has a route already\n  fix: name the addresses of the subscribers' networks")
    if not (core := stacks.existing(aws, "core")):
        say("warning: until you deploy feed again after core, its security group admits the whole network as sources")
        return {"Sources": ",,"}
    members = IPv4Network(core.parameters["Members"], strict=False)
    if values["SubscriberRange"] and not subscribers.subnet_of(members):
        say(f"warning: only subscribers within {members} reach the replay service: see `deploy core Members=…`")
    return {"Sources": core.outputs["Hosts"]} | partitions.hosts(aws, core)


def for_web(aws: Aws, values: Parameters, stack: Stack | None) -> Parameters:
    names = [name for name in values["Sessions"].split(",") if name]
    sessions, most = 1 + bool(values["OtherAccounts"]) + len(set(names)), number(values, "MostOrders")
    if sessions < most:
        raise Failure(f"{most} containers for orders need as many sessions, not {sessions}\n  fix: add Sessions=…")
    if number(values, "BusyLeastOrders") > most or number(values, "BusyLeast") > number(values, "Most"):
        raise Failure("BusyLeast or BusyLeastOrders exceeds its maximum\n  fix: raise Most or MostOrders")
    if bool(values["BusyFrom"]) != bool(values["BusyUntil"]):
        raise Failure("a schedule needs both BusyFrom and BusyUntil\n  fix: set both, or neither")
    if values["Edge"] == values["Accelerator"] == "yes":
        raise Failure("Edge and Accelerator exclude each other\n  fix: set one of them to no")
    if values["History"] == "yes":
        stacks.required(aws, "records")
    if not values["BusyFrom"] and (values["BusyLeast"], values["BusyLeastOrders"]) != ("2", "2"):
        raise Failure("BusyLeast and BusyLeastOrders need a schedule\n  fix: add BusyFrom=… BusyUntil=…")
    derived = {"SpareSessions": yes_no(sessions >= 2 * most)}
    if key := secrets.get(aws, f"keys/{release.SECRETS_KEY}"):
        derived["SecretsKey"] = key.arn
    if not stack:
        records = stacks.existing(aws, "records")
        derived["History"] = yes_no(records and "ReaderLogin" in records.outputs)
    if values["Edge"] == "yes":
        derived["EdgeAddresses"] = prefix_list(aws, "com.amazonaws.global.cloudfront.origin-facing")
        derived["CheckerAddresses"] = prefix_list(aws, f"com.amazonaws.{aws.region}.route53-healthchecks")
    return derived


def number(values: Parameters, key: str) -> int:
    if not values[key].isdecimal():
        raise Failure(f"{key}={values[key]} is not a whole number")
    return int(values[key])


def prefix_list(aws: Aws, name: str) -> str:
    found = aws.json("ec2", "describe-managed-prefix-lists", "--filters", f"Name=prefix-list-name,Values={name}")
    if not found["PrefixLists"]:
        raise Failure(f"{aws.region} has no prefix list {name}")
    return str(found["PrefixLists"][0]["PrefixListId"])


def for_watch(aws: Aws) -> Parameters:
    network, web = stacks.existing(aws, "network"), stacks.existing(aws, "web")
    core = stacks.existing(aws, "core")
    return (partitions.hosts(aws, core) if core else {}) | {
        "Records": yes_no(stacks.existing(aws, "records")),
        "SecondRegion": yes_no(network and network.parameters["Peering"]),
        "Web": web.outputs.get("Watched", ",,") if web else ",,",
    }
