"""Kernel, isolated cores, network interfaces and feed routes of a host of the exchange."""

import json
import sys
from ipaddress import IPv4Interface
from pathlib import Path

from .configuration import Place
from .system import Failure, apt_install, require, run, write, write_unit

KERNEL = "linux-image-6.12-cloud"
"""Debian 12 boots Linux 6.1, and busy polling with io_uring needs 6.9."""
XDP_MTU = 3498
SUBNET_BITS = 20
TUNE_HOST = "/usr/sbin/portcullis-tune-host"
FEED_ROUTES = Path("/etc/systemd/system/portcullis-tune-host.service.d/feed-routes.conf")
"""Sorts after aws.conf, which resets ExecStart and is written only at the first boot."""


def prepare(place: Place) -> None:
    require("ethtool", "ethtool")
    links = [link for link in json.loads(run("ip", "-json", "address")) if link["link_type"] == "ether"]
    (first,) = [link for link in links if any(one["local"] == place.address for one in link["addr_info"])]
    interfaces = [first["ifname"]]
    if place.xdp_address:
        others = [link["ifname"] for link in links if link is not first]
        if len(others) != 1:
            raise Failure(f"AF_XDP needs exactly one more interface, but this host has {others}")
        prepare_xdp(others[0], place.xdp_address)
        interfaces += others
    command = "--apply --undo-file /run/portcullis-tune-host.json"
    command += "".join(f" --interface {interface}" for interface in interfaces)
    cores = f" --cores {place.hot_cores}" if place.hot_cores else ""
    unit = f"[Service]\nExecStart=\nExecStart={TUNE_HOST} {command}{cores}\n"
    write_unit("portcullis-tune-host.service.d/aws.conf", unit)
    if place.hot_cores:
        hot = place.hot_cores
        line = f'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX isolcpus={hot} nohz_full={hot} rcu_nocbs={hot}"\n'
        write("/etc/default/grub.d/portcullis.cfg", line)
        apt_install(f"{KERNEL}-{run('dpkg', '--print-architecture').strip()}")
        run("update-grub")
    if place.hot_cores or place.xdp_address:
        Path("/run/portcullis-aws-reboot").touch()


def install_feed_routes() -> None:
    """Makes every boot add the routes."""
    command = f"{TUNE_HOST} --apply --feed-routes /etc/portcullis/venue.toml"
    # With "-", a route that cannot be added does not fail the unit, which has tuned the host.
    write(FEED_ROUTES, f"[Service]\nExecStart=-{command}\nExecReload={command}\n")


def add_feed_routes() -> None:
    """For an upgrade, during which the unit stays active. Restarting it would undo all tuning for a moment."""
    try:
        run("systemctl", "reload", "portcullis-tune-host")
    except Failure:
        print("warning: the feed may lack its routes: see `journalctl -u portcullis-tune-host`", file=sys.stderr)


def prepare_xdp(interface: str, address: str) -> None:
    """Follows docs/xdp.md. The kernel answers health checks there, and EC2 drops replies by the other interface."""
    router = IPv4Interface(f"{address}/{SUBNET_BITS}").network[1]
    write(
        "/etc/systemd/network/00-portcullis-xdp.network",
        f"""[Match]
Name={interface}

[Link]
MTUBytes={XDP_MTU}

[Address]
Address={address}/{SUBNET_BITS}
AddPrefixRoute=no

[Route]
Gateway={router}
GatewayOnLink=yes
Table=101

[RoutingPolicyRule]
From={address}
Table=101
""",
    )
    # Both interfaces are in one subnet, and each must answer ARP only for its own address.
    write("/etc/sysctl.d/60-portcullis-xdp.conf", "net.ipv4.conf.all.arp_ignore=1\nnet.ipv4.conf.all.arp_announce=2\n")
    capabilities = "CAP_NET_RAW CAP_NET_ADMIN CAP_BPF CAP_PERFMON"
    write_unit(
        "portcullis.service.d/xdp.conf",
        f"""[Service]
ExecStartPre=+/usr/sbin/ethtool --set-channels {interface} combined 1
CapabilityBoundingSet={capabilities}
AmbientCapabilities={capabilities}
RestrictAddressFamilies=AF_XDP
SystemCallFilter=bpf
PrivateUsers=no
""",
    )
