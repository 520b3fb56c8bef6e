"""The faults of the table."""

import time
from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from enum import Enum, auto

from ..availability.deployment import HOST_NAMES, Server
from .testbed import Testbed

FIRST_HOST, SECOND_HOST, THIRD_HOST = HOST_NAMES
# From switching a host off to the hand-over.
HAND_OVER_DELAY_S = 2
SLOW_DISK_WRITES_PER_S = 3
PACKET_LOSS_PERCENT = 20
PAST_PACKET_LOSS_S = 10
# Each is more than half of the election timeout, and less than all of it.
SHORT_PAUSE_S = 0.1
# Only some pauses make TCP retransmit, which is what could be mistaken for a loss.
SHORT_PAUSES = 20
BETWEEN_PAUSES_S = 0.3


class Victim(Enum):
    """All consumers follow the first host. It is the leader, except in the rows of the FOLLOWER and after a prelude."""

    LEADER = auto()
    FOLLOWER = auto()
    # The one with the most orders.
    GATEWAY = auto()


@dataclass(frozen=True)
class Row:
    title: str
    victim: Victim
    inject: Callable[[Testbed, Server], None]
    _: KW_ONLY
    # Only for a fault that no deployment can mask. Any other fault lasts until the row ends.
    duration_s: float | None = None
    # Such a row also measures the time until orders are fast again.
    throttles_disk: bool = False
    # Replaces the web gateways' default. The fault then waits until the history comes from the database.
    history_orders: int | None = None
    # A disturbance that ends before the fault. A hand-over follows, and the pauses of both are not measured.
    prelude: Callable[[Testbed], None] | None = None
    # The `host.transport` of every host.
    transport: str = "auto"

    @property
    def leader(self) -> str:
        return SECOND_HOST if self.victim is Victim.FOLLOWER else FIRST_HOST

    def find_victim(self, testbed: Testbed) -> Server:
        if self.victim is Victim.GATEWAY:
            return max(testbed.deployment.gateways, key=Server.count_orders)
        return testbed.find_leader() if self.prelude else testbed.find_host(FIRST_HOST)


def do_nothing(testbed: Testbed, victim: Server) -> None:
    pass


def hand_over_while_a_host_is_off(testbed: Testbed, leader: Server) -> None:
    """Clients that try the hosts in turn meet the silent host before the new leader."""
    testbed.switch_off(testbed.find_host(SECOND_HOST))
    time.sleep(HAND_OVER_DELAY_S)
    testbed.hand_over(leader, THIRD_HOST)


def stall_quorum(testbed: Testbed, leader: Server) -> None:
    testbed.kill(testbed.find_host(THIRD_HOST))
    testbed.freeze_disk(testbed.find_host(SECOND_HOST))


def throttle_disk(testbed: Testbed, leader: Server) -> None:
    testbed.throttle_disk(leader, SLOW_DISK_WRITES_PER_S)


def lose_packets(testbed: Testbed, leader: Server) -> None:
    testbed.lose_packets_between_hosts(PACKET_LOSS_PERCENT)


def lose_packets_while_a_host_is_down(testbed: Testbed, leader: Server) -> None:
    """The quorum then needs the one link that is left."""
    testbed.kill(testbed.find_host(THIRD_HOST))
    lose_packets(testbed, leader)


def pause_leader_briefly(testbed: Testbed) -> None:
    leader = testbed.find_leader()
    for _ in range(SHORT_PAUSES):
        testbed.pause_for(leader, SHORT_PAUSE_S)
        time.sleep(BETWEEN_PAUSES_S)


def lose_packets_briefly(testbed: Testbed) -> None:
    testbed.lose_packets_between_hosts(PACKET_LOSS_PERCENT)
    time.sleep(PAST_PACKET_LOSS_S)
    testbed.end_faults()


def lose_database(testbed: Testbed, leader: Server) -> None:
    testbed.cut_database()


ROWS = {
    "none": Row("No fault", Victim.LEADER, do_nothing),
    "leader-kill": Row("Leader: killed", Victim.LEADER, Testbed.kill),
    "bypass-kill": Row("Leader: killed, with kernel bypass", Victim.LEADER, Testbed.kill, transport="xdp"),
    "kill-after-pauses": Row("Leader: killed after pauses", Victim.LEADER, Testbed.kill, prelude=pause_leader_briefly),
    "kill-after-loss": Row(
        "Leader: killed after packet loss", Victim.LEADER, Testbed.kill, prelude=lose_packets_briefly
    ),
    "leader-pause": Row("Leader: process paused", Victim.LEADER, Testbed.pause),
    "leader-cut": Row("Leader: network cut", Victim.LEADER, Testbed.cut_network),
    "leader-freeze": Row("Leader: disk frozen", Victim.LEADER, Testbed.freeze_disk),
    "leader-slow-disk": Row("Leader: slow disk", Victim.LEADER, throttle_disk, throttles_disk=True),
    "follower-kill": Row("Followed follower: killed", Victim.FOLLOWER, Testbed.kill),
    "follower-pause": Row("Followed follower: process paused", Victim.FOLLOWER, Testbed.pause),
    "follower-cut": Row("Followed follower: network cut", Victim.FOLLOWER, Testbed.cut_network),
    "follower-freeze": Row("Followed follower: disk frozen", Victim.FOLLOWER, Testbed.freeze_disk),
    "follower-narrow": Row("Followed follower: link narrower than the log", Victim.FOLLOWER, Testbed.narrow_link),
    "gateway-kill": Row("Web gateway: killed", Victim.GATEWAY, Testbed.kill),
    "gateway-pause": Row("Web gateway: process paused", Victim.GATEWAY, Testbed.pause),
    "gateway-cut": Row("Web gateway: network cut", Victim.GATEWAY, Testbed.cut_network),
    "hand-over": Row("Hand-over while one host is off", Victim.LEADER, hand_over_while_a_host_is_off),
    "quorum-stall": Row("Quorum stalled for 8 s", Victim.LEADER, stall_quorum, duration_s=8),
    "packet-loss": Row("20 % packet loss for 40 s", Victim.LEADER, lose_packets, duration_s=40),
    "loss-host-down": Row(
        "20 % packet loss for 40 s, one host down", Victim.LEADER, lose_packets_while_a_host_is_down, duration_s=40
    ),
    "postgres-cut": Row("PostgreSQL lost for 20 s", Victim.LEADER, lose_database, duration_s=20, history_orders=100),
}
