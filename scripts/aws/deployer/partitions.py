"""Which partitions a deployment has, and what the other stacks must know of them. Only reads from AWS.

Partition 1 is the stack `core`, whose parameter `Partitions` counts all. Partition 2 is `core-2`, from the same
template and with the parameters of `core`. `core.py` creates and updates them.
"""

from typing import Any

from agent.partitions import PARTITIONS_MAX
from agent.system import Failure

from . import stacks
from .cli import Aws
from .stacks import Stack

FURTHER = range(2, PARTITIONS_MAX + 1)
NO_HOSTS = ",,"


def count(core: Stack) -> int:
    return int(core.parameters.get("Partitions", "1"))


def published(manifest: dict[str, Any]) -> int:
    return int(manifest.get("partitions", 1))


def followed(second_region: Stack) -> int:
    """How many partitions the follower copies."""
    return 1 + sum(second_region.parameters.get(f"HostsOf{number}", NO_HOSTS) != NO_HOSTS for number in FURTHER)


def every(aws: Aws, core: Stack) -> dict[int, Stack]:
    """The stack of each partition, by its number."""
    found = {1: core}
    for number in range(2, count(core) + 1):
        if not (stack := stacks.existing(aws, stacks.of_partition(number))):
            raise Failure(f"partition {number} has no stack yet\n  fix: deploy core")
        found[number] = stack
    return found


def hosts(aws: Aws, core: Stack) -> dict[str, str]:
    """The parameters `HostsOf2`, … of the stacks that follow all partitions."""
    found = every(aws, core)
    return {f"HostsOf{number}": found[number].outputs["Hosts"] if number in found else NO_HOSTS for number in FURTHER}


def check_release(wanted: int, manifest: dict[str, Any]) -> None:
    """A host that starts with one more `[[partition]]` table adds that partition for good."""
    if (found := published(manifest)) != wanted:
        fix = f"deploy files with {wanted - 1} [[partition]] tables"
        if found > wanted:
            fix = f"deploy core Partitions={found}, which cannot be undone; or {fix}"
        raise Failure(f"Partitions is {wanted}, but the published configuration has {found}\n  fix: {fix}")
