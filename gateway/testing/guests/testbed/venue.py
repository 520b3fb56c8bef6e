"""The demo venue in a guest: its configuration, its processes and their logs."""

import time
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from scripts.rig.configuration import as_toml, demo_configuration, hash_password, with_settings
from testbed.fix import PASSWORD
from testbed.guest import GUEST_ADDRESS, Guest

CONFIG = "/etc/portcullis/venue.toml"
# Only a debug build reads it.
SLACK = "PORTCULLIS_TEST_SLACK_S=60"
START_TIMEOUT_S = 300
# Sleeps without starting a process, which is costly under emulation.
DEFINE_PAUSE = "exec 4<> <(:); pause() { read -t 0.5 -u 4 || true; }"


def configure(guest: Guest, **settings: Any) -> None:
    """Writes the file that `configuration` returns for these settings. Permits a new log."""
    config = configuration(guest, **settings)
    guest.write(CONFIG, as_toml(config))
    data = config["host"]["data"]
    guest.check(f"install -d --mode=700 {data}; : >{data}/create-log")


def configuration(
    guest: Guest,
    *,
    address: str = GUEST_ADDRESS,
    partitions: int = 1,
    sessions: int = 4,
    feed: str = "socket",
    feed_has_thread: bool | None = None,
    **host: object,
) -> dict[str, Any]:
    """The demo's, with small tables, long timeouts and these keys of `[host]`."""
    options = ["--partitions", str(partitions)] if partitions > 1 else []
    program = guest.programs / "portcullis"
    password_hash = hash_password(program, PASSWORD).strip()
    demo = with_settings(demo_configuration(program, *options), {"password_hash": f'"{password_hash}"'})
    config = tomllib.loads(demo.replace("127.0.0.1", address))
    config["venue"]["day_end"] = time.strftime("%H:%M", time.gmtime(time.time() + 12 * 3600))
    config["host"] |= {"data": "/data/venue", "stall_ms": 20000, "segment_kib": 4096, **host}
    config["fix"] |= {"connections_max": 40, "logon_ms": 60000, "sending_time_tolerance_s": 600}
    config["feed"] |= {"ttl": 1, "transport": feed}
    if feed_has_thread is not None:
        config["feed"]["own_thread"] = feed_has_thread
    config["limits"] |= {"orders_max": 32768}
    config["session"] = config["session"][:sessions]
    return config


class Server:
    """A `portcullis serve` that has started. A `host` of a cluster has its own file and network namespace."""

    def __init__(self, guest: Guest, only: int | None = None, host: str = "", is_first_host: bool = False) -> None:
        self.guest = guest
        self.log_file = f"/run/venue{only or host}.log"
        command = f"portcullis serve {CONFIG}"
        if host:
            command = f"ip netns exec {host} portcullis serve {host_config(host)}"
        if is_first_host:
            command += " --first-host"
        if only:
            command += f" --only {only}"
        script = f"""
            : >{self.log_file}
            {SLACK} setsid {command} >>{self.log_file} 2>&1 &
            pid=$!
            echo $pid >>/run/servers
            {DEFINE_PAUSE}
            until [[ $'\\n'$(<{self.log_file}) =~ $'\\n'(ready|'waiting for a host') ]]; do
                [ -e /proc/$pid ] && ((SECONDS < {START_TIMEOUT_S})) || {{ echo the venue does not start; exit 1; }}
                pause
            done
            echo $pid"""
        self.pid = int(guest.check(script).split()[-1])

    @contextmanager
    def stopped(self) -> Iterator[None]:
        """Holds all threads with SIGSTOP, which stands for a long turn at any speed of the host."""
        self.guest.check(f"""
            kill -STOP {self.pid}
            for thread in /proc/{self.pid}/task/*; do
                while read -r stat <$thread/stat && [[ $stat != *') T '* ]]; do ((SECONDS < 60)); done
            done""")
        try:
            yield
        finally:
            self.guest.check(f"kill -CONT {self.pid}")

    def log(self) -> str:
        return self.guest.check(f'echo "$(<{self.log_file})"')

    def warnings(self, about: str) -> list[str]:
        return [line for line in self.log().splitlines() if "WARN" in line and about in line]


def host_config(host: str) -> str:
    return f"/etc/portcullis/{host}.toml"


def kill_servers(guest: Guest) -> None:
    """`kill -9` of each `Server`, with its partitions."""
    guest.check(f"""
        [ -s /run/servers ] || exit 0
        {DEFINE_PAUSE}
        for group in $(</run/servers); do
            while kill -KILL -- -$group; do pause; done
        done
        : >/run/servers""")


def remove_venue(guest: Guest) -> None:
    kill_servers(guest)
    guest.check("rm -rf /data/venue /run/venue*.log")


def recent_logs(guest: Guest) -> str:
    if guest.machine.systemd:
        return guest.run("journalctl --quiet --output=cat --lines=30 --unit='portcullis*'")[1]
    return guest.run("tail --lines=30 /run/venue*.log 2>/dev/null")[1]
