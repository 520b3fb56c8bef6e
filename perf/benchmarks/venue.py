"""A running venue of one or more hosts on this machine: its start, its ports, its journal and its background work.

`Venue.start` takes its configurations from demo.py, accounts.py or fan_out/venue.py. `Venue.running` takes those of
`portcullis-perf load --start`, which would itself start a venue for each round, and scrape its metrics.
"""

import json
import time
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from scripts.rig import venue as rig
from scripts.rig.cluster import count_voters
from scripts.rig.configuration import as_toml
from scripts.rig.ports import free_ports
from scripts.rig.programs import Command

from . import xdp
from .bench import Bench, Cores, shows_only_saturation
from .hosts import config
from .processes import LOG_NAME, WAIT_TIMEOUT_S, Servers, cpu_ns_by_thread, fail, run, spawn, wait_for, warn

# Of the first host, and of its data directory.
NAME = "venue"
SHADOW_THREAD = "shadow engine"
# The threads that can lag behind the log. They have caught up once they want less than IDLE_SHARE_MAX of a core.
BACKGROUND_THREADS = (SHADOW_THREAD, "feed", "market-data", "snapshots")
IDLE_SHARE_MAX = 0.2
IDLE_INTERVAL_S = 0.02
IDLE_TIMEOUT_S = 10
# Otherwise a venue would take its suspension for an outage, or for a stalled device.
SUSPENSION_SETTINGS = ["venue.outage_ms=86400000", "host.stall_ms=60000"]
# The shortest load after which the generator has written its configuration.
TRIAL_LOAD = "--rate 1000 --warmup 0.05 --seconds 0.05 --json".split()
POLL_INTERVAL_S = 0.01


@dataclass(frozen=True)
class Setup:
    # The generator's options that determine the sessions and instruments.
    flow: Command
    # KEY=VALUE, for the configuration.
    settings: Sequence[str] = ()
    # None: no thread is pinned.
    cores: Cores | None = None
    durability: str = "process"
    placement: str = "auto"
    transport: str = "auto"
    hosts: int = 1
    protocol: str = "fix"
    network: xdp.Network = xdp.LOOPBACK

    @property
    def serve_options(self) -> list[str]:
        placement = "fused" if self.cores else self.placement
        return ["--placement", placement, "--transport", self.transport, "--durability", self.durability]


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

    @classmethod
    @contextmanager
    def running(cls, bench: Bench, setup: Setup) -> Iterator["Venue"]:
        """For all rounds of a comparison. It tolerates being suspended, and has its data in the scratch directory."""
        configurations = generated_configurations(bench, setup)
        leader = configurations[0]
        # AF_XDP needs fixed ports, and both on one address.
        fix_port, sbe_port, market_data_port = free_ports(3)
        leader["fix"]["listen"] = f"{setup.network.address}:{fix_port}"
        leader["sbe"]["listen"] = f"{setup.network.address}:{sbe_port}"
        leader["fix_market_data"]["listen"] = f"{xdp.LOOPBACK.address}:{market_data_port}"
        prefix = [*setup.network.server_prefix, *taskset(bench, setup.cores)]
        with Servers(bench.scratch) as servers:
            texts = map(as_toml, configurations)
            venue = cls.start(servers, bench.portcullis, *texts, options=setup.serve_options, prefix=prefix)
            target = ["--connect", leader[setup.protocol]["listen"], "--protocol", setup.protocol]
            target += ["--prefix", config.SESSION, "--pid", str(venue.process.pid)]
            yield replace(venue, target=target, subscriber=["--market-data", leader["fix_market_data"]["listen"]])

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


def generated_configurations(bench: Bench, setup: Setup) -> list[config.Table]:
    """The file of each host, as `load --start` writes it. Its passwords are cheap to check: every round logs on."""
    settings = [word for setting in [*SUSPENSION_SETTINGS, *setup.settings] for word in ("--set", setting)]
    pinning = setup.cores.options if setup.cores else []
    shape = ["--hosts", str(setup.hosts), "--protocol", setup.protocol]
    options = [*bench.new_venue(setup.durability), *shape, *setup.flow, *pinning, *settings]
    texts: list[str] = []
    with spawn("the generator", [*bench.taskset, bench.perf, "load", *options, *TRIAL_LOAD]) as generator:
        directory = bench.scratch / f"portcullis-perf-{generator.pid}"
        # The generator starts a smaller venue first, and removes all files at its end.
        while generator.process.poll() is None:
            with suppress(FileNotFoundError):
                texts = [(directory / f"host{number + 1}.toml").read_text() for number in range(setup.hosts)]
            time.sleep(POLL_INTERVAL_S)
        output, _ = generator.process.communicate()
    if not texts or (generator.process.returncode and not shows_only_saturation(output)):
        fail(f"the generator could not start {bench.portcullis.resolve()}", "see its messages above")
    return [tomllib.loads(text) for text in texts]


def taskset(bench: Bench, cores: Cores | None) -> Command:
    """A pinned venue reserves a core for its hot thread. Its other threads share the client's only if they must."""
    if cores is None:
        return bench.taskset
    remaining = set(bench.allowed_cores) - {cores.client, cores.server}
    allowed = {cores.server, *(remaining or {cores.client})}
    return ["taskset", "-c", ",".join(map(str, allowed))]
