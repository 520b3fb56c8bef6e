"""haproxy, two web gateways, three hosts with `disk`, the recorder, PostgreSQL and PgBouncer."""

import csv
import json
import os
import re
import signal
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from scripts.rig.cluster import cluster_table, has_three_current_voters
from scripts.rig.configuration import hash_password, with_settings
from scripts.rig.haproxy import haproxy_configuration
from scripts.rig.http import http_get
from scripts.rig.ports import free_port, free_ports, is_listening
from scripts.rig.process import Process
from scripts.rig.programs import Command

from .. import demo
from ..postgres import Postgres
from ..processes import Servers, require, run, wait_for
from ..rest_load import CONNECTIONS_MAX, KEYS, SECRET
from .machines import SERVICES, Loopback, Machines

POLL_INTERVAL_S = 0.1
# In the order in which every consumer and client lists them.
HOST_NAMES = ("a", "b", "c")
GATEWAY_NAMES = ("WEB1", "WEB2")


@dataclass(frozen=True)
class Host:
    """Its name, which is also that of its data directory, its address and its ports."""

    name: str
    address: str
    fix: int
    stream: int
    http: int


@dataclass(frozen=True)
class Server:
    name: str
    process: Process
    http: int
    address: str = "127.0.0.1"

    def is_ready(self) -> bool:
        with suppress(OSError):
            http_get(self.http, "/ready", self.address)
            return True
        return False

    def count_orders(self) -> int:
        """Of a web gateway."""
        metrics = http_get(self.http, "/metrics", self.address).decode()
        return sum(map(int, re.findall(r'(?m)^portcullis_web_requests_total.*"POST".* (\d+)$', metrics)))


