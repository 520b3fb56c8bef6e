"""`deploy promote` moves three partitions of real programs to the second region, from copies of different ages.

    promoted.py DIRECTORY    with portcullis; needs root and nftables

The copy of partition 2 ends first, then that of 1, then that of 3. Funds move both ways in between, so in each
direction one move loses its sender's half and another its receiver's. The hosts are those of `linked.py`.
"""

import contextlib
import json
import re
import sys
import time
from collections import Counter
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock

import linked
from agent import exchange, follower, partitions, system
from agent.configuration import DATA
from cloud import Cloud, Instance
from deployer.cli import Aws
from deployer.main import main as run_deploy
from deployer.verify import Verification
from machines import firewall, run, wait
from templates import Template

FIRST, SECOND = linked.REGION, "eu-west-1"
PARTITIONS = (1, 2, 3)
ACCOUNTS = "ABCD"


class Regions(linked.Processes):
    """Adds the follower's host. The agent's functions run in this process, with stand-ins for systemd and S3."""

    def update(self, stack: str, region: str, template: Template) -> None:
        for one in self.cloud.instances.values():
            if stack.startswith("core") and (one.stack, one.region) == (stack, region):
                rules = template.resources("AWS::EC2::SecurityGroup")["Hosts"]["SecurityGroupIngress"]
                run(*self.inside[one.id], "nft", "-f", "-", input=firewall(rules))

    def terminate(self, instance: Instance) -> None:
        self.processes[instance.id].kill()
        self.processes[instance.id].wait()

    def launch(self, instances: list[Instance], template: Template) -> list[Instance]:
        if instances[0].stack != "second-region":
            return super().launch(instances, template)
        self.standby = instances[0]
        self.inside[self.standby.id] = self.network.inside(self.network.add("follower", "10.41.48.21"))
        with self.follower_agent():
            follower.name_copies()
            follower.start()
        return []

    @contextlib.contextmanager
    def follower_agent(self) -> Iterator[None]:
        known = self.standby.settings | {"DATA": str(self.work / "copies")}

        def upload(*words: Any) -> None:
            bucket, key = words[-1].removeprefix("s3://").split("/")
            self.cloud.buckets[bucket][key] = words[-2].read_bytes()

        with mock.patch.multiple(follower, settings=lambda: known, aws=upload, run=self.run_for_follower):
            yield

    def run_for_follower(self, *words: str | Path) -> str:
        if words[0] not in ("systemctl", "chown"):
            return system.run(*words)
        for partition in PARTITIONS:
            unit = follower.unit(partition)
            if unit in words and words[1] == "stop":
                self.processes[unit].terminate()
                self.processes[unit].wait()
            elif unit in words:
                (command,) = re.findall("ExecStart=/usr/bin/(.*)", follower.unit_text(partition))
                command = command.replace("%d/key_log", f"{self.work}/key_log-read")
                self.spawn(unit, [*self.inside[self.standby.id], *command.split()])
        return ""

    def found(self, instance: Instance) -> str:
        files, partition = self.cloud.buckets[instance.settings["FILES"]], self.place(instance).partition
        founding = json.loads(files[partitions.founding_key(partition)])
        if founding == "from-copy":
            data = self.work / instance.id / "data"
            data.mkdir(parents=True)
            with mock.patch.object(exchange, "download", lambda key, to: to.write_bytes(files[key])):
                exchange.unpack_copy(data, partition)
        return exchange.founding_options(founding)

    def shell(self, instance: Instance, script: str) -> tuple[int, str, str]:
        if instance.stack != "second-region":
            return super().shell(instance, script)
        _, command, *numbers = script.split()
        with self.follower_agent():
            for partition in PARTITIONS:  # As with Restart=always.
                if self.processes[follower.unit(partition)].poll() == 1:
                    self.run_for_follower("systemctl", "start", follower.unit(partition))
            return 0, json.dumps(getattr(follower, command)(*map(int, numbers))), ""


