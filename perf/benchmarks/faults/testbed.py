"""The deployment on machines that can fail one by one."""

import re
import signal
import time
from contextlib import ExitStack
from pathlib import Path

from ..availability.deployment import GATEWAY_NAMES, HOST_NAMES, Deployment, Server, wait_until_ready
from ..availability.machines import SERVICES
from ..processes import Servers, fail, run
from .disk import Disk
from .followed import find_followed_host
from .namespaces import INTERFACE, Namespaces
from .throttle import throttled

# The link of a slow follower, for each REST request. Replication needs about 280 bytes without headers.
NARROW_LINK_BYTES_PER_REQUEST = 100
# After a repair, for a web gateway to send the orders that it had accepted before its fault.
LATE_ORDERS_S = 1
ELECTION_S_MAX = 20
LEADER_POLL_S = 0.1
# A host logs this line when it has won an election.
ELECTED = re.compile(r"cluster: Leader in term (\d+)")
WATCHER_PORT = "SELECT client_port FROM pg_stat_activity WHERE application_name = 'psql' AND pid <> pg_backend_pid()"


class Testbed:
    """A host with a fault leaves `deployment.hosts`, so the audit reads only the journals of the others."""

    def __init__(
        self, servers: Servers, programs: Path, founder: str, rate: int, history_orders: int | None, transport: str
    ) -> None:
        self.rate = rate
        self.network = Namespaces(servers, [*HOST_NAMES, *GATEWAY_NAMES])
        self.disks = {name: Disk(servers, servers.directory / name) for name in HOST_NAMES}
        for name in HOST_NAMES if transport == "xdp" else ():
            self.network.complete_checksums(name)
        self.deployment = Deployment(
            servers, programs, history_orders, machines=self.network, founder=founder, transport=transport
        )
        # It ends before the servers are stopped, because a process on a frozen disk cannot end.
        self.repairs = servers.enter_context(ExitStack())

    def find_host(self, name: str) -> Server:
        return next(host for host in self.deployment.hosts if host.name == name)

    def find_leader(self) -> Server:
        """Waits for the end of an election."""
        deadline_s = time.monotonic() + ELECTION_S_MAX
        while time.monotonic() < deadline_s:
            if leader := self.deployment.find_leader():
                return leader
            time.sleep(LEADER_POLL_S)
        fail(f"no host has led for {ELECTION_S_MAX} s", "--log shows why")

    def find_followed_hosts(self) -> dict[str, str | None]:
        """By consumer."""
        deployment = self.deployment
        followed = {it.name: find_followed_host(deployment, it, it.name) for it in deployment.gateways}
        followed[deployment.recorder.name] = find_followed_host(deployment, deployment.recorder, SERVICES)
        return followed

    def require_bypass(self) -> None:
        """Asks the kernel while clients trade: each live host has an XDP program, and no TCP socket for FIX."""
        for host in self.deployment.hosts:
            [port] = [member.fix for member in self.deployment.members if member.name == host.name]
            with self.network.enter(host.name):
                has_program = "prog/xdp" in run(["ip", "link", "show", INTERFACE])
                sockets = run(["ss", "--tcp", "--no-header", "state", "established", f"sport = :{port}"])
            if sockets or not has_program:
                fail(f"host {host.name} does not take its orders through AF_XDP", "--log shows its transport")

    def count_leaders(self) -> int:
        """The terms that have had a leader so far."""
        terms = set(ELECTED.findall(self.deployment.servers.output()))
        if not terms:
            fail("no host has logged its election", "adapt ELECTED to the hosts' log, or unset RUST_LOG")
        return len(terms)

    def kill(self, victim: Server) -> None:
        victim.process.send_signal(signal.SIGKILL)
        self.exclude_host(victim)
        if victim in self.deployment.gateways:
            self.deployment.gateways.remove(victim)

    def pause(self, victim: Server) -> None:
        self.repairs.callback(victim.process.send_signal, signal.SIGCONT)
        victim.process.send_signal(signal.SIGSTOP)
        self.exclude_host(victim)

    def pause_for(self, victim: Server, duration_s: float) -> None:
        victim.process.send_signal(signal.SIGSTOP)
        try:
            time.sleep(duration_s)
        finally:
            victim.process.send_signal(signal.SIGCONT)

    def cut_network(self, victim: Server) -> None:
        self.repairs.callback(self.network.repair_link, victim.name)
        self.network.cut_link(victim.name)
        self.exclude_host(victim)

    def freeze_disk(self, victim: Server) -> None:
        self.repairs.enter_context(self.disks[victim.name].frozen())
        self.exclude_host(victim)

    def throttle_disk(self, victim: Server, writes_per_s: int) -> None:
        self.repairs.enter_context(throttled(victim.process.pid, self.disks[victim.name].directory, writes_per_s))
        self.exclude_host(victim)

    def lose_packets_between_hosts(self, percent: int) -> None:
        for receiver in HOST_NAMES:
            senders = ", ".join(self.network.address(name) for name in HOST_NAMES if name != receiver)
            match = f"ip saddr {{ {senders} }} numgen random mod 100 < {percent}"
            self.repairs.enter_context(self.network.dropping(receiver, match))

    def cut_database(self) -> None:
        """The watcher of the records keeps its connection, or its retransmission timeout would count as a pause."""
        postgres = self.deployment.postgres
        spared = ", ".join(postgres.execute(WATCHER_PORT))
        requests = f"tcp dport {postgres.port} tcp sport != {{ {spared} }}"
        responses = f"tcp sport {postgres.port} tcp dport != {{ {spared} }}"
        self.repairs.enter_context(self.network.dropping(SERVICES, f"iif lo {requests}", f"iif lo {responses}"))

    def narrow_link(self, victim: Server) -> None:
        others = [name for name in HOST_NAMES if name != victim.name]
        self.repairs.callback(self.network.repair_link, victim.name)
        self.network.narrow_link(victim.name, others, NARROW_LINK_BYTES_PER_REQUEST * self.rate)
        self.exclude_host(victim)

    def switch_off(self, victim: Server) -> None:
        """It closes no connection, and refuses none."""
        self.cut_network(victim)
        self.kill(victim)

    def hand_over(self, leader: Server, successor: str) -> None:
        run(self.deployment.operate_command(leader.name, "cluster", "hand-over", successor))

    def end_faults(self) -> None:
        """All but kills."""
        self.repairs.close()

    def repair(self) -> None:
        """A web gateway then continues with its old requests, which must double nothing."""
        self.end_faults()
        for gateway in self.deployment.gateways:
            wait_until_ready(gateway)
        time.sleep(LATE_ORDERS_S)

    def exclude_exited_hosts(self) -> list[str]:
        """Returns their names. Nothing restarts such a host, so its journal ends early."""
        exited = [host for host in self.deployment.hosts if host.process.describe_exit()]
        for host in exited:
            self.exclude_host(host)
        return [host.name for host in exited]

    def exclude_host(self, victim: Server) -> None:
        if victim in self.deployment.hosts:
            self.deployment.hosts.remove(victim)
