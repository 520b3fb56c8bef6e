"""One query of a session, from its request to its rows."""

from __future__ import annotations

from ctypes import c_uint64
from enum import IntEnum
from typing import TypeVar

from . import messages
from ._convert import to_text
from ._handle import Handle
from ._native import library, pc_report

T = TypeVar("T")


class QueryKind(IntEnum):
    OPEN_ORDERS = 1
    POSITIONS = 2
    BALANCES = 3
    TRADES = 4
    INSTRUMENTS = 5


class Query:
    """Queues the request. Leaving its `with` block frees the rows, or drops those that are still to come."""

    def __init__(self, handle: Handle, kind: QueryKind, instrument: int, account: str | None) -> None:
        self._handle = handle
        self._id = c_uint64()
        handle.call(library.pc_session_query, kind, instrument, to_text(account, "account"), self._id)

    def __enter__(self) -> Query:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, traceback: object) -> None:
        with self._handle.lock:
            if self._handle.is_open:
                self._handle.call(library.pc_session_end_query, self._id)

    def is_complete(self) -> bool:
        return self._handle.work(library.pc_session_wait_query, self._id, 0)

    def read_rows(self, row_type: type[T]) -> list[T]:
        raw = pc_report()
        rows: list[T] = []
        while self._handle.call(library.pc_session_query_row, self._id, len(rows), raw):
            row = messages.decode(bytes(raw.message)[: raw.message_bytes])
            assert isinstance(row, row_type), f"{row} is no {row_type.__name__}"
            rows.append(row)
        return rows
