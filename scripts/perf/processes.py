"""Child processes, errors and progress. No child outlives the script."""

import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import NoReturn, TypeVar

Command = Sequence[str | Path]
Value = TypeVar("Value")

RESPONSE_TIMEOUT_S = 180
WAIT_TIMEOUT_S = 900


def warn(text: str) -> None:
    progress("")
    print(f"{Path(sys.argv[0]).name}: {text}", file=sys.stderr)


def fail(cause: str, fix: str) -> NoReturn:
    warn(f"{cause}\n  fix: {fix}")
    sys.exit(1)


class OutOfTime(BaseException):
    """The time limit of a benchmark has passed. It is no `Exception`, so that nothing retries it."""


def retry_once(measure: Callable[[], Value], fallback: Callable[[], Value] | None = None) -> Value:
    """Repeats a measurement that fails without a result, or runs `fallback` instead. A signal still ends the script."""
    try:
        return measure()
    except SystemExit as ended:
        if ended.code != 1:
            raise
    except OSError as error:
        warn(str(error))
    warn("trying once more")
    return (fallback or measure)()


def progress(text: str) -> None:
    if sys.stderr.isatty():
        print(f"\r\x1b[K{text}", end="", file=sys.stderr, flush=True)


@contextmanager
def timed_progress(title: str, estimate_s: float) -> Iterator[None]:
    """Counts the seconds of a long step in a terminal. Elsewhere, prints one line."""
    start = time.monotonic()
    done = threading.Event()

    def count() -> None:
        while not done.wait(1):
            progress(f"{title}: {time.monotonic() - start:.0f} of about {estimate_s:.0f} s ")

    if not sys.stderr.isatty():
        print(f"{title}: about {estimate_s:.0f} s", file=sys.stderr)
    counter = threading.Thread(target=count, daemon=True)
    counter.start()
    try:
        yield
    finally:
        done.set()
        counter.join()
        progress("")


def require(program: str, packages: str) -> None:
    if shutil.which(program) is None:
        fail(f"{program} is not installed", f"apt-get install {packages}")


class Child:
    """A running program that is driven line by line. It shares this script's standard error."""

    def __init__(self, name: str, process: subprocess.Popen[str]) -> None:
        self.name = name
        self.process = process
        self.pid = process.pid

    def wait_until_ready(self) -> list[str]:
        """Returns the lines before `ready`."""
        return list(iter(self.read_line, "ready"))

    def ask(self, line: str) -> str:
        assert self.process.stdin
        with suppress(BrokenPipeError):  # Reading reports the exit.
            os.write(self.process.stdin.fileno(), f"{line}\n".encode())
        return self.read_line()

    def kill(self) -> None:
        """Kills its process group, which includes the venue that a load generator has started."""
        with suppress(ProcessLookupError):
            os.killpg(self.pid, signal.SIGKILL)

    def read_line(self) -> str:
        assert self.process.stdout
        watchdog = threading.Timer(RESPONSE_TIMEOUT_S, self.kill)
        watchdog.daemon = True  # A signal can arrive before `try`, and the exit must not wait for it.
        watchdog.start()
        try:
            line: str = self.process.stdout.readline()
        finally:
            watchdog.cancel()
        if not line:
            fail(
                f"{self.name} exited, or did not respond within {RESPONSE_TIMEOUT_S} s",
                "see its messages above; without any, check free memory and retry on an idle machine",
            )
        return line.strip()


@contextmanager
def spawn(name: str, command: Command) -> Iterator[Child]:
    try:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, process_group=0)
    except OSError as error:
        fail(f"cannot run {command[0]}: {error.strerror}", "install it, or correct PATH")
    with process:
        child = Child(name, process)
        try:
            yield child
        finally:
            child.kill()


def run(command: Command, stdin: str = "") -> str:
    """Runs a program and returns its output. A failure ends the script."""
    with spawn(str(command[0]), command) as child:
        output, _ = child.process.communicate(stdin)
    if status := child.process.returncode:
        print(output, end="", file=sys.stderr)
        fail(f"exit status {status} from {shlex.join(map(str, command))}", "see its messages above")
    return output


