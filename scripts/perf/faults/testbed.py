"""The deployment on machines that can fail one by one."""

import signal
import time
from contextlib import ExitStack
from pathlib import Path

from ..availability.deployment import GATEWAY_NAMES, HOST_NAMES, Deployment, Server, wait_until_ready
from ..availability.machines import SERVICES
from ..processes import Servers, run
from .disk import Disk
from .followed import find_followed_host
from .namespaces import Namespaces

# The link of a slow follower, for each REST request. Replication needs about 280 bytes without headers.
NARROW_LINK_BYTES_PER_REQUEST = 100
# After a repair, for a web gateway to send the orders that it had accepted before its fault.
LATE_ORDERS_S = 1


class Testbed:
    """A host with a fault leaves `deployment.hosts`, so the audit reads only the journals of the others."""

    def __init__(self, servers: Servers, programs: Path, founder: str, rate: int) -> None:
        self.rate = rate
        self.network = Namespaces(servers, [*HOST_NAMES, *GATEWAY_NAMES])
        self.disks = {name: Disk(servers, servers.directory / name) for name in HOST_NAMES}
        self.deployment = Deployment(servers, programs, machines=self.network, founder=founder)
        # It ends before the servers are stopped, because a process on a frozen disk cannot end.
        self.repairs = servers.enter_context(ExitStack())

    def find_host(self, name: str) -> Server:
        return next(host for host in self.deployment.hosts if host.name == name)

    def find_followed_hosts(self) -> dict[str, str | None]:
        """By consumer."""
        deployment = self.deployment
        followed = {it.name: find_followed_host(deployment, it, it.name) for it in deployment.gateways}
        followed[deployment.recorder.name] = find_followed_host(deployment, deployment.recorder, SERVICES)
        return followed

    def kill(self, victim: Server) -> None:
        victim.process.send_signal(signal.SIGKILL)
        self.exclude_host(victim)
        if victim in self.deployment.gateways:
            self.deployment.gateways.remove(victim)

    def pause(self, victim: Server) -> None:
        self.repairs.callback(victim.process.send_signal, signal.SIGCONT)
        victim.process.send_signal(signal.SIGSTOP)
        self.exclude_host(victim)

    def cut_network(self, victim: Server) -> None:
        self.repairs.callback(self.network.repair_link, victim.name)
        self.network.cut_link(victim.name)
        self.exclude_host(victim)

    def freeze_disk(self, victim: Server) -> None:
        self.repairs.enter_context(self.disks[victim.name].frozen())
        self.exclude_host(victim)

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

    def repair(self) -> None:
        """Ends all faults but kills. A web gateway then continues with its old requests, which must double nothing."""
        self.repairs.close()
        for gateway in self.deployment.gateways:
            wait_until_ready(gateway)
        time.sleep(LATE_ORDERS_S)

    def exclude_host(self, victim: Server) -> None:
        if victim in self.deployment.hosts:
            self.deployment.hosts.remove(victim)
