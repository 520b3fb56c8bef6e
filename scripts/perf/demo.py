"""The demo venue on free ports with a log stream, and a recorder that reads one."""

import re
from pathlib import Path

from .processes import Process, Servers, free_port, run, wait_for

KEY = "text:only for this measurement, on loopback"


def start_venue(programs: Path, servers: Servers, settings: dict[str, str], instruments: int = 0) -> tuple[int, int]:
    """Returns the ports of FIX and of the log stream. Each further instrument has an asset of its own.

    `settings` replaces the values of keys in the demo's configuration, in TOML syntax.
    """
    fix, stream = free_port(), free_port()
    text = run([programs / "portcullis", "serve", "--print-config"])
    text = re.sub(r"127\.0\.0\.1:900[23]\b", "127.0.0.1:0", text).replace("127.0.0.1:9001", f"127.0.0.1:{fix}")
    limits = dict.fromkeys(("instruments_max", "assets_max"), str(64 + instruments)) if instruments else {}
    for key, value in (limits | settings).items():
        text = re.sub(rf"(?m)^{key} = .*", f"{key} = {value}", text)
    text += f'\n[log_stream]\nlisten = "127.0.0.1:{stream}"\nkey = "{KEY}"\n'
    for n in range(instruments):
        text += f'[[instrument]]\nsymbol = "C{n}-USD"\nbase = "C{n}"\nquote = "USD"\n'
        text += 'tick = "1"\nlot = "1"\nquantity_max = "100"\nprice_max = "1000"\n'
    (servers.directory / "venue.toml").write_text(text)
    venue = servers.start(programs / "portcullis", "serve", "venue.toml", "--data", "venue")
    wait_for(lambda: "ready\n" in servers.output(), venue)
    return fix, stream


def start_recorder(programs: Path, servers: Servers, stream: int, store: str) -> tuple[Process, int]:
    """Also returns the port of its status. `store` is the key and value that name the database."""
    port = free_port()
    (servers.directory / "records.toml").write_text(
        f'data = "records"\nlisten = "127.0.0.1:{port}"\n'
        f'venue = {{ hosts = ["127.0.0.1:{stream}"], key = "{KEY}" }}\nstore = [{{ name = "a", {store} }}]\n'
    )
    return servers.start(programs / "portcullis-records", "run", "records.toml"), port
