"""A PostgreSQL server for measurements."""

import os
import shutil
import subprocess
import time
from pathlib import Path

from .processes import Command, Process, Servers, cpu_ns_by_thread_id, fail, free_port, run, wait_for


class Postgres:
    """A server with default settings. It does not run as root."""

    def __init__(self, servers: Servers, *, own_session: bool = False) -> None:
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
        command: Command = [*user, self.programs / "postgres", "-D", data, *options]
        self.server = Process(directory, *command, own_session=own_session)
        servers.callback(self.server.child.wait)
        servers.callback(self.server.child.terminate)
        wait_for(self.is_ready, self.server)

    def url(self, database: str = "postgres") -> str:
        return f"postgres://postgres@127.0.0.1:{self.port}/{database}"

    def psql(self, database: str = "postgres") -> Command:
        return [self.programs / "psql", "-XqtA", self.url(database)]

    def is_ready(self) -> bool:
        return subprocess.run([*self.psql(), "--command=SELECT 1"], capture_output=True).returncode == 0

    def execute(self, *statements: str, database: str = "postgres") -> str:
        """Returns their rows. An error ends the script."""
        script = ";\n".join(["SET client_min_messages = warning", *statements])
        return run([*self.psql(database), "--set=ON_ERROR_STOP=1"], script).strip()

    def vacuum(self, database: str) -> None:
        """Does what autovacuum would have done by now. That skips empty tables and the parents of partitions."""
        tables = "pg_stat_user_tables WHERE pg_relation_size(relid) > 0"
        self.execute(f"SELECT 'VACUUM ANALYZE ' || relid::regclass FROM {tables} \\gexec", database=database)

    def backends(self, database: str) -> list[int]:
        """The process ids of the connections to a database."""
        query = f"SELECT pid FROM pg_stat_activity WHERE datname = '{database}' AND backend_type = 'client backend'"
        return [int(pid) for pid in self.execute(query).split()]

    def backends_cpu_ns(self, database: str) -> int:
        return sum(sum(cpu_ns_by_thread_id(pid).values()) for pid in self.backends(database))

    def cpu_s_after_disconnect(self, database: str) -> float:
        """Of all server processes that have ended, once the database has no connections."""
        wait_for(lambda: not self.backends(database))
        time.sleep(0.5)  # Until the server has reaped the last process.
        return self.server.cpu_s(of_ended_children=True)
