"""Checks the account's plan, quotas, offerings and engine versions before a stack is created. Only reads from AWS.

A check that the caller has no permission for is skipped with a warning. `PREFLIGHT=no` skips all of them.
"""

import contextlib
import os
import re
from collections import Counter
from collections.abc import Iterator

from agent.system import Failure

from . import stacks
from .cli import Aws, AwsFailure, say
from .parameters import Parameters
from .stacks import FOLDER, Stack

DENIED = re.compile(r"AccessDenied|UnauthorizedOperation")
VCPUS, ADDRESSES = ("ec2", "L-1216C47A"), ("ec2", "L-0263D0A3")
NETWORKS, FARGATE_VCPUS = ("vpc", "L-F678F1CE"), ("fargate", "L-3032A538")
Quota = tuple[str, str]
"""Service code and quota code."""
STANDARD_TYPE = re.compile(r"(?!dl|hpc|inf|mac|trn)[acdhimrtz]")
"""The instance families that count towards `VCPUS`."""
SMALLEST_CORE_VCPUS = 12
SMALLEST_WEB_VCPUS = 4
SERVICE_TYPES = {"amd64": "m7i.large", "arm64": "m7g.large"}
"""Of the recorder and the follower."""


@contextlib.contextmanager
def unless_denied(what: str) -> Iterator[None]:
    try:
        yield
    except AwsFailure as failure:
        if not DENIED.search(str(failure)):
            raise
        say(f"warning: not checked: {what}: {failure}")


def is_on() -> bool:
    if (value := os.environ.get("PREFLIGHT") or "yes") not in ("yes", "no"):
        raise Failure(f"PREFLIGHT={value}\n  fix: use yes or no")
    if value == "no":
        say("warning: PREFLIGHT=no: quotas, offerings and versions are not checked")
    return value == "yes"


def check(aws: Aws, name: str, values: Parameters, before: Stack | None) -> None:
    """`values`: all parameters that the stack would have. An update is checked only for what it adds."""
    if not is_on():
        return
    if name == "core":
        core(aws, values, before.parameters if before else {})
    elif name == "network":
        had = nat_gateways(before.parameters) if before else 0
        addresses(aws, nat_gateways(values) - had)
        if not before:
            plan(aws, core_type({"Size": "trial"}))
            networks(aws)
            vcpus(aws, SMALLEST_CORE_VCPUS, "the smallest core", "; `deploy try` needs only 2")
    elif before:
        return
    elif name in ("records", "second-region"):
        kind, zones = SERVICE_TYPES[values["Architecture"]], zones_of(aws)
        # The recorder's group launches in any zone, and the follower in that of its volume.
        offered(aws, kind, zones if name == "records" else zones[:1], needs_all=False)
        instances(aws, kind, 1)
        if name == "records":
            aurora(aws)
    elif name == "stream":
        kafka(aws)
    elif name == "web":
        with unless_denied("the quota of Fargate vCPUs"):
            require(aws, FARGATE_VCPUS, "Fargate vCPUs", SMALLEST_WEB_VCPUS, 0, "web")


def standby(aws: Aws, architecture: str, partition_count: int) -> None:
    """For a region without a network. Until a promotion it runs only the follower."""
    if is_on():
        networks(aws)
        addresses(aws, 3)
        offered(aws, SERVICE_TYPES[architecture], [])
        instances(aws, SERVICE_TYPES[architecture], 1)
        try:
            vcpus(aws, partition_count * SMALLEST_CORE_VCPUS + 2, "`deploy promote`")
        except AwsFailure:
            raise
        except Failure as failure:
            say(f"warning: {failure}")


def replacement(aws: Aws, values: Parameters, name: str, instance: str) -> None:
    """Before `instance` is terminated: its successor may be larger."""
    if is_on():
        zone = "abc".index(name) if values["Zones"] == "three" else 0
        offered(aws, core_type(values), zones_of(aws)[zone : zone + 1])
        if values.get("Reserved") != "yes":
            instances(aws, core_type(values), 1, without=instance)


