"""`deploy STACK` and `deploy delete`: one stack, and what CloudFormation cannot do around it."""

import json

from agent import follower
from agent.system import Failure

from . import core, earlier, parameters, partitions, preflight, prices, proxy, release, secrets, stacks
from .cli import Aws, say
from .hosts import Cluster
from .parameters import Parameters
from .stacks import Stack

WATCHED = ("network", "records", "web")
FOLLOWING = ("records", "web", "feed", "watch")
"""The stacks that know the hosts of each partition."""
KEPT = {
    "core": "the volumes with the log, tagged with `venue` and `host`; the files bucket; the secrets {venue}/…",
    "records": "the archive's bucket, and a last snapshot of the database",
    "try": "a copy of the package, under try/ in the files bucket",
    "stream": "the bucket with the trades",
    "second-region": "the follower's volume, the archive's bucket, the files bucket and the secrets {venue}/…",
}


def check(aws: Aws, name: str, given: Parameters, before: Stack | None) -> Parameters:
    """Everything that can be known before a change. Returns the parameters to apply."""
    values = parameters.complete(aws, name, given, before)
    after = parameters.validate(name, given, before) | values
    if name == "core" and (count := int(after["Partitions"])) > (partitions.count(before) if before else 1):
        prices.announce_partitions(aws, preflight.core_type(after), count)
    preflight.check(aws, name, after, before)
    return values


def deploy(aws: Aws, name: str, given: Parameters, *, has_preflight: bool = True) -> Stack:
    before = stacks.existing(aws, name)
    values = (check if has_preflight else parameters.complete)(aws, name, given, before)
    # With its own copy, the second region does not depend on us-east-1.
    if (name == "edge" or "EdgeAddresses" in values) and not secrets.get(aws, "origin"):
        if name == "web" and (edge := stacks.existing(aws.at("us-east-1"), "edge")):
            earlier.check_stack("edge", edge)
        elif name == "web":
            say("warning: with Edge=yes, no client reaches the web gateway until you deploy edge in us-east-1")
        secrets.put(aws, "origin", secrets.generated(aws.at("us-east-1"), "origin").value)
    if "Files" in values and name != "core":  # That has checks of its own first.
        release.upload_programs(aws)
    if name == "core":
        stack = core.deploy(aws, values, before)
    else:
        stack = stacks.apply(aws, name, values)
    for one in stacks_of(name, stack):
        set_protection(aws, one, True)
    if name == "core" and partitions.count(stack) > 1:
        update_following(aws, stack)
    if name in WATCHED:
        update_watch(aws)
    return proxy.enable(aws, stack) if name == "core" else stack


def stacks_of(name: str, stack: Stack) -> list[str]:
    """`core` stands for the stacks of all partitions."""
    return [stacks.of_partition(number + 1) for number in range(partitions.count(stack))] if name == "core" else [name]


def update_following(aws: Aws, first: Stack) -> None:
    hosts = partitions.hosts(aws, first)
    for name in FOLLOWING:
        stack = stacks.existing(aws, name)
        if stack and any(stack.parameters.get(key, partitions.NO_HOSTS) != value for key, value in hosts.items()):
            deploy(aws, name, {})


def set_protection(aws: Aws, name: str, is_on: bool) -> None:
    """Outside the templates, where it would block the rollback of a failed creation."""
    no = "" if is_on else "no-"
    if name.startswith("core"):
        balancer = ["--load-balancer-arn", stacks.resource(aws, name, "Balancer")]
        attribute = f"Key=deletion_protection.enabled,Value={json.dumps(is_on)}"
        aws.text("elbv2", "modify-load-balancer-attributes", *balancer, "--attributes", attribute)
        for host in Cluster(aws, int(name.partition("-")[2] or 1)).hosts.values():
            protect_instance(aws, host.instance, is_on)
    elif name == "records":
        database = ["--db-cluster-identifier", stacks.resource(aws, name, "Database")]
        aws.text("rds", "modify-db-cluster", *database, f"--{no}deletion-protection")


