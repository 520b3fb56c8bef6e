"""A child process that keeps running: its log, its end, and its use of CPU and memory."""

import os
import re
import signal
import subprocess
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass, field
from pathlib import Path

from .failure import Failure
from .ports import is_listening
from .programs import Environment
from .waiting import TIMEOUT_S, Result, wait_for

LOG_LINES_SHOWN = 10


@dataclass(eq=False)
class Process:
    """A server that runs in `directory`, and appends its output to a log there. It can be restarted."""

    directory: Path
    name: str
    command: list[str | Path] = field(default_factory=list)
    _: KW_ONLY
    # By default NAME.log. Processes may share a log.
    log_name: str | None = None
    # Replaces this script's environment.
    environment: Environment | None = None
    # Linux shares the cores among process sessions, so such a server is scheduled as a service is.
    # The terminal's signals do not reach it: the script must turn them into an exit.
    own_session: bool = False
    timeout_s: float = TIMEOUT_S

    def __post_init__(self) -> None:
        self.log = self.directory / (self.log_name or f"{self.name}.log")
        # None before `start` and after `stop`.
        self.child: subprocess.Popen[bytes] | None = None
        self._log_offset = 0

    @property
    def pid(self) -> int:
        assert self.child, f"{self.name} is stopped"
        return self.child.pid

    def start(self, *options: str, environment: Environment | None = None) -> None:
        """The options and the further variables apply to this start only."""
        self.mark_log()
        inherited = os.environ if self.environment is None else self.environment
        with self.log.open("ab") as log:
            self.child = subprocess.Popen(
                [*self.command, *options],
                cwd=self.directory,
                env={**inherited, **(environment or {})},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=self.own_session,
            )

    def send_signal(self, number: signal.Signals) -> None:
        assert self.child, f"{self.name} is stopped"
        self.child.send_signal(number)

    def stop(self, *, gracefully: bool = False) -> int | None:
        return self.stop_with(signal.SIGTERM if gracefully else signal.SIGKILL)

    def stop_with(self, number: signal.Signals) -> int | None:
        """Returns the exit status, unless the process was stopped before."""
        child = self.child
        if not child:
            return None
        self.child = None
        try:
            child.send_signal(number)
            return child.wait(self.timeout_s)
        finally:
            child.kill()

    def describe_exit(self) -> str | None:
        """None, unless the process has exited without a `stop`."""
        child = self.child
        # Another thread may be stopping it.
        if not child or child.poll() is None or child is not self.child:
            return None
        return f"{self.name} exited with status {child.returncode}:\n{self.log_tail()}"

    def require_no_exit(self) -> None:
        if description := self.describe_exit():
            raise Failure(description)

    def wait_for(self, subject: str, attempt: Callable[[], Result | None]) -> Result:
        """Fails at once if the process exits."""
        return wait_for(subject, attempt, self, timeout_s=self.timeout_s, pause_s_max=0.05)

    def await_port(self, port: int) -> None:
        self.wait_for(f"{self.name} to listen", lambda: is_listening(port))

    def await_log(self, text: str) -> None:
        self.wait_for(f"{text!r} in {self.log}", lambda: text in self.output())

    def await_pattern(self, pattern: str) -> re.Match[str]:
        return self.wait_for(f"{pattern} in {self.log}", lambda: re.search(pattern, self.output(), re.MULTILINE))

    def mark_log(self) -> None:
        self._log_offset = self.log.stat().st_size if self.log.exists() else 0

    def output(self) -> str:
        """Since the last `start` or `mark_log`."""
        return self.log.read_bytes()[self._log_offset :].decode(errors="replace")

    def log_tail(self) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-LOG_LINES_SHOWN:])

    def peak_mib(self) -> int:
        return self._status_mib("VmHWM")

    def resident_mib(self) -> int:
        return self._status_mib("VmRSS")

    def cpu_s(self, *, of_ended_children: bool = False) -> float:
        fields = Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return sum(map(int, fields[13:15] if of_ended_children else fields[11:13])) / os.sysconf("SC_CLK_TCK")

    def hot_cpu_s(self) -> float:
        """Of the main thread, which in a venue runs the engine and the gateway."""
        return int(Path(f"/proc/{self.pid}/schedstat").read_text().split()[0]) / 1e9

    def _status_mib(self, key: str) -> int:
        return int(Path(f"/proc/{self.pid}/status").read_text().split(f"{key}:")[1].split()[0]) // 1024
