"""A venue with `--transport xdp` and its client, in two temporary network namespaces joined by veth."""

import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from .bench import Bench, Result
from .processes import Command, fail, run, spawn

VENUE_ADDRESS = "10.79.0.1"
CLIENT_ADDRESS = "10.79.0.2"
SESSION_PREFIX = "SESSION"
DEMO_ACCOUNTS = 8
DEMO_SESSIONS = 64


@dataclass(frozen=True)
class Network:
    bench: Bench
    venue_namespace: str
    client_namespace: str
    configuration: Path

    def load(self, options: Command) -> Result:
        """One run of the load generator against a new venue."""
        with TemporaryDirectory(dir=self.bench.scratch) as directory:
            serve: Command = [self.bench.portcullis, "serve", self.configuration, "--data", f"{directory}/data"]
            serve = [*inside(self.venue_namespace), *serve, "--durability", "process", "--transport", "xdp"]
            with spawn("the venue with xdp", serve) as venue:
                venue.wait_until_ready()
                target = ["--connect", f"{VENUE_ADDRESS}:9001", "--prefix", SESSION_PREFIX, "--pid", str(venue.pid)]
                return self.bench.load([*target, *options], prefix=inside(self.client_namespace))


def inside(namespace: str) -> Command:
    return ["ip", "netns", "exec", namespace]


def obstacle() -> str | None:
    """Why xdp cannot be measured here, if there is a reason."""
    if os.geteuid() != 0:
        return "network namespaces and XDP need root"
    for program, package in (("ip", "iproute2"), ("ethtool", "ethtool")):
        if shutil.which(program) is None:
            return f"the package {package} is not installed"
    probe = subprocess.run(["unshare", "--net", "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        return f"root may not create network namespaces here ({probe.stderr.strip()})"
    return None


@contextmanager
def network(bench: Bench, sessions: int) -> Iterator[Network]:
    venue, client = (f"portcullis-{role}-{os.getpid()}" for role in ("venue", "client"))
    file = bench.scratch / "xdp.toml"
    file.write_text(configuration(bench, sessions), encoding="utf-8")
    with ExitStack() as stack:
        for namespace in (venue, client):
            run(["ip", "netns", "add", namespace])
            stack.callback(run, ["ip", "netns", "del", namespace])
        run(["ip", "link", "add", "v0", "netns", venue, "type", "veth", "peer", "v0", "netns", client])
        # With checksum offload, veth leaves checksums incomplete, and the venue would drop every segment.
        run([*inside(client), "ethtool", "-K", "v0", "tx", "off"])
        for namespace, address in ((venue, VENUE_ADDRESS), (client, CLIENT_ADDRESS)):
            run(["ip", "-n", namespace, "addr", "add", f"{address}/24", "dev", "v0"])
            for link in ("lo", "v0"):
                run(["ip", "-n", namespace, "link", "set", link, "up"])
        yield Network(bench, venue, client, file)


def configuration(bench: Bench, sessions: int) -> str:
    """The demo configuration with the changes of `load --start` (perf/src/client/venue.rs)."""
    text = run([bench.portcullis, "serve", "--print-config"])
    # Pattern, replacement, and how many matches to replace (0: all).
    for pattern, replacement, count in (
        (r"127\.0\.0\.1:(900[12])", rf"{VENUE_ADDRESS}:\1", 0),
        (r"^connections_max = \d+", f"connections_max = {DEMO_SESSIONS + sessions}", 1),
        (r"^sessions_max = \d+", f"sessions_max = {DEMO_SESSIONS + sessions}", 1),
        (r"^(rate_soft|rate_hard) = \d+", r"\1 = 100000000", 0),
        (r"^history_mib = \d+", "history_mib = 256", 1),
    ):
        text, found = re.subn(pattern, replacement, text, count=count, flags=re.MULTILINE)
        if not found:
            fail(f"nothing in the demo configuration matches {pattern}", f"adapt `configuration` in {__file__}")
    for index in range(sessions):
        name, account = f"{SESSION_PREFIX}{index + 1}", index % DEMO_ACCOUNTS + 1
        password_hash = run([bench.portcullis, "hash-password"], stdin=name.lower()).strip()
        text += f'\n[[session]]\ncomp_id = "{name}"\naccount = "CLIENT{account}"\nfirm = {account}\n'
        text += f'password_hash = "{password_hash}"\n'
    return text
