"""The venues of the examples: a single server, a sandbox with a manual clock, and a cluster with two partitions.

Their configurations are the Guide's example market and the TOML templates in this directory.
"""

import json
import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from string import Template
from typing import Any

from scripts.rig.failure import Failure
from scripts.rig.process import Process
from scripts.rig.programs import Command, run

from .expect import TIMEOUT_S, wait_for

MARKET = Path(__file__).resolve().parents[3] / "docs/examples/guide-market.toml"
PASSWORD = "the password of the guide"
HOST_NUMBERS = {"a": 1, "b": 2, "c": 3, "d": 4}


@dataclass
class FeedAddresses:
    line: str = "239.255.42.1:9101"
    snapshot: str = "239.255.42.3:9103"
    replay_port: int = 9014


class Venue:
    """A single server, `a`."""

    templates = ["host.toml"]
    first_phase = "continuous"
    fix_ports = [9011]

    def __init__(self, program: Path, directory: Path, page_configuration: str) -> None:
        self.program = program
        self.directory = directory
        self.page_configuration = page_configuration
        self.environment = {"TMPDIR": str(directory), "HOME": str(directory), "PORTCULLIS_TEST_SLACK_S": "30"}
        self.processes: dict[str, Process] = {}
        self.feed = FeedAddresses()
        # The data directory of the host that gets the operator's commands.
        self.leader = "a"
        (directory / "desk.hash").write_text(self._run("hash-password", stdin=PASSWORD))
        self.settings = {
            # No day order may expire during the test, whenever it runs.
            "day_end": f"{datetime.now(UTC) + timedelta(hours=12):%H:%M}",
        }

    def start(self) -> None:
        self.start_host("a")
        self.processes["a"].await_pattern(r"\bready\b")

    def stop(self) -> None:
        for process in self.processes.values():
            process.stop()

    def start_host(self, host: str, *options: str) -> None:
        self._spawn(host, "serve", self._write_configuration(host), *options)

    def kill_host(self, host: str) -> None:
        self.processes.pop(host).stop()

    def advance_clock(self, time: str) -> None:
        raise Failure(f"only a sandbox can move its clock to {time}")

    def operate(self, *arguments: str) -> str:
        return self._run("operate", "--data", self.leader, *arguments)

    def listen(self, *arguments: str) -> str:
        return self._run("listen", *arguments)

    def show(self, table: str, *options: str) -> list[dict[str, Any]]:
        return list(json.loads(self.operate("--json", *options, "show", table))["rows"])

    def is_connected(self, comp_id: str) -> bool:
        return any(row["session"] == comp_id and row["connected"] for row in self.show("sessions", "--partition=1"))

    def log_tails(self) -> str:
        return "\n".join(f"-- {host}.log\n{process.log_tail()}" for host, process in self.processes.items())

    def _write_configuration(self, host: str) -> str:
        template = Template("".join(Path(__file__).with_name(name).read_text() for name in self.templates))
        text = template.substitute(self.settings, host=host, number=HOST_NUMBERS[host])
        file = self.directory / f"{host}.toml"
        market = MARKET.read_text().replace('"continuous"', f'"{self.first_phase}"')
        file.write_text(market + text + self.page_configuration)
        return file.name

    def _spawn(self, host: str, *arguments: str) -> None:
        process = Process(self.directory, host, environment=self.environment, timeout_s=TIMEOUT_S)
        process.command = [self.program, *arguments]
        process.start()
        self.processes[host] = process

    def _run(self, *arguments: str, stdin: str = "") -> str:
        command: Command = [self.program, *arguments]
        return run(*command, stdin=stdin, directory=self.directory, environment=self.environment, timeout_s=TIMEOUT_S)


class Sandbox(Venue):
    """The real gateway and engine, with a clock that the page moves."""

    templates = []
    first_phase = "closed"

    def start(self) -> None:
        options = ["--no-market", "--clock=manual", "--start=2026-01-05T07:00:00Z", "--port=9011"]
        self._spawn("a", "sandbox", *options, "--apply", self._write_configuration("a"))
        addresses = json.loads(self.processes["a"].await_pattern(r"^\{.*\}\n")[0])
        self.leader = addresses["data"]
        self.control = addresses["control"]
        self.feed = FeedAddresses(addresses["feed"]["a"], addresses["feed"]["snapshot"])

    def advance_clock(self, time: str) -> None:
        self._run("sandbox", "--control", self.control, "advance", time)


class Cluster(Venue):
    """Partition 1 on hosts `a`, `b` and `c`, and partition 2 on host `d`."""

    templates = [*Venue.templates, "cluster.toml"]
    fix_ports = [9011, 9021, 9031]

    def start(self) -> None:
        self.start_host("a", "--first-host")
        self.start_host("b")
        self.start_host("c")
        self.start_host("d", "--first-host")
        wait_for("the cluster and the link", self._has_settled)

    def start_host(self, host: str, *options: str) -> None:
        # The file of host d must describe a valid partition 1 too.
        self.settings["first_partition_host"] = "a" if host == "d" else host
        super().start_host(host, "--only=2" if host == "d" else "--only=1", *options)

    def kill_host(self, host: str) -> None:
        super().kill_host(host)
        wait_for(f"the venue to go on without host {host}", self._has_settled)

    def _has_settled(self) -> bool:
        """Partition 1 has a leader and current voters, and partition 2 either trades or is known to be down."""
        for process in self.processes.values():
            process.require_no_exit()
        voters = [host for host in self.processes if host != "d"]
        try:
            members = self._run("operate", "--data", voters[0], "cluster")
            leader = re.match(r"(\w) leads", members)
            if not leader or sorted(re.findall(r"(\w) +voter .* current", members)) != sorted(voters):
                return False
            self.leader = leader[1]
            is_linked = any(row["up"] for row in self.show("links", "--partition=1"))
            if "d" not in self.processes:
                return not is_linked
            phases = [row["phase"].lower() for row in self.show("instruments")]
            return is_linked and phases == ["continuous", "continuous"]
        except Failure:
            return False  # A host rejects commands while it starts, and during an election.
