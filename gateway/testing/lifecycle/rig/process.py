"""Child processes with a log file each, and loopback ports for them."""

import errno
import os
import random
import signal
import socket
import subprocess
from pathlib import Path

from expect import TIMEOUT_S, require, wait_for

_reservations: list[socket.socket] = []


def reserve_port() -> int:
    """A port below the ephemeral range. It stays bound, so that no other run takes it during a restart."""
    while True:
        port, holder = random.SystemRandom().randrange(10_000, 32_000), socket.socket()
        try:
            holder.bind(("127.0.0.1", port))
            with socket.socket(type=socket.SOCK_DGRAM) as udp:
                udp.bind(("127.0.0.1", port))
        except OSError as error:
            holder.close()
            if error.errno != errno.EADDRINUSE:
                raise
            continue
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # Lets the server bind it too.
        _reservations.append(holder)
        return port


class Process:
    """A server that runs in `directory` and answers HTTP at the port `http`."""

    def __init__(self, directory: Path, name: str) -> None:
        self.directory, self.name, self.http = directory, name, reserve_port()
        self.file, self.log = directory / f"{name}.conf", directory / f"{name}.log"
        self.command: list[str | Path] = []
        self.child: subprocess.Popen[bytes] | None = None
        self._log_offset = 0

    def start(self, *options: str, environment: dict[str, str] | None = None) -> None:
        self.mark_log()
        with self.log.open("ab") as log:
            self.child = subprocess.Popen(
                [*self.command, *options],
                cwd=self.directory,
                env=os.environ | (environment or {}),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def mark_log(self) -> None:
        self._log_offset = self.log.stat().st_size if self.log.exists() else 0

    def await_log(self, text: str) -> None:
        """Waits for output since the last `start` or `mark_log`."""
        wait_for(f"'{text}' in {self.log}", lambda: text.encode() in self.log.read_bytes()[self._log_offset :])

    def await_port(self, port: int) -> None:
        def is_listening() -> bool:
            self.require_no_exit()
            with socket.create_connection(("127.0.0.1", port), TIMEOUT_S):
                return True

        wait_for(f"{self.name} to listen", is_listening)

    def send_signal(self, number: signal.Signals) -> None:
        assert self.child
        self.child.send_signal(number)

    def stop(self, *, gracefully: bool = False) -> None:
        if child := self.child:
            self.child = None
            try:
                child.send_signal(signal.SIGTERM if gracefully else signal.SIGKILL)
                child.wait(TIMEOUT_S)
            finally:
                child.kill()

    def require_no_exit(self) -> None:
        # Another thread may be stopping it.
        if (child := self.child) and child.poll() is not None:
            last_lines = "\n".join(self.log.read_text(errors="replace").splitlines()[-4:])
            require(child is not self.child, f"{self.name} exited with status {child.returncode}:\n{last_lines}")


class Host(Process):
    """A member of one partition's cluster."""

    def __init__(self, directory: Path, name: str, partition: int) -> None:
        label = name if partition == 1 else f"{name}-p{partition}"
        super().__init__(directory, label)
        self.name, self.data = name, directory / label  # All clusters have the same member names.
        self.fix, self.sbe, self.stream, self.replay = (reserve_port() for _ in range(4))

    def segments(self) -> list[str]:
        return sorted(file.name for file in self.data.glob("journal/*.log"))
