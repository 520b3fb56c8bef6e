"""What must happen before today's templates can update a stack that earlier ones have created."""

import contextlib
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path

from agent.records import INHERITED_SHARED_TOPICS, has_shared_topics
from agent.system import Failure

from . import partitions, stacks
from .cli import Aws, AwsFailure, say
from .hosts import NAMES, of_group
from .stacks import Stack


def core(aws: Aws, stack: Stack) -> dict[str, str]:
    """That stack attaches the volumes itself, and would detach them from the running hosts. Returns their sizes."""
    if "DiskOfA" in stack.parameters:
        return {}
    if "ZoneA" not in stacks.required(aws, "network").outputs:
        stacks.apply(aws, "network", {"Venue": aws.venue})
    text = aws.json("cloudformation", "get-template", "--stack-name", f"{aws.venue}-core")["TemplateBody"]
    attachment = "    Type: AWS::EC2::VolumeAttachment\n"
    # A change of the policy alone may count as no change.
    retained = attachment + "    DeletionPolicy: Retain\n    Metadata: { Retained: true }\n"
    if text.count(attachment) != len(NAMES):
        raise Failure("the template of core has been edited\n  fix: give its volume attachments DeletionPolicy: Retain")
    with tempfile.TemporaryDirectory() as work:
        file = Path(work, "core.yaml")
        file.write_text(text.replace(retained, attachment).replace(attachment, retained))
        stacks.apply(aws, "core", {"Venue": aws.venue}, file)
    return {f"DiskOf{name.upper()}": stack.parameters["Size"] for name in NAMES}


def keep_shared_topics(aws: Aws) -> None:
    """The agent of 0.3.0 always set `shared_topics`, and that of 0.2.0 never. Today's continues what it finds here."""
    if not aws.has_object(INHERITED_SHARED_TOPICS):
        aws.write_object(INHERITED_SHARED_TOPICS, "yes" if recorder_shares_topics(aws) else "no")


def recorder_shares_topics(aws: Aws) -> bool:
    stack = stacks.existing(aws, "records")
    if not stack or not stack.parameters.get("Kafka"):
        return False
    if stack.parameters.get("HostsOf2", partitions.NO_HOSTS) == partitions.NO_HOSTS:
        return False  # A partition that is added later has no topics of its own.
    try:
        text = of_group(aws, "records", "Recorder").run(["cat", "/etc/portcullis/records.toml"])
        return has_shared_topics(tomllib.loads(text))
    except AwsFailure:
        raise
    except Failure as failure:
        # A lost recorder must not block a repair. This lifecycle rule came with release 0.3.0.
        template = aws.json("cloudformation", "get-template", "--stack-name", f"{aws.venue}-records")["TemplateBody"]
        is_shared = "Id: log-partition-2" in template
        say(f"warning: {failure}\n  By the release of its stack, shared_topics is {'on' if is_shared else 'off'}.")
        say("  `deploy records SharedTopics=…` changes that")
        return is_shared


def check_edge(edge: Stack) -> None:
    if "Venue" not in edge.parameters:
        raise Failure("the edge stack does not send the header that web demands\n  fix: deploy edge first")


@contextlib.contextmanager
def web(aws: Aws, stack: Stack | None) -> Iterator[None]:
    """That stack has two services with fixed sessions, which the new service needs before they are deleted."""
    if not stack or "Sessions" in stack.parameters:
        yield
        return
    cluster = stacks.resource(aws, "web", "Cluster")
    services = [stacks.resource(aws, "web", name) for name in ("First", "Second")]

    def scale(count: str) -> None:
        for service in services:
            aws.text("ecs", "update-service", "--cluster", cluster, "--service", service, "--desired-count", count)

    say("web: orders over HTTP pause until the new containers are ready")
    try:
        scale("0")
        yield
    except Failure:
        if "Sessions" not in stacks.required(aws, "web").parameters:
            scale("1")
        raise
