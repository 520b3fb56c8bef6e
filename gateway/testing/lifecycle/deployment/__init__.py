"""The deployment under test: three hosts for each partition, two web instances behind haproxy, and the recorder.

Everything listens on loopback and writes below one directory. Knows nothing of the model.
`hosts`, `leader` and `followers` are those of the selected partition.
"""

import json
import re
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from string import Template

from clients.transport import is_ready, request
from deployment.partition import Partition
from deployment.servers import Host, Server
from scripts.rig.cluster import has_three_current_voters, list_members
from scripts.rig.configuration import hash_password
from scripts.rig.failure import require
from scripts.rig.haproxy import haproxy_configuration
from scripts.rig.postgres import Postgres, installed_programs
from scripts.rig.process import Process
from scripts.rig.programs import run_unchecked
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

MEMBER_KEY = "secret-of-the-cluster-members-0123456789"
READ_KEY = "secret-of-the-log-consumers-0123456789"
SECRETS_KEY = "text:secret-that-encrypts-secrets-0123456789"
FILE_API_KEY = "FILEKEY"
FILE_PASSWORD = "secret-from-the-configuration-file"
FIRST_SYMBOLS = {1: "BTC-USD", 2: "ETH-USD"}  # By partition. They are never delisted.
# No fsync, and logical replication.
POSTGRES_OPTIONS = ["-F", "--wal_level=logical"]
EXIT_CODES = {"done": 0, "rejected": 1, "unavailable": 1, "unknown": 3}


def time_of_day(ahead_s: float) -> str:
    return time.strftime("%H:%M:%S", time.gmtime(time.time() + ahead_s))


def write_keys(file: Path, *keys: str) -> None:
    """Replaces the file atomically, because servers may reload it at any time."""
    draft = file.with_suffix(".partial")
    draft.touch(0o600)
    draft.write_text("\n".join(keys))
    draft.replace(file)


