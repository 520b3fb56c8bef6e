"""Three hosts boot with the user data of core.yaml, behind its security group, and become an exchange. Those of
records.yaml and second-region.yaml follow it (`beside.py`).

    boot.py PACKAGE    a Debian package of portcullis; needs root, mmdebstrap, systemd-nspawn, nftables, haproxy,
                       openssl, PostgreSQL, Redis

S3 and Secrets Manager are moto's; haproxy stands in for the load balancer, with the health checks of the template.
Exit code 75: this machine cannot do that.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from beside import KNOWN, check_records, check_second_region, prepare, stores
from machines import BESIDE, NAMES, SERVICES, Host, Network, address, firewall, run, subnet, succeeds, wait
from templates import FOLDER, Template, read, stacks

MOTO = f"http://{SERVICES}:5000"
MEMBER = "10.9.0.5"
"""A member of the exchange: outside of its network."""
BUCKET = "portcullis-files-123456789012-eu-central-1"
"""As `deploy` names it for moto's account."""


def debian(work: Path, package: Path) -> None:
    """What an image of Debian on EC2 has, with the packages that hosts would fetch."""
    root = work / "debian"
    try:
        shared = Path(run(FOLDER.parent / "tools/install", "debian", "ec2").strip())
    except subprocess.CalledProcessError:
        sys.exit(75)
    run("cp", "-a", shared / "root", root)
    for sources in [root / "etc/apt/sources.list", *root.glob("etc/apt/sources.list.d/*")]:
        sources.unlink(missing_ok=True)
    aws = root / "usr/local/bin/aws"
    keys = "AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test"
    aws.write_text(f'#!/bin/sh\nexport {keys}\nexec /usr/bin/aws --endpoint-url {MOTO} "$@"\n')
    aws.chmod(0o755)
    run("dpkg-deb", "--extract", package, work / "package")
    prepare(work)


@contextlib.contextmanager
def cloud(work: Path, network: Network, package: Path) -> Iterator[list[str]]:
    """moto with the files that `deploy` puts into a bucket, and the key of the log."""
    inside = network.inside(network.add("services", SERVICES))
    keys = {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_DEFAULT_REGION": "eu-central-1"}
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    environment = os.environ | keys | {"AWS_ENDPOINT_URL": MOTO, "PATH": path, "PACKAGE": str(package)}
    with (work / "moto").open("wb") as log:
        command = [*inside, sys.executable, "-m", "moto.server", "--host", SERVICES]
        server = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        wait("moto answers", lambda: succeeds(*inside, "curl", "--fail", MOTO + "/moto-api/"))
        venue = work / "venue.toml"
        venue.write_text(run(work / "package/usr/bin/portcullis", "serve", "--print-config"))
        run(*inside, FOLDER / "deploy", "files", venue, env=environment)
        for name in ("log-key", "read-key"):
            create = ["secretsmanager", "create-secret", "--name", name, "--secret-string", name * 8]
            run(*inside, "aws", *create, env=environment)
        yield inside
    finally:
        server.terminate()
        server.wait()


def haproxy(groups: dict[str, dict[str, Any]]) -> str:
    """The target groups of the load balancer as a configuration of haproxy."""
    text = "defaults\n mode tcp\n timeout connect 1s\n timeout client 1h\n timeout server 1h\n"
    for name, group in groups.items():
        every, rise = group["HealthCheckIntervalSeconds"], group["HealthyThresholdCount"]
        checks = f"inter {every}s fall {group['UnhealthyThresholdCount']} rise {rise} on-marked-down shutdown-sessions"
        text += f"listen {name}\n bind *:{group['Port']}\n option httpchk GET {group['HealthCheckPath']}\n"
        text += f" timeout check {group['HealthCheckTimeoutSeconds']}s\n"
        text += f" default-server check port {group['HealthCheckPort']} {checks}\n"
        text += "".join(f" server {one} {address(one)}:{group['Port']}\n" for one in NAMES)
    return text


class Trader:
    """Trades through the load balancer, one trade after the other, and counts what was confirmed."""

    def __init__(self, inside: list[str]) -> None:
        self.command = [*inside, sys.executable, str(FOLDER.parent.parent / "docs/examples/first_trade.py"), "9001"]
        self.trades, self.is_over, self.pause_s = 0, False, 0.0
        self.thread = threading.Thread(target=self.trade, daemon=True)
        self.thread.start()

    def trade(self) -> None:
        while not self.is_over:
            self.trades += succeeds(*self.command)
            time.sleep(self.pause_s)

    def end(self) -> int:
        self.is_over = True
        self.thread.join()
        return self.trades


class Exchange:
    """The three hosts as their operator sees them."""

    def __init__(self, hosts: list[Host]) -> None:
        self.hosts = hosts

    def leader(self) -> Host:
        (leader,) = [host for host in self.hosts if host.is_ready()]
        return leader

    def is_whole(self) -> bool:
        """All three vote and have the whole log."""
        with contextlib.suppress(subprocess.CalledProcessError, ValueError):
            state = self.leader().inside("portcullis", "operate", "--data", "/var/lib/portcullis", "cluster")
            return sum("voter" in line and "current" in line for line in state.splitlines()) == len(self.hosts)
        return False


def check_ports(leader: Host, rules: list[dict[str, Any]], member: list[str]) -> None:
    """The security group opens what is used, and members do not reach the log with everybody's orders."""
    tcp = [rule for rule in rules if rule["IpProtocol"] == "tcp"]
    opened = {port for rule in tcp for port in range(rule["FromPort"], rule["ToPort"] + 1)}
    assert leader.ports() == opened, f"listens on {leader.ports()}, open are {opened}"
    connect = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 1)"
    reached = {port for port in opened if succeeds(*member, "python3", "-c", connect, address(leader.name), str(port))}
    assert reached == {9001, 9002, 9003, 9104}, reached


