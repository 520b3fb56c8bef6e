"""Reconciles partitions that began with the second region's copies: steps 2 to 4 of "After a restore" in outages.md.

A new link epoch halts the venue, so a repeated command must not begin another. An object in the files bucket therefore
records that one is due, and then its number. This module never reopens the venue: the operator does.
"""

import json

from .cli import Aws, say
from .hosts import OPERATE, Cluster, Host

KEY = "link-epoch.json"
RECONCILE_TIMEOUT_S = 600


def request(aws: Aws) -> None:
    aws.write_object(KEY, json.dumps(None))


def begin_if_requested(aws: Aws, count: int) -> None:
    if (text := aws.read_object(KEY)) is None:
        return
    first = Cluster(aws)
    leader = first.leading()
    # Otherwise the operator has completed the restore after an interrupted command.
    if "operator" in recovery_causes(leader) or first.link_problem(count):
        if (epoch := json.loads(text)) is None:
            epoch = 1 + max(epoch_of(Cluster(aws, number).leading()) for number in range(1, count + 1))
            aws.write_object(KEY, json.dumps(epoch))
        reconcile(leader, epoch)
    aws.text("s3", "rm", "--only-show-errors", f"s3://{aws.bucket}/{KEY}")


def reconcile(leader: Host, epoch: int) -> None:
    if epoch_of(leader) < epoch:
        leader.run([*OPERATE, "set", "venue", f"link_epoch={epoch}"])

    def problem() -> str:
        return "a partition has not linked" if "restore" in recovery_causes(leader) else ""

    leader.aws.wait("the partitions have reconciled their funds", problem, RECONCILE_TIMEOUT_S)
    say(f"link epoch {epoch} has reconciled the partitions. Keep this list:")
    # As text: Systems Manager cuts a long output, and JSON would then be unreadable.
    operate = " ".join(word for word in OPERATE if word != "--json")
    say(leader.run(["sh", "-c", f"{operate} reopen --dry-run 2>&1"]).rstrip())
    say("the venue is halted. Repeat the lost commands (docs/outages.md, After a restore), and then reopen it:")
    say(f"  aws ssm start-session --region {leader.aws.region} --target {leader.instance}")
    say(f"  sudo {operate} reopen")


def epoch_of(host: Host) -> int:
    return int(json.loads(host.run([*OPERATE, "get", "venue"]))["data"].get("link_epoch", 1))


def recovery_causes(host: Host) -> list[str]:
    return str(json.loads(host.run([*OPERATE, "status"]))["rows"][0]["recovery"]).split(",")
