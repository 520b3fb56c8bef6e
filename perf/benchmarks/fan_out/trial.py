"""One measurement of one build, on a new venue."""

import signal
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..processes import Servers, fail
from ..venue import Venue
from . import wire
from .delivery import Delivery, Published, compare
from .subscribers import FixClients, Subscribers, TcpFeed, Unicast, UnicastLines
from .venue import (
    SESSIONS,
    SYMBOLS,
    Options,
    ServingThread,
    read_next_sequence,
    read_shadow_commands,
    stop_and_read_rate,
)

FEEDS: dict[str, type[Unicast | TcpFeed]] = {"unicast": Unicast, "unicast-lines": UnicastLines, "tcp": TcpFeed}
# MarketDepth (264).
FIX_DEPTHS = {"fix-ten": 10, "fix-full": 0}
KINDS = [*FEEDS, *FIX_DEPTHS]
FIX_INSTRUMENTS = 100
POLL_INTERVAL_S = 0.1
# After the load, the backlog has been sent once the subscribers have read nothing for this long.
QUIET_S = 0.4
DRAIN_TIMEOUT_S = 10
IDLE_CLIENTS, IDLE_INSTRUMENTS = 60, 200
# Low enough that each request has a turn of the serving thread to itself.
UNFOLLOWED_RATE = 400


@dataclass(frozen=True)
class Case:
    kind: str
    subscribers: int
    rate: int


@dataclass(frozen=True)
class Outcome:
    rate: float
    delivery: Delivery
    disconnects: int
    serving_cpu_percent: float
    subscribers_cpu_percent: float
    resident_mib: int


def measure(programs: Path, options: Options, case: Case) -> Outcome:
    is_fix = case.kind in FIX_DEPTHS
    symbols = SYMBOLS[:FIX_INSTRUMENTS] if is_fix else SYMBOLS
    with Servers() as servers, new_subscribers(case, symbols) as subscribers:
        thread = ServingThread(servers, programs, options, "market-data" if is_fix else "feed")

        # The book is filled in a burst. FIX conflates it, but on the feed it would leave a backlog.
        if is_fix:
            subscribers.subscribe()
        filled = read_shadow_commands() + options.book
        load = thread.start_load(f"--mix realistic --sessions {SESSIONS} --book {options.book} --rate {case.rate}")
        while read_shadow_commands() < filled:
            load.require_no_exit()
            subscribers.read_for(POLL_INTERVAL_S)
        if not is_fix:
            subscribers.subscribe()
        subscribers.read_for(options.warm_up_s)

        start = thread.read_counters()
        first_sequence = read_next_sequence()
        subscribers.read_for(options.seconds)
        sequences = range(first_sequence, read_next_sequence())
        end = thread.read_counters()
        resident_mib = thread.venue.process.resident_mib()
        load.require_no_exit()
        # A disconnect would cancel the whole book in a burst, while the subscribers still read their backlog.
        load.send_signal(signal.SIGSTOP)
        drain(thread, subscribers)
        subscribers.check_buffers()
        published = Published(range(0) if is_fix else sequences, read_trades(thread.venue, sequences, symbols))
        rate = stop_and_read_rate(thread.venue, start.time_s, end.time_s)

    seconds = end.time_s - start.time_s
    return Outcome(
        rate=rate,
        delivery=compare(published, subscribers.parse_samples()),
        disconnects=subscribers.disconnects,
        serving_cpu_percent=100 * (end.serving_cpu_s - start.serving_cpu_s) / seconds,
        subscribers_cpu_percent=100 * (end.script_cpu_s - start.script_cpu_s) / seconds,
        resident_mib=resident_mib,
    )


def measure_unfollowed_us(programs: Path, options: Options) -> float:
    """CPU time of `market-data` for an order or cancel that no client follows, less its time when idle."""
    with Servers() as servers, FixClients(IDLE_CLIENTS, SYMBOLS[:IDLE_INSTRUMENTS], depth=1) as clients:
        thread = ServingThread(servers, programs, options, "market-data")
        clients.subscribe()
        clients.read_for(options.warm_up_s)
        start = thread.read_counters()
        clients.read_for(options.seconds)
        end = thread.read_counters()
        idle_share = (end.serving_cpu_s - start.serving_cpu_s) / (end.time_s - start.time_s)

        load = thread.start_load(f"--mix order-cancel --symbols ACME --rate {UNFOLLOWED_RATE}")
        clients.read_for(options.warm_up_s)
        start = thread.read_counters()
        clients.read_for(options.seconds)
        end = thread.read_counters()
        load.require_no_exit()
        if clients.disconnects:
            fail(f"the venue disconnected {clients.disconnects} clients", "see its messages below")
        rate = stop_and_read_rate(thread.venue, start.time_s, end.time_s)
    seconds = end.time_s - start.time_s
    cpu_s = end.serving_cpu_s - start.serving_cpu_s - idle_share * seconds
    return 1e6 * cpu_s / (rate * seconds)


def new_subscribers(case: Case, symbols: Sequence[str]) -> Subscribers:
    if case.kind in FEEDS:
        return FEEDS[case.kind](case.subscribers)
    return FixClients(case.subscribers, symbols, FIX_DEPTHS[case.kind])


def drain(thread: ServingThread, subscribers: Subscribers) -> None:
    deadline = time.monotonic() + DRAIN_TIMEOUT_S
    while time.monotonic() < deadline:
        subscribers.read_for(POLL_INTERVAL_S)
        if time.monotonic() - subscribers.last_read_s > QUIET_S and not thread.is_lagging():
            break
    subscribers.read()


def read_trades(venue: Venue, sequences: range, symbols: Sequence[str]) -> dict[int, int]:
    """Waits for the shadow engine, which writes the history."""
    deadline = time.monotonic() + DRAIN_TIMEOUT_S
    history = venue.process.data / "feed"
    while (trades := wire.logged_trades(wire.read_history(history), sequences, symbols)) is None:
        if time.monotonic() > deadline:
            fail("the feed's history lacks published messages", "lower --rate")
        time.sleep(QUIET_S)
    if not trades:
        fail("nothing traded in the measured time", "raise --rate or --seconds")
    return trades
