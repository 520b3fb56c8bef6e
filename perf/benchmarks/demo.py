"""The demo venue on free ports with a log stream, and a recorder that reads one."""

import json
import re
import time
from collections.abc import Callable
from pathlib import Path

from scripts.rig.configuration import demo_configuration, with_settings
from scripts.rig.http import http_get
from scripts.rig.ports import free_port, free_ports
from scripts.rig.process import Process

from .processes import Servers, wait_for
from .venue import Venue

KEY = "text:only for this measurement, on loopback"
STATUS_INTERVAL_S = 0.01


def configuration(programs: Path, fix: int, stream: int, settings: dict[str, str]) -> str:
    """The demo's configuration with these ports.

    `settings` replaces the values of keys in the demo's configuration, in TOML syntax.
    """
    text = demo_configuration(programs / "portcullis")
    text = re.sub(r"127\.0\.0\.1:900[23]\b", "127.0.0.1:0", text).replace("127.0.0.1:9001", f"127.0.0.1:{fix}")
    text = with_settings(text, settings)
    text += f'\n[log_stream]\nlisten = "127.0.0.1:{stream}"\nkey = "{KEY}"\n'
    return text


def start_venue(
    programs: Path,
    servers: Servers,
    settings: dict[str, str],
    edit: Callable[[str], str] | None = None,
    *,
    own_session: bool = False,
) -> Venue:
    """Continues the log in the directory `venue`, if there is one. `edit` changes the configuration's text."""
    fix, stream, metrics = free_ports(3)
    text = configuration(programs, fix, stream, settings)
    text = text.replace("\n[host]", f'\n[host]\nready = "127.0.0.1:{metrics}"')
    return Venue.start(servers, programs / "portcullis", edit(text) if edit else text, own_session=own_session)


def start_recorder(programs: Path, servers: Servers, stream: int, store: str) -> tuple[Process, int]:
    """Also returns the port of its status. `store` has the keys of the store, as in an inline table."""
    port = free_port()
    (servers.directory / "records.toml").write_text(
        f'data = "records"\nlisten = "127.0.0.1:{port}"\n'
        f'venue = {{ hosts = ["127.0.0.1:{stream}"], key = "{KEY}" }}\nstore = [{{ name = "a", {store} }}]\n'
    )
    return servers.start(programs / "portcullis-records", "run", "records.toml"), port


def catch_up(programs: Path, servers: Servers, venue: Venue, store: str, last: int | None = None) -> Process:
    """Starts a recorder, and waits until its store has command `last`, by default the end of the log."""
    position = last or venue.last_command()
    recorder, port = start_recorder(programs, servers, venue.stream, store)

    def has_caught_up() -> bool:
        time.sleep(STATUS_INTERVAL_S)
        return bool(json.loads(http_get(port, "/status"))[0]["position"] >= position)

    wait_for(has_caught_up, recorder, venue.process)
    return recorder
