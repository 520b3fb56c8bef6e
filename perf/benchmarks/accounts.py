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

from . import tables
from .bench import Bench
from .demo import KEY, start_recorder
from .processes import Servers, fail, wait_for
from .venue import Venue

PAIRS, BASES, ORDERS = 1248, 416, 100_000
# The sizes on the page. A million accounts take minutes in each round.
SIZES = (1000, 100_000)
TIMEOUT_S = 900


def start_venue(program: Path, servers: Servers, hosts: int = 1) -> Venue:
    """One host, or a cluster. Its FIX session `S` can trade for every account."""
    hashed = hash_password(program, "secret")
    streams = {f"h{n}": f"127.0.0.1:{free_port()}" for n in range(hosts)}
    texts = []
    for name, stream in streams.items():
        feed = "\n".join(f'{line} = "239.255.43.2:{free_port()}"' for line in ("a", "b", "snapshot"))
        texts.append(f"""
            host = {{ data = "{name}", durability = "process", transport = "auto", placement = "fused" }}
            log_stream = {{ listen = "{stream}", key = "{KEY}" }}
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
            listen = "127.0.0.1:{free_port()}"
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
            {cluster_table(name, streams) if hosts > 1 else ""}
            """)
    return Venue.start(servers, program, *texts)


def import_rows(venue: Venue, kind: str, rows: Iterator[str], *options: str) -> float:
    """Imports rows, and returns the seconds that this takes."""
    (venue.process.directory / "list.csv").write_text("\n".join(rows))
    begun = time.monotonic()
    response = venue.process.operate("import", kind, "list.csv", *options)
    if not response["ok"]:
        fail(f"the import of {kind} has failed: {str(response)[:2000]}", "see the messages below")
    return time.monotonic() - begun


def load_exchange(venue: Venue, accounts: int) -> float:
    quotes = ("USDT", "BTC", "EUR")
    pairs = (f"A{n % BASES}{quotes[n // BASES]},A{n % BASES},{quotes[n // BASES]}" for n in range(PAIRS))
    steps = ("tick=0.01", "lot=0.001", "quantity_max=9000000", "price_max=900000000")
    import_rows(venue, "instruments", iter(["symbol,base,quote", *pairs]), *steps)
    rows = (f"C{n},1000000,1000,1000000" for n in range(accounts))
    header = "name,deposit USDT,deposit BTC,deposit A0"
    return import_rows(venue, "accounts", iter([header, *rows]), "firm=1", "shared=true")


def log_on(venue: Venue, host: int) -> socket.socket | None:
    connection = socket.create_connection(("127.0.0.1", venue.port("fix", host=host)))
    connection.sendall(message("A", 1, "98=0|108=300|141=Y|554=secret"))
    if b"35=A" in connection.recv(4096):
        return connection
    connection.close()
    return None


def order_cpu_us(venue: Venue, accounts: int, count: int) -> float:
    """CPU time of the hot thread for each order. Random accounts send them, and every second one trades.

    Each call picks the same accounts, so the first one also pays for their first positions.
    """
    connection, choice = log_on(venue, 0), random.Random(1)
    assert connection
    run = time.time_ns()
    terms = "55=A0USDT|60=NOW|38=0.01|40=2|44=10|59=1"
    orders = b"".join(
        message("D", n + 2, f"11={run}-{n}|1=C{choice.randrange(accounts)}|54={n % 2 + 1}|{terms}")
        for n in range(count)
    )
    before, fills, tail = venue.process.hot_cpu_s(), 0, b""
    threading.Thread(target=connection.sendall, args=(orders,), daemon=True).start()
    connection.settimeout(TIMEOUT_S)
    while fills < count:
        received = tail + connection.recv(1 << 20)
        if received == tail or b"\x01150=8" in received:
            fail(f"disconnected or rejected: {received[-500:]!r}", "see the messages below")
        fills, tail = fills + received.count(b"\x01150=F"), received[-5:]
    connection.close()
    return (venue.process.hot_cpu_s() - before) / count * 1e6


def time_restart_s(venue: Venue) -> float:
    venue.process.stop()
    begun = time.monotonic()
    venue.process.start()
    wait_for(lambda: log_on(venue, 0), venue.process)
    return time.monotonic() - begun


