"""Memory and time of real processes as accounts and instruments grow."""

import contextlib
import random
import socket
import sqlite3
import threading
import time
from collections.abc import Sequence
from pathlib import Path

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


def start_venue(program: Path, servers: Servers) -> Venue:
    """Its FIX session `S` can trade for every account."""
    hashed = hash_password(program, "secret")
    feed = "\n".join(f'{line} = "239.255.43.2:{free_port()}"' for line in ("a", "b", "snapshot"))
    text = f"""
        host = {{ data = "venue", durability = "process", transport = "auto", placement = "fused" }}
        log_stream = {{ listen = "127.0.0.1:{free_port()}", key = "{KEY}" }}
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
        """
    return Venue.start(servers, program, text)


def import_rows(venue: Venue, kind: str, rows: Sequence[str], *options: str) -> float:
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
    import_rows(venue, "instruments", ["symbol,base,quote", *pairs], *steps)
    rows = (f"C{n},1000000,1000,1000000" for n in range(accounts))
    header = "name,deposit USDT,deposit BTC,deposit A0"
    return import_rows(venue, "accounts", [header, *rows], "firm=1", "shared=true")


def log_on(venue: Venue) -> socket.socket | None:
    connection = socket.create_connection(("127.0.0.1", venue.fix))
    connection.sendall(message("A", 1, "98=0|108=300|141=Y|554=secret"))
    if b"35=A" in connection.recv(4096):
        return connection
    connection.close()
    return None


def order_cpu_us(venue: Venue, accounts: int, count: int) -> float:
    """CPU time of the hot thread for each order. Random accounts send them, and every second one trades.

    Each call picks the same accounts, so the first one also pays for their first positions.
    """
    connection, choice = log_on(venue), random.Random(1)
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
    wait_for(lambda: log_on(venue), venue.process)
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
