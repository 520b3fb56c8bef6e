"""The hosts of one run: their programs and tuning, the venue or the floor on them, and the load against it."""

import json
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from scripts.rig.programs import Command

from ..bench import ROOT, WARM_UP_S, Bench, Cores, Result
from ..processes import fail, warn
from . import config
from .host import POLL_S, START_TIMEOUT_S, Host, Program, ProgramFailure

# The only flow that the floor can serve to `load --connect`, which audits the trades of the market flow.
FLOOR_FLOW = "order-cancel"
REALISTIC_FLOW = "realistic"
# The venue verifies a password hash for each session.
LOGON_S_MAX = 0.2
HELPERS = (Path(__file__).with_name("clock.py"), Path(__file__).with_name("capture.py"))


class Refusal(ProgramFailure):
    """The venue does not start."""


def install(host: Host, programs: Path, *, is_installed: bool) -> None:
    for file in HELPERS:
        host.put(file.name, file.read_bytes())
    if is_installed:
        host.programs = programs
    else:
        for name in ("portcullis", "portcullis-perf"):
            host.put(name, (programs / name).read_bytes())
    host.facts["version"] = host.run("version", [host.programs / "portcullis", "--version"]).strip()


def choose_cores(client: Host, venues: Sequence[Host], given: Cores | None) -> Cores:
    """The defaults differ, because namespaces share their cores."""
    for host in (client, *venues):
        if len(host.cores) < 2:
            fail(f"{host.name} has one core", "use hosts with at least two")
    cores = given or Cores(client=client.cores[-2], server=venues[0].cores[-1])
    for host, core in [(client, cores.client), *((venue, cores.server) for venue in venues)]:
        if core not in host.cores:
            fail(f"{host.name} has no core {core}", f"give --cores one of {host.cores}")
    return cores


def core_list(cores: Sequence[int]) -> str:
    return ",".join(map(str, cores))


def tune(host: Host, cores: Sequence[int]) -> None:
    """Until the connection closes."""
    sudo = [] if host.facts["uid"] == 0 else ["sudo", "-n"]
    links = json.loads(host.run("ip", ["ip", "-json", "address"]))
    interface = next(link["ifname"] for link in links if any(at["local"] == host.address for at in link["addr_info"]))
    script, undo = host.put("tune-host", (ROOT / "scripts/tune-host").read_bytes()), host.directory / "tuning.json"
    command: Command = [*sudo, "python3", script, "--undo-file", undo]
    host.call("at_exit", ["sh", "-c", '[ ! -e "$0" ] || exec "$@"', undo, *command, "--undo"])
    output = host.run("tune-host", [*command, "--apply", "--interface", interface, "--cores", core_list(cores)])
    host.facts["tuning"] = output.splitlines()[-1].partition(";")[0]
    warn(f"tuned {host.name}: {host.facts['tuning']}")


