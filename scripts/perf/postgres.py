"""A PostgreSQL server for measurements."""

import os
import shutil
import subprocess
from pathlib import Path

from .processes import Process, Servers, fail, free_port, wait_for


class Postgres:
    """A server with default settings. It does not run as root."""

    def __init__(self, servers: Servers) -> None:
        if not (versions := list(Path("/usr/lib/postgresql").glob("*/bin/initdb"))):
            fail("PostgreSQL is not installed", "apt-get install postgresql")
        self.programs, self.port, directory = max(versions).parent, free_port(), servers.directory
        data = directory / "postgres"
        data.mkdir()
        user = []
        if os.getuid() == 0:
            shutil.chown(data, "postgres")
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        initdb: list[str | Path] = [*user, self.programs / "initdb", "-A", "trust", "-U", "postgres", "-N", data]
        subprocess.run(initdb, cwd=directory, check=True, stdout=subprocess.DEVNULL)
        options = ["-p", str(self.port), "-h", "127.0.0.1", "-k", ""]
        self.server = Process(directory, *user, self.programs / "postgres", "-D", data, *options)
        servers.callback(self.server.child.wait)
        servers.callback(self.server.child.terminate)
        wait_for(lambda: self.ask("SELECT 1"), self.server)

    def url(self, database: str = "postgres") -> str:
        return f"postgres://postgres@127.0.0.1:{self.port}/{database}"

    def ask(self, *statements: str, database: str = "postgres") -> str:
        commands = [f"--command={it}" for it in statements]
        command: list[str | Path] = [self.programs / "psql", "-XqtA", self.url(database), *commands]
        return subprocess.run(command, capture_output=True, text=True).stdout.strip()

    def cpu_s(self) -> float:
        """Of the server processes that have ended."""
        return self.server.cpu_s(of_ended_children=True)
