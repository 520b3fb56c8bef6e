"""`deploy` adds a second partition to a running venue of real programs, and trades across the link.

    linked.py DIRECTORY    with portcullis, portcullis-records and portcullis-web; needs root and nftables

Each host is one process in a network namespace, behind its security group, with the file and the command line that
the agent generates from its user data. There is no systemd, package manager or load balancer: `boot.py` has those.
"""

import contextlib
import json
import os
import shlex
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from agent import exchange, metrics, partitions, records
from agent.configuration import CREDENTIALS, DATA, to_toml
from cloud import Cloud, Instance
from deployer.cli import Aws
from deployer.main import main as run_deploy
from machines import SERVICES, Network, firewall, run, wait
from templates import FOLDER

REGION = "eu-central-1"
ADDED = '[[instrument]]\nsymbol = "GOLD"\npartition = 2\ntick = "1"\nlot = "1"\nquantity_max = "1"\n'
PASSWORD = "only-for-this-test"
ACCOUNTS = '[venue]\nhosts = ["10.40.0.11:9001", "10.40.16.11:9001", "10.40.32.11:9001"]\nsession = "WEB1"\n'
ACCOUNTS += f'password = "text:{PASSWORD}"\n'


class Processes:
    """The instances of `cloud.py`."""

    def __init__(self, work, network):
        self.work, self.network = work, network
        self.processes, self.inside, self.releases, self.templates = {}, {}, {}, {}
        (work / "secrets").write_text("0" * 64)
        self.services = network.inside(network.add("services", SERVICES))

    def attributes(self, stack, key, physical):
        if key in ("LogKey", "ReadKey"):
            (self.work / {"LogKey": "key_log", "ReadKey": "key_log-read"}[key]).write_text(physical[-32:])
        return {"Balancer.DNSName": f"balancer.{stack}"}

    def update(self, stack, region, template):
        self.templates[stack] = template

    def spawn(self, name, command, **environment):
        with (self.work / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | environment)

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()

    def place(self, instance):
        with mock.patch.object(exchange, "settings", lambda: instance.settings | {"NAME": instance.name}):
            return exchange.place()

    def launch(self, instances, template):
        if instances[0].stack == "records":
            self.start_recorder(instances[0])
            return []
        rules = firewall(template.resources("AWS::EC2::SecurityGroup")["Hosts"]["SecurityGroupIngress"])
        for instance in instances:
            self.inside[instance.id] = self.network.inside(self.network.add(instance.id, self.place(instance).address))
            run(*self.inside[instance.id], "nft", "-f", "-", input=rules)
            self.start(instance, self.found(instance) if instance.name == "a" else "")
        return []

    def found(self, instance: Instance) -> str:
        """Prepares the first start of host a, and returns its options."""
        return "--first-host"

    def start(self, instance, options=""):
        files = self.cloud.buckets[instance.settings["FILES"]]
        home, place = self.work / instance.id, self.place(instance)
        venue = tomllib.loads(files["venue.toml"].decode())
        text = to_toml(partitions.for_host(venue, place, str(self.work)))
        home.mkdir(exist_ok=True)
        (home / "venue.toml").write_text(text.replace(DATA, f"{home}/data").replace(CREDENTIALS, str(self.work)))
        (home / "settings").write_text(f"DATA={home}/data\nETC={home}\n")
        command = exchange.serve_command(place.partition).replace("/usr/bin/", "").replace("/etc/portcullis", str(home))
        if partitions.count(venue) == 1:
            command = command.replace("--only 1", "")
        self.spawn(instance.id, [*self.inside[instance.id], *command.replace("$OPTIONS", options).split()])
        self.releases[instance.id] = files["release.json"].decode()

    def start_recorder(self, instance):
        """With SQLite instead of its stores."""
        recorder = records.configuration(instance.settings) | {"data": f"{self.work}/recorder"}
        recorder["store"] = [{"name": "file", "sqlite": f"{self.work}/records.db"}]
        recorder["venue"]["key"] = f"file:{self.work}/key_log-read"
        (self.work / "records.toml").write_text(to_toml(recorder))
        self.spawn("recorder", [*self.services, "portcullis-records", "run", self.work / "records.toml"])

    def leader(self, stack):
        hosts = {one.name: one for one in self.cloud.instances.values() if (one.stack, one.state) == (stack, "running")}
        view = run("portcullis", "operate", "--data", self.work / hosts["a"].id / "data", "--json", "cluster")
        return hosts[json.loads(view)["cluster"]["leader"]]

    def shell(self, instance, script):
        home = self.work / instance.id
        assert self.processes[instance.id].poll() is None, f"{instance.id} has exited"
        words = shlex.split(script.split(" && ")[-1].replace(DATA, f"{home}/data"))
        for at, word in enumerate(words):
            if word.startswith("balancer."):
                words[at] = self.place(self.leader(word.removeprefix("balancer."))).address
        match words[1:]:
            case ["release"]:
                return 0, self.releases[instance.id], ""
            case ["upgrade"]:
                self.processes[instance.id].terminate()
                self.processes[instance.id].wait()
                self.start(instance)
                return 0, "", ""
            case ["trade", *_]:
                words[:1] = [sys.executable, "-Sc", "from agent.main import main; main()"]
        environment = os.environ | {"PORTCULLIS_AWS_SETTINGS": str(home / "settings")}
        done = subprocess.run([*self.inside[instance.id], *words], env=environment, capture_output=True, text=True)
        return done.returncode, done.stdout, done.stderr