def core(aws: Aws, values: Parameters, before: Parameters) -> None:
    kind = core_type(values)
    is_new_type = not before or kind != core_type(before)
    count, had = int(values["Partitions"]), int(before.get("Partitions", "1")) if before else 0
    if is_new_type or count > had:
        offered(aws, kind, zones_of(aws)[: 3 if values["Zones"] == "three" else 1])
    if not before or (values["Reserved"] == "yes" and (is_new_type or before.get("Reserved") != "yes")):
        instances(aws, kind, 3 * count)
    elif count > had:
        instances(aws, kind, 3 * (count - had))


def in_template(name: str, pattern: str) -> str:
    return str(re.findall(pattern, (FOLDER / f"{name}.yaml").read_text())[0])


def core_type(values: Parameters) -> str:
    return in_template("core", rf"\n    {values['Size']}: {{.*{values.get('Architecture', 'amd64')}: ([\w.]+)")


def nat_gateways(values: Parameters) -> int:
    return 3 if values.get("NatGateways") == "three" else 1


def zones_of(aws: Aws) -> list[str]:
    """Empty for a network that earlier templates have created."""
    outputs = stacks.required(aws, "network").outputs
    return [outputs[key] for key in ("ZoneA", "ZoneB", "ZoneC") if key in outputs]


# --- Offerings and versions


def offering_zones(aws: Aws, kind: str) -> list[str]:
    command = ["describe-instance-type-offerings", "--location-type", "availability-zone"]
    found = aws.json("ec2", *command, "--filters", f"Name=instance-type,Values={kind}")["InstanceTypeOfferings"]
    return sorted(one["Location"] for one in found)


def offered(aws: Aws, kind: str, zones: list[str], needs_all: bool = True) -> None:
    with unless_denied(f"the zones that offer {kind}"):
        if not (offering := offering_zones(aws, kind)):
            raise Failure(f"{aws.region} does not offer {kind}\n  fix: use another region, size or architecture")
        missing = [zone for zone in zones if zone not in offering]
        if missing and (needs_all or missing == zones):
            fix = f"use another size, or a network with ZoneIds of {', '.join(offering)}"
            raise Failure(f"{kind} is not offered in {', '.join(missing)}\n  fix: {fix}")


def plan(aws: Aws, kind: str, alternative: str = "") -> None:
    """An account on the free plan launches only the types that are eligible for the Free Tier."""
    try:
        state = aws.at("us-east-1").json_unless("ResourceNotFoundException", "freetier", "get-account-plan-state")
    except AwsFailure as failure:  # An AWS CLI from before July 2025 lacks the command.
        say(f"warning: not checked: the account's plan: {failure}")
        return
    if not state or state["accountPlanType"] != "FREE":
        return
    with unless_denied(f"whether the free plan allows {kind}"):
        found = aws.json("ec2", "describe-instance-types", "--filters", f"Name=instance-type,Values={kind}")
        if not any(one["FreeTierEligible"] for one in found["InstanceTypes"]):
            fix = f"use InstanceType={alternative}" if alternative else "use `deploy try`"
            problem = f"this account is on the free plan, which cannot launch {kind}"
            raise Failure(f"{problem}\n  fix: upgrade it to the paid plan, or {fix}")


def aurora(aws: Aws) -> None:
    version = in_template("records", r'EngineVersion: "(.+)"')
    command = ["describe-orderable-db-instance-options", "--engine", "aurora-postgresql", "--engine-version", version]
    with unless_denied("Aurora's version"):
        found = aws.json_unless("InvalidParameter", "rds", *command, "--db-instance-class", "db.serverless")
        if not (found and found["OrderableDBInstanceOptions"]):
            fix = "set EngineVersion in records.yaml to one of `aws rds describe-db-engine-versions`"
            raise Failure(f"{aws.region} does not offer serverless Aurora PostgreSQL {version}\n  fix: {fix}")