class Process:
    """A server that runs in `directory`, and appends its output to output.log there.

    Linux shares the cores among process sessions, so a server with its `own_session` is scheduled as a service is.
    The terminal's signals do not reach it then: the script must turn them into an exit, as `open_bench` does.
    """

    def __init__(self, directory: Path, *command: str | Path, own_session: bool = False) -> None:
        self.directory = directory
        self.command = command
        self.own_session = own_session
        self.start()

    def start(self) -> None:
        with (self.directory / "output.log").open("a") as log:
            self.child = subprocess.Popen(
                self.command, cwd=self.directory, stdout=log, stderr=log, start_new_session=self.own_session
            )

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()

    def stop(self) -> None:
        """Shuts it down gracefully."""
        self.child.terminate()
        self.child.wait(RESPONSE_TIMEOUT_S)

    def peak_mib(self) -> int:
        return self.status_mib("VmHWM")

    def resident_mib(self) -> int:
        return self.status_mib("VmRSS")

    def status_mib(self, key: str) -> int:
        return int(Path(f"/proc/{self.child.pid}/status").read_text().split(f"{key}:")[1].split()[0]) // 1024

    def cpu_s(self, *, of_ended_children: bool = False) -> float:
        fields = Path(f"/proc/{self.child.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return sum(map(int, fields[13:15] if of_ended_children else fields[11:13])) / os.sysconf("SC_CLK_TCK")

    def hot_cpu_s(self) -> float:
        """Of the main thread, which runs the engine and the gateway."""
        return int(Path(f"/proc/{self.child.pid}/schedstat").read_text().split()[0]) / 1e9


class Servers(ExitStack):
    """A temporary directory and the servers that run in it. An error prints the end of their output."""

    def __init__(self) -> None:
        super().__init__()
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="portcullis-bench-")))
        self.directory.chmod(0o755)  # PostgreSQL runs as another user.
        self.push(self.print_output)

    def print_output(self, error: type[BaseException] | None, *_: object) -> None:
        if error:
            print(self.output()[-3000:], file=sys.stderr)

    def output(self) -> str:
        log = self.directory / "output.log"
        return log.read_text(errors="replace") if log.exists() else ""

    def start(self, *command: str | Path, own_session: bool = False) -> Process:
        process = Process(self.directory, *command, own_session=own_session)
        self.callback(process.kill)
        return process


def wait_for(attempt: Callable[[], object], *needed: Process) -> None:
    """Repeats `attempt` until it returns a true value without an OSError. Fails if a `needed` process exits."""
    deadline = time.monotonic() + WAIT_TIMEOUT_S
    while time.monotonic() < deadline:
        with suppress(OSError):
            if attempt():
                return
        for process in needed:
            if process.child.poll() is not None:
                fail(f"{process.command[0]} has exited", "see its messages below")
        time.sleep(0.002)
    fail(f"a server was not ready within {WAIT_TIMEOUT_S} s", "see its messages below")


def http_get(port: int, path: str, address: str = "127.0.0.1") -> bytes:
    """The body of a response, never through a proxy. An error status raises OSError."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}:{port}{path}") as response:
        return bytes(response.read())


def free_port() -> int:
    return free_ports(1, socket.SOCK_STREAM)[0]


def free_ports(count: int, kind: socket.SocketKind) -> list[int]:
    """Distinct unused ports on loopback."""
    with ExitStack() as stack:
        probes = [stack.enter_context(socket.socket(type=kind)) for _ in range(count)]
        for probe in probes:
            probe.bind(("127.0.0.1", 0))
        return [probe.getsockname()[1] for probe in probes]


def cpu_ns_by_thread_id(pid: int) -> dict[int, int]:
    """CPU time of each thread of a process so far."""
    times: dict[int, int] = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended meanwhile.
            times[int(task.name)] = int((task / "schedstat").read_text().split()[0])
    return times


def cpu_ns_by_thread(pid: int, *, with_waiting: bool = False) -> dict[str, int]:
    """CPU time of a process so far, by thread name. `with_waiting` adds the time spent waiting for a core."""
    times: dict[str, int] = {}
    for task in Path(f"/proc/{pid}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended meanwhile.
            name = (task / "comm").read_text().strip()
            running_ns, waiting_ns, *_ = map(int, (task / "schedstat").read_text().split())
            times[name] = times.get(name, 0) + running_ns + (waiting_ns if with_waiting else 0)
    return times
