"""What `Feed` and `AsyncFeed` share: options, copies of books, and the choice of a reader.

The library arbitrates the lines, recovers from replays and snapshots, and keeps the books.
Next: `feed.py` and `async_feed.py`.
"""

from __future__ import annotations

import asyncio
import functools
import threading
import weakref
from collections.abc import Callable, Mapping, MutableMapping, Sequence
from dataclasses import fields
from typing import TypeVar

from ._convert import to_bytes, to_hosts, to_member, to_milliseconds, to_text, to_unsigned
from ._feed_copies import copy_bands, copy_book, copy_orders
from ._feed_input import FeedInput, Interest, select_ready_readers
from ._handle import DIRECT_FEED, FEED, Handle, SelectReady
from ._loop_waiter import LoopWaiter
from ._native import library, pc_feed_direct_options, pc_feed_options, pc_feed_statistics
from ._readers import EventReader
from ._thread_waiter import ThreadWaiter
from .instrument import Instrument, _read_instruments
from .market_data import Bands, Book, BookOrder, Event, Line, Statistics
from .messages import Side
from .subscriptions import BaseSubscription

_Copy = TypeVar("_Copy")
_Iteration = TypeVar("_Iteration", bound=BaseSubscription[Event])

# A copy first reads the sockets if they have not been read for this time.
_BOOK_AGE_MAX_S = 0.1


class BaseFeed:
    """The order books of one partition. They are current, and so may be ahead of a reader's events."""

    _waiter: ThreadWaiter | LoopWaiter

    # How long a copy waits for the last packet of a change, or for a feed that was not read to catch up.
    _COPY_TIMEOUT_MS = 3000

    def __init__(
        self,
        line_a: str | None = None,
        line_b: str | None = None,
        snapshot: str | None = None,
        *,
        interface: str | None = None,
        replay: str | Sequence[str] | None = None,
        stale_after: float | None = None,
        tcp: str | Sequence[str] | None = None,
        lease: str | Sequence[str] | None = None,
        unicast: str | None = None,
    ) -> None:
        """Joins the `HOST:PORT` groups on the interface with this IPv4 address. Without any source, use `put_packet`.

        Without multicast, give the replay services of the venue's hosts as `tcp`, or as `lease` for unicast.
        `unicast` is the local address to which the venue or a relay sends.

        No book is live after `stale_after` seconds of silence. The default is three heartbeats and at least 3 s,
        and never for an offline feed.
        """
        has_groups = any(group is not None for group in (line_a, line_b, snapshot))
        is_direct = any(source is not None for source in (tcp, lease, unicast))
        if is_direct and (has_groups or interface is not None):
            raise ValueError("a feed has one source: groups on an interface, tcp, or lease and unicast")
        if is_direct:
            direct_options = pc_feed_direct_options(
                tcp=to_hosts(tcp, "tcp"),
                lease=to_hosts(lease, "lease"),
                unicast=to_text(unicast, "unicast"),
                replay=to_hosts(replay, "replay"),
            )
            self._handle = Handle(DIRECT_FEED, direct_options)
        else:
            options = pc_feed_options(
                line_a=to_text(line_a, "line_a"),
                line_b=to_text(line_b, "line_b"),
                snapshot=to_text(snapshot, "snapshot"),
                interface=to_text(interface, "interface"),
                replay=to_hosts(replay, "replay"),
            )
            self._handle = Handle(FEED, options)
        if stale_after is not None:
            self._handle.call(library.pc_feed_set_stale_after, to_milliseconds(stale_after, "stale_after"))
        self._input = FeedInput(self._handle, is_offline=not has_groups and not is_direct)
        self._shared_reader = EventReader(self._input)
        self._shared_consumer: Callable[[], object] = lambda: None
        # The thread or task of each iteration over the feed itself.
        self._iterations: MutableMapping[BaseSubscription[Event], weakref.ref[object]] = weakref.WeakKeyDictionary()
        self._on_opened(functools.partial(select_ready_readers, self._handle))
        self._input.wake_pollers = self._waiter.wake_pollers

    @property
    def instruments(self) -> Mapping[str, Instrument]:
        """A copy of the instruments that the feed has defined, by symbol."""
        with self._handle.lock:
            return _read_instruments(self._handle, library.pc_feed_next_instrument)

    @property
    def statistics(self) -> Statistics:
        raw = pc_feed_statistics()
        self._handle.call(library.pc_feed_get_statistics, raw)
        return Statistics(**{field.name: getattr(raw, field.name) for field in fields(Statistics)})

    def book(self, symbol: str, depth: int | None = None) -> Book | None:
        """The best `depth` levels of each side, or all. `None`: the book is unknown, or is not live."""
        return self._copy_current(lambda: copy_book(self._handle, symbol, depth))

    def orders(self, symbol: str, side: Side, depth: int | None = None) -> tuple[BookOrder, ...] | None:
        """The first `depth` orders of a side by priority, or all. `None` as for `book`."""
        side = to_member(Side, side)
        return self._copy_current(lambda: copy_orders(self._handle, symbol, side, depth))

    def bands(self, symbol: str) -> Bands | None:
        """The price bands. `None`: the feed has sent none for this symbol."""
        return self._copy_current(lambda: copy_bands(self._handle, symbol))

    def put_packet(self, line: Line, packet: bytes | None, now_ns: int) -> None:
        """Passes a UDP payload to an offline feed; then read its events. `None` only passes the time.

        `now_ns` is any steady clock, by which a missing packet is given up after 20 ms.
        """
        packet = None if packet is None else to_bytes(packet, "packet")
        self._input.put_packet(Line(line), packet, to_unsigned(now_ns, 64, "now_ns"))

    def _on_opened(self, select_ready: SelectReady) -> None:
        """Creates the waiter."""
        raise NotImplementedError

    def _limit_wait(self, timeout: float | None) -> float | None:
        return 0 if self._input.is_offline else timeout

    def _copy_current(self, copy: Callable[[], _Copy | None]) -> _Copy | None:
        return self._input.copy_current(copy, _BOOK_AGE_MAX_S, self._COPY_TIMEOUT_MS)

    def _open_reader(self, interest: Interest, symbols: Sequence[str]) -> EventReader:
        reader = EventReader(self._input)
        reader.subscribe(interest, symbols)
        return reader

    def _begin_iteration(self, kind: type[_Iteration], consumer: object) -> _Iteration:
        """The thread or task that last iterated over the shared queue keeps it while others iterate."""
        with self._handle.lock:
            others = (other() for iteration, other in self._iterations.items() if not iteration._is_closed)
            if not any(other is not consumer and _is_running(other) for other in others):
                self._shared_consumer = weakref.ref(consumer)
            if self._shared_consumer() is consumer or not self._handle.is_open:
                iteration = kind(self, self._shared_reader)
            else:
                iteration = kind(self, self._open_reader(Interest.EVENTS, ()))
            self._iterations[iteration] = weakref.ref(consumer)
            return iteration


def _is_running(consumer: object) -> bool:
    if isinstance(consumer, threading.Thread):
        return consumer.is_alive()
    return isinstance(consumer, asyncio.Task) and not consumer.done()