def kafka(aws: Aws) -> None:
    version = in_template("stream", r"KafkaVersion: (\S+)")
    with unless_denied("Kafka's version"):
        found = aws.json("kafka", "list-kafka-versions")["KafkaVersions"]
        if version not in (active := [one["Version"] for one in found if one["Status"] == "ACTIVE"]):
            fix = f"set KafkaVersion in stream.yaml to one of {', '.join(active)}"
            raise Failure(f"{aws.region} does not offer Kafka {version}\n  fix: {fix}")


# --- Quotas


def require(aws: Aws, quota: Quota, unit: str, needed: int, used: int, purpose: str, hint: str = "") -> None:
    codes = ["--service-code", quota[0], "--quota-code", quota[1]]
    found = aws.json_unless("NoSuchResourceException", "service-quotas", "get-service-quota", *codes)
    limit = int((found or aws.json("service-quotas", "get-aws-default-service-quota", *codes))["Quota"]["Value"])
    if used + needed > limit:
        request = f"aws service-quotas request-service-quota-increase {' '.join(codes)} --desired-value {used + needed}"
        problem = f"the quota of {unit} in {aws.region} is {limit}: {used} are in use, and {purpose} needs {needed}"
        raise Failure(f"{problem}{hint}\n  fix: {request} --region {aws.region}")


def networks(aws: Aws) -> None:
    with unless_denied("the quota of VPCs"):
        require(aws, NETWORKS, "VPCs", 1, len(aws.json("ec2", "describe-vpcs")["Vpcs"]), "the stack")


def addresses(aws: Aws, needed: int) -> None:
    if needed > 0:
        with unless_denied("the quota of Elastic IP addresses"):
            found = aws.json("ec2", "describe-addresses")["Addresses"]
            # Those that a service manages, or that come from the account's own pool, do not count.
            used = sum(one.get("PublicIpv4Pool") == "amazon" and "ServiceManaged" not in one for one in found)
            require(aws, ADDRESSES, "Elastic IP addresses", needed, used, "the network", "; see NatGateways=one")


def instances(aws: Aws, kind: str, count: int, without: str = "", hint: str = "") -> None:
    if not STANDARD_TYPE.match(kind):
        say(f"warning: not checked: {kind} has a quota of its own")
        return
    with unless_denied("the quota of vCPUs"):
        vcpus(aws, vcpus_of(aws, Counter({kind: count})), f"{count} × {kind}", hint, without)


def vcpus(aws: Aws, needed: int, purpose: str, hint: str = "", without: str = "") -> None:
    """Running On-Demand instances count, and so does reserved capacity that is unused."""
    with unless_denied("the quota of vCPUs"):
        used = Counter[str]()
        running = aws.json("ec2", "describe-instances", "--filters", "Name=instance-state-name,Values=running")
        for one in (one for group in running["Reservations"] for one in group["Instances"]):
            if "InstanceLifecycle" not in one and one["InstanceId"] != without:
                used[one["InstanceType"]] += 1
        owner = ["Name=state,Values=active", f"Name=owner-id,Values={aws.account}"]
        for one in aws.json("ec2", "describe-capacity-reservations", "--filters", *owner)["CapacityReservations"]:
            used[one["InstanceType"]] += one["AvailableInstanceCount"]
        require(aws, VCPUS, "On-Demand vCPUs", needed, vcpus_of(aws, used), purpose, hint)


def vcpus_of(aws: Aws, counts: Counter[str]) -> int:
    if not (kinds := sorted(filter(STANDARD_TYPE.match, counts))):
        return 0
    found = aws.json("ec2", "describe-instance-types", "--filters", f"Name=instance-type,Values={','.join(kinds)}")
    return sum(counts[one["InstanceType"]] * int(one["VCpuInfo"]["DefaultVCpus"]) for one in found["InstanceTypes"])
