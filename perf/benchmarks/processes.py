"""Errors and progress, programs that are driven line by line, and the servers of a run.

No child outlives the script. scripts/rig starts the servers; its `Failure` becomes `fail` here.
"""

import os
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import NoReturn, TypeVar

from scripts.rig import waiting
from scripts.rig.failure import Failure
from scripts.rig.process import Process
from scripts.rig.programs import Command, find_daemon

Value = TypeVar("Value")

RESPONSE_TIMEOUT_S = 180
WAIT_TIMEOUT_S = 900
POLL_INTERVAL_S = 0.002
# All servers of a run share it.
LOG_NAME = "output.log"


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


def require(program: str, packages: str = "") -> str:
    """Returns its path. By default, its package has its name."""
    if not (path := find_daemon(program)):
        fail(f"{program} is not installed", f"apt-get install {packages or program}")
    return path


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


def run(command: Command, stdin: str = "", *, is_usable: Callable[[str], bool] = lambda _: False) -> str:
    """Runs a program and returns its output. A failure ends the script, unless the output `is_usable`."""
    with spawn(str(command[0]), command) as child:
        output, _ = child.process.communicate(stdin)
    if (status := child.process.returncode) and not (status == 1 and is_usable(output)):
        print(output, end="", file=sys.stderr)
        fail(f"exit status {status} from {shlex.join(map(str, command))}", "see its messages above")
    return output


class Servers(ExitStack):
    """A temporary directory and the servers that run in it. An error prints the end of their output.

    A `Failure` of the rig then ends the script as `fail` does.
    """

    def __init__(self, parent: Path | None = None) -> None:
        super().__init__()
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="portcullis-bench-", dir=parent)))
        self.directory.chmod(0o755)  # PostgreSQL runs as another user.
        self.push(self.print_output)

    def print_output(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        if isinstance(error, Failure):
            warn(str(error))
        if error:
            print(self.output()[-3000:], file=sys.stderr)
        if isinstance(error, Failure):
            sys.exit(1)

    def output(self) -> str:
        log = self.directory / LOG_NAME
        return log.read_text(errors="replace") if log.exists() else ""

    def add(self, name: str, *, own_session: bool = False) -> Process:
        """A server that is yet to be started."""
        process = Process(self.directory, name, log_name=LOG_NAME, own_session=own_session, timeout_s=WAIT_TIMEOUT_S)
        self.callback(process.stop)
        return process

    def start(self, *command: str | Path, own_session: bool = False) -> Process:
        process = self.add(str(command[0]), own_session=own_session)
        process.command = list(command)
        process.start()
        return process


def wait_for(attempt: Callable[[], object], *needed: Process) -> None:
    """Repeats `attempt` often enough to time it. Fails if a `needed` process exits."""
    try:
        waiting.wait_for("a server", attempt, *needed, timeout_s=WAIT_TIMEOUT_S, pause_s_max=POLL_INTERVAL_S)
    except Failure as failure:
        fail(str(failure), "see its messages below")


def cpu_ns(pid: int) -> int:
    """CPU time of a process so far, including its ended threads. The clock's id is that of clock_getcpuclockid(3)."""
    return time.clock_gettime_ns(~pid << 3 | 2)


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


def allow_all_files() -> int:
    """Raises this process's limit of open files as far as it may, and returns it."""
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    return files_max
