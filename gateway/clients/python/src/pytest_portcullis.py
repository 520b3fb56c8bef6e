"""The pytest plugin of the portcullis wheel: the fixture `sandbox` is a new venue for each test.

pytest imports this module in every run, so it stays outside the package `portcullis`, which loads
the C library. Manual: docs/test-your-client.md.
"""

from __future__ import annotations

import contextlib
import importlib.metadata
import json
import os
import select
import shlex
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request
from collections.abc import Generator, Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest

__all__ = ["Sandbox", "SandboxError"]

START_TIMEOUT_S = 120
CONTROL_TIMEOUT_S = 300  # A long `advance` takes the longest.
REPORT_TIMEOUT_S = 5
STOP_TIMEOUT_S = 10
REPORT_MESSAGES_MAX = 100
REPEATABLE_OPTIONS = {"--price", "--symbol"}


class SandboxError(RuntimeError):
    """The sandbox has rejected a control, or cannot be reached."""


class Sandbox:
    """A running sandbox. `addresses` is the JSON object that it prints when it is ready."""

    def __init__(self, addresses: dict[str, Any]) -> None:
        self.addresses = addresses
        self.host: str = addresses["fix"].rpartition(":")[0].strip("[]")
        self.fix_port = self._port("fix")
        self.sbe_port = self._port("sbe")
        self.fix_market_data_port = self._port("fix_market_data")

    def __repr__(self) -> str:
        return f"<Sandbox {self.addresses['control']}>"

    def control(self, name: str, /, **fields: object) -> Any:
        """Runs a control, such as `control("fill", quantity=4)`, and returns its response."""
        __tracebackhide__ = True
        return self._post(name, fields, CONTROL_TIMEOUT_S)

    def _port(self, service: str) -> int:
        return int(self.addresses[service].rpartition(":")[2])

    def _post(self, name: str, fields: dict[str, object], timeout_s: float) -> Any:
        __tracebackhide__ = True
        request = urllib.request.Request(
            f"{self.addresses['control']}/{name}",
            json.dumps(fields, default=str).encode(),  # Decimals and paths.
            {"Authorization": f"Bearer {self.addresses['token']}"},
        )
        without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with without_proxy.open(request, timeout=timeout_s) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                cause = error.read().decode(errors="replace")
            with contextlib.suppress(ValueError, KeyError):
                cause = json.loads(cause)["error"]
        except OSError as error:
            cause = f"the sandbox has ended or does not respond ({error})"
        raise SandboxError(f"{name}: {cause}")

    def _report_sections(self) -> Iterator[tuple[str, str]]:
        """The title and the last messages of each FIX or SBE session and service."""
        for comp_id, session in self._post("status", {}, REPORT_TIMEOUT_S)["sessions"].items():
            for service in {"fix": ["order-entry", "market-data"], "sbe": ["order-entry"]}.get(session["protocol"], []):
                messages = self._post("messages", {"session": comp_id, "service": service}, REPORT_TIMEOUT_S)
                lines = [format_message(message) for message in messages["messages"]]
                if len(lines) > REPORT_MESSAGES_MAX:
                    lines[:-REPORT_MESSAGES_MAX] = [f"({len(lines) - REPORT_MESSAGES_MAX} earlier messages)"]
                if lines:
                    yield f"sandbox messages: {comp_id}, {service}", "\n".join(lines)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("sandbox_options", "options of `portcullis sandbox` for the fixture `sandbox`", type="args")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "sandbox(*options): options of `portcullis sandbox` for the fixture `sandbox`")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    # A conftest.py can define another fixture of this name.
    venue = (getattr(item, "funcargs", None) or {}).get("sandbox")
    if report.failed and report.when != "teardown" and isinstance(venue, Sandbox):
        try:
            report.sections.extend(venue._report_sections())
        except SandboxError as error:
            report.sections.append(("sandbox messages", f"not available: {error}"))


@pytest.fixture
def sandbox(request: pytest.FixtureRequest) -> Iterator[Sandbox]:
    """A new portcullis sandbox with a manual clock. Options: the marker `sandbox` and `sandbox_options`."""
    layers = [request.config.getini("sandbox_options")]
    for marker in reversed(list(request.node.iter_markers("sandbox"))):
        if marker.kwargs:
            pytest.fail('write options as on the command line: @pytest.mark.sandbox("--seed", "7")', pytrace=False)
        layers.append(marker.args)
    command = [find_program(), "sandbox", *merge_options(layers)]
    # This variable directs controls to a running sandbox.
    environment = {name: value for name, value in os.environ.items() if name != "PORTCULLIS_SANDBOX"}
    with tempfile.TemporaryFile() as log:
        process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=log,
            cwd=request.config.rootpath,
            env=environment,
        )
        try:
            if addresses := read_addresses(process):
                yield Sandbox(addresses)
        finally:
            stop(process)
        log.seek(0)
        errors = log.read().decode(errors="replace").strip()
    if not addresses:
        cause = errors or f"it printed no addresses; the limit is {START_TIMEOUT_S} s"
        pytest.fail(f"the sandbox did not start: {shlex.join(command)}\n{cause}", pytrace=False)
    if process.returncode != 0:
        pytest.fail(f"the sandbox ended with status {process.returncode}\n{errors}", pytrace=False)


def find_program() -> str:
    """Prefers the wheel's program, which is not in PATH unless its environment is activated."""
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        for file in importlib.metadata.files("portcullis-exchange") or []:
            if file.parts[-2:] == ("bin", "portcullis") and (path := Path(file.locate())).is_file():
                return str(path.resolve())
    return shutil.which("portcullis") or pytest.fail(
        "the program `portcullis` is neither in this environment nor in PATH: reinstall the wheel", pytrace=False
    )


def merge_options(layers: Iterable[Iterable[object]]) -> list[str]:
    """An option replaces the one of its name in an earlier layer, unless it is repeatable."""
    options: dict[str, list[str]] = {}
    for layer in layers:
        name = ""
        for word in map(str, layer):
            if word.startswith("--"):
                name = word.partition("=")[0]
                if name not in REPEATABLE_OPTIONS:
                    options.pop(name, None)
            options.setdefault(name, []).append(word)
    if "--clock" not in options and "--strict" not in options:  # --strict needs the real clock.
        options |= {"--clock": ["--clock", "manual"], "--real-sending-time": ["--real-sending-time"]}
    return [word for words in options.values() for word in words]


def read_addresses(process: subprocess.Popen[bytes]) -> Any:
    """The first line of the sandbox, or None if it does not become ready."""
    assert process.stdout
    if select.select([process.stdout], [], [], START_TIMEOUT_S)[0]:
        with contextlib.suppress(ValueError):
            return json.loads(process.stdout.readline())
    return None


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.communicate(timeout=STOP_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.communicate()


def format_message(message: dict[str, Any]) -> str:
    fault = f"({message['fault']}) " if message["fault"] else ""
    return f"{message['direction']:9} {fault}{message['text']}"
