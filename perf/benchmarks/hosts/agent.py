"""Runs programs on a host for host.py, which sends this file as text. Needs only the standard library.

Each line of standard input is a JSON array with a method of `Agent` and its arguments, and gets one line in response.
When the input ends, for whatever reason, the agent kills its programs, undoes the tuning and removes its directory.
"""

import json
import os
import platform
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

# A broken network does not end the input. No load takes this long.
SILENCE_MAX_S = 1800
CHUNK_BYTES = 1 << 20
CARDS = Path("/sys/class/net")


class Agent:
    def __init__(self) -> None:
        # Not /tmp, which is often in memory.
        self.directory = Path(tempfile.mkdtemp(prefix="portcullis-hosts-", dir=os.environ.get("TMPDIR", "/var/tmp")))
        self.programs: dict[str, subprocess.Popen[bytes]] = {}
        self.last_commands: list[list[str]] = []

    def facts(self, address: str) -> dict[str, Any]:
        with socket.socket() as probe:
            try:
                probe.bind((address, 0))
            except OSError as error:
                raise OSError(f"it does not have the address {address}: {error.strerror}") from error
        facts = {"directory": str(self.directory), "cores": sorted(os.sched_getaffinity(0)), "uid": os.geteuid()}
        lines = Path("/proc/cpuinfo").read_text().splitlines()
        model = next((line.partition(":")[2].strip() for line in lines if line.startswith("model name")), "")
        return facts | {"cpu": f"{model} ({platform.machine()})".strip(), "kernel": platform.release()}

    def put(self, name: str, size: int) -> None:
        """The content follows the request."""
        with open(self.directory / name, "wb") as file:
            while size:
                if not (chunk := sys.stdin.buffer.read(min(size, CHUNK_BYTES))):
                    sys.exit(1)
                size -= file.write(chunk)
        (self.directory / name).chmod(0o700)

    def remove(self, name: str) -> None:
        if (self.directory / name).exists():
            shutil.rmtree(self.directory / name)

    def start(self, name: str, command: list[str]) -> None:
        with open(self.directory / f"{name}.out", "wb") as out, open(self.directory / f"{name}.err", "wb") as err:
            streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": err}
            self.programs[name] = subprocess.Popen(command, cwd=self.directory, **streams)

    def wait(self, name: str, timeout_s: float) -> dict[str, Any]:
        """The exit status, or None, and the output so far. Returns early if the input ends."""
        program = self.programs[name]
        if program.poll() is None:
            exited = os.pidfd_open(program.pid)
            select.select([exited, sys.stdin.fileno()], [], [], timeout_s)
            os.close(exited)
        status = program.poll()
        out, err = ((self.directory / f"{name}.{kind}").read_text(errors="replace") for kind in ("out", "err"))
        return {"status": status, "out": out, "err": err}

    def interrupt(self, name: str) -> None:
        self.programs[name].terminate()

    def kill(self, name: str) -> None:
        program = self.programs.pop(name)
        program.kill()
        program.wait()

    def usage(self, name: str) -> dict[str, int]:
        """Counters: a program's CPU time, this host's steal time, and the time."""
        cpu_ns = 0
        for file in Path(f"/proc/{self.programs[name].pid}/task").glob("*/schedstat"):
            with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended meanwhile.
                cpu_ns += int(file.read_text().split()[0])
        steal_ms = int(Path("/proc/stat").read_text().split()[8]) * 1000 // os.sysconf("SC_CLK_TCK")
        return {"cpu_ns": cpu_ns, "steal_ms": steal_ms, "elapsed_ns": time.monotonic_ns()}

    def allowances(self) -> dict[str, int]:
        """Counters of the packets that EC2 has queued or dropped, summed over the ENA cards. Empty without one."""
        ethtool = shutil.which("ethtool") or shutil.which("/usr/sbin/ethtool")
        counters: dict[str, int] = {}
        for card in CARDS.iterdir():
            if ethtool and (card / "device/driver").resolve().name == "ena":
                shown = subprocess.run([ethtool, "-S", card.name], capture_output=True, text=True, check=False).stdout
                for name, count in re.findall(r"(\w+_allowance_exceeded): (\d+)", shown):
                    counters[name] = counters.get(name, 0) + int(count)
        return counters

    def at_exit(self, command: list[str]) -> None:
        self.last_commands.append(command)

    def close(self) -> None:
        for name in list(self.programs):
            self.kill(name)
        if any([subprocess.run(command, stdout=sys.stderr, check=False).returncode for command in self.last_commands]):
            sys.exit(f"{platform.node()}: cleanup has failed, so {self.directory} is kept")
        shutil.rmtree(self.directory)


def respond(response: dict[str, Any]) -> None:
    print(json.dumps(response), flush=True)


def main() -> None:
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    for number in signals:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    agent = Agent()
    try:
        print("ready", flush=True)
        while select.select([sys.stdin], [], [], SILENCE_MAX_S)[0] and (line := sys.stdin.buffer.readline()):
            method, *arguments = json.loads(line)
            try:
                response = {"result": getattr(agent, method)(*arguments)}
            except OSError as error:
                response = {"error": str(error)}
            respond(response)
            if method == "put" and "error" in response:  # The rest of the content is no request.
                break
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # Nobody reads the last response.
    finally:
        for number in signals:
            signal.signal(number, signal.SIG_IGN)
        agent.close()


if __name__ == "__main__":
    main()
