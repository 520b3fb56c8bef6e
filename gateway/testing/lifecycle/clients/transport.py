"""HTTP requests to loopback ports. Every transport error is an `OSError`."""

import itertools
from contextlib import closing
from http.client import HTTPConnection, HTTPException

from scripts.rig.waiting import TIMEOUT_S

# The checks read more than the rate limit of one client address allows.
SOURCES = itertools.cycle([(f"127.0.0.{number}", 0) for number in range(1, 33)])


def request(
    port: int,
    method: str,
    path: str,
    headers: dict[str, str] | None = None,
    body: str | None = None,
    timeout_s: float = TIMEOUT_S,
) -> tuple[int, str]:
    """Returns the status and the body."""
    with closing(HTTPConnection("127.0.0.1", port, timeout_s, next(SOURCES))) as connection:
        try:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except HTTPException as error:
            raise ConnectionError(repr(error)) from error


def is_ready(port: int) -> bool:
    """Like a load balancer, it does not wait for a host that hangs."""
    try:
        return request(port, "GET", "/ready", timeout_s=2)[0] == 200
    except OSError:
        return False
