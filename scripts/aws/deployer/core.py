"""`deploy core`: creates or updates the stack of each partition, and adds partitions to a running venue."""

import json

from agent.partitions import copy_key, founding_key, prefix
from agent.system import Failure

from . import link_epoch, parameters, partitions, release, stacks, venue_file
from .cli import Aws, AwsFailure, say
from .hosts import NAMES, OPERATE, Cluster, package, release_of
from .parameters import Parameters
from .stacks import Stack

HOST_SETTINGS = ("Size", "Image", "Architecture")


def deploy(aws: Aws, values: Parameters, before: Stack | None) -> Stack:
    """`values` may have `VolumeOf2A` and the like. Returns the stack of partition 1."""
    count = int(values["Partitions"])
    found = {1: before} | {number: stacks.existing(aws, stacks.of_partition(number)) for number in range(2, count + 1)}
    volumes = {number: volumes_of(values, number) for number in found}
    for number in range(2, count + 1):
        if (stack := found[number]) and not volumes[number].items() <= stack.parameters.items():
            raise Failure(f"a volume changes only with its host\n  fix: deploy replace {number}a, for example")
    foundings = {number: founding(aws, number, volumes[number]) for number, stack in found.items() if not stack}
    growth = Growth(aws, before) if before and count > partitions.count(before) else None
    if warning := venue_file.durability_warning(release.configuration(aws)):
        say(warning)
    release.upload_programs(aws)
    if "from-copy" in foundings.values():
        link_epoch.request(aws)
    if growth:
        growth.run(count)
    own = {key: value for key, value in values.items() if not parameters.FURTHER_VOLUME.fullmatch(key)}
    first = deploy_partition(aws, 1, own, before, foundings.get(1, ""))
    for number in range(2, count + 1):
        inherited = for_further(aws, first, number, found[number]) | volumes[number]
        deploy_partition(aws, number, inherited, found[number], foundings.get(number, ""))
    if before and any(values.get(key, old) != old for key, old in before.parameters.items() if key in HOST_SETTINGS):
        say("the hosts are as they were: `deploy replace` gives each the new size or image")
    link_epoch.begin_if_requested(aws, count)
    if count > 1:
        wait_for_links(aws, count)
    return first


def volumes_of(values: Parameters, number: int) -> Parameters:
    """The volumes that the operator has named for a partition, as parameters of its stack."""
    keys = {f"VolumeOf{name.upper()}": f"VolumeOf{prefix(number)}{name.upper()}" for name in NAMES}
    return {own: values[key] for own, key in keys.items() if key in values}


def for_further(aws: Aws, first: Stack, number: int, stack: Stack | None) -> Parameters:
    """The parameters of `core`, except those that follow each stack's own hosts."""
    own = {*parameters.BY_REPLACE, "ProxyProtocol"}
    values = {key: value for key, value in first.parameters.items() if key not in own}
    values["PartitionNumber"] = str(number)
    if values["Zones"] == "one":
        values["FirstPlacement"] = stacks.resource(aws, "core", "Close")
    if not stack:
        values |= {f"DiskOf{name.upper()}": values["Size"] for name in NAMES}
    elif stack.parameters["ProxyProtocol"] == "yes" and not parameters.trusts_balancer(aws, release.published(aws)):
        values["ProxyProtocol"] = "no"
    return values


def deploy_partition(aws: Aws, number: int, values: Parameters, before: Stack | None, beginning: str) -> Stack:
    if before:
        must_be_whole = not (problems := Cluster(aws, number).survey())
        for problem in problems.values():
            say(f"warning: {problem}")
        stack = update(aws, number, values)
    else:
        must_be_whole = True
        aws.write_object(founding_key(number), json.dumps(beginning))
        stack = stacks.apply(aws, stacks.of_partition(number), values)
        forbid_founding(aws, number)
    if must_be_whole:
        Cluster(aws, number).wait_for(*NAMES)
    return stack


