"""Temporary hosts from lab.yaml, which terminate themselves at a deadline. `trial.py` and `bench.py` build on them.

Each kind of lab is a stack of its own, with a folder of its own in the files bucket. It never touches the release or
the secrets of a venue with the same name.
"""

import hashlib
import json
import time
from pathlib import Path

from agent.system import Failure

from . import declarations, parameters, preflight, prices, provision, release, stacks
from .cli import Aws, say
from .hosts import Host
from .parameters import Parameters
from .stacks import Stack

HOURS_MAX = 72
TYPES = {"amd64": "c7i-flex.large", "arm64": "t4g.small"}
"""For one host. An account on the free plan can launch them."""
CLUSTER_TYPES = {"amd64": "c7i.large", "arm64": "c7g.large"}
"""Small types that can join a cluster placement group. They need the paid plan."""


def launch(aws: Aws, name: str, given: Parameters, role: str, count: int = 1) -> Stack:
    """Returns the stack that is running already, or a new one. Host N has the address 10.42.0.1N.

    `name` is a key of `stacks.LABS`, and `role` one of `agent.main.ROLES`.
    """
    values = validate(name, given)
    before = stacks.existing(aws, name)
    if before and is_running(aws, name, before):
        if changed := [key for key, value in given.items() if before.parameters[key] != value]:
            fix = f"leave it out, or first: deploy delete {name} {aws.venue}"
            raise Failure(f"{name} is running with {changed[0]}={before.parameters[changed[0]]}\n  fix: {fix}")
        prices.announce(aws, before.parameters["InstanceType"], count, float(before.parameters["Hours"]))
        return before

    package = release.find_package()
    architecture, version = release.inspect(package)
    kind, hours = given.get("InstanceType", TYPES[architecture]), float(values["Hours"])
    prices.announce(aws, kind, count, hours)
    zone = choose_zone(aws, kind, architecture, count)
    if preflight.is_on():
        smallest = small_type(architecture, count)
        hint = "" if kind == smallest else f"; with InstanceType={smallest} it would be {2 * count}"
        preflight.plan(aws, kind, alternative=smallest if count == 1 else "")
        preflight.instances(aws, kind, count, hint=hint)
        if not before:
            preflight.networks(aws)

    if before:
        say(f"{name}: deleting the stack of hosts that have ended")
        stacks.delete(aws, name)
    publish(aws, name, package, {"version": version, "architecture": architecture})
    derived = {"Venue": aws.venue, "InstanceType": kind, "Image": parameters.DEBIAN + architecture}
    derived |= {"Folder": f"{aws.bucket}/{name}", "HostZone": zone, "HostCount": str(count), "HostRole": role}
    return stacks.apply(aws, name, derived | given | {"Deadline": str(int(time.time() + hours * 3600))})


def validate(name: str, given: Parameters) -> Parameters:
    for key, value in given.items():
        declarations.check(name, key, value)
        if key in declarations.SET_BY_DEPLOY:
            raise Failure(f"deploy sets {key}\n  fix: leave it out")
    values = {key: one.get("Default", "") for key, one in declarations.declared(name).items()} | given
    if float(values["Hours"]) > HOURS_MAX:
        raise Failure(f"Hours={values['Hours']} is too long for temporary hosts\n  fix: use at most {HOURS_MAX}")
    return values


def hosts(aws: Aws, name: str, stack: Stack) -> list[Host]:
    names = [f"Host{number + 1}" for number in range(int(stack.parameters["HostCount"]))]
    return [Host(aws, one.lower(), stacks.resource(aws, name, one)) for one in names]


def is_running(aws: Aws, name: str, stack: Stack) -> bool:
    if stack.status not in stacks.USABLE:
        return False
    return all(provision.instance_state(aws, host.instance) == "running" for host in hosts(aws, name, stack))


def small_type(architecture: str, count: int) -> str:
    return TYPES[architecture] if count == 1 else CLUSTER_TYPES[architecture]


def choose_zone(aws: Aws, kind: str, architecture: str, count: int) -> str:
    # Not a Local Zone, which has a longer name and other prices.
    if not (zones := [zone for zone in preflight.offering_zones(aws, kind) if zone[:-1] == aws.region]):
        raise Failure(f"{aws.region} does not offer {kind}\n  fix: name another InstanceType, or use another region")
    command = ["ec2", "describe-instance-types", "--filters", f"Name=instance-type,Values={kind}"]
    (facts,) = aws.json(*command)["InstanceTypes"]
    fix = f"use {small_type(architecture, count)}, for example"
    if architecture.replace("amd64", "x86_64") not in facts["ProcessorInfo"]["SupportedArchitectures"]:
        raise Failure(f"{kind} cannot run a package for {architecture}\n  fix: {fix}")
    if count > 1 and "cluster" not in facts.get("PlacementGroupInfo", {}).get("SupportedStrategies", []):
        raise Failure(f"{kind} cannot join a cluster placement group\n  fix: {fix}")
    return zones[0]


def publish(aws: Aws, name: str, package: Path, manifest: dict[str, str]) -> None:
    release.create_bucket(aws)
    aws.upload(package, f"{name}/portcullis.deb")
    release.upload_programs(aws, f"{name}/hosts")
    files = {"portcullis.deb": hashlib.sha256(package.read_bytes()).hexdigest()}
    aws.write_object(f"{name}/release.json", json.dumps({**manifest, "files": files}))
