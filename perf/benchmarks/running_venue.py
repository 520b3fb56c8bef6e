"""A venue that runs through all rounds of a comparison, and is loaded with `portcullis-perf load --connect`.

`load --start` would start a venue for each round, and scrape its metrics. This venue has the same configuration, and
tolerates being suspended between its turns. Its data is in the scratch directory.
"""

import shutil
import time
import tomllib
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import mkdtemp

from scripts.rig.configuration import as_toml
from scripts.rig.ports import free_ports
from scripts.rig.programs import Command

from . import xdp
from .bench import Bench, Cores, shows_only_saturation
from .hosts import config
from .processes import Servers, fail, spawn
from .venue import Venue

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


def with_server(bench: Bench, server: Path) -> Bench:
    """The same generator with another server. A generator starts the server in its own directory."""
    programs = Path(mkdtemp(prefix="against-", dir=bench.scratch))
    shutil.copy(bench.perf, programs)
    (programs / "portcullis").symlink_to(server.resolve())
    return replace(bench, programs=programs)


@contextmanager
def running(bench: Bench, setup: Setup) -> Iterator[Venue]:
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
        venue = Venue.start(servers, bench.portcullis, *texts, options=setup.serve_options, prefix=prefix)
        target = ["--connect", leader[setup.protocol]["listen"], "--protocol", setup.protocol]
        target += ["--prefix", config.SESSION, "--pid", str(venue.process.pid)]
        yield replace(venue, target=target, subscriber=["--market-data", leader["fix_market_data"]["listen"]])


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
