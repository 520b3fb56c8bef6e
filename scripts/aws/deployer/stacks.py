"""CloudFormation: the state of a stack, its creation or update, and the reasons for a failure."""

import re
from dataclasses import dataclass
from pathlib import Path

from agent.system import Failure

from .cli import Aws, AwsFailure, say

FOLDER = Path(__file__).absolute().parent.parent
LABS = ("try", "bench")
"""Stacks of temporary hosts, which share lab.yaml."""
OPERATION_TIMEOUT_S = 3 * 3600
NEVER_CREATED = {"REVIEW_IN_PROGRESS", "ROLLBACK_COMPLETE"}
USABLE = {"CREATE_COMPLETE", "UPDATE_COMPLETE", "UPDATE_ROLLBACK_COMPLETE", "IMPORT_COMPLETE"}


@dataclass
class Stack:
    status: str
    parameters: dict[str, str]
    outputs: dict[str, str]
    descriptions: dict[str, str]
    exports: list[str]

    @property
    def is_busy(self) -> bool:
        return self.status.endswith("_IN_PROGRESS") and self.status not in NEVER_CREATED


def of_partition(number: int) -> str:
    return "core" if number == 1 else f"core-{number}"


def template_of(name: str) -> Path:
    return FOLDER / f"{'lab' if name in LABS else 'core' if name.startswith('core-') else name}.yaml"


def describe(aws: Aws, name: str) -> Stack | None:
    command = ["cloudformation", "describe-stacks", "--stack-name", f"{aws.venue}-{name}"]
    if (response := aws.json_unless(r"Stack with id \S+ does not exist", *command)) is None:
        return None
    stack = response["Stacks"][0]
    outputs = stack.get("Outputs", [])
    return Stack(
        stack["StackStatus"],
        {one["ParameterKey"]: one["ParameterValue"] for one in stack.get("Parameters", [])},
        {one["OutputKey"]: one["OutputValue"] for one in outputs},
        {one["OutputKey"]: one.get("Description", "") for one in outputs},
        [one["ExportName"] for one in outputs if "ExportName" in one],
    )


def idle(aws: Aws, name: str) -> Stack | None:
    """Waits for an operation that is under way, such as that of an interrupted `deploy`."""
    stack = describe(aws, name)

    def problem() -> str:
        nonlocal stack
        stack = describe(aws, name)
        return stack.status if stack and stack.is_busy else ""

    if stack and stack.is_busy:
        say(f"{name}: waiting, because it is {stack.status}")
        aws.wait(f"{name} is idle", problem, OPERATION_TIMEOUT_S)
    return stack


def existing(aws: Aws, name: str) -> Stack | None:
    """None also for what a failed creation has left."""
    stack = idle(aws, name)
    return stack if stack and stack.status not in NEVER_CREATED else None


def required(aws: Aws, name: str) -> Stack:
    if stack := existing(aws, name):
        return stack
    fix = f"deploy {name} first, or check AWS_REGION and VENUE"
    if name == "second-region":
        fix = "set AWS_REGION to the second region, which `deploy standby` has prepared"
    elif name == "core" and (standby := existing(aws, "second-region")):
        fix = f"this is the second region: set AWS_REGION={standby.parameters['FirstRegion']}, or `deploy promote`"
    raise Failure(f"{aws.region} has no stack {aws.venue}-{name}\n  fix: {fix}")


def resource(aws: Aws, name: str, logical_id: str) -> str:
    command = ["describe-stack-resource", "--stack-name", f"{aws.venue}-{name}", "--logical-resource-id", logical_id]
    return str(aws.json("cloudformation", *command)["StackResourceDetail"]["PhysicalResourceId"])


def delete(aws: Aws, name: str) -> None:
    aws.text("cloudformation", "delete-stack", "--stack-name", f"{aws.venue}-{name}")
    if stack := idle(aws, name):
        raise Failure("\n  ".join([f"{name} is {stack.status}", *reasons(aws, name)]))


def make_usable(aws: Aws, name: str) -> None:
    stack = idle(aws, name)
    if stack and stack.status == "UPDATE_ROLLBACK_FAILED":
        say(f"{name}: continuing the rollback of an earlier update")
        aws.text("cloudformation", "continue-update-rollback", "--stack-name", f"{aws.venue}-{name}")
        stack = idle(aws, name)
    if stack and stack.status == "ROLLBACK_COMPLETE":
        say(f"{name}: deleting what a failed creation has left")
        delete(aws, name)
    elif stack and stack.status not in USABLE | NEVER_CREATED:
        raise Failure("\n  ".join([f"{name} is {stack.status}, and needs repair by hand", *reasons(aws, name)]))


def apply(aws: Aws, name: str, parameters: dict[str, str]) -> Stack:
    """Creates or updates. Parameters that are not named keep their values."""
    make_usable(aws, name)
    say(f"{name}: deploying in {aws.region}")
    command = ["deploy", "--stack-name", f"{aws.venue}-{name}", "--capabilities", "CAPABILITY_IAM"]
    command += ["--template-file", str(template_of(name)), "--no-fail-on-empty-changeset"]
    command += ["--parameter-overrides", *(f"{key}={value}" for key, value in parameters.items())]
    try:
        aws.text("cloudformation", *command)
    except AwsFailure as failure:
        # The CLI gives up when a poll fails or after an hour, and its retry finds the first attempt under way.
        stack = describe(aws, name)
        was_under_way = (stack and stack.is_busy) or "_IN_PROGRESS state" in str(failure)
        stack = idle(aws, name)
        if not (was_under_way and stack and stack.status in {"CREATE_COMPLETE", "UPDATE_COMPLETE"}):
            raise Failure("\n  ".join([str(failure), *reasons(aws, name)])) from failure
        aws.text("cloudformation", *command)  # That operation may have been somebody else's.
    return required(aws, name)


def reasons(aws: Aws, name: str) -> list[str]:
    """The failures of the latest operation, with the logs of failed first boots."""
    stack = f"{aws.venue}-{name}"
    found: list[str] = []
    try:
        command = ["cloudformation", "describe-stack-events", "--stack-name", stack, "--max-items", "300"]
        for event in (aws.json_unless("does not exist", *command) or {}).get("StackEvents", []):
            reason = event.get("ResourceStatusReason", "")
            if event["LogicalResourceId"] == stack and reason == "User Initiated":
                break
            if event["ResourceStatus"].endswith("_FAILED") and "cancelled" not in reason:
                lines = [f"{event['LogicalResourceId']}: {reason}"]
                if "No export named" in reason:
                    lines.append("fix: deploy the stacks before this one, in the order of docs/aws.md")
                found = lines + found
            if signal := re.search(r"FAILURE signal with UniqueId (i-\w+)", reason):
                folder = f"{name}/boot-logs" if name in LABS else "boot-logs"
                log = aws.read_object(f"{folder}/{signal[1]}.log") or "the host has not uploaded its log"
                found += [f"  {signal[1]}: {line}" for line in log.splitlines()[-25:]]
    except AwsFailure as failure:
        found.append(f"the reasons are unknown: {failure}")
    return list(dict.fromkeys(found))