@dataclass(frozen=True)
class Testbed:
    bench: Bench
    client: Host
    # The first founds the cluster, and runs the floor.
    venues: Sequence[Host]
    cores: Cores
    sessions: int
    durability: str
    configuration: config.Table
    flow: str = FLOOR_FLOW
    # Of the generator.
    threads: int = 1

    @property
    def leader(self) -> Host:
        return self.venues[0]

    @property
    def generator_cores(self) -> list[int]:
        """One for each thread: the client's hot core, and then those below it, wrapping around."""
        first = self.client.cores.index(self.cores.client)
        return [self.client.cores[first - offset] for offset in range(self.threads)]

    @property
    def spare_client_cores(self) -> list[int]:
        """If the generator has all cores, it shares the last of them."""
        return [core for core in self.client.cores if core not in self.generator_cores] or self.generator_cores[-1:]

    def check(self) -> None:
        """So that a wrong setting is not taken for a transport that a host refuses."""
        for host, file in zip(self.venues, self._files("auto", {}), strict=True):
            host.run("check", [host.programs / "portcullis", "check", host.put("venue.toml", file.encode())])
            is_in_memory = host.run("stat", ["stat", "-f", "-c", "%T", "."]).strip() in ("tmpfs", "ramfs")
            if self.durability == "disk" and is_in_memory:
                fail(f"{host.directory} on {host.name} is in memory", "set TMPDIR there to a disk")

    @contextmanager
    def floor(self) -> Iterator[Program]:
        command: Command = ["taskset", "-c", str(self.cores.server), self.leader.programs / "portcullis-perf"]
        options = ["answers", str(config.FIX_PORT), "--address", self.leader.address, "--spin"]
        with self.leader.start("the floor", [*command, *options]) as responder:
            responder.wait_for("ready\n")
            yield responder

    @contextmanager
    def venue(self, transport: str, feed: config.Table | None = None) -> Iterator[Program]:
        """With empty data. `feed`: keys of the leader's [feed]. Yields the leader."""
        with ExitStack() as stack:
            members = []
            for host, file in zip(self.venues, self._files(transport, feed or {}), strict=True):
                host.call("remove", "data")
                command: Command = [host.programs / "portcullis", "serve", host.put("venue.toml", file.encode())]
                founding = ["--first-host"] if host is self.leader else []
                members.append(stack.enter_context(host.start("portcullis", [*command, *founding])))
            try:
                members[0].wait_for("\nready\n")
                self._await_cluster(members)
            except ProgramFailure as failure:
                raise Refusal(failure) from failure
            yield members[0]
            for member in members:
                member.require_running()

    def load_command(self, rate: int, *, is_floor: bool = False) -> Command:
        """The same for every server, except that the floor has no metrics."""
        address = self.leader.address
        options = ["--connect", f"{address}:{config.FIX_PORT}", "--prefix", config.SESSION, "--mix", self.flow]
        options += ["--sessions", str(self.sessions), "--arrivals", "poisson", "--rate", str(rate)]
        options += ["--warmup", str(WARM_UP_S), "--seconds", str(self.bench.seconds), "--json"]
        options += [] if is_floor else ["--metrics", f"{address}:{config.METRICS_PORT}"]
        if self.flow == REALISTIC_FLOW:
            options += ["--funded", "--market-data", f"{address}:{config.MARKET_DATA_PORT}"]
        command: Command = [self.client.programs / "portcullis-perf", "load", *options]
        if self.threads > 1:
            return ["taskset", "-c", core_list(self.generator_cores), *command, "--threads", str(self.threads)]
        # The second core only tells the generator that it has the first to itself.
        return [*command, "--cores", f"{self.cores.client},{self.spare_client_cores[0]}"]

    def load(self, server: Program, rate: int, *, is_floor: bool = False) -> Result:
        command = self.load_command(rate, is_floor=is_floor)
        timeout_s = self.bench.seconds + START_TIMEOUT_S + self.sessions * LOGON_S_MAX
        before = server.usage()
        try:
            with self.client.start("the load", command) as load:
                result: Result = json.loads(load.load_output(timeout_s))
        except ProgramFailure:
            server.require_running(grace_s=5)  # Its exit would be the cause.
            raise
        used = {key: value - before[key] for key, value in server.usage().items()}
        result["steal_ms"] += used["steal_ms"]
        if is_floor:  # It spins, so its share of the core is the same during logons. floor.py checks that share.
            core_share = used["cpu_ns"] / used["elapsed_ns"]
            result["venue_cpu_ns_per_request"] = round(core_share * 1e9 / max(result["answered_per_s"], 1))
        return result

    def _files(self, transport: str, feed: config.Table) -> list[str]:
        keys = {"transport": transport, "durability": self.durability, "gateway_core": self.cores.server}
        changes = [{"host": keys, "feed": feed if host is self.leader else {}} for host in self.venues]
        if self.flow == REALISTIC_FLOW:
            for host, own in zip(self.venues, changes, strict=True):
                own["feed"] = {"replay": f"{host.address}:{config.REPLAY_PORT}", **own["feed"]}
                own["fix_market_data"] = {"listen": f"{host.address}:{config.MARKET_DATA_PORT}"}
        return config.of_members(self.configuration, [host.address for host in self.venues], changes)

    def _await_cluster(self, members: Sequence[Program]) -> None:
        """Until the first host leads and the others vote, so that every order waits for a second host."""
        command: Command = [self.leader.programs / "portcullis", "operate", "--data", "data", "--json", "cluster"]
        deadline = time.monotonic() + START_TIMEOUT_S
        while len(members) > 1:
            for member in members:
                member.require_running()
            view = json.loads(self.leader.run("operate", command))["cluster"]
            voters = [one for one in view["hosts"] if one["part"] == "voter" and one["unfit"] is None]
            current = [one for one in voters if one["state"] == "leader" or one["batchesBehind"] == 0]
            if view["leader"] == "host1" and len(current) == len(members):
                return
            if time.monotonic() > deadline:
                raise ProgramFailure(f"the cluster is not healthy after {START_TIMEOUT_S} s: {view}")
            time.sleep(5 * POLL_S)