def consumers_mib(venue: Venue, servers: Servers) -> tuple[int, int]:
    """Peak memory of the web gateway and the recorder, once they have caught up."""
    programs = venue.process.program.parent
    stream, port = f"127.0.0.1:{venue.stream}", free_port()
    web = servers.start(programs / "portcullis-web", "--listen", f"127.0.0.1:{port}", "--from", stream, "--key", KEY)
    recorder, _ = start_recorder(programs, servers, venue.stream, 'sqlite = "records.db"')
    venue.process.operate("create", "instrument", "LAST", "tick=1", "lot=1", "quantity_max=1")

    def is_recorded() -> bool:
        time.sleep(0.2)
        uri = f"file:{venue.process.directory}/records.db?mode=ro"
        with contextlib.suppress(sqlite3.Error), contextlib.closing(sqlite3.connect(uri, uri=True)) as records:
            return bool(records.execute("SELECT 1 FROM instruments WHERE symbol = 'LAST'").fetchall())
        return False

    wait_for(is_recorded, recorder)
    wait_for(lambda: http_get(port, "/api/v3/exchangeInfo?symbol=LAST"), web)
    peaks = web.peak_mib(), recorder.peak_mib()
    web.stop()
    recorder.stop()
    return peaks


def failover_ms(venue: Venue) -> float:
    """Median time from killing the leader to a password logon at the next one."""
    times = []
    for _ in range(3):
        wait_for(lambda: "hosts" in str(venue.process.operate("cluster")) and is_whole(venue))
        leader = next(n for n in range(len(venue.hosts)) if venue.hosts[n].operate("status")["ok"])
        others = [n for n in range(len(venue.hosts)) if n != leader]
        begun = time.monotonic()
        venue.hosts[leader].send_signal(signal.SIGKILL)
        wait_for(lambda: log_on(venue, random.choice(others)))  # noqa: B023
        times.append(1000 * (time.monotonic() - begun))
        venue.hosts[leader].stop()
        venue.hosts[leader].start()
    return sorted(times)[1]


def is_whole(venue: Venue) -> bool:
    """Whether every host answers, and is idle because it has caught up."""
    before = sum(host.cpu_s() for host in venue.hosts)
    time.sleep(2)
    is_idle = sum(host.cpu_s() for host in venue.hosts) - before < 0.6
    return is_idle and all(host.operate("get", "firm", "1")["ok"] for host in venue.hosts)


def message(kind: str, number: int, fields: str) -> bytes:
    text = f"35={kind}|34={number}|49=S|52=NOW|56=V|{fields}"
    return frame(text.replace("NOW", timestamp()).split("|"))


def generate(bench: Bench, sizes: Sequence[int] = SIZES) -> str:
    """Memory is the peak resident size."""

    def measure(accounts: int) -> list[float]:
        with Servers() as servers:
            venue = start_venue(bench.portcullis, servers)
            import_s = load_exchange(venue, accounts)
            before, restart_s = venue.process.peak_mib(), time_restart_s(venue)
            memory = max(before, venue.process.peak_mib()), *consumers_mib(venue, servers)
            first_us, later_us = (order_cpu_us(venue, accounts, 2 * bench.scaled(ORDERS // 2)) for _ in range(2))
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
            venue = start_venue(bench.portcullis, servers)
            steps = ("tick=0.0001", "tick_table=us-equities", "lot=1", "quantity_max=1000000", "quote=USD")
            names = ["symbol", *(f"S{n}" for n in range(symbols))]
            seconds = import_rows(venue, "instruments", iter(names), "base=@symbol", *steps)
            numbers = [str(n + 2) for n in range(firms)]
            seconds += import_rows(venue, "firms", iter(["number", *numbers]))
            seconds += import_rows(venue, "accounts", iter(["firm,name", *(f"{n},MAIN" for n in numbers)]))
            sessions = ["comp_id,firm", *(f"F{n},{n}" for n in numbers)]
            seconds += import_rows(venue, "sessions", iter(sessions), "account=MAIN")
            before, restart_s = venue.process.peak_mib(), time_restart_s(venue)
            figures = seconds, max(before, venue.process.peak_mib()), restart_s
            rows.append([tables.whole(symbols), tables.whole(firms), *map(tables.tenths, figures)])
    return tables.table(["symbols", "firms", "import, s", "venue, MiB", "restart, s"], rows)


def failover(bench: Bench, sizes: Sequence[int]) -> str:
    rows = []
    for accounts in sizes:
        with Servers() as servers:
            venue = start_venue(bench.portcullis, servers, hosts=3)
            load_exchange(venue, accounts)
            rows.append([tables.whole(accounts), tables.figure(failover_ms(venue))])
    return tables.table(["accounts", "failover, ms"], rows)
