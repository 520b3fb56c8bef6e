"""A PostgreSQL server with logical replication. It outlives every fault."""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from expect import TIMEOUT_S, require, wait_for
from rig.process import Process


def installed_programs() -> Path | None:
    return max((file.parent for file in Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=None)


class Postgres:
    def __init__(self, directory: Path, programs: Path) -> None:
        self.programs = programs
        self.server = Process(directory, "postgres")
        self.url = self.url_of("postgres")
        self.data: Path | None = None

    def url_of(self, database: str) -> str:
        return f"postgres://postgres@127.0.0.1:{self.server.http}/{database}"

    def start(self, *options: str) -> None:
        # It does not run as root, and its user cannot enter the directory of the run.
        self.data = Path(tempfile.mkdtemp(prefix="lifecycle-postgres-"))
        user = []
        if os.getuid() == 0:
            shutil.chown(self.data, "postgres")
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        initdb: list[str | Path] = [*user, self.programs / "initdb", "-A", "trust", "-U", "postgres", "-N", self.data]
        subprocess.run(initdb, cwd=self.data, check=True, stdout=subprocess.DEVNULL)
        self.server.command = [*user, self.programs / "postgres", "-D", self.data, "-h", "127.0.0.1", "-k", ""]
        self.server.start("-p", str(self.server.http), "-F", "--wal_level=logical", *options)
        wait_for("PostgreSQL", lambda: self._psql("SELECT 1", "postgres").returncode == 0)

    def stop(self) -> None:
        if child := self.server.child:
            child.send_signal(signal.SIGQUIT)
            child.wait(TIMEOUT_S)
        if self.data:
            shutil.rmtree(self.data)

    def execute(self, script: str, database: str = "postgres") -> list[str]:
        """Returns its rows."""
        done = self._psql(script, database)
        require(done.returncode == 0, f"{script[:200]}: {done.stderr}")
        return done.stdout.splitlines()

    def dump_schema(self, database: str, *options: str) -> str:
        command: list[str | Path] = [self.programs / "pg_dump", "--schema-only", *options, self.url_of(database)]
        return subprocess.check_output(command, text=True, timeout=TIMEOUT_S)

    def _psql(self, script: str, database: str) -> subprocess.CompletedProcess[str]:
        command: list[str | Path] = [self.programs / "psql", "-XqtA", "--set=ON_ERROR_STOP=1", self.url_of(database)]
        return subprocess.run(command, input=script, text=True, capture_output=True, timeout=TIMEOUT_S)