def update(aws: Aws, number: int, values: Parameters) -> Stack:
    forbid_founding(aws, number)
    return stacks.apply(aws, stacks.of_partition(number), values)


def forbid_founding(aws: Aws, number: int) -> None:
    aws.write_object(founding_key(number), json.dumps("no"))
    aws.text("s3", "rm", "--only-show-errors", f"s3://{aws.bucket}/{copy_key(number)}")


def founding(aws: Aws, number: int, named: Parameters) -> str:
    """How host a of a new stack begins."""
    if taken := [volume for volume in named.values() if volume]:
        if len(taken) < 2:
            raise Failure("one volume is no quorum\n  fix: name at least two")
        return "no"
    if aws.has_object(copy_key(number)):
        say(f"core: host {prefix(number)}a begins with the follower's copy of the log")
        return "from-copy"
    tags = ",".join(prefix(number) + name for name in NAMES)
    filters = [f"Name=tag:venue,Values={aws.venue}", f"Name=tag:host,Values={tags}", "Name=status,Values=available"]
    volumes = aws.json("ec2", "describe-volumes", "--filters", *filters)["Volumes"]
    if volumes and not named:
        hosts = {one["VolumeId"]: tag["Value"] for one in volumes for tag in one["Tags"] if tag["Key"] == "host"}
        words = " ".join(sorted(f"VolumeOf{host.upper()}={volume}" for volume, host in hosts.items()))
        fix = f"add {words} to continue its log, or `VolumeOf{prefix(number)}A=` to begin an empty one"
        raise Failure(f"an earlier exchange has left its volumes\n  fix: {fix}")
    if not named and (standby := stacks.existing(aws, "second-region")) and number <= partitions.followed(standby):
        fix = "`deploy promote` continues the first region's log; to update that region's core, set AWS_REGION"
        raise Failure(f"{aws.region} is the second region, and core would begin with an empty log\n  fix: {fix}")
    return "empty"


class Growth:
    """More partitions for a running venue. The constructor only checks."""

    def __init__(self, aws: Aws, first: Stack) -> None:
        manifest, every = release.published(aws), partitions.every(aws, first)
        self.clusters = [Cluster(aws, number) for number in every]
        running = {host.name: release_of(host) for cluster in self.clusters for host in cluster.hosts.values()}
        fix = "deploy files without the new [[partition]], and deploy upgrade; then add it"
        # Otherwise an upgraded leader would add the partition while a follower cannot read that yet.
        if any(package(one) not in (None, package(manifest)) for one in running.values()):
            raise Failure(f"the hosts do not run the published package\n  fix: {fix}")
        sends_headers = any(one.parameters.get("ProxyProtocol") == "yes" for one in every.values())
        if sends_headers and not parameters.trusts_balancer(aws, manifest):
            raise Failure(f"the published configuration also ends the PROXY protocol\n  fix: {fix}")
        self.current = {name for name, one in running.items() if one == manifest}
        self.problems = [cluster.require_spare() for cluster in self.clusters]

    def run(self, count: int) -> None:
        """As in docs/partitions.md: the running hosts get the file, and then partition 1 learns the number."""
        for cluster, problems in zip(self.clusters, self.problems, strict=True):
            current = [name for name in NAMES if cluster.prefix + name in self.current and name not in problems]
            cluster.upgrade(current, problems)
        say(f"the venue gets {count} partitions")
        self.clusters[0].leading().run([*OPERATE, "set", "venue", f"partitions={count}"])


def wait_for_links(aws: Aws, count: int) -> None:
    """Only a warning: an update must be possible while a partition is down."""
    try:
        aws.wait("the partitions are linked", lambda: Cluster(aws).link_problem(count), 60)
        say(f"{count} partitions are linked")
    except AwsFailure:
        raise
    except Failure as failure:
        say(f"warning: {failure}")
