"""Commands on hosts through Systems Manager, and the state of the cluster as its hosts report it."""

import json
import shlex
from dataclasses import dataclass
from typing import Any

from agent.partitions import PARTITIONS_MAX, prefix
from agent.system import START_TIMEOUT_S, Failure

from . import earlier, stacks
from .cli import POLL_S, Aws, AwsFailure, say

NAMES = ("a", "b", "c")
EVERY_NAME = {prefix(number) + name: (number, name) for number in range(1, PARTITIONS_MAX + 1) for name in NAMES}
"""What operators call a host, with its partition and its name in that cluster."""
AGENT = "/usr/local/sbin/portcullis-aws"
OPERATE = ["portcullis", "operate", "--data", "/var/lib/portcullis", "--json"]
DELIVERY_TIMEOUT_S = 60
CATCH_UP_TIMEOUT_S = 1800
SURVEYS_MAX = 3
"""An election or a burst of orders passes between them."""
BATCHES_BEHIND_MAX = 100
"""Under load a healthy follower always has some batches in flight."""


@dataclass
class Host:
    aws: Aws
    name: str
    instance: str

    def run(self, *commands: list[str], timeout_s: int = 120) -> str:
        """The output of commands that must all succeed, as root. A retry may send them twice."""
        script = " && ".join(map(shlex.join, commands))
        parameters = json.dumps({"commands": [script], "executionTimeout": [str(timeout_s)]})
        send = ["ssm", "send-command", "--instance-ids", self.instance, "--document-name", "AWS-RunShellScript"]
        send += ["--timeout-seconds", str(DELIVERY_TIMEOUT_S), "--parameters", parameters]
        if (sent := self.aws.json_unless("InvalidInstanceId", *send)) is None:
            raise Failure(f"{self.name} ({self.instance}) is not connected to Systems Manager")
        get = ["ssm", "get-command-invocation", "--instance-id", self.instance]
        get += ["--command-id", sent["Command"]["CommandId"]]
        result: dict[str, str] = {}

        def problem() -> str:
            result.update(self.aws.json_unless("InvocationDoesNotExist", *get) or {"Status": "Pending"})
            return result["Status"] if result["Status"] in ("Pending", "InProgress", "Delayed") else ""

        self.aws.sleep(1)
        self.aws.wait(f"{self.name} has run {script}", problem, DELIVERY_TIMEOUT_S + timeout_s + 4 * POLL_S)
        if result["Status"] != "Success":
            output = (result["StandardOutputContent"] + result["StandardErrorContent"]).strip()
            raise Failure(f"{self.name}: {output or result['StatusDetails']}")
        return result["StandardOutputContent"]

    def ask(self, *words: str, timeout_s: int = 120) -> Any:
        """The response of `portcullis-aws`."""
        return json.loads(self.run([AGENT, *words], timeout_s=timeout_s))


def of_group(aws: Aws, stack: str, name: str) -> Host:
    """The host of an Auto Scaling group of one."""
    command = ["describe-auto-scaling-groups", "--auto-scaling-group-names", stacks.resource(aws, stack, name)]
    instances = aws.json("autoscaling", *command)["AutoScalingGroups"][0]["Instances"]
    serving = [one["InstanceId"] for one in instances if one["LifecycleState"] == "InService"]
    if len(serving) != 1:
        raise Failure(f"{name.lower()}: {len(serving)} hosts are in service")
    return Host(aws, name.lower(), serving[0])


def package(manifest: dict[str, Any]) -> str | None:
    return str(manifest["files"]["portcullis.deb"]) if manifest else None


def release_of(host: Host) -> dict[str, Any]:
    try:
        return dict(host.ask("release"))
    except AwsFailure:
        raise
    except Failure as failure:
        fix = f"deploy replace {host.name}" if host.name in EVERY_NAME else "deploy its stack"
        raise Failure(f"{failure}\n  fix: if the host is lost: {fix}. If it has no agent: {earlier.FIX}") from failure


def install(host: Host) -> None:
    say(f"{host.name}: upgrading")
    source = f"s3://{host.aws.bucket}/hosts/portcullis-aws"
    fetch = ["aws", "s3", "cp", "--only-show-errors", "--region", host.aws.region, source, f"{AGENT}.new"]
    steps = [fetch, ["chmod", "755", f"{AGENT}.new"], ["mv", f"{AGENT}.new", AGENT], [AGENT, "upgrade"]]
    host.run(*steps, timeout_s=2 * START_TIMEOUT_S)


