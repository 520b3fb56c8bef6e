"""The life of a deployment, by `deploy` itself, with real hosts in containers (`containers.py`, `beside.py`).

    boot.py PACKAGE    a Debian package of portcullis; needs root, mmdebstrap, systemd-nspawn, nftables, haproxy,
                       openssl, PostgreSQL, Redis

Exit code 75: this machine cannot do that.
"""

import contextlib
import hmac
import io
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from unittest import mock

from agent import records
from agent.configuration import to_toml
from beside import prepare, stores
from cloud import SEEN, Cloud
from containers import Containers
from deployer.cli import Aws
from deployer.main import main as run_deploy
from machines import RANGE, SERVICES, Network, run, succeeds, wait
from real_cli import misuses
from templates import FOLDER, parse, read, stacks

FIRST, SECOND = "eu-central-1", "eu-west-1"
MEMBER = "10.9.0.5"
"""A member of the exchange: outside of its network."""
OPERATE = ["portcullis", "operate", "--data", "/var/lib/portcullis", "--json"]
PASSWORD = "only-for-this-test"
"""Of every FIX session. The demo's passwords work only from loopback."""
ADDED = '\n[[instrument]]\nsymbol = "ADDED"\ntick = "1"\nlot = "1"\nquantity_max = "1"\n'


def debian(work):
    """What an image of Debian on EC2 has, with the packages that hosts would fetch."""
    root = work / "debian"
    try:
        shared = Path(run(FOLDER.parent / "tools/install", "debian", "ec2").strip())
    except subprocess.CalledProcessError:
        sys.exit(75)
    run("cp", "-a", shared / "root", root)
    for sources in [root / "etc/apt/sources.list", *root.glob("etc/apt/sources.list.d/*")]:
        sources.unlink(missing_ok=True)
    prepare(work)


def slim(work, package):
    """Packages with different checksums, without what their hosts do not run: each installation copies them often."""
    root = work / "package"
    # Each installation computes five checksums of the package, which costs more than decompression.
    build = ["dpkg-deb", "-Zzstd", "-z1", "--build"]
    run("dpkg-deb", "--raw-extract", package, root)
    shutil.rmtree(root / "usr/share")
    (root / "usr/bin/portcullis-perf").unlink()
    run(*build, root, work / "try.deb")
    (root / "usr/bin/portcullis-web").rename(work / "portcullis-web")
    for name in ("first", "next"):
        (root / "usr/lib/portcullis-release").write_text(name)
        run(*build, root, work / f"{name}.deb")
    os.environ["PACKAGE"] = str(work / "first.deb")


class Trader:
    """Trades through the load balancer, one trade after the other, and counts what was confirmed."""

    def __init__(self, inside):
        self.command = [*inside, sys.executable, "-IS", FOLDER.parent.parent / "docs/examples/first_trade.py"]
        self.trades, self.pause_s, self.is_over = 0, 0.0, threading.Event()
        self.thread = threading.Thread(target=self.trade, daemon=True)
        self.thread.start()

    def trade(self):
        while not self.is_over.wait(self.pause_s):
            self.trades += succeeds(*self.command)

    def await_trades(self, count):
        before = self.trades
        return wait("members trade through the load balancer", lambda: self.trades > before + count)

    def end(self):
        self.is_over.set()
        self.thread.join()
        return self.trades


