"""Reconciles partitions that began with the second region's copies: steps 2 to 4 of "After a restore" in outages.md.

A new link epoch halts the venue, so a repeated command must not begin another. An object in the files bucket therefore
records that one is due, and then its number. This module never reopens the venue: the operator does.
A venue with one partition needs no epoch, and its operator is only told how to reopen it.
"""

import json

from .cli import Aws, say
from .hosts import OPERATE, Cluster, Host

KEY = "link-epoch.json"
RECONCILE_TIMEOUT_S = 600
OPERATE_AS_TEXT = " ".join(word for word in OPERATE if word != "--json")


def request(aws: Aws) -> None:
    aws.write_object(KEY, json.dumps(None))


def begin_if_requested(aws: Aws, count: int) -> None:
    if (text := aws.read_object(KEY)) is None:
        return
    first = Cluster(aws)
    leader = first.leading()
    # If not, the operator has completed the restore after an interrupted command.
    is_halted = "operator" in recovery_causes(leader)
    if count > 1 and (is_halted or first.link_problem(count)):
        if (epoch := json.loads(text)) is None:
            epoch = 1 + max(epoch_of(Cluster(aws, number).leading()) for number in range(1, count + 1))
            aws.write_object(KEY, json.dumps(epoch))
        reconcile(leader, epoch)
        explain_reopening(leader, "After a restore")
    elif is_halted:
        explain_reopening(leader, "Lost commands")
    aws.text("s3", "rm", "--only-show-errors", f"s3://{aws.bucket}/{KEY}")


def reconcile(leader: Host, epoch: int) -> None:
    if epoch_of(leader) < epoch:
        leader.run([*OPERATE, "set", "venue", f"link_epoch={epoch}"])

    def problem() -> str:
        return "a partition has not linked" if "restore" in recovery_causes(leader) else ""

    leader.aws.wait("the partitions have reconciled their funds", problem, RECONCILE_TIMEOUT_S)
    say(f"link epoch {epoch} has reconciled the partitions. Keep this list:")
    # As text: Systems Manager cuts a long output, and JSON would then be unreadable.
    say(leader.run(["sh", "-c", f"{OPERATE_AS_TEXT} reopen --dry-run 2>&1"]).rstrip())


def explain_reopening(leader: Host, section: str) -> None:
    say(f"the venue is halted. Reconcile it as in docs/outages.md, {section}, and then reopen it:")
    say(f"  aws ssm start-session --region {leader.aws.region} --target {leader.instance}")
    say(f"  sudo {OPERATE_AS_TEXT} reopen")


def epoch_of(host: Host) -> int:
    return int(json.loads(host.run([*OPERATE, "get", "venue"]))["data"].get("link_epoch", 1))


def recovery_causes(host: Host) -> list[str]:
    return str(json.loads(host.run([*OPERATE, "status"]))["rows"][0]["recovery"]).split(",")
