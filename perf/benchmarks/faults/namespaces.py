"""A network namespace for each machine, linked by a bridge in the script's own namespace.

The script must have left the host's network before, as `open_bench` does. The namespaces have no names, so they end
with their last process, and nothing is left on the host.
"""

import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager

from ..availability.machines import SERVICES
from ..network import CLONE_NEWNET, CURRENT_NAMESPACE, GROUPS, call_libc
from ..processes import run

BRIDGE = "switch"
# A machine's own end of its link.
INTERFACE = "eth0"


class Namespaces:
    """`stack` removes the links."""

    def __init__(self, stack: ExitStack, machines: Sequence[str]) -> None:
        self.stack = stack
        self.numbers = {machine: number for number, machine in enumerate([SERVICES, *machines], 1)}
        self.descriptors = {SERVICES: self.open_current_namespace()}
        run_batch("ip", f"link add {BRIDGE} address {self.mac(SERVICES)} type bridge mcast_snooping 0")
        stack.callback(run_batch, "ip", f"link del {BRIDGE}")
        self.configure_interface(SERVICES, BRIDGE)
        for machine in machines:
            self.add_machine(machine)

    def address(self, machine: str) -> str:
        return f"10.79.2.{self.numbers[machine]}"

    def mac(self, machine: str) -> str:
        return f"02:00:00:00:00:{self.numbers[machine]:02x}"

    @contextmanager
    def enter(self, machine: str) -> Iterator[None]:
        """Moves only the calling thread."""
        try:
            call_libc("setns", self.descriptors[machine], CLONE_NEWNET)
            yield
        finally:
            call_libc("setns", self.descriptors[SERVICES], CLONE_NEWNET)

    def complete_checksums(self, machine: str) -> None:
        """With offload, veth delivers incomplete checksums, and AF_XDP would drop every segment."""
        run(["ethtool", "-K", bridge_port(machine), "tx", "off"])

    def cut_link(self, machine: str) -> None:
        """Drops all packets in both directions. No interface goes down, and no sender gets an error."""
        run_batch("ip", f"link set {bridge_port(machine)} nomaster")

    def narrow_link(self, machine: str, senders: Sequence[str], bytes_per_s: int) -> None:
        """Limits what the machine receives from these senders together. Other packets bypass the queue."""
        device = f"dev {bridge_port(machine)}"
        rate = f"rate {bytes_per_s}bps"
        sources = [self.address(sender) for sender in senders]
        run_batch(
            "tc",
            f"qdisc add {device} root handle 1: htb",
            f"class add {device} parent 1: classid 1:1 htb {rate} quantum 1514",
            # Unlike htb, tbf splits the large segments of TCP, so that bytes arrive steadily. Its queue drops
            # nothing: after a loss, TCP stalls for seconds, and the machine would look cut off rather than slow.
            f"qdisc add {device} parent 1:1 tbf {rate} burst 2k latency 60s",
            *(f"filter add {device} parent 1: protocol ip u32 match ip src {source} flowid 1:1" for source in sources),
        )

    def repair_link(self, machine: str) -> None:
        run_batch("ip", f"link set {bridge_port(machine)} master {BRIDGE}")
        run_batch("tc", f"qdisc replace dev {bridge_port(machine)} root pfifo")

    @contextmanager
    def dropping(self, machine: str, *matches: str) -> Iterator[None]:
        """The machine drops each arriving packet that one of these nftables expressions matches."""
        rules = "".join(f"{match} drop; " for match in matches)
        with self.enter(machine):
            run(["nft", f"table ip fault {{ chain input {{ type filter hook input priority 0; {rules}}}; }}"])
        try:
            yield
        finally:
            with self.enter(machine):
                run(["nft", "delete table ip fault"])

    def add_machine(self, machine: str) -> None:
        with self.enter(SERVICES):
            call_libc("unshare", CLONE_NEWNET)
            self.descriptors[machine] = self.open_current_namespace()
        port = bridge_port(machine)
        namespace = f"/proc/{os.getpid()}/fd/{self.descriptors[machine]}"
        run_batch("ip", f"link add {port} type veth peer {INTERFACE} address {self.mac(machine)} netns {namespace}")
        # Linux removes the links of a namespace only some time after its end, and the next row needs their names.
        self.stack.callback(run_batch, "ip", f"link del {port}")
        run_batch("ip", f"link set {port} master {BRIDGE} up")
        with self.enter(machine):
            self.configure_interface(machine, INTERFACE)
            run_batch("ip", "link set lo up", f"route add {GROUPS} dev {INTERFACE}")

    def configure_interface(self, machine: str, interface: str) -> None:
        """With fixed neighbours: a failure of ARP would tell a sender that a machine is gone, which a router hides."""
        peers = [peer for peer in self.numbers if peer != machine]
        run_batch(
            "ip",
            f"address add {self.address(machine)}/24 dev {interface}",
            f"link set {interface} up",
            *(f"neighbour add {self.address(peer)} lladdr {self.mac(peer)} dev {interface}" for peer in peers),
        )

    def open_current_namespace(self) -> int:
        descriptor = os.open(CURRENT_NAMESPACE, os.O_RDONLY)
        self.stack.callback(os.close, descriptor)
        return descriptor


def bridge_port(machine: str) -> str:
    return f"to-{machine}"


def run_batch(program: str, *commands: str) -> None:
    run([program, "-batch", "-"], "".join(f"{command}\n" for command in commands))