class Deployment:
    def __init__(self, work, machines, database):
        self.work, self.machines, self.database, self.cloud = work, machines, database, Cloud(machines)
        self.venue, self.start = work / "venue.toml", time.monotonic()

    def attempt(self, *words, region=FIRST):
        def pause(seconds):
            if seconds > 1:
                time.sleep(seconds)
                if "archive" in self.cloud.buckets:
                    self.machines.read_archive()

        print(f"{time.monotonic() - self.start:3.0f} s $ deploy {' '.join(map(str, words))}", flush=True)
        return run_deploy([str(word) for word in words], Aws("portcullis", region, self.cloud.execute, pause))

    def deploy(self, *words, region=FIRST):
        assert self.attempt(*words, region=region) == 0

    def hosts(self, region=FIRST):
        return {one.name: (one, self.machines.hosts[one.id]) for one in self.machines.running(region, "core")}

    def leader(self, region=FIRST):
        hosts = self.hosts(region)
        return hosts[json.loads(next(iter(hosts.values()))[1].inside(*OPERATE, "cluster"))["cluster"]["leader"]]

    def orders(self, region=FIRST):
        return self.leader(region)[1].inside("portcullis", "journal", "dump", "/var/lib/portcullis").count("NewOrder")

    def start_trial(self):
        """The sandbox is on loopback only. Then its deadline passes, while the test continues."""
        with mock.patch.dict(os.environ, {"PACKAGE": str(self.work / "try.deb")}):
            self.deploy("try")
        (instance,) = self.machines.running(FIRST, "try")
        host = self.machines.hosts[instance.id]
        assert "ACME" in host.inside("curl", "-fsS", "127.0.0.1:9006/api/v3/exchangeInfo") and not host.ports()
        assert int(host.inside("cat", "/etc/portcullis-deadline")) > time.time() + 3600
        host.inside("sh", "-c", "date +%s >/etc/portcullis-deadline")
        return host

    def end_trial(self, host):
        wait("the host of `deploy try` powers off", lambda: host.process.poll() is not None, 60)
        assert host.process.returncode == 0
        self.deploy("delete", "try", "portcullis")

    def check_kubernetes_example(self):
        text = (FOLDER.parent.parent / "docs/examples/kubernetes.yaml").read_text().partition("\n---\n")[0]
        self.venue.write_text(parse(text)["data"]["venue.toml"])
        keys = {"MEMBER_KEY": "m" * 32, "READ_KEY": "r" * 32}
        run(self.work / "package/usr/bin/portcullis", "check", self.venue, env=keys)

    def create(self):
        """With keys that only this machine has."""
        program = self.work / "package/usr/bin/portcullis"
        demo = run(program, "serve", "--print-config").replace("\n[venue]\n", "\n[venue]\nreopen_ms = 0\n")
        hashed = run(program, "hash-password", input=PASSWORD).strip()
        demo = re.sub(r"(?m)^password_hash = .*", f'password_hash = "{hashed}"', demo)
        os.environ["SESSION_SECRET"] = PASSWORD  # For first_trade.py.
        self.venue.write_text(demo + "\n[no_such_table]\n")
        assert self.attempt("files", self.venue) == 1 and not self.cloud.buckets
        os.environ["MEMBER_KEY"] = "the key of a member, 0123456789"
        text, keys = re.subn(r'(?m)^hmac_key = "[^"]*"', 'hmac_key = "env:MEMBER_KEY"', demo)
        assert keys
        text += f'\n[tls]\ncertificate = "{self.work}/certificates/venue.pem"\n'
        text += f'key = "{self.work}/certificates/venue.key"\n'
        text += "".join(
            f'{name} = "127.0.0.1:{9011 + at}"\n' for at, name in enumerate(["fix", "sbe", "fix_market_data"])
        )
        # A busy machine must cause no elections.
        self.venue.write_text(text.replace("stall_ms = 1000", "stall_ms = 20000") + "[cluster]\nelection_ms = 1500\n")
        self.deploy("files", FOLDER.parent.parent / "docs/examples/empty-venue.toml")
        self.deploy("files", self.venue)
        trial = self.start_trial()
        self.deploy("network")
        self.deploy("core", "Zones=three")
        self.end_trial(trial)
        self.deploy("watch", "Mail=operator@example.com")
        self.fail_a_first_boot()
        self.deploy("records", "Days=40")
        self.deploy("standby", SECOND)

    def fail_a_first_boot(self):
        """It fails the stack, and the operator learns why."""
        (files,) = self.cloud.buckets.values()
        package, files["portcullis.deb"] = files["portcullis.deb"], b"damaged"
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            assert self.attempt("records") == 1
        assert "portcullis.deb does not belong to release.json" in errors.getvalue(), errors.getvalue()
        files["portcullis.deb"] = package

    def check_ports(self, member):
        """The security group opens what is used, and members do not reach the log with everybody's orders."""
        instance, leader = self.leader()
        group = self.machines.templates[FIRST, "core"].resources("AWS::EC2::SecurityGroup")["Hosts"]
        tcp = [rule for rule in group["SecurityGroupIngress"] if rule["IpProtocol"] == "tcp"]
        opened = {port for rule in tcp for port in range(rule["FromPort"], rule["ToPort"] + 1)}
        assert leader.ports() == opened, f"listens on {leader.ports()}, open are {opened}"
        connect = [sys.executable, "-ISc", "import socket, sys; socket.create_connection(tuple(sys.argv[1:]), 3)"]
        reached = {port for port in opened if succeeds(*member, *connect, self.machines.address(instance), str(port))}
        assert reached == opened - {9005, 9006}, reached
        # As through the private link.
        trade = [*member, sys.executable, FOLDER.parent.parent / "docs/examples/first_trade.py"]
        wait("the leader's own port trades", lambda: succeeds(*trade, str(9021 + "abc".index(instance.name)), SERVICES))

    def lose_the_leader(self, trader):
        trader.await_trades(5)
        instance, _ = self.leader()
        self.cloud.terminate(instance)
        del self.cloud.volumes[instance.volume]
        trader.pause_s = 1  # The leader was lost at the full rate; now the booting hosts need the CPU.
        print(f"the leader is lost: members of the load balancer trade again after {trader.await_trades(0):.1f} s")
        self.deploy("replace", instance.name)

    def upgrade(self):
        """To a package with another checksum, and a configuration with another instrument and the PROXY protocol."""
        os.environ["PACKAGE"] = str(self.work / "next.deb")
        trusting = self.venue.read_text().replace("\n[host]\n", f'\n[host]\ntrusted_proxies = ["{RANGE}"]\n')
        self.venue.write_text(trusting + ADDED)
        self.deploy("files", self.venue)
        self.deploy("upgrade")
        assert "send-proxy-v2" in self.machines.balanced
        wait("the new file is applied", lambda: "ADDED" in self.leader()[1].inside(*OPERATE, "list", "instrument"))

    def check_records(self, trades):
        password = self.cloud.secrets[self.cloud.stacks[FIRST, "portcullis-records"].ids["ReaderLogin"]]["SecretString"]
        reader = {"login": f"reader:{password}"}
        assert int(self.database.ask("SELECT count(*) FROM trades", **reader)) >= trades
        assert self.database.ask("SELECT has_table_privilege('fills', 'INSERT, UPDATE, DELETE')", **reader) == "f"
        # What the recorder of a venue with partitions does.
        self.database.ask(records.READER_OF_PARTITIONS + "CREATE SCHEMA p2; CREATE TABLE p2.trades AS SELECT 7;")
        assert self.database.ask("SELECT * FROM p2.trades", **reader) == "7"

    def check_web(self):
        """The container for orders, with the command and the secrets of its template. The recorder's host runs it."""
        addresses = self.cloud.stacks[FIRST, "portcullis-core"].outputs
        (hosts,) = [one["OutputValue"].split(",") for one in addresses if one["OutputKey"] == "OrderHosts"]
        self.cloud.region = FIRST
        venue = {"hosts": [f"{one}:9001" for one in hosts], "session": "WEB1", "password": f"text:{PASSWORD}"}
        accounts = self.cloud.store_secret("accounts", to_toml({"venue": venue}))["ARN"]
        self.deploy("web", "Image=web", "Certificate=arn:aws:acm:c", f"Accounts={accounts}", "Sessions=WEB2")
        task = self.machines.templates[FIRST, "web"].resources("AWS::ECS::TaskDefinition")["OrdersTask"]
        web = task["ContainerDefinitions"][0]
        host = self.machines.hosts[self.machines.running(FIRST, "records")[0].id]
        shared = Path(f"/proc/{host.init()}/root/task")
        shared.mkdir()
        for file in (self.work / "portcullis-web", FOLDER / "hosts/web-task"):
            shutil.copy(file, shared)
        host.inside("env", "HISTORY=yes", "/task/web-task")
        (shared / "accounts.toml").write_text(to_toml({"venue": venue}))
        leader = self.leader()[1]
        leader.inside(*OPERATE, "create", "api-key", "K", "session=CLIENT1", f"secret=text:{'s' * 32}")
        leader.inside(*OPERATE, "create", "admin-key", "A", "role=viewer", f"token=text:{'t' * 32}")
        secrets = [
            f"--setenv={one['Name']}={self.cloud.secrets[one['ValueFrom']]['SecretString']}" for one in web["Secrets"]
        ]
        host.inside(
            "systemd-run", "--quiet", "--unit=portcullis-task", *secrets, "/task/portcullis-web", *web["Command"]
        )

        def status(url, *headers):
            options = [word for header in headers for word in ("-H", header)]
            return host.inside("sh", "-c", 'curl -so /dev/null -w "%{http_code}" "$@" || :', "-", url, *options)

        wait("the web gateway is ready", lambda: status("127.0.0.1:8080/ready") == "200")
        query = f"symbol=ACME&recvWindow=60000&timestamp={int(time.time() * 1000)}"
        query += f"&signature={hmac.new(b's' * 32, query.encode(), 'sha256').hexdigest()}"
        assert status(f"127.0.0.1:8080/api/v3/myTrades?{query}", "X-MBX-APIKEY: K") == "200"
        admin = [
            status(f"127.0.0.1:{port}/admin/v1/instruments", f"Authorization: Bearer {'t' * 32}")
            for port in (8080, 8081)
        ]
        assert admin == ["404", "200"], admin
        readers = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'reader'"
        wait("the web gateway reads the records", lambda: self.database.ask(readers) not in ("", "0"))
        host.inside("systemctl", "kill", "--signal=KILL", "portcullis-task")
        print("the web gateway has the history and the secrets key, and no public admin API")

    def check_metrics(self):
        """Each alarm and each chart gets its metric."""
        watch = stacks(read(), {"Records": "yes", "SecondRegion": "yes"})["watch"]
        wanted = set(re.findall(r"portcullis_\w+", str(watch.resources())))
        wanted -= {"portcullis_test", "portcullis_problem"}  # A healthy venue has neither.
        wanted.remove("portcullis_allowance_exceeded_packets")  # Containers have no ENA card.
        with contextlib.suppress(TimeoutError):
            wait("metrics", lambda: wanted <= self.machines.metrics.keys(), 120)
        assert wanted <= self.machines.metrics.keys(), f"nobody publishes {wanted - self.machines.metrics.keys()}"

    def check_journals(self):
        """Each host has shipped the lines of its service, also the one that is lost."""
        for instance, lines in self.machines.journals.items():
            assert any(line.startswith("portcullis") for line in lines), f"{instance} has shipped {lines[-3:]}"
        assert len(self.machines.journals) == 6, self.machines.journals.keys()

    def move_to_the_second_region(self, orders):
        for instance in [*self.machines.running(FIRST, "core"), *self.machines.running(FIRST, "records")]:
            self.cloud.terminate(instance)
        self.deploy("promote", "FirstRegionIsOff=yes", "Zones=three", region=SECOND)
        assert self.orders(SECOND) == orders, f"{self.orders(SECOND)} of {orders} orders have arrived"
        instance, leader = self.leader(SECOND)
        assert "operator" in json.loads(leader.inside(*OPERATE, "status"))["rows"][0]["recovery"]
        leader.inside(*OPERATE, "reopen")
        trade = leader.inside("/usr/local/sbin/portcullis-aws", "trade", self.machines.address(instance), "9001")
        assert json.loads(trade)["tradeId"] >= 10**12, f"no trade ids were skipped: {trade}"
        assert "--restored" not in self.hosts(SECOND)["a"][1].inside("systemctl", "show", "-pEnvironment", "portcullis")
        print(f"the second region has all {orders} orders, and trades")

    def live(self, member):
        self.check_kubernetes_example()
        self.create()
        self.check_ports(member)
        trader = Trader(self.machines.services)
        try:
            self.lose_the_leader(trader)
            self.upgrade()
            trader.await_trades(1)
            self.check_metrics()
        finally:
            trades = trader.end()
        self.check_web()
        self.deploy("verify")
        orders = self.orders()
        assert orders >= 2 * trades, f"{trades} confirmed trades, but {orders} orders in the log"
        print(f"{trades} confirmed trades, {orders} orders in the log")
        self.check_records(trades)
        self.check_journals()
        self.move_to_the_second_region(orders)
        assert not (wrong := self.machines.denied + misuses(SEEN)), wrong


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    package = Path(sys.argv[1]).absolute()
    if not succeeds("losetup", "--find"):
        sys.exit(75)
    with contextlib.ExitStack() as stack:
        work = Path(tempfile.mkdtemp(prefix="portcullis-aws-", dir=os.environ.get("PORTCULLIS_SCRATCH")))
        stack.callback(lambda: shutil.rmtree(work, ignore_errors=True))
        debian(work)
        slim(work, package)
        network = Network()
        stack.callback(network.close)
        services = network.inside(network.add("services", SERVICES))
        member = network.inside(network.add("member", MEMBER))
        database = stack.enter_context(stores(services, work))
        machines = Containers(work, network, services)
        stack.callback(machines.close)
        try:
            Deployment(work, machines, database).live(member)
        except Exception as error:
            if isinstance(error, ChildProcessError) and not machines.signals:
                print(f"containers do not boot here:\n{error}")
                sys.exit(75)
            for name, host in machines.hosts.items():
                with contextlib.suppress(subprocess.CalledProcessError, OSError, IndexError):
                    units = ["--unit=portcullis*", "--unit=cloud-init"]
                    print(f"--- {name}", host.inside("journalctl", "--no-pager", "--lines=30", *units), sep="\n")
            raise


if __name__ == "__main__":
    main()
