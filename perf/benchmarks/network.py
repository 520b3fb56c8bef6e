"""Moves a benchmark into a network namespace of its own, where the feed's multicast groups have a route.

Without a route, Linux builds one for each packet, and frees them in batches on the hot thread's core. The host's routes
are never changed. The namespace has only loopback, and ends with the script. Downloads run within `on_host`.
"""

import ctypes
import fcntl
import os
import socket
import struct
from collections.abc import Iterator
from contextlib import contextmanager
from ipaddress import IPv4Network
from pathlib import Path

from .processes import warn

GROUPS = IPv4Network("224.0.0.0/4")
MISSING = "the routes for the feed's groups are missing unless the host has them, which can double the p99"
MANUAL = "docs/installation.md#host-tuning"
CURRENT_NAMESPACE = "/proc/thread-self/ns/net"

# From unshare(2), netdevice(7) and rtnetlink(7).
CLONE_NEWUSER, CLONE_NEWNET = 0x1000_0000, 0x4000_0000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
RTM_NEWROUTE, RT_TABLE_MAIN, RTPROT_BOOT, RT_SCOPE_LINK, RTN_UNICAST = 24, 254, 3, 253, 1
NLM_F_REQUEST, NLM_F_ACK, NLM_F_CREATE = 0x1, 0x4, 0x400
RTA_DST, RTA_OIF = 1, 4
NETLINK_HEADER = struct.Struct("=IHHII")

# A descriptor of the namespace that root has left.
host_namespace: int | None = None


def isolate(*, downloads: bool) -> bool:
    """Returns whether the feed has its route, and warns otherwise. Call it before any thread starts."""
    if downloads and os.geteuid() != 0:
        obstacle = "this benchmark downloads packages, and only root can leave a network namespace for that"
    elif not can_enter_namespace():
        obstacle = "this user may not create a network namespace for them"
    else:
        enter_namespace()
        return True
    warn(f"{MISSING}: {obstacle}; see {MANUAL}")
    return False


@contextmanager
def on_host() -> Iterator[None]:
    """Programs that start within this block use the host's network."""
    if host_namespace is None:
        yield
        return
    with open(CURRENT_NAMESPACE, "rb") as own:
        try:
            call_libc("setns", host_namespace, CLONE_NEWNET)
            yield
        finally:
            call_libc("setns", own.fileno(), CLONE_NEWNET)


def can_enter_namespace() -> bool:
    """Tries it in a child: AppArmor can allow a namespace and deny its setup, and then there is no way back."""
    child = os.fork()
    if child == 0:
        try:
            enter_namespace()
            with on_host():
                os._exit(0)
        finally:
            os._exit(1)
    _, status = os.waitpid(child, 0)
    return status == 0


def enter_namespace() -> None:
    global host_namespace
    user, group = os.geteuid(), os.getegid()
    if user == 0:
        host_namespace = os.open(CURRENT_NAMESPACE, os.O_RDONLY)
        call_libc("unshare", CLONE_NEWNET)
    else:
        call_libc("unshare", CLONE_NEWUSER | CLONE_NEWNET)
        # The user keeps their id, so the programs get no capabilities, and PostgreSQL does not see root.
        Path("/proc/self/setgroups").write_text("deny")
        Path("/proc/self/uid_map").write_text(f"{user} {user} 1")
        Path("/proc/self/gid_map").write_text(f"{group} {group} 1")
    with socket.socket(type=socket.SOCK_DGRAM) as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    add_route()


def add_route() -> None:
    """`ip route add GROUPS dev lo`. That program would lack the capability in a user namespace."""
    kind = (RT_TABLE_MAIN, RTPROT_BOOT, RT_SCOPE_LINK, RTN_UNICAST)
    route = struct.pack("=BB2x4B4x", socket.AF_INET, GROUPS.prefixlen, *kind)
    route += struct.pack("=HH4s", 8, RTA_DST, GROUPS.network_address.packed)
    route += struct.pack("=HHI", 8, RTA_OIF, socket.if_nametoindex("lo"))
    flags = NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as kernel:
        kernel.send(NETLINK_HEADER.pack(NETLINK_HEADER.size + len(route), RTM_NEWROUTE, flags, 0, 0) + route)
        (status,) = struct.unpack_from("=i", kernel.recv(4096), NETLINK_HEADER.size)
    if status != 0:
        raise OSError(-status, os.strerror(-status))


def call_libc(function: str, *arguments: int) -> None:
    """`os` has `unshare` and `setns` only from Python 3.12 on."""
    if getattr(ctypes.CDLL(None, use_errno=True), function)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
