"""One connection to each host, through ssh or any other command prefix. agent.py is its other end."""

import json
import os
import shlex
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scripts.rig.programs import Command

from ..bench import shows_only_saturation
from ..processes import RESPONSE_TIMEOUT_S, Child, fail, spawn, warn

SSH = "ssh -T -o BatchMode=yes -o ConnectTimeout=20 -o ServerAliveInterval=15"
CLEANUP_TIMEOUT_S = 60
START_TIMEOUT_S = 120
POLL_S = 0.02
LOG_LINES = 8


class ProgramFailure(Exception):
    """A program on a host has failed, as opposed to the connection."""


@dataclass(frozen=True)
class Place:
    """What the prefix reaches, and its address in the measured network."""

    name: str
    address: str


def place(text: str) -> Place:
    """An argument type: HOST or HOST=ADDRESS."""
    name, _, address = text.partition("=")
    if not name or name.startswith("-"):
        raise ValueError(text)
    try:
        return Place(name, socket.gethostbyname(address or name.rpartition("@")[2]))
    except OSError as error:
        fail(f"{text} has no IPv4 address: {error}", f"write {name}=ADDRESS")


class Host:
    def __init__(self, where: Place, agent: Child) -> None:
        self.name, self.address, self._agent = where.name, where.address, agent
        self.facts: dict[str, Any] = self.call("facts", self.address)
        self.directory = Path(self.facts["directory"])
        self.cores: list[int] = self.facts["cores"]
        self.programs = self.directory

    def call(self, method: str, *arguments: Any, content: bytes = b"") -> Any:
        assert self._agent.process.stdin
        rest = memoryview(json.dumps([method, *arguments], default=str).encode() + b"\n" + content)
        with suppress(BrokenPipeError):  # Reading reports the exit.
            while rest:
                rest = rest[os.write(self._agent.process.stdin.fileno(), rest) :]
        response = json.loads(self._agent.read_line())
        if "error" in response:
            fail(f"{self.name}: {response['error']}", "correct the host, or the options that describe it")
        return response["result"]

    def put(self, name: str, content: bytes) -> Path:
        self.call("put", name, len(content), content=content)
        return self.directory / name

    @contextmanager
    def start(self, name: str, command: Command) -> Iterator["Program"]:
        self.call("start", name, command)
        # After any other exception a request may be unanswered, and closing the connection kills the program.
        try:
            yield Program(self, name)
        except ProgramFailure:
            self.call("kill", name)
            raise
        self.call("kill", name)

    def run(self, name: str, command: Command, timeout_s: float = START_TIMEOUT_S) -> str:
        with self.start(name, command) as program:
            return program.output(timeout_s)


@dataclass(frozen=True)
class Program:
    host: Host
    name: str

    def output(self, timeout_s: float = START_TIMEOUT_S, statuses: tuple[int, ...] = (0,)) -> str:
        """Waits for its end."""
        state = self._wait(lambda state: state["status"] is not None, timeout_s, RESPONSE_TIMEOUT_S / 2)
        if state["status"] not in statuses:
            raise self._failure(state)
        return str(state["out"])

    def load_output(self, timeout_s: float) -> str:
        """Waits for the end of `portcullis-perf load`. A saturated server is a result."""
        output = self.output(timeout_s, statuses=(0, 1))
        return output if shows_only_saturation(output) else self.output()

    def wait_for(self, text: str) -> str:
        """Waits until it has printed this, and returns its output so far."""
        state = self._wait(lambda state: state["status"] is not None or text in state["out"], START_TIMEOUT_S, POLL_S)
        if state["status"] is not None:
            raise self._failure(state)
        return str(state["out"])

    def require_running(self, grace_s: float = 0) -> None:
        """Fails if it has exited, or does so within this time. A process closes its sockets before it exits."""
        self.host.call("wait", self.name, grace_s)
        self.wait_for("")

    def interrupt(self) -> None:
        self.host.call("interrupt", self.name)

    def usage(self) -> dict[str, int]:
        counters: dict[str, int] = self.host.call("usage", self.name)
        return counters

    def _wait(self, is_done: Callable[[dict[str, Any]], bool], timeout_s: float, step_s: float) -> dict[str, Any]:
        deadline = time.monotonic() + timeout_s
        state: dict[str, Any] = self.host.call("wait", self.name, 0)
        while not is_done(state):
            if (left_s := deadline - time.monotonic()) <= 0:
                raise self._failure(state)
            state = self.host.call("wait", self.name, min(step_s, left_s))
        return state

    def _failure(self, state: dict[str, Any]) -> ProgramFailure:
        what = "has timed out" if state["status"] is None else f"has exited with status {state['status']}"
        last = (state["err"] or state["out"]).splitlines()[-LOG_LINES:]
        return ProgramFailure("\n  ".join([f"{self.name} on {self.host.name} {what}", *last]))


@contextmanager
def connect(prefix: Command, where: Place) -> Iterator[Host]:
    """ssh joins its arguments for a shell and other prefixes do not, so the only argument is `sh`."""
    with spawn(f"the connection to {where.name}", [*prefix, where.name, "sh"]) as agent:
        try:
            source = Path(__file__).with_name("agent.py").read_text()
            # One line of a shell's input, which the shell must have read before the first request is sent.
            line = agent.ask(f"exec python3 -I -c {shlex.quote(f'exec({source!r})')}")
            while line != "ready":  # A login may print a greeting.
                line = agent.read_line()
            yield Host(where, agent)
        finally:
            disconnect(where, agent)


def disconnect(where: Place, agent: Child) -> None:
    assert agent.process.stdin and agent.process.stdout
    agent.process.stdout.close()  # An unread response must not block it.
    with suppress(BrokenPipeError):
        agent.process.stdin.close()
    try:
        if status := agent.process.wait(CLEANUP_TIMEOUT_S):
            warn(f"the connection to {where.name} has ended with status {status}")
    except subprocess.TimeoutExpired:
        warn(f"{where.name} has not confirmed its cleanup; it cleans up when it notices the closed connection")
