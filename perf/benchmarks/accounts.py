"""Memory and time of real processes as accounts and instruments grow."""

import contextlib
import random
import signal
import socket
import sqlite3
import threading
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from scripts.rig.cluster import cluster_table
from scripts.rig.configuration import hash_password
from scripts.rig.fix import frame, timestamp
from scripts.rig.http import http_get
from scripts.rig.ports import free_port
from scripts.rig.venue import operate

from . import tables
from .bench import Bench
from .demo import KEY, start_recorder
from .processes import Servers, fail, wait_for

PAIRS, BASES, ORDERS = 1248, 416, 100_000
# The sizes on the page. A million accounts take minutes in each round.
SIZES = (1000, 100_000)
TIMEOUT_S = 900


class Venue:
    """One host, or a cluster. Its FIX session `S` can trade for every account."""

    def __init__(self, program: Path, servers: Servers, hosts: int = 1) -> None:
        self.program, self.directory, self.servers = program, servers.directory, servers
        self.fix, self.streams = [free_port() for _ in range(hosts)], [free_port() for _ in range(hosts)]
        hashed = hash_password(program, "secret")
        streams = {f"h{n}": f"127.0.0.1:{port}" for n, port in enumerate(self.streams)}
        self.hosts = []
        for n in range(hosts):
            feed = "\n".join(f'{line} = "239.255.43.2:{free_port()}"' for line in ("a", "b", "snapshot"))
            (self.directory / f"h{n}.toml").write_text(
                f"""
                host = {{ data = "h{n}", durability = "process", transport = "auto", placement = "fused" }}
                log_stream = {{ listen = "127.0.0.1:{self.streams[n]}", key = "{KEY}" }}
                firm = [{{ number = 1 }}]
                account = [{{ firm = 1, name = "S" }}]
                session = [{{ comp_id = "S", firm = 1, account = "S", password_hash = "{hashed}" }}]
                [venue]
                comp_id = "V"
                partition = 1
                day_end = "00:00"
                heartbeat_min_s = 1
                heartbeat_max_s = 3600
                [fix]
                listen = "127.0.0.1:{self.fix[n]}"
                connections_max = 16
                logon_ms = 60000
                message_bytes_max = 8192
                sending_time_tolerance_s = 600
                rate_soft = 1000000
                rate_hard = 2000000
                slow_ms = 600000
                [feed]
                {feed}
                interface = "127.0.0.1"
                ttl = 0
                heartbeat_ms = 100
                snapshot_ms = 1000
                {cluster_table(f"h{n}", streams) if hosts > 1 else ""}
                """
            )
            first = ["--first-host"] if hosts > 1 and n == 0 else []
            self.hosts.append(servers.start(program, "serve", f"h{n}.toml", *first))
        wait_for(lambda: self.operate("get", "firm", "1")["ok"], *self.hosts)

    def operate(self, *words: str | Path, host: int = 0) -> dict[str, object]:
        return operate(self.program, self.directory, "--data", f"h{host}", *words, timeout_s=TIMEOUT_S)

    def load(self, kind: str, rows: Iterator[str], *options: str) -> float:
        """Imports rows, and returns the seconds that this takes."""
        (self.directory / "list.csv").write_text("\n".join(rows))
        begun = time.monotonic()
        response = self.operate("import", kind, "list.csv", *options)
        if not response["ok"]:
            fail(f"the import of {kind} has failed: {str(response)[:2000]}", "see the messages below")
        return time.monotonic() - begun

    def load_exchange(self, accounts: int) -> float:
        quotes = ("USDT", "BTC", "EUR")
        pairs = (f"A{n % BASES}{quotes[n // BASES]},A{n % BASES},{quotes[n // BASES]}" for n in range(PAIRS))
        steps = ("tick=0.01", "lot=0.001", "quantity_max=9000000", "price_max=900000000")
        self.load("instruments", iter(["symbol,base,quote", *pairs]), *steps)
        rows = (f"C{n},1000000,1000,1000000" for n in range(accounts))
        header = "name,deposit USDT,deposit BTC,deposit A0"
        return self.load("accounts", iter([header, *rows]), "firm=1", "shared=true")

    def log_on(self, host: int) -> socket.socket | None:
        connection = socket.create_connection(("127.0.0.1", self.fix[host]))
        connection.sendall(message("A", 1, "98=0|108=300|141=Y|554=secret"))
        if b"35=A" in connection.recv(4096):
            return connection
        connection.close()
        return None

    def order_cpu_us(self, accounts: int, count: int) -> float:
        """CPU time of the hot thread for each order. Random accounts send them, and every second one trades.

        Each call picks the same accounts, so the first one also pays for their first positions.
        """
        connection, choice = self.log_on(0), random.Random(1)
        assert connection
        run = time.time_ns()
        terms = "55=A0USDT|60=NOW|38=0.01|40=2|44=10|59=1"
        orders = b"".join(
            message("D", n + 2, f"11={run}-{n}|1=C{choice.randrange(accounts)}|54={n % 2 + 1}|{terms}")
            for n in range(count)
        )
        before, fills, tail = self.hosts[0].hot_cpu_s(), 0, b""
        threading.Thread(target=connection.sendall, args=(orders,), daemon=True).start()
        connection.settimeout(TIMEOUT_S)
        while fills < count:
            received = tail + connection.recv(1 << 20)
            if received == tail or b"\x01150=8" in received:
                fail(f"disconnected or rejected: {received[-500:]!r}", "see the messages below")
            fills, tail = fills + received.count(b"\x01150=F"), received[-5:]
        connection.close()
        return (self.hosts[0].hot_cpu_s() - before) / count * 1e6

    def restart_s(self) -> float:
        self.hosts[0].stop()
        begun = time.monotonic()
        self.hosts[0].start()
        wait_for(lambda: self.log_on(0), self.hosts[0])
        return time.monotonic() - begun

    def consumers_mib(self) -> tuple[int, int]:
        """Peak memory of the web gateway and the recorder, once they have caught up."""
        stream, port = f"127.0.0.1:{self.streams[0]}", free_port()
        web = self.servers.start(f"{self.program}-web", "--listen", f"127.0.0.1:{port}", "--from", stream, "--key", KEY)
        recorder, _ = start_recorder(self.program.parent, self.servers, self.streams[0], 'sqlite = "records.db"')
        self.operate("create", "instrument", "LAST", "tick=1", "lot=1", "quantity_max=1")

        def is_recorded() -> bool:
            time.sleep(0.2)
            uri = f"file:{self.directory}/records.db?mode=ro"
            with contextlib.suppress(sqlite3.Error), contextlib.closing(sqlite3.connect(uri, uri=True)) as records:
                return bool(records.execute("SELECT 1 FROM instruments WHERE symbol = 'LAST'").fetchall())
            return False

        wait_for(is_recorded, recorder)
        wait_for(lambda: http_get(port, "/api/v3/exchangeInfo?symbol=LAST"), web)
        peaks = web.peak_mib(), recorder.peak_mib()
        web.stop()
        recorder.stop()
        return peaks

    def failover_ms(self) -> float:
        """Median time from killing the leader to a password logon at the next one."""
        times = []
        for _ in range(3):
            wait_for(lambda: "hosts" in str(self.operate("cluster")) and self.is_whole())
            leader = next(n for n in range(len(self.hosts)) if self.operate("status", host=n)["ok"])
            others = [n for n in range(len(self.hosts)) if n != leader]
            begun = time.monotonic()
            self.hosts[leader].send_signal(signal.SIGKILL)
            wait_for(lambda: self.log_on(random.choice(others)))  # noqa: B023
            times.append(1000 * (time.monotonic() - begun))
            self.hosts[leader].stop()
            self.hosts[leader].start()
        return sorted(times)[1]

    def is_whole(self) -> bool:
        """Whether every host answers, and is idle because it has caught up."""
        before = sum(host.cpu_s() for host in self.hosts)
        time.sleep(2)
        is_idle = sum(host.cpu_s() for host in self.hosts) - before < 0.6
        return is_idle and all(self.operate("get", "firm", "1", host=n)["ok"] for n in range(len(self.hosts)))


