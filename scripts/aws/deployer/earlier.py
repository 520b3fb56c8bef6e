"""Refuses a deployment from before release 0.8.0, which the `deploy` of an earlier release must upgrade first.

Changes nothing. Stored data of every release continues, so volumes, archives and topics are not checked.
"""

import json
import re
from typing import Any

from agent.records import INHERITED_SHARED_TOPICS
from agent.system import Failure

from . import stacks
from .cli import Aws
from .stacks import Stack

OLDEST_RELEASE = "0.8.0"
FIX = f"run the upgrade with release {OLDEST_RELEASE}'s `deploy` first"
OLDEST_STACKS = "0.7.0"
"""Its templates have the same parameters as those of `OLDEST_RELEASE`, and only its `deploy` migrates older stacks."""
REQUIRED_PARAMETERS = {
    "core": {"DiskOfA", "ProxyProtocol"},  # Without DiskOfA, an update would detach the volumes from running hosts.
    "web": {"Sessions", "History"},  # Without Sessions, the old services hold the sessions that the new one needs.
    "edge": {"Venue"},  # Without it, the stack does not send the header that web demands.
    "stream": {"StartingPosition"},  # Without it, an update would replace the pipes.
}
"""A stack has these once release 0.7.0 has created or updated it."""


def check_deployment(aws: Aws) -> None:
    """Runs before a command's first change. Does not wait for a stack that is busy."""
    found = {name: stacks.describe(aws, name) for name in [*REQUIRED_PARAMETERS, "records"]}
    created = {name: stack for name, stack in found.items() if stack and stack.status not in stacks.NEVER_CREATED}
    for name, stack in created.items():
        check_stack(name, stack)
    if "core" in created:
        check_release("the published package is", json.loads(aws.read_object("release.json") or "{}"))
    # Release 0.7.0 has noted in this object whether the recorder of such a stack writes to the venue's topics.
    if "records" in created and "SharedTopics" not in created["records"].parameters:
        if not aws.has_object(INHERITED_SHARED_TOPICS):
            raise stack_refusal("records")


def check_stack(name: str, stack: Stack) -> None:
    if not REQUIRED_PARAMETERS.get(name, set()) <= stack.parameters.keys():
        raise stack_refusal(name)


def stack_refusal(name: str) -> Failure:
    fix = f"run the upgrade with release {OLDEST_STACKS}'s `deploy` first, and deploy each stack with it"
    return Failure(f"the stack {name} is from before release {OLDEST_STACKS}\n  fix: {fix}")


def check_release(subject: str, manifest: dict[str, Any]) -> None:
    """An empty manifest passes: an interrupted `deploy files` or upgrade leaves one."""
    if manifest and is_unsupported(manifest["version"]):
        raise Failure(f"{subject} version {manifest['version']}\n  fix: {FIX}")


def check_package(subject: str, version: str) -> None:
    """The agent gives a package the options and keys of release 0.8.0."""
    if is_unsupported(version):
        raise Failure(f"{subject} is version {version}\n  fix: publish a package of release {OLDEST_RELEASE} or later")


def is_unsupported(version: str) -> bool:
    return major_and_minor(version) < major_and_minor(OLDEST_RELEASE)


def major_and_minor(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:2]]
