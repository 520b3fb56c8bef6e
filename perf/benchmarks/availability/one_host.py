"""One host with `process` and one web gateway, without a load balancer, a recorder or a database."""

from pathlib import Path

from scripts.rig.configuration import hash_password
from scripts.rig.ports import free_port

from .. import demo
from ..processes import Servers
from ..rest_load import SECRET
from .deployment import GATEWAY_NAMES, Server, gateway_command, wait_until_ready


def start(servers: Servers, programs: Path) -> Server:
    """Returns the web gateway, once it is ready. Each server has a process session of its own."""
    password_hash = hash_password(programs / "portcullis", SECRET).strip()
    settings = {"durability": '"process"', "password_hash": f'"{password_hash}"'}
    venue = demo.start_venue(programs, servers, settings, own_session=True)

    gateway_http = free_port()
    session = GATEWAY_NAMES[0]
    command = gateway_command(servers, programs, session, [f"127.0.0.1:{venue.fix}"], [f"127.0.0.1:{venue.stream}"])
    process = servers.start(*command, f"--listen=127.0.0.1:{gateway_http}", own_session=True)
    return wait_until_ready(Server(session, process, gateway_http))