class Cluster:
    """The hosts of one partition, by their names in its cluster. Messages put its prefix in front of those."""

    def __init__(self, aws: Aws, partition: int = 1) -> None:
        self.aws, self.stack, self.prefix = aws, stacks.of_partition(partition), prefix(partition)
        self.hosts = {
            name: Host(aws, self.prefix + name, stacks.resource(aws, self.stack, f"Host{name.upper()}"))
            for name in NAMES
        }
        self.leader: str | None = None
        self.silent: list[str] = []
        """Both as of the last survey. A silent host, or its service, has not answered."""

    def survey(self) -> dict[str, str]:
        """What is wrong with each host that is not a fit, current voter.

        A host must answer itself, and the leader must confirm it: in an idle cluster a dead host need not lag.
        """
        views, problems = {}, {}
        for name, host in self.hosts.items():
            try:
                views[name] = json.loads(host.run([*OPERATE, "cluster"]))["cluster"]
            except AwsFailure:
                raise
            except Failure as failure:
                problems[name] = str(failure)
        self.silent = list(problems)
        newest = max(views.values(), key=lambda view: view["term"], default={"leader": None})
        self.leader = newest["leader"]
        members = {one["name"]: one for one in views.get(self.leader or "", newest).get("hosts", [])}
        for name, view in views.items():
            member = members.get(name, {"part": "not a member"})
            if not self.leader or view["leader"] != self.leader:
                problems[name] = f"{self.prefix}{name} does not follow a leader"
            elif member["part"] != "voter":
                problems[name] = f"{self.prefix}{name} is {member['part']}"
            elif member["batchesBehind"] is None:
                problems[name] = f"{self.prefix}{name} is {member.get('state', 'not replicating')}"
            elif member["batchesBehind"] > BATCHES_BEHIND_MAX:
                problems[name] = f"{self.prefix}{name} is {member['batchesBehind']} batches behind"
            elif member.get("unfit"):
                problems[name] = f"{self.prefix}{name} is unfit to lead: {member['unfit']}"
        return problems

    def require_others(self, name: str) -> None:
        """Fails unless the exchange keeps its quorum without this host."""
        for _ in range(SURVEYS_MAX):
            if not (problems := [problem for other, problem in self.survey().items() if other != name]):
                return
            self.aws.sleep(POLL_S)
        raise Failure(f"host {self.prefix}{name} must stay: {'; '.join(problems)}\n  fix: {self.remedy(besides=name)}")

    def require_spare(self) -> dict[str, str]:
        """Fails unless at most one host has a problem. Returns that."""
        if len(problems := self.survey()) > 1:
            raise Failure(f"the cluster has no quorum to spare: {'; '.join(problems.values())}\n  fix: {self.remedy()}")
        return problems

    def leading(self) -> Host:
        self.survey()
        if not self.leader:
            raise Failure(f"{self.stack} has no leader\n  fix: {self.remedy()}")
        return self.hosts[self.leader]

    def link_problem(self, count: int) -> str:
        """Of partition 1, to which all others link. Empty if they do."""
        links = json.loads(self.leading().run([*OPERATE, "--partition", "1", "show", "links"]))["rows"]
        up = {link["partition"] for link in links if link["up"]}
        return "; ".join(f"partition {number} has no link" for number in range(2, count + 1) if number not in up)

    def remedy(self, besides: str = "") -> str:
        """For the problems of the last survey."""
        if down := [self.prefix + name for name in self.silent if name != besides]:
            return f"start portcullis on {' and '.join(down)}, or else: deploy replace {down[0]}"
        return "wait until the hosts are fit and current; `journalctl -u portcullis` on each has the reason"

    def is_down_without_quorum(self, name: str) -> bool:
        """Whether trading has stopped and this host does not answer, so that nothing is lost by terminating it.

        The load balancer must confirm it: hosts that Systems Manager cannot reach may still be trading.
        """
        group = ["--target-group-arn", stacks.resource(self.aws, self.stack, "FixTargets")]
        for _ in range(SURVEYS_MAX):
            self.survey()
            if self.leader or name not in self.silent:
                return False
            targets = self.aws.json("elbv2", "describe-target-health", *group)["TargetHealthDescriptions"]
            if any(one["TargetHealth"]["State"] == "healthy" for one in targets):
                return False
            self.aws.sleep(POLL_S)
        return True

    def wait_for(self, *names: str) -> None:
        def problem() -> str:
            return "; ".join(text for name, text in self.survey().items() if name in names)

        self.aws.wait("the hosts are current voters", problem, CATCH_UP_TIMEOUT_S)
        say(f"current voters: {', '.join(self.prefix + name for name in names)}; {self.prefix}{self.leader} leads")

    def release(self, name: str, successors: tuple[str, ...] = ()) -> None:
        """Makes sure that a host is needed neither for the quorum nor as the leader."""
        self.require_others(name)
        if self.leader == name:
            successor = next(other for other in (*successors, *NAMES) if other != name)
            say(f"{self.prefix}{name} hands over to {self.prefix}{successor}")
            self.hosts[successor].run([*OPERATE, "cluster", "hand-over", successor])
            self.aws.wait("another host leads", lambda: self.survey_without(name), 60)

    def survey_without(self, name: str) -> str:
        problems = [problem for other, problem in self.survey().items() if other != name]
        return f"{self.prefix}{name} still leads" if self.leader == name else "; ".join(problems)

    def upgrade(self, current: list[str], problems: dict[str, str]) -> None:
        """Installs the published release on all hosts but the `current` ones, and on the leader last."""
        done = list(current)
        while waiting := [name for name in NAMES if name not in done]:
            # A host that an earlier attempt has left broken is the only one that can be spared.
            name = min(waiting, key=lambda name: (name not in problems, name == self.leader))
            self.release(name, tuple(done))
            install(self.hosts[name])
            self.wait_for(*NAMES)
            done.append(name)