class Deployment:
    """`hosts` and `gateways` are those that have not been killed. Each server has a process session of its own.

    `history_orders` replaces the web gateway's default. With a small number, the history comes from the database.
    `machines` is loopback by default. The `founder` starts the cluster, and so is its first leader.
    """

    def __init__(
        self,
        servers: Servers,
        programs: Path,
        history_orders: int | None = None,
        *,
        machines: Machines | None = None,
        founder: str = HOST_NAMES[0],
        transport: str = "auto",
    ) -> None:
        haproxy = require("haproxy")
        pgbouncer = require("pgbouncer")
        self.servers = servers
        self.programs = programs
        self.history_orders = history_orders
        self.machines = machines or Loopback()
        self.founder = founder
        self.transport = transport
        # Once, because all hosts must have the same reference data.
        self.password_hash = hash_password(programs / "portcullis", SECRET).strip()
        self.services_address = self.machines.address(SERVICES)
        self.postgres = Postgres(servers, own_session=True)
        self.pooler_port = self.start_pooler(pgbouncer)

        ports = free_ports(9)
        self.members = [
            Host(name, self.machines.address(name), *ports[index::3]) for index, name in enumerate(HOST_NAMES)
        ]
        self.streams = [f"{host.address}:{host.stream}" for host in self.members]
        self.hosts = [self.start_host(host) for host in self.members]
        wait_for(self.has_three_voters, *(host.process for host in self.hosts))

        self.recorder = self.start_recorder()
        self.gateways = [self.start_gateway(name) for name in GATEWAY_NAMES]
        self.proxy = self.start_proxy(haproxy)

    def kill_leader(self) -> str:
        wait_for(self.find_leader)
        leader = self.find_leader()
        assert leader, "the leader has changed without a fault"
        leader.process.send_signal(signal.SIGKILL)
        self.hosts.remove(leader)
        return f"the leader, host {leader.name}"

    def kill_gateway(self) -> str:
        busiest = max(self.gateways, key=Server.count_orders)
        busiest.process.send_signal(signal.SIGKILL)
        self.gateways.remove(busiest)
        return f"the web gateway with the most orders, {busiest.name}"

    def wait_for_records(self, seq: int) -> None:
        def has_caught_up() -> bool:
            time.sleep(POLL_INTERVAL_S)
            return bool(json.loads(http_get(self.recorder.http, "/status"))[0]["position"] >= seq)

        wait_for(has_caught_up, *(server.process for server in [self.recorder, *self.hosts]))

    def count_pooled_queries(self) -> int:
        psql = self.postgres.programs / "psql"
        text = run([psql, "-X", "--csv", "--command=SHOW STATS", self.pooler_url("pgbouncer")])
        rows = csv.DictReader(text.splitlines())
        return sum(int(row["total_query_count"]) for row in rows if row["database"] == "postgres")

    def pooler_url(self, database: str) -> str:
        return f"postgres://postgres@{self.services_address}:{self.pooler_port}/{database}"

    def find_leader(self) -> Server | None:
        return next(filter(Server.is_ready, self.hosts), None)

    def has_three_voters(self) -> bool:
        time.sleep(POLL_INTERVAL_S)
        if not (leader := self.find_leader()):
            return False
        return has_three_current_voters(json.loads(run(self.operate_command(leader.name, "cluster"))))

    def operate_command(self, host: str, *words: str) -> Command:
        return [self.programs / "portcullis", "operate", "--data", self.servers.directory / host, "--json", *words]

    def start_pooler(self, program: str) -> int:
        port = free_port()
        users = self.write("pgbouncer.users", '"postgres" ""\n')
        file = self.write(
            "pgbouncer.ini",
            f"[databases]\npostgres = host=127.0.0.1 port={self.postgres.port}\n"
            f"[pgbouncer]\nlisten_addr = {self.services_address}\nlisten_port = {port}\nunix_socket_dir =\n"
            f"pool_mode = session\nauth_type = trust\nauth_file = {users}\nstats_users = postgres\n",
        )
        user = ["--user=postgres"] if os.getuid() == 0 else []
        process = self.start(program, *user, file)
        wait_for(lambda: is_listening(port, self.services_address), process)
        return port

    def start_host(self, host: Host) -> Server:
        text = demo.configuration(self.programs, host.fix, host.stream, {"durability": '"disk"'})
        text = with_settings(text, {"password_hash": f'"{self.password_hash}"', "transport": f'"{self.transport}"'})
        text = text.replace("127.0.0.1:0", f"127.0.0.1:{free_port()}", 1)  # SBE: AF_XDP needs a fixed port.
        text = text.replace("\n[host]", f'\n[host]\nready = "127.0.0.1:{host.http}"')
        text = text.replace('"127.0.0.1', f'"{host.address}')
        if host.address != self.services_address:
            text = re.sub(r"(?m)^ttl = 0", "ttl = 1", text)  # The feed must leave its machine.
        cluster = cluster_table(host.name, dict(zip(HOST_NAMES, self.streams, strict=True)))
        file = self.write(f"{host.name}.toml", text + cluster)
        first = ["--first-host"] if host.name == self.founder else []
        with self.machines.enter(host.name):
            process = self.start(self.programs / "portcullis", "serve", file, "--data", host.name, *first)
        return Server(host.name, process, host.http, host.address)

    def start_recorder(self) -> Server:
        port = free_port()
        file = self.write(
            "records.toml",
            f'data = "records"\nlisten = "127.0.0.1:{port}"\n[venue]\nhosts = {self.streams}\nkey = "{demo.KEY}"\n'
            f'[[store]]\nname = "postgres"\npostgres = "{self.postgres.url()}"\n',
        )
        process = self.start(self.programs / "portcullis-records", "run", file)
        return wait_until_ready(Server("recorder", process, port))

    def start_gateway(self, session: str) -> Server:
        port = free_port()
        address = self.machines.address(session)
        hosts = [f"{host.address}:{host.fix}" for host in self.members]
        command = gateway_command(self.servers, self.programs, session, hosts, self.streams)
        options = [
            f"--listen={address}:{port}",
            f"--records={self.pooler_url('postgres')}",
            f"--trusted-proxies={self.services_address}",
        ]
        if self.history_orders is not None:
            options.append(f"--history-orders={self.history_orders}")
        with self.machines.enter(session):
            process = self.start(*command, *options)
        return wait_until_ready(Server(session, process, port, address))

    def start_proxy(self, program: str) -> Server:
        port = free_port()
        gateways = [f"{gateway.address}:{gateway.http}" for gateway in self.gateways]
        # A query of history takes two connections.
        text = haproxy_configuration(port, *gateways, connections_max=2 * CONNECTIONS_MAX)
        file = self.write("haproxy.cfg", text)
        return wait_until_ready(Server("haproxy", self.start(program, "-f", file), port))

    def start(self, *command: str | Path) -> Process:
        return self.servers.start(*command, own_session=True)

    def write(self, name: str, text: str) -> Path:
        file = self.servers.directory / name
        file.write_text(text)
        file.chmod(0o644)  # PgBouncer runs as another user.
        return file


def gateway_command(
    servers: Servers, programs: Path, session: str, fix_addresses: list[str], streams: Sequence[str]
) -> Command:
    """Lacks `--listen`. Writes the file with the API keys of the mix."""
    text = f'[venue]\nhosts = {fix_addresses}\nsession = "{session}"\npassword = "text:{SECRET}"\n'
    for key in KEYS:
        text += f'[[key]]\nkey = "{key}"\nsession = "{key}"\nsecret = "text:{SECRET}"\n'
    accounts = servers.directory / f"{session}.toml"
    accounts.write_text(text)
    return [
        programs / "portcullis-web",
        f"--from={','.join(streams)}",
        f"--key={demo.KEY}",
        f"--accounts={accounts}",
        "--weight-limit=1000000000",
    ]


def wait_until_ready(server: Server) -> Server:
    wait_for(server.is_ready, server.process)
    return server