def instance_state(aws: Aws, instance: str) -> str:
    """EC2 forgets a terminated instance after about an hour. With a filter, that is no error."""
    found = aws.json("ec2", "describe-instances", "--filters", f"Name=instance-id,Values={instance}")["Reservations"]
    return str(found[0]["Instances"][0]["State"]["Name"]) if found else "terminated"


def protect_instance(aws: Aws, instance: str, is_on: bool) -> None:
    if instance_state(aws, instance) not in ("terminated", "shutting-down"):
        option = f"--{'' if is_on else 'no-'}disable-api-termination"
        aws.text("ec2", "modify-instance-attribute", "--instance-id", instance, option)


def update_watch(aws: Aws) -> None:
    if watch := stacks.existing(aws, "watch"):
        values = parameters.for_watch(aws)
        if not values.items() <= watch.parameters.items():
            stacks.apply(aws, "watch", values)


def delete(aws: Aws, name: str, venue: str) -> None:
    if venue != aws.venue:
        raise Failure(f"the venue is {aws.venue}, not {venue}\n  fix: confirm with {aws.venue}, or set VENUE")
    if stack := stacks.idle(aws, name):
        names = stacks_of(name, stack)
        if users := [user for user in importers(aws, stack) if user not in names]:
            raise Failure(f"{name} is still needed by {', '.join(users)}\n  fix: delete {' and '.join(users)} first")
        for further in reversed(names[1:]):
            if found := stacks.idle(aws, further):
                delete_one(aws, further, found)
        delete_one(aws, name, stack)
    if name in WATCHED:
        update_watch(aws)
    if not stack:  # No error: an interrupted deletion ends here when it is repeated.
        say(f"nothing to delete: {aws.region} has no stack {aws.venue}-{name}")
        return
    kept = f". These stay, and cost money: {KEPT[name].format(venue=aws.venue)}" if name in KEPT else ""
    say(f"{name} is deleted{kept}")
    if first := stack.parameters.get("FirstRegion"):
        say(f"if {first} still has the exchange, run `deploy network Peering=` and `deploy records CopyTo=` there")
        dismiss = f"sudo portcullis operate --data /var/lib/portcullis consumers remove {follower.NAME}"
        say(f"then end the problem StandbyIsDown on one host of each partition: {dismiss}")


def delete_one(aws: Aws, name: str, stack: Stack) -> None:
    if stack.status in stacks.USABLE | {"UPDATE_ROLLBACK_FAILED"}:
        set_protection(aws, name, False)
        if name.startswith("core"):
            disconnect(aws, stack)
    say(f"{name}: deleting")
    stacks.delete(aws, name)


def importers(aws: Aws, stack: Stack) -> list[str]:
    found: set[str] = set()
    for export in stack.exports:
        command = ["cloudformation", "list-imports", "--export-name", export]
        if users := aws.json_unless("is not imported by any stack|does not exist", *command):
            found.update(user.removeprefix(f"{aws.venue}-") for user in users["Imports"])
    return sorted(found)


def disconnect(aws: Aws, stack: Stack) -> None:
    """Members' endpoints and replicas of the keys would make the deletion fail halfway."""
    service = stack.outputs["MemberLink"]
    found = aws.json("ec2", "describe-vpc-endpoint-connections", "--filters", f"Name=service-id,Values={service}")
    connected = ("available", "pendingacceptance")
    ids = [
        one["VpcEndpointId"] for one in found["VpcEndpointConnections"] if one["VpcEndpointState"].lower() in connected
    ]
    if ids:
        aws.text("ec2", "reject-vpc-endpoint-connections", "--service-id", service, "--vpc-endpoint-ids", *ids)
    for key in (stack.outputs[name] for name in ("LogKey", "ReadKey") if name in stack.outputs):
        replicas = aws.json("secretsmanager", "describe-secret", "--secret-id", key).get("ReplicationStatus", [])
        if regions := [one["Region"] for one in replicas]:
            remove = ["remove-regions-from-replication", "--secret-id", key, "--remove-replica-regions", *regions]
            aws.text("secretsmanager", *remove)