def check(exchange: Exchange, services: list[str], balancer: Path) -> tuple[int, int]:
    """Members trade, a host is lost, another one takes its place, and nothing confirmed is missing. Returns the numbers
    of trades and orders."""
    proxy = subprocess.Popen([*services, "haproxy", "-f", str(balancer)], stderr=subprocess.DEVNULL)
    try:
        trader = Trader(services)
        wait("members trade through the load balancer", lambda: trader.trades > 5)
        lost = exchange.leader()
        lost.lose()
        trader.pause_s = 0.3  # The leader was lost at the full rate; now the booting hosts need the CPU.
        before = trader.trades
        took = wait("members trade again", lambda: trader.trades > before + 1)
        print(f"the leader is lost: members of the load balancer trade again after {took:.1f} s")
        lost.boot()
        took = wait("a new host has taken the place of the lost one", exchange.is_whole, interval_s=1)
        print(f"a new host with an empty volume has everything after {took:.0f} s")
        trades = trader.end()
    finally:
        proxy.terminate()
        proxy.wait()
    orders = exchange.leader().inside("portcullis", "journal", "dump", "/var/lib/portcullis").count("NewOrder")
    assert orders >= 2 * trades, f"{trades} confirmed trades, but {orders} orders in the log"
    print(f"{trades} confirmed trades, {orders} orders in the log")
    return trades, orders


def check_places(templates: dict[str, Template]) -> None:
    """The hosts here are in the subnets in which the templates put them."""
    subnets = templates["network"].resources("AWS::EC2::Subnet")
    interfaces = templates["core"].resources("AWS::EC2::NetworkInterface")
    for name in NAMES:
        place = subnets[interfaces[f"Address{name.upper()}"]["SubnetId"].strip("<>")]["CidrBlock"]
        assert place == str(subnet(address(name))), f"host {name} belongs to {place}"


def main() -> None:
    package = Path(sys.argv[1]).absolute()
    # Nobody answers in Kafka's place: the other stores do not wait for it.
    known = {"Files": BUCKET, "LogKey": "log-key", "Zones": "three", "Kafka": f"{SERVICES}:9094"}
    known |= {"ReadKey": "read-key"}
    known |= {f"Address{name.upper()}.PrimaryPrivateIpAddress": address(name) for name in NAMES}
    known |= {f"Disk{name.upper()}": f"vol-{name}" for name in NAMES}
    templates = stacks(read(), known | KNOWN | {"Hosts": ",".join(map(address, NAMES))})
    templates["second-region"].known |= {"LogKey": "read-key"}
    core = templates["core"]
    check_places(templates)

    def first_boot(stack: str) -> str:
        template = templates[stack].resources("AWS::EC2::LaunchTemplate")["Template"]
        return str(template["LaunchTemplateData"]["UserData"])

    def group(stack: str, name: str) -> list[dict[str, Any]]:
        properties = templates[stack].resources("AWS::EC2::SecurityGroup")[name]
        return list(properties.get("SecurityGroupIngress", []))

    rules = group("core", "Hosts")
    if not succeeds("losetup", "--find"):
        sys.exit(75)
    with contextlib.ExitStack() as stack:
        work = Path(tempfile.mkdtemp(prefix="portcullis-aws-", dir=os.environ.get("PORTCULLIS_SCRATCH")))
        stack.callback(lambda: shutil.rmtree(work, ignore_errors=True))
        debian(work, package)
        network = Network()
        stack.callback(network.close)
        services = stack.enter_context(cloud(work, network, package))
        member = network.inside(network.add("member", MEMBER))
        aws = [*services, str(Path(sys.executable).parent / "aws"), "--endpoint-url", MOTO]
        os.environ |= {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
        os.environ["AWS_DEFAULT_REGION"] = "eu-central-1"
        database = stack.enter_context(stores(services, work, aws))
        hosts = [Host(name, work, network, first_boot("core"), firewall(rules)) for name in NAMES]
        places = {"records": ("records", "RecorderGroup"), "follower": ("second-region", "FollowerGroup")}
        beside = {
            name: Host(name, work, network, first_boot(places[name][0]), firewall(group(*places[name])))
            for name in BESIDE
        }
        for host in hosts:
            stack.callback(host.lose)
            host.boot()
        exchange = Exchange(hosts)
        try:
            wait("containers boot", lambda: all(host.is_up() for host in hosts), 60)
        except TimeoutError:
            print((hosts[0].work / "console").read_text(errors="replace")[-3000:])
            sys.exit(75)
        try:
            took = wait("three hosts are one exchange", exchange.is_whole, interval_s=1)
            print(f"three hosts are one exchange after {took:.0f} s")
            check_ports(exchange.leader(), rules, member)
            balancer = work / "haproxy.cfg"
            balancer.write_text(haproxy(core.resources("AWS::ElasticLoadBalancingV2::TargetGroup")))
            for host in beside.values():
                stack.callback(host.lose)
                host.boot()
            trades, orders = check(exchange, services, balancer)
            check_records(database, aws, trades)
            check_second_region(beside["follower"], orders)
        except BaseException:
            for host in [*hosts, *beside.values()]:
                if not host.process:
                    continue
                print(f"--- {host.name}", (host.work / "console").read_text(errors="replace")[-3000:], sep="\n")
                with contextlib.suppress(subprocess.CalledProcessError, OSError):
                    print(host.inside("journalctl", "--no-pager", "--lines=30", "--unit=portcullis*", "--unit=kernel*"))
            raise


if __name__ == "__main__":
    main()
