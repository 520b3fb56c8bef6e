"""After a fork, a session belongs to the first process that uses it.

Both have its socket and its numbers. If both sent, the venue would drop one's requests as duplicates of the other's.
"""

from __future__ import annotations

import os
import weakref
from collections.abc import Callable

from .errors import Error


class Ownership:
    """A fork puts one byte into a pipe that both processes have. The one that reads it is the owner."""

    def __init__(self, *, is_exclusive: bool) -> None:
        self._token: int | None = None
        self._is_lost = False
        self._last_user = os.getpid()
        if is_exclusive:
            _OWNERSHIPS.add(weakref.ref(self, _OWNERSHIPS.discard))

    def __del__(self) -> None:
        if self._token is not None:
            os.close(self._token)

    @property
    def is_held(self) -> bool:
        """Whether this process is the owner without a further claim."""
        return self._token is None and not self._is_lost

    @property
    def is_last_user(self) -> bool:
        """As far as this process knows."""
        return self._last_user == os.getpid() and not self._is_lost

    def claim(self) -> None:
        token = self._token
        if token is not None:
            self._token = None
            self._is_lost = not os.read(token, 1)
            self._last_user = os.getpid()
            os.close(token)
        if self._is_lost:
            raise Error("another process has used this session since a fork; open a session in each process")

    def offer(self) -> None:
        if self._token is None and not self._is_lost:
            reader, writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
            os.write(writer, b"\0")
            os.close(writer)
            self._token = reader

    def inherit(self) -> None:
        # Another thread of the parent has claimed it between the offer and the fork.
        self._is_lost = self._token is None


def _for_all(step: Callable[[Ownership], None]) -> None:
    for reference in _OWNERSHIPS.copy():
        if ownership := reference():
            step(ownership)


_OWNERSHIPS: set[weakref.ref[Ownership]] = set()
os.register_at_fork(before=lambda: _for_all(Ownership.offer), after_in_child=lambda: _for_all(Ownership.inherit))
