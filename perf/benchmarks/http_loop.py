"""Sends HTTP requests at a fixed rate, whether or not earlier ones have their responses."""

import contextlib
import re
import selectors
import socket
import time
from collections import defaultdict
from collections.abc import Callable

from .processes import fail

# Its kind, and its bytes.
Request = tuple[str, bytes]


def is_complete(response: bytes) -> bool:
    head, separator, body = response.partition(b"\r\n\r\n")
    length = re.search(rb"(?i)content-length: (\d+)", head)
    return bool(separator) and length is not None and len(body) >= int(length[1])


def run_open_loop(
    connect: Callable[[], socket.socket], request: Callable[[int], Request], per_second: int, count: int
) -> dict[str, list[float]]:
    """Seconds from when each request was due until its response, by kind. Any status but 200 ends the run."""
    times: dict[str, list[float]] = defaultdict(list)
    waiting: dict[socket.socket, tuple[str, float, bytes]] = {}
    # Unlike epoll's, the timeout of select is not rounded up to a millisecond.
    with selectors.SelectSelector() as selector, contextlib.ExitStack() as sockets:
        idle = [sockets.enter_context(connect()) for _ in range(32)]
        begun, sent = time.perf_counter(), 0
        while sent < count or waiting:
            due = begun + sent / per_second
            if sent < count and time.perf_counter() >= due:
                connection = idle.pop() if idle else sockets.enter_context(connect())
                kind, message = request(sent)
                connection.sendall(message)
                selector.register(connection, selectors.EVENT_READ, connection)
                waiting[connection], sent = (kind, due, b""), sent + 1
            pause = begun + sent / per_second - time.perf_counter() if sent < count else 1
            for ready, _ in selector.select(pause):
                connection = ready.data
                kind, due, response = waiting.pop(connection)
                received = connection.recv(1 << 20)
                response += received
                if not response.startswith(b"HTTP/1.1 200") or not received:
                    fail(f"unexpected response to a request of the kind {kind}: {response!r}", "see the messages below")
                if is_complete(response):
                    times[kind].append(time.perf_counter() - due)
                    selector.unregister(connection)
                    idle.append(connection)
                else:
                    waiting[connection] = kind, due, response
    return times
