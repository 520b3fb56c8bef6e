"""A running venue of one or more hosts on this machine: its start, its ports, its journal and its background work.

It writes no configuration. Those come from demo.py, running_venue.py, accounts.py and fan_out/venue.py.
"""

import json
import time
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from scripts.rig import venue as rig
from scripts.rig.cluster import count_voters
from scripts.rig.programs import Command

from .processes import LOG_NAME, WAIT_TIMEOUT_S, Servers, cpu_ns_by_thread, run, wait_for, warn

# Of the first host, and of its data directory.
NAME = "venue"
SHADOW_THREAD = "shadow engine"
# The threads that can lag behind the log. They have caught up once they want less than IDLE_SHARE_MAX of a core.
BACKGROUND_THREADS = (SHADOW_THREAD, "feed", "market-data", "snapshots")
IDLE_SHARE_MAX = 0.2
IDLE_INTERVAL_S = 0.02
IDLE_TIMEOUT_S = 10


@dataclass(frozen=True)
class Venue:
    # The first has founded the venue, and leads it until a fault.
    hosts: Sequence[rig.Venue]
    # What the first host has printed at its start.
    banner: Sequence[str]
    # The generator's options for order entry, and for a subscriber of FIX market data.
    target: Command = ()
    subscriber: Command = ()
    # Of the first host.
    configuration: Mapping[str, Any] = field(default_factory=dict)

    @classmethod
    def start(
        cls,
        servers: Servers,
        program: Path,
        *texts: str,
        options: Sequence[str] = (),
        prefix: Command = (),
        own_session: bool = False,
    ) -> "Venue":
        """Starts a host for each configuration, and waits until all vote. Continues the log in `NAME`, if any.

        `options` are those of `serve`. `prefix` precedes the command, and must keep its process id.
        """
        hosts: list[rig.Venue] = []
        for text in texts:
            # The other hosts have their own logs, so the banner is that of the first.
            name, log_name = (f"{NAME}{len(hosts) + 1}", None) if hosts else (NAME, LOG_NAME)
            host = rig.Venue(program, servers.directory, name, log_name=log_name, timeout_s=WAIT_TIMEOUT_S)
            servers.callback(host.stop)
            host.own_session = own_session
            host.file.write_text(text)
            host.command = [*prefix, program, "serve", host.file.name, "--data", name, *options]
            is_new = not (servers.directory / name).exists()
            host.start(*(["--first-host"] if is_new and not hosts else []))
            hosts.append(host)
        wait_for(lambda: "ready\n" in hosts[0].output(), *hosts)
        if len(hosts) > 1:
            wait_for(lambda: count_voters(hosts[0].operate("cluster")) == len(hosts), *hosts)
        banner = [line.strip() for line in hosts[0].output().splitlines()]
        return cls(hosts, banner, configuration=tomllib.loads(texts[0]))

    @property
    def process(self) -> rig.Venue:
        return self.hosts[0]

    @property
    def pids(self) -> list[int]:
        return [host.pid for host in self.hosts]

    @property
    def fix(self) -> int:
        return self.port("fix")

    @property
    def stream(self) -> int:
        return self.port("log_stream")

    @property
    def metrics(self) -> int:
        return self.port("host", "ready")

    def port(self, table: str, key: str = "listen") -> int:
        return int(self.configuration[table][key].rpartition(":")[2])

    def read_journal(self, *words: str) -> Any:
        """The output of `portcullis journal` for the first host."""
        return json.loads(run([self.process.program, "journal", *words, self.process.data, "--json"]))

    def last_command(self) -> int:
        return int(self.read_journal("replay")["seq"])

    def wait_until_idle(self) -> None:
        """Lets the background threads catch up, so that no work of one round falls into the next."""
        deadline = time.monotonic() + IDLE_TIMEOUT_S
        while time.monotonic() < deadline:
            before_ns = self.background_demand_ns()
            time.sleep(IDLE_INTERVAL_S)
            if self.background_demand_ns() - before_ns < IDLE_SHARE_MAX * IDLE_INTERVAL_S * 1e9:
                return
        warn(f"a venue is still busy {IDLE_TIMEOUT_S} s after its load; lower the rate")

    def catch_up_s(self) -> float:
        """Waits as `wait_until_idle`. Returns the CPU time that the leader's shadow engine has needed meanwhile."""
        before_ns = cpu_ns_by_thread(self.pids[0])[SHADOW_THREAD]
        self.wait_until_idle()
        return (cpu_ns_by_thread(self.pids[0])[SHADOW_THREAD] - before_ns) / 1e9

    def background_demand_ns(self) -> int:
        hosts = [cpu_ns_by_thread(pid, with_waiting=True) for pid in self.pids]
        return sum(threads.get(name, 0) for threads in hosts for name in BACKGROUND_THREADS)