class Drill:
    def __init__(self, machines: Regions) -> None:
        self.machines, self.cloud, self.start = machines, Cloud(machines), time.monotonic()
        self.copied = set(PARTITIONS)
        self.survives: dict[str, bool] = {}
        """By the reference of each ledger entry."""
        self.ids: set[str] = set()

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.start:3.0f} s {text}", flush=True)

    def aws(self, region: str) -> Aws:
        return Aws("portcullis", region, self.cloud.execute, lambda seconds: time.sleep(0.5 if seconds > 1 else 0))

    def deploy(self, *words: str, region: str = FIRST) -> None:
        self.say(f"$ deploy {' '.join(words)}")
        assert run_deploy(list(words), self.aws(region)) == 0

    def ask(self, command: str, partition: int = 1) -> Any:
        leader = self.machines.leader("core" if partition == 1 else f"core-{partition}")
        _, output, error = self.machines.shell(leader, f"portcullis operate --data {DATA} --json {command}")
        assert output, error
        return json.loads(output)

    def operate(self, command: str, partition: int = 1) -> Any:
        response = self.ask(command, partition)
        assert response["ok"], (command, response)
        return response

    def book(self, partition: int, entry: str) -> None:
        reference = f"entry-{len(self.survives)}"
        self.operate(f"--partition {partition} ledger {entry} reference={reference}")
        self.survives[reference] = partition in self.copied

    def balance(self, account: str, partition: int | str) -> Decimal:
        rows = self.operate(f"--partition {partition} show balances 1/{account}")["rows"]
        return sum((Decimal(row["balance"]) for row in rows), Decimal())

    def move(self, amount: int, account: str, source: int, target: int) -> None:
        expected = self.balance(account, target) + amount
        ends = f"from=1/{account} to=1/{account} from_partition={source} to_partition={target}"
        self.operate(f"ledger transfer {amount} USD {ends} reference=move-{time.monotonic_ns()}")
        wait("the funds arrive", lambda: self.balance(account, target) == expected, 30)

    def trade_everywhere(self) -> None:
        leader = self.machines.leader("core")
        client = f"{sys.executable} -S {Path(__file__).with_name('trade_ids.py')} {self.machines.place(leader).address}"
        for partition in PARTITIONS:
            code, output, error = self.machines.shell(leader, f"{client} {partition}")
            assert code == 0, error
            ids = set(json.loads(output))
            assert len(ids) == 7 and not ids & self.ids, f"of {ids}, these are repeated: {ids & self.ids}"
            self.ids |= ids

    def end_copy(self, partition: int) -> None:
        """The copy has everything until now, and gets nothing more."""
        sequence = self.operate("cluster", partition)["cluster"]["sequence"]
        with self.machines.follower_agent():
            wait("the copy is current", lambda: follower.position(partition) >= sequence, 60)
            self.machines.run_for_follower("systemctl", "stop", follower.unit(partition))
        self.copied.remove(partition)
        self.say(f"the copy of partition {partition} ends")

    def problems(self) -> list[dict[str, Any]]:
        return [one for one in self.ask("status")["current_problems"] if one["severity"] != "advice"]

    def await_no_problems(self) -> None:
        with contextlib.suppress(TimeoutError):
            wait("no problem is left", lambda: not self.problems(), 30, 1)
        assert not (problems := self.problems()), problems

    def create(self, venue: Path) -> None:
        venue.write_text(linked.small_venue() + "[[partition]]\nnumber = 2\n[[partition]]\nnumber = 3\n")
        self.deploy("files", str(venue))
        self.deploy("network")
        self.deploy("core", "Zones=three")
        self.deploy("standby", SECOND)
        verification = Verification(self.aws(FIRST))
        for check in (verification.trade, verification.routed_trade, verification.second_region):
            self.say(check())

    def lose_the_first_region(self) -> None:
        for account in ACCOUNTS:
            self.operate(f"create account 1/{account}")
        self.book(1, "deposit 1000 USD to=1/A")
        self.move(300, "A", 1, 2)
        self.move(300, "A", 1, 3)
        self.book(2, "transfer 7 USD from=1/A to=1/B")

        # C withdraws a deposit that partition 2 loses.
        self.end_copy(2)
        self.move(110, "A", 1, 2)
        self.book(2, "transfer 13 USD from=1/A to=1/B")
        self.book(2, "deposit 50 USD to=1/C")
        self.move(50, "C", 2, 1)
        self.book(1, "withdrawal 40 USD from=1/C")

        # D passes on a deposit that partition 1 loses.
        self.end_copy(1)
        self.move(170, "A", 3, 1)
        self.book(1, "transfer 19 USD from=1/A to=1/B")
        self.book(1, "deposit 200 USD to=1/D")
        self.move(200, "D", 1, 3)
        self.book(3, "transfer 150 USD from=1/D to=1/B")

        self.end_copy(3)
        self.book(3, "withdrawal 23 USD from=1/B")
        self.trade_everywhere()
        self.dismiss_the_standby()
        for instance in self.cloud.instances.values():
            if instance.region == FIRST:
                self.cloud.terminate(instance)

    def dismiss_the_standby(self) -> None:
        """As after `deploy delete second-region`."""

        def is_reported() -> bool:
            found = {(one["kind"], one["subject"], one["partition"]) for one in self.problems()}
            return found >= {("StandbyIsDown", follower.NAME, partition) for partition in PARTITIONS}

        wait("each partition misses its standby", is_reported, 60, 1)
        for partition in PARTITIONS:
            self.operate(f"consumers remove {follower.NAME}", partition)
        self.await_no_problems()
        self.say("the standby is dismissed")

    def check_balances(self) -> None:
        booked: Counter[str] = Counter()
        for reference, survives in self.survives.items():
            response = self.ask(f"--partition all get ledger {reference}")
            assert response["result"] == ("Done" if survives else "NotFound"), (reference, response)
            if survives:
                entry = response["data"]["entry"]
                booked[entry.get("to", "")] += int(entry["amount"])
                booked[entry.get("from", "")] -= int(entry["amount"])
        expected = {account: booked[f"1/{account}"] for account in ACCOUNTS}
        found = {account: self.balance(account, "all") for account in ACCOUNTS}
        assert found == expected == {"A": 993, "B": 157, "C": -40, "D": -150}, (found, expected)
        self.say(f"{sum(self.survives.values())} of {len(self.survives)} entries survive; balances: {expected}")

    def promote(self) -> None:
        command = ("promote", "FirstRegionIsOff=yes", "Zones=three")
        self.deploy(*command, region=SECOND)
        for partition in PARTITIONS:
            assert "operator" in self.ask("status", partition)["rows"][0]["recovery"]
        self.check_balances()
        self.operate("reopen")
        self.deploy(*command, region=SECOND)  # A repeat must not halt the venue.
        assert self.operate("get venue")["data"]["link_epoch"] == 2
        self.trade_everywhere()
        self.check_balances()
        self.await_no_problems()
        self.say(f"none of {len(self.ids)} ids repeats, and no problem is left")


def live(work: Path, machines: Regions) -> None:
    drill = Drill(machines)
    drill.create(work / "venue.toml")
    drill.lose_the_first_region()
    drill.promote()


if __name__ == "__main__":
    linked.main(Regions, live)
