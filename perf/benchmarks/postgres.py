"""A PostgreSQL server for measurements."""

import time

from scripts.rig import postgres

from .processes import Servers, cpu_ns_by_thread_id, wait_for


class Postgres(postgres.Postgres):
    """A running server with default settings."""

    def __init__(self, servers: Servers, *, own_session: bool = False) -> None:
        super().__init__(servers.add("PostgreSQL", own_session=own_session))
        servers.callback(self.stop)
        self.start()

    def vacuum(self, database: str) -> None:
        """Does what autovacuum would have done by now. That skips empty tables and the parents of partitions."""
        tables = "pg_stat_user_tables WHERE pg_relation_size(relid) > 0"
        self.execute(f"SELECT 'VACUUM ANALYZE ' || relid::regclass FROM {tables} \\gexec", database=database)

    def backends(self, database: str) -> list[int]:
        """The process ids of the connections to a database."""
        query = f"SELECT pid FROM pg_stat_activity WHERE datname = '{database}' AND backend_type = 'client backend'"
        return [int(pid) for pid in self.execute(query)]

    def backends_cpu_ns(self, database: str) -> int:
        return sum(sum(cpu_ns_by_thread_id(pid).values()) for pid in self.backends(database))

    def cpu_s_after_disconnect(self, database: str) -> float:
        """Of all server processes that have ended, once the database has no connections."""
        wait_for(lambda: not self.backends(database))
        time.sleep(0.5)  # Until the server has reaped the last process.
        return self.server.cpu_s(of_ended_children=True)
