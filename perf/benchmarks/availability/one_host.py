"""One host with `process` and one web gateway, without a load balancer, a recorder or a database."""

from pathlib import Path

from scripts.rig.configuration import hash_password
from scripts.rig.ports import free_ports

from .. import demo
from ..processes import Servers
from ..rest_load import SECRET
from .deployment import GATEWAY_NAMES, Server, gateway_command, wait_until_ready


def start(servers: Servers, programs: Path) -> Server:
    """Returns the web gateway, once it is ready. Each server has a process session of its own."""
    fix, stream, host_http, gateway_http = free_ports(4)
    password_hash = hash_password(programs / "portcullis", SECRET).strip()
    text = demo.configuration(programs, fix, stream, {"durability": '"process"', "password_hash": f'"{password_hash}"'})
    file = servers.directory / "host.toml"
    file.write_text(text.replace("\n[host]", f'\n[host]\nready = "127.0.0.1:{host_http}"'))
    process = servers.start(programs / "portcullis", "serve", file, "--data", "host", own_session=True)
    wait_until_ready(Server("host", process, host_http))

    session = GATEWAY_NAMES[0]
    command = gateway_command(servers, programs, session, [f"127.0.0.1:{fix}"], [f"127.0.0.1:{stream}"])
    process = servers.start(*command, f"--listen=127.0.0.1:{gateway_http}", own_session=True)
    return wait_until_ready(Server(session, process, gateway_http))