def package(work):
    """Only `deploy files` opens it, for `portcullis check`."""
    root = work / "package"
    for folder in ("DEBIAN", "usr/bin"):
        (root / folder).mkdir(0o755, parents=True)
    fields = "Package: portcullis\nVersion: 1\nArchitecture: amd64\nMaintainer: nobody\nDescription: test\n"
    (root / "DEBIAN/control").write_text(fields)
    (root / "usr/bin/portcullis").symlink_to(shutil.which("portcullis"))
    run("dpkg-deb", "-Znone", "--build", root)
    return f"{root}.deb"


def check_web(work, machines):
    """The container for orders, with the command of its template and the accounts file of `web-task`."""
    web, prepare = machines.templates["web"].resources("AWS::ECS::TaskDefinition")["OrdersTask"]["ContainerDefinitions"]
    for name, text in {"aws": "echo None", "curl": """echo '{"TaskARN": "task"}'"""}.items():
        (file := work / "stand-ins" / name).parent.mkdir(exist_ok=True)
        file.write_text(f"#!/bin/sh\n{text}\n")
        file.chmod(0o755)
    known = {one["Name"]: one["Value"] for one in prepare["Environment"]} | {"HISTORY": "no", "SESSIONS": ""}
    known |= {"PATH": f"{work}/stand-ins:/usr/bin:/bin", "SHARED": str(work), "ECS_CONTAINER_METADATA_URI_V4": ""}
    run(FOLDER / "hosts/web-task", env=known | {"ACCOUNTS": ACCOUNTS})
    command = [word.replace("/task", str(work)) for word in web["Command"] if not word.startswith("--records")]
    keys = {"PORTCULLIS_LOG_KEY": (work / "key_log-read").read_text(), "PORTCULLIS_SECRETS_KEY": "0" * 64}
    machines.spawn("web", [*machines.services, "portcullis-web", *command], **keys)

    def is_up():
        with contextlib.suppress(subprocess.CalledProcessError):
            samples = metrics.parse(run(*machines.services, "curl", "-fs", "127.0.0.1:8081/metrics"))
            return list(metrics.series(samples, "portcullis_web_partition_up").values()) == [1, 1]

    wait("the web gateway has both partitions", is_up, 60)


def check_records(work):
    def has_trades():
        with contextlib.suppress(sqlite3.Error):
            with contextlib.closing(sqlite3.connect(f"file:{work}/records-p2.db?mode=ro", uri=True)) as database:
                return database.execute("SELECT symbol FROM trades").fetchall() == 2 * [("PORTCULLIS-TEST2",)]

    wait("the recorder has the routed and the direct trade", has_trades, 60)


def small_venue() -> str:
    small = tomllib.loads(run("portcullis", "serve", "--print-config"))
    small["session"] = [one for one in small["session"] if one["comp_id"] in ("CLIENT1", "WEB1")]
    for session in small["session"]:  # The demo's passwords work only from loopback.
        session["password_hash"] = run("portcullis", "hash-password", input=PASSWORD).strip()
    small["venue"]["reopen_ms"] = 0
    small["limits"] |= {"orders_max": 1024, "pages_max": 256, "trailing_stops_max": 64}
    # A busy machine must cause no elections.
    small["host"] |= {"stall_ms": 20000, "durability": "process"}
    return to_toml(small | {"cluster": {"election_ms": 1500}})


def live(work, machines):
    cloud, venue, start = Cloud(machines), work / "venue.toml", time.monotonic()

    def deploy(*words):
        print(f"{time.monotonic() - start:3.0f} s $ deploy {' '.join(words)}", flush=True)
        aws = Aws("portcullis", REGION, cloud.execute, lambda seconds: time.sleep(0.5 if seconds > 1 else 0))
        assert run_deploy(list(words), aws) == 0

    venue.write_text(run("portcullis", "serve", "--partitions", "2", "--print-config"))
    deploy("files", str(venue))
    venue.write_text(small_venue())
    deploy("files", str(venue))
    deploy("network")
    deploy("core", "Zones=three")
    code, *output = machines.shell(machines.leader("core"), "agent trade balancer.core 9001")
    assert code == 0, output
    venue.write_text(f"{venue.read_text()}[[partition]]\nnumber = 2\n{ADDED}")
    deploy("files", str(venue))
    deploy("core", "Partitions=2")
    deploy("verify")
    for stack in ("core", "core-2"):
        leader = machines.leader(stack)
        samples = metrics.parse(run(*machines.inside[leader.id], "curl", "-fsS", "127.0.0.1:9006/metrics"))
        assert metrics.of_exchange(samples, [], "10.40.0.0/16", int)["portcullis_link_up"] == 1
        assert "GOLD" in machines.shell(leader, f"portcullis operate --data {DATA} list instrument")[1]
    deploy("records")
    accounts = cloud.store_secret("accounts", ACCOUNTS)["ARN"]
    deploy("web", "Image=web", "Certificate=arn:aws:acm:c", f"Accounts={accounts}", "Sessions=WEB2")
    check_web(work, machines)
    check_records(work)
    print(f"{time.monotonic() - start:3.0f} s: the web gateway and the recorder follow both partitions")


def main(kind: type[Processes], scenario: Callable[..., None]) -> None:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ["PATH"] = f"{Path(sys.argv[1]).absolute()}:{os.environ['PATH']}"
    with contextlib.ExitStack() as stack:
        scratch = os.environ.get("PORTCULLIS_SCRATCH")
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="portcullis-aws-", dir=scratch)))
        os.environ["PACKAGE"] = package(work)
        network = Network()
        stack.callback(network.close)
        machines = kind(work, network)
        stack.callback(machines.close)
        try:
            scenario(work, machines)
        except Exception:
            for log in sorted(work.glob("*.log")):
                print(f"--- {log.stem}", *log.read_text().splitlines()[-12:], sep="\n")
            raise


if __name__ == "__main__":
    main(Processes, live)