class Rig:
    def __init__(self, binaries: Path, haproxy: str, directory: Path, partitions: int = 1) -> None:
        self.directory, self.program = directory, binaries / "portcullis"
        self.key_file = directory / "reloaded.key"
        self.read_keys, self.consumer_key = directory / "read.keys", directory / "consumer.key"
        self.partitions = {number: Partition(directory, number) for number in range(1, partitions + 1)}
        self.selected = self.partitions[1]
        self.lost: set[int] = set()  # Partitions that an action keeps down. Clients and checks avoid them.
        self.all_hosts = [host for partition in self.partitions.values() for host in partition.hosts]
        self.webs = [Server(directory, name) for name in ("web1", "web2")]
        self.proxy, self.recorder = Server(directory, "haproxy"), Server(directory, "recorder")
        self.consumers = [self.recorder, *self.webs]
        self.processes: list[Process] = [*self.all_hosts, *self.consumers, self.proxy]
        has_postgres = partitions > 1 and installed_programs() is not None
        self.postgres = Postgres(Process(directory, "postgres")) if has_postgres else None
        for file, key in ((self.key_file, FILE_PASSWORD), (self.read_keys, READ_KEY), (self.consumer_key, READ_KEY)):
            write_keys(file, key)
        self._configure_hosts()
        self._configure_webs(binaries / "portcullis-web")
        self._configure_recorder(binaries / "portcullis-records")
        self._configure_proxy(haproxy)

    @property
    def hosts(self) -> list[Host]:
        return self.selected.hosts

    @contextmanager
    def select(self, number: int) -> Iterator[None]:
        """Aims actions and checks at this partition. Never call it while another thread works."""
        before, self.selected = self.selected, self.partitions[number]
        try:
            yield
        finally:
            self.selected = before

    def start(self) -> None:
        if self.postgres:
            self.postgres.start(*POSTGRES_OPTIONS)
        for partition in self.partitions.values():
            first, *others = partition.hosts
            first.start("--first-host")
            first.await_log("ready to found the cluster")
            require(not is_ready(first.http), "the first host is ready without a majority")
            for host in others:
                host.start()
        for number, partition in self.partitions.items():
            partition.first_segment = self.leader(number).segments()[0]
        self.heal()

    def heal(self) -> None:
        """Starts what is stopped, and waits for three voters, the link and the web instances."""
        for process in self.processes:
            if not process.child:
                process.start()
            if process is self.recorder:
                wait_for("the database", lambda: all(it.database.exists() for it in self.partitions.values()))
        for number in self.partitions:
            wait_for(f"three voters without lag in partition {number}", partial(self._has_three_voters, number))
        wait_for("the web instances", lambda: all(is_ready(web.http) for web in [*self.webs, self.proxy]))
        if len(self.partitions) > 1:
            wait_for("the link", lambda: all(self.links(number) == [True] for number in self.partitions))
            wait_for("the web instances to have all partitions", lambda: all(map(self._has_partitions, self.webs)))

    def stop(self) -> None:
        for process in reversed(self.processes):
            process.stop()

    def running_hosts(self, partition: int | None = None) -> list[Host]:
        for process in self.processes:
            process.require_no_exit()
        return [host for host in self.partitions[partition or self.selected.number].hosts if host.child]

    def leader(self, partition: int | None = None) -> Host:
        def find() -> Host | None:
            return next((host for host in self.running_hosts(partition) if is_ready(host.http)), None)

        return wait_for(f"a leader of partition {partition or self.selected.number}", find)

    def followers(self, partition: int | None = None) -> list[Host]:
        leader = self.leader(partition)
        return [host for host in self.running_hosts(partition) if host is not leader]

    def operate(self, host: Host, *words: str) -> Json:
        """One run of `portcullis operate`, of the host's own release."""
        done = run_unchecked(host.command[0], "operate", "--data", host.data, "--json", *words)
        if not done.stdout.startswith("{"):  # Earlier releases print none while their host restarts.
            raise ConnectionError(f"no JSON response: {done}")
        response: Json = json.loads(done.stdout)
        if "outcome" in response:
            # A retry that does not get through says nothing about the first attempt.
            is_failed_retry = response["outcome"] == "unavailable" and "--request-id" in words
            expected = EXIT_CODES["unknown" if is_failed_retry else response["outcome"]]
            require(done.returncode == expected, f"wrong exit code: {done}")
        return response

    def records(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        """One run of `portcullis-records`."""
        return run_unchecked(self.recorder.command[0], *words)

    def stores(self) -> list[Json]:
        """The recorder's status."""
        self.recorder.require_no_exit()
        status, body = request(self.recorder.http, "GET", "/status")
        require(status == 200, f"the recorder's status: {status}")
        return list(json.loads(body))

    def members(self, host: Host) -> list[Json]:
        """The cluster as this host sees it; empty while it starts."""
        return list_members(self.operate(host, "cluster"))

    def links(self, partition: int) -> list[bool]:
        """Whether each link of this partition is up; empty during an election."""
        only = ["--partition", "1"] if partition == 1 else []  # Partition 1 would show the whole venue.
        return [row["up"] for row in self.operate(self.leader(partition), *only, "show", "links").get("rows", [])]

    def await_fitness(self, host: Host, unfit: str | None) -> None:
        """Waits until the leader reports this reason why the host must not lead, or none."""

        def is_reported() -> bool:
            return [row["unfit"] for row in self.members(self.leader()) if row["name"] == host.name] == [unfit]

        wait_for(f"host {host.name} to be {unfit or 'fit'}", is_reported)

    def _has_three_voters(self, partition: int) -> bool:
        leader_view = self.operate(self.leader(partition), "cluster")
        views = ([member["part"] for member in self.members(host)] for host in self.followers(partition))
        return has_three_current_voters(leader_view) and all(view == ["voter"] * 3 for view in views)

    def _has_partitions(self, web: Server) -> bool:
        states = re.findall(r"(?m)^portcullis_web_partition_up\S* (\d)", request(web.http, "GET", "/metrics")[1])
        return states == ["1"] * len(self.partitions)

    def _configure_hosts(self) -> None:
        templates = [Template(Path(__file__).with_name(name).read_text()) for name in ("host.toml", "partition.toml")]
        shared = {
            "key": f"text:{MEMBER_KEY}",
            "read_keys": str(self.read_keys),
            "secrets_key": SECRETS_KEY,
            "key_file": str(self.key_file),
            "day_end": time_of_day(12 * 3600),
            "password": FILE_PASSWORD,
            "password_hash": hash_password(self.program, FILE_PASSWORD),
        }
        for number, partition in self.partitions.items():
            for index, host in enumerate(partition.hosts):
                parts = zip(templates, self.partitions.values(), strict=False)
                host.file.write_text("".join(text.substitute(it.variables(index) | shared) for text, it in parts))
                host.command = [self.program, "serve", host.file]
                host.command += ["--only", str(number)] if len(self.partitions) > 1 else []

    def _configure_webs(self, program: Path) -> None:
        first, *others = self.partitions.values()
        further = "".join(f"[[partition]]\nnumber = {it.number}\nhosts = {it.fix_addresses()}\n" for it in others)
        for web in self.webs:
            web.file.write_text(
                f'[venue]\nhosts = {first.fix_addresses()}\nsession = "{web.name.upper()}"\n'
                f'password = "text:{FILE_PASSWORD}"\n{further}'
                f'[[key]]\nkey = "{FILE_API_KEY}"\nsession = "FIX1"\nsecret = "text:{FILE_PASSWORD}"\n'
            )
            web.command = [program, "--listen", f"127.0.0.1:{web.http}", "--from", ",".join(first.streams())]
            web.command += ["--key", f"file:{self.consumer_key}", f"--secrets-key={SECRETS_KEY}"]
            web.command += ["--accounts", web.file, "--records", first.database]
            web.command += [f"--partition={it.number}={','.join(it.streams())}" for it in others]

    def _configure_recorder(self, program: Path) -> None:
        first, *others = self.partitions.values()
        further = "".join(f"[[partition]]\nnumber = {it.number}\nhosts = {it.streams()}\n" for it in others)
        postgres = f'[[store]]\nname = "postgres"\npostgres = "{self.postgres.url()}"\n' if self.postgres else ""
        self.recorder.file.write_text(
            f'data = "{self.directory}/recorder"\nlisten = "127.0.0.1:{self.recorder.http}"\n'
            f'[venue]\nhosts = {first.streams()}\nkey = "file:{self.consumer_key}"\n{further}'
            f'[[store]]\nname = "sqlite"\nsqlite = "{first.database}"\n{postgres}'
        )
        self.recorder.command = [program, "run", self.recorder.file]

    def _configure_proxy(self, program: str) -> None:
        gateways = [f"127.0.0.1:{web.http}" for web in self.webs]
        self.proxy.file.write_text(haproxy_configuration(self.proxy.http, *gateways, connections_max=512))
        self.proxy.command = [program, "-f", self.proxy.file]
