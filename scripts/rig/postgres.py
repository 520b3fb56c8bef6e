"""A PostgreSQL server on loopback, from Debian's package."""

import os
import shutil
import signal
import tempfile
from pathlib import Path

from .failure import Failure
from .ports import reserve_port
from .process import Process
from .programs import Command, run, run_unchecked


def installed_programs() -> Path | None:
    return max((file.parent for file in Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=None)


class Postgres:
    """`server` determines the log, the process session and the timeout. `stop` deletes the data."""

    def __init__(self, server: Process) -> None:
        programs = installed_programs()
        if not programs:
            raise Failure("PostgreSQL is not installed\n  fix: apt-get install postgresql")
        self.programs = programs
        self.server = server
        self.port = reserve_port()
        self.data: Path | None = None

    def start(self, *options: str) -> None:
        # It does not run as root, and its user may be unable to enter the directory of the run.
        self.data = Path(tempfile.mkdtemp(prefix="portcullis-postgres-"))
        user = []
        if os.getuid() == 0:
            shutil.chown(self.data, "postgres")
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        initdb: Command = [*user, self.programs / "initdb", "-A", "trust", "-U", "postgres", "-N", self.data]
        run(*initdb, directory=self.data, timeout_s=self.server.timeout_s)
        self.server.command = [*user, self.programs / "postgres", "-D", self.data, "-h", "127.0.0.1", "-k", ""]
        self.server.start("-p", str(self.port), *options)
        self.server.wait_for("PostgreSQL", lambda: run_unchecked(*self.psql(), stdin="SELECT 1").returncode == 0)

    def stop(self) -> None:
        self.server.stop_with(signal.SIGQUIT)
        if self.data:
            shutil.rmtree(self.data)

    def url(self, database: str = "postgres") -> str:
        return f"postgres://postgres@127.0.0.1:{self.port}/{database}"

    def psql(self, database: str = "postgres") -> Command:
        return [self.programs / "psql", "-XqtA", self.url(database)]

    def execute(self, script: str, database: str = "postgres") -> list[str]:
        """Returns its rows."""
        command = [*self.psql(database), "--set=ON_ERROR_STOP=1"]
        return run(*command, stdin=script, timeout_s=self.server.timeout_s).splitlines()

    def dump_schema(self, database: str, *options: str) -> str:
        return run(self.programs / "pg_dump", "--schema-only", *options, self.url(database))
