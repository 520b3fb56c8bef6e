"""Demo venues for tests. scripts/tools/test-python-client sets the environment."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TypeVar

from portcullis import Report, ReportKind, Session

S = TypeVar("S")

ROOT = Path(__file__).resolve().parents[4]
PROGRAM = os.environ["PORTCULLIS_PROGRAM"]
# Only a failing test waits this long.
TIMEOUT_S = 120
# The process ID chooses the loopback addresses and the multicast groups, as in test-examples.
NETWORK = f"{1 + os.getpid() // 256 % 64}.{os.getpid() % 256}"
GROUPS = [f"239.{NETWORK}.{line}:910{line}" for line in (1, 2, 3)]
ED25519_KEY = bytes(32)
ED25519_PUBLIC_KEY = "3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29"
HOST_NUMBERS = itertools.count(1)


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, f"timeout: {what}"
        time.sleep(0.05)


def run(*command: str | Path) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
    assert result.returncode == 0, f"{command}\n{result.stdout}{result.stderr}"
    return result.stdout


def next_report(session: Session) -> Report:
    report = session.poll(TIMEOUT_S)
    assert report, "timeout: a report"
    return report


def expect(session: Session, kind: ReportKind) -> Report:
    report = next_report(session)
    assert report.kind == kind, f"{report} instead of {kind.name}"
    return report


@contextlib.contextmanager
def frozen(process: subprocess.Popen) -> Iterator[None]:
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


class Host:
    """A server on a loopback address of its own, with long timeouts and a tick table for ACME."""

    def __init__(self, name: str = "alone", *edits: tuple[str, str]) -> None:
        """Each of `edits` is a pattern in the configuration, and its replacement."""
        self.name = name
        self.edits = edits
        self.ip = f"127.{NETWORK}.{next(HOST_NUMBERS)}"
        self.address = f"{self.ip}:29002"
        self.directory = Path(tempfile.mkdtemp())
        self.log = self.directory / "log"

    def configuration(self) -> str:
        text = run(PROGRAM, "serve", "--print-config")
        for pattern, replacement in [
            (r"127\.0\.0\.1:9002", self.address),
            (r"127\.0\.0\.1:900[13]", f"{self.ip}:0"),
            (r"239\.255\.42\.", f"239.{NETWORK}."),
            (r"^\[venue\]", "[venue]\nreopen_ms = 0"),
            (r'^durability = "disk"', 'durability = "process"'),
            (r"^(stall_ms|logon_ms) = \d+", r"\1 = 60000"),
            (r"^timestamp_tolerance_s = \d+", "timestamp_tolerance_s = 3600"),
            (r"^snapshot_ms = \d+", "snapshot_ms = 200"),
            (r"^orders_max = \d+", "orders_max = 16384"),
            (r'^(symbol = "ACME".*\n)tick = .*', r'\1tick = "0.0001"\ntick_table = "us-equities"'),
            (r'^price_max = "100000"', 'price_max = "1000"'),
            (r'^hmac_key = "text:binary4"', f'ed25519_key = "{ED25519_PUBLIC_KEY}"'),
            *self.edits,
        ]:
            text, count = re.subn(pattern, replacement, text, flags=re.MULTILINE)
            assert count, f"the demo venue's configuration has no {pattern}"
        return text

    @contextlib.contextmanager
    def running(self, *options: str, settings: str = "") -> Iterator[None]:
        file = self.directory / "venue.toml"
        file.write_text(self.configuration() + settings)
        with self.log.open("w") as log:
            command = [PROGRAM, "serve", str(file), "--data", str(self.directory / "data"), *options]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        try:
            wait_until(self.has_started, "the start of a server")
            yield
        except Exception:
            print(self.log.read_text())
            raise
        finally:
            self.process.kill()
            self.process.wait()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        with frozen(self.process):
            yield

    def has_started(self) -> bool:
        assert self.process.poll() is None, "the server has exited"
        return re.search("^(ready|following)", self.log.read_text(), re.MULTILINE) is not None

    def operate(self, *command: str) -> str:
        """The output, which is empty while the server cannot respond."""
        line = [PROGRAM, "operate", "--data", str(self.directory / "data"), *command]
        return subprocess.run(line, capture_output=True, text=True, timeout=TIMEOUT_S).stdout


def start_cluster(stack: contextlib.ExitStack, settings: str = "", election_ms: int = 2000) -> list[Host]:
    """The leader comes first. The long election timeout keeps it in office on a busy machine."""
    hosts = [Host(name) for name in "abc"]
    members = ", ".join(f'{host.name} = "{host.ip}:29005"' for host in hosts)
    for host in hosts:
        cluster = f"""
            [log_stream]
            listen = "{host.ip}:29005"
            key = "text:{"5a" * 32}"
            [cluster]
            name = "{host.name}"
            hosts = {{ {members} }}
            election_ms = {election_ms}
        """
        options = ["--first-host"] if host is hosts[0] else []
        stack.enter_context(host.running(*options, settings=settings + cluster))
    leader = wait_for_voters(hosts)
    return sorted(hosts, key=lambda host: host is not leader)


def wait_for_voters(hosts: list[Host]) -> Host:
    """Waits until all hosts are current, and returns the leader."""
    leaders = []

    def find_leader() -> list[Host]:
        for host in hosts:
            text = host.operate("cluster")
            if text.count(" voter ") == text.count(" current ") == len(hosts):
                leaders.extend(other for other in hosts if other.name == text.split()[0])
                break
        return leaders

    wait_until(find_leader, "current voters")
    return leaders[0]


def schedule_reset(leader: Host, *comp_ids: str) -> None:
    """Gives the sessions hours around the clock, whose next daily reset is in a few seconds."""
    command = [PROGRAM, "operate", "--data", leader.directory / "data"]
    days = "monday,tuesday,wednesday,thursday,friday,saturday,sunday"

    def window(ahead_s: int) -> list[str]:
        clock = time.strftime("%H:%M:%S", time.gmtime(time.time() + ahead_s))
        return [f"start={clock}", f"end={clock}"]

    run(*command, "create", "hours", "desk", f"days={days}", "time_zone=UTC", "reset=daily", *window(3600))
    for comp_id in comp_ids:
        run(*command, "set", "session", comp_id, "hours=desk")
    run(*command, "set", "hours", "desk", *window(3))


def read_until(session: Session, kind: ReportKind) -> list[Report]:
    reports = [next_report(session)]
    while reports[-1].kind != kind:
        reports.append(next_report(session))
    return reports


def log_on(hosts: list[Host], number: int, kind: Callable[..., S] = Session, **options: object) -> S:
    addresses = [host.address for host in hosts]
    options = {"hmac_key": f"binary{number}", "timeout": TIMEOUT_S, "keepalive": 60, **options}
    return kind(addresses, f"BINARY{number}", **options)
