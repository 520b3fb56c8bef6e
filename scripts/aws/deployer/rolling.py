"""`deploy replace` and `deploy upgrade`: one host at a time, and only while the other two are a quorum."""

import dataclasses

from agent.system import Failure

from . import core, earlier, hosts, parameters, partitions, preflight, provision, proxy, release, stacks, standby
from .cli import Aws, say
from .hosts import EVERY_NAME, NAMES, Cluster, install, package, release_of
from .parameters import Parameters
from .stacks import Stack

SIZES = ("trial", "small", "production")


def replace(aws: Aws, host_name: str) -> None:
    """A new instance with the same name, address and volume. A lost volume is made again."""
    (number, name), first = EVERY_NAME[host_name], stacks.required(aws, "core")
    if number > partitions.count(first):
        raise Failure(f"the venue has no partition {number}\n  fix: check the host's name, AWS_REGION and VENUE")
    stack, letter = first, name.upper()
    values = parameters.complete(aws, "core", {}, first)
    if number > 1:
        stack = partitions.every(aws, first)[number]
        values = core.for_further(aws, dataclasses.replace(first, parameters=first.parameters | values), number, stack)
    cluster = Cluster(aws, number)
    instance = cluster.hosts[name].instance
    is_running = provision.instance_state(aws, instance) in ("pending", "running")
    is_lost = not has_volume(aws, cluster.stack, stack, letter)
    # A host that is down may be replaced even without a quorum: its volume may restore that.
    is_outage = not is_lost and cluster.is_down_without_quorum(name)
    if is_lost or (is_running and not is_outage):
        cluster.require_others(name)
    silent = [other for other in cluster.silent if other != name]
    for other, host in cluster.hosts.items():
        if other != name and other not in silent:
            earlier.check_release(f"{host.name} runs", release_of(host))

    # Everything that can fail without consequence comes before the termination.
    preflight.replacement(aws, stack.parameters | values, name, instance)
    release.upload_programs(aws)
    disk, size = stack.parameters[f"DiskOf{letter}"], stack.parameters["Size"]
    if is_lost:
        say(f"the volume of {host_name} is lost: the new host copies the log from the others")
        core.update(aws, number, values | {f"VolumeOf{letter}": "none"})
        values |= {f"VolumeOf{letter}": "", f"DiskOf{letter}": size}
    elif stack.parameters.get(f"VolumeOf{letter}"):
        say(f"{host_name} keeps the size of its volume, which is not the stack's")
    elif SIZES.index(size) < SIZES.index(disk):
        say(f"{host_name} keeps its volume of size {disk}: volumes cannot shrink")
    else:
        values[f"DiskOf{letter}"] = size
    core.update(aws, number, values)
    # The same launch template once more: only another version makes another host.
    template = stacks.resource(aws, cluster.stack, "Template")
    command = ["create-launch-template-version", "--launch-template-id", template]
    created = aws.json("ec2", *command, "--source-version", "$Latest", "--launch-template-data", "{}")

    # The updates above take minutes, in which the cluster may have changed.
    if provision.instance_state(aws, instance) in ("pending", "running"):
        if not (is_outage and cluster.is_down_without_quorum(name)):
            cluster.release(name)
    terminate(aws, instance)
    stacks.apply(aws, cluster.stack, {f"VersionOf{letter}": str(created["LaunchTemplateVersion"]["VersionNumber"])})
    provision.set_protection(aws, cluster.stack, True)
    cluster = Cluster(aws, number)
    if silent:
        cluster.survey()
    down = [
        other
        for other, host in cluster.hosts.items()
        if (other in silent and other in cluster.silent) or provision.instance_state(aws, host.instance) != "running"
    ]
    if len(down) == len(NAMES) - 1:
        raise Failure(f"{host_name} is replaced, but has no quorum\n  fix: deploy replace {cluster.prefix}{down[0]}")
    cluster.wait_for(*(other for other in NAMES if other not in down))
    for other in down:
        say(f"warning: {cluster.prefix}{other} is down too: deploy replace {cluster.prefix}{other}")


def has_volume(aws: Aws, name: str, stack: Stack, letter: str) -> bool:
    volume = stack.parameters.get(f"VolumeOf{letter}") or stacks.resource(aws, name, f"Disk{letter}")
    found = aws.json("ec2", "describe-volumes", "--filters", f"Name=volume-id,Values={volume}")["Volumes"]
    return any(one["State"] in ("creating", "available", "in-use") for one in found)


def terminate(aws: Aws, instance: str) -> None:
    """The old host must let go of its address and its volume before a new one can have them."""

    def problem() -> str:
        return "" if (state := provision.instance_state(aws, instance)) == "terminated" else f"it is {state}"

    if problem():
        say(f"terminating {instance}")
        provision.protect_instance(aws, instance, False)
        aws.text("ec2", "terminate-instances", "--instance-ids", instance)
        aws.wait(f"{instance} is terminated", problem, 1200)


def upgrade(aws: Aws, given: Parameters) -> None:
    """Installs the published release: on the log consumers first, which read older logs, and on the leader last."""
    if unknown := given.keys() - {"Image"}:
        raise Failure(f"upgrade has no parameter {', '.join(sorted(unknown))}\n  fix: it takes only Image")
    first, manifest = stacks.required(aws, "core"), release.published(aws)
    partitions.check_release(partitions.count(first), manifest)
    every = partitions.every(aws, first)
    clusters = {number: Cluster(aws, number) for number in every}
    running = {host.name: release_of(host) for cluster in clusters.values() for host in cluster.hosts.values()}
    for name, one in running.items():
        earlier.check_release(f"{name} runs", one)
    has_web = stacks.existing(aws, "web") is not None
    if given and not has_web:
        raise Failure("Image is for the web stack, which does not exist\n  fix: leave it out")
    if has_web and not given and any(package(one) not in (None, package(manifest)) for one in running.values()):
        raise Failure("the web gateway must be upgraded before the exchange\n  fix: deploy upgrade Image=…")
    problems = {number: cluster.require_spare() for number, cluster in clusters.items()}

    release.upload_programs(aws)
    consumers = [hosts.of_group(aws, "records", "Recorder")] if stacks.existing(aws, "records") else []
    if other := standby.region(aws):
        release.copy(aws, other)
        consumers.append(hosts.of_group(other, "second-region", "Follower"))
    for host in consumers:
        if package(release_of(host)) != package(manifest):
            install(host)
    if given:
        provision.deploy(aws, "web", given)
    sends_headers = any(one.parameters.get("ProxyProtocol") == "yes" for one in every.values())
    ends_headers = sends_headers and not parameters.trusts_balancer(aws, manifest)
    changes_tls = any(one.parameters.get("HostTls") != parameters.yes_no(manifest["tls"]) for one in every.values())
    if ends_headers or changes_tls:
        first = provision.deploy(aws, "core", {})

    current = {
        number: [name for name in NAMES if running[cluster.prefix + name] == manifest and name not in problems[number]]
        for number, cluster in clusters.items()
    }
    if all(len(names) == len(NAMES) for names in current.values()):
        say("no host needs an upgrade; `deploy files` publishes a new package or configuration")
    for number, cluster in reversed(clusters.items()):  # The others copy partition 1's data, as consumers do.
        cluster.upgrade(current[number], problems[number])
    proxy.enable(aws, first)
    say(f"all hosts run version {manifest['version']} with the published configuration")
