"""The floor of REST latencies: haproxy, which responds to every request itself."""

from collections.abc import Iterator
from contextlib import contextmanager

from scripts.rig.ports import free_port, is_listening

from .processes import Servers, require, wait_for

# Without `maxconn`, haproxy allocates memory for the whole limit of open files.
CONFIGURATION = """global
    maxconn 2000
frontend floor
    mode http
    timeout client 60s
    bind 127.0.0.1:PORT
    http-request return status 200 content-type application/json string '{"orderId":1}'
"""


@contextmanager
def started() -> Iterator[int]:
    """Yields the port."""
    haproxy = require("haproxy")
    with Servers() as servers:
        port = free_port()
        file = servers.directory / "haproxy.cfg"
        file.write_text(CONFIGURATION.replace("PORT", str(port)))
        process = servers.start(haproxy, "-f", file, own_session=True)
        wait_for(lambda: is_listening(port), process)
        yield port
