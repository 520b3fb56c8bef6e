"""Today's programs on the data that a release has left: `gateway/tests/fixtures/README.md`."""

import json
import subprocess
from pathlib import Path

from clients.transport import is_ready, request
from deployment.servers import Host, Server
from expect import eventually, no_problems
from scripts.rig import ROOT
from scripts.rig.failure import require
from scripts.rig.venue import Json, operate
from scripts.rig.waiting import wait_for

FIXTURES = ROOT / "gateway/tests/fixtures"
KEY = "text:the key of the tests"
API_SECRET = "secret-of-the-bot"
SECRETS_KEY = "text:0123456789abcdef0123456789abcdef"  # Of the fixtures.


class ReleasedVenue:
    """One host for each partition, the recorder and a web gateway."""

    def __init__(self, binaries: Path, root: Path, fixture: str) -> None:
        self.binaries = binaries
        self.directory = root / fixture
        self.directory.mkdir()
        subprocess.run(["tar", "-xzf", FIXTURES / f"{fixture}.tar.gz", "-C", self.directory], check=True)
        files = sorted(self.directory.glob("*/venue.toml"))
        self.hosts = {number: Host(file.parent, "host", number) for number, file in enumerate(files, 1)}
        self.recorder = Server(self.directory / "records", "recorder")
        self.web = Server(self.directory, "web")

    def start(self, store: str, sessions: list[str]) -> None:
        """`store` has the keys of a `[[store]]`. Each of the sessions gets an API key of its name."""
        self._start_hosts()
        self._start_recorder(store)
        self._start_web(sessions)

    def close(self) -> None:
        for process in [self.web, self.recorder, *self.hosts.values()]:
            process.stop()

    def stores(self) -> list[Json]:
        """The recorder's status."""
        self.recorder.require_no_exit()
        return list(json.loads(request(self.recorder.http, "GET", "/status")[1]))

    def await_no_problems(self) -> None:
        program, directory = self.binaries / "portcullis", self.hosts[1].directory
        eventually(lambda: no_problems(operate(program, directory, "--data", "data", "status")))

    def _start_hosts(self) -> None:
        config = (self.hosts[1].directory / "venue.toml").read_text()
        for number, host in self.hosts.items():
            for table, port in (("fix", host.fix), ("log_stream", host.stream)):
                before, start, rest = config.partition(f"\n[{table}]" if number == 1 else f"\n{table}.listen")
                require(start, f"the fixture has no {table} for partition {number}")
                config = before + start + rest.replace("127.0.0.1:0", f"127.0.0.1:{port}", 1)
        for number, host in self.hosts.items():
            host.file.write_text(config)
            host.command = [self.binaries / "portcullis", "serve", host.file, "--data", "data"]
            host.command += ["--only", str(number)] if len(self.hosts) > 1 else []
            host.start()
        for host in self.hosts.values():
            host.await_log("\nready\n")

    def _start_recorder(self, store: str) -> None:
        self.recorder.file.write_text(
            f'data = "data"\nlisten = "127.0.0.1:{self.recorder.http}"\n[venue]\nkey = "{KEY}"\n'
            + _hosts_settings([host.stream for host in self.hosts.values()])
            + f"[[store]]\n{store}\n"
        )
        self.recorder.command = [self.binaries / "portcullis-records", "run", self.recorder.file]
        self.recorder.start()
        self.recorder.await_port(self.recorder.http)

    def _start_web(self, sessions: list[str]) -> None:
        web = self.web
        web.file.write_text(
            '[venue]\nsession = "WEB1"\npassword = "text:web1"\n'
            + _hosts_settings([host.fix for host in self.hosts.values()])
            + "".join(f'[[key]]\nkey = "{it}"\nsession = "{it}"\nsecret = "text:{API_SECRET}"\n' for it in sessions)
        )
        web.command = [self.binaries / "portcullis-web", "--listen", f"127.0.0.1:{web.http}"]
        web.command += ["--key", KEY, "--accounts", web.file, "--secrets-key", SECRETS_KEY]
        for number, host in self.hosts.items():
            option = "--from" if number == 1 else f"--partition={number}"
            web.command.append(f"{option}=127.0.0.1:{host.stream}")
        web.start()
        web.await_port(web.http)
        wait_for("the web gateway", lambda: is_ready(web.http))


def _hosts_settings(ports: list[int]) -> str:
    """The last key of `[venue]`, and a table for each further partition."""
    first, *others = (f'hosts = ["127.0.0.1:{port}"]\n' for port in ports)
    return first + "".join(f"[[partition]]\nnumber = {number}\n{hosts}" for number, hosts in enumerate(others, 2))