def message(kind: str, number: int, fields: str) -> bytes:
    text = f"35={kind}|34={number}|49=S|52=NOW|56=V|{fields}"
    return frame(text.replace("NOW", timestamp()).split("|"))


def generate(bench: Bench, sizes: Sequence[int] = SIZES) -> str:
    """Memory is the peak resident size."""

    def measure(accounts: int) -> list[float]:
        with Servers() as servers:
            venue = Venue(bench.portcullis, servers)
            import_s, before, restart_s = venue.load_exchange(accounts), venue.hosts[0].peak_mib(), venue.restart_s()
            memory = max(before, venue.hosts[0].peak_mib()), *venue.consumers_mib()
            first_us, later_us = (venue.order_cpu_us(accounts, 2 * bench.scaled(ORDERS // 2)) for _ in range(2))
            return [import_s, restart_s, *memory, first_us, later_us]

    results: dict[int, list[list[float]]] = {bench.scaled(size): [] for size in sizes}
    for _ in bench.each_round("accounts"):
        for accounts, rounds in results.items():
            rounds.append(measure(accounts))
    header = ["accounts", "import, s", "restart, s", "venue, MiB", "web, MiB", "recorder, MiB"]
    rows = ([tables.whole(size), *tables.columns(rounds, tables.tenths)] for size, rounds in results.items())
    return f"{tables.table([*header, 'first order, µs', 'order, µs'], rows)}\n\n{bench.method()}."


def equities(bench: Bench) -> str:
    """Many symbols, and firms that each have an account and a session."""
    rows = []
    for symbols, firms in ((1113, 200), (11_132, 2000)):
        with Servers() as servers:
            venue = Venue(bench.portcullis, servers)
            steps = ("tick=0.0001", "tick_table=us-equities", "lot=1", "quantity_max=1000000", "quote=USD")
            names = ["symbol", *(f"S{n}" for n in range(symbols))]
            seconds = venue.load("instruments", iter(names), "base=@symbol", *steps)
            numbers = [str(n + 2) for n in range(firms)]
            seconds += venue.load("firms", iter(["number", *numbers]))
            seconds += venue.load("accounts", iter(["firm,name", *(f"{n},MAIN" for n in numbers)]))
            seconds += venue.load("sessions", iter(["comp_id,firm", *(f"F{n},{n}" for n in numbers)]), "account=MAIN")
            before, restart_s = venue.hosts[0].peak_mib(), venue.restart_s()
            figures = seconds, max(before, venue.hosts[0].peak_mib()), restart_s
            rows.append([tables.whole(symbols), tables.whole(firms), *map(tables.tenths, figures)])
    return tables.table(["symbols", "firms", "import, s", "venue, MiB", "restart, s"], rows)


def failover(bench: Bench, sizes: Sequence[int]) -> str:
    rows = []
    for accounts in sizes:
        with Servers() as servers:
            venue = Venue(bench.portcullis, servers, hosts=3)
            venue.load_exchange(accounts)
            rows.append([tables.whole(accounts), tables.figure(venue.failover_ms())])
    return tables.table(["accounts", "failover, ms"], rows)
