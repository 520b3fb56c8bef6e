"""The faults of the table."""

import time
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto

from ..availability.deployment import HOST_NAMES, Server
from .testbed import Testbed

FIRST_HOST, SECOND_HOST, THIRD_HOST = HOST_NAMES
# From switching a host off to the hand-over.
HAND_OVER_DELAY_S = 2


class Victim(Enum):
    """All consumers follow the first host. It is the leader, except in the rows of the FOLLOWER."""

    LEADER = auto()
    FOLLOWER = auto()
    # The one with the most orders.
    GATEWAY = auto()


@dataclass(frozen=True)
class Row:
    title: str
    victim: Victim
    inject: Callable[[Testbed, Server], None]

    @property
    def leader(self) -> str:
        return SECOND_HOST if self.victim is Victim.FOLLOWER else FIRST_HOST

    def find_victim(self, testbed: Testbed) -> Server:
        if self.victim is Victim.GATEWAY:
            return max(testbed.deployment.gateways, key=Server.count_orders)
        return testbed.find_host(FIRST_HOST)


def do_nothing(testbed: Testbed, victim: Server) -> None:
    pass


def hand_over_while_a_host_is_off(testbed: Testbed, leader: Server) -> None:
    """Clients that try the hosts in turn meet the silent host before the new leader."""
    testbed.switch_off(testbed.find_host(SECOND_HOST))
    time.sleep(HAND_OVER_DELAY_S)
    testbed.hand_over(leader, THIRD_HOST)


ROWS = {
    "none": Row("No fault", Victim.LEADER, do_nothing),
    "leader-kill": Row("Leader: killed", Victim.LEADER, Testbed.kill),
    "leader-pause": Row("Leader: process paused", Victim.LEADER, Testbed.pause),
    "leader-cut": Row("Leader: network cut", Victim.LEADER, Testbed.cut_network),
    "leader-freeze": Row("Leader: disk frozen", Victim.LEADER, Testbed.freeze_disk),
    "follower-kill": Row("Followed follower: killed", Victim.FOLLOWER, Testbed.kill),
    "follower-pause": Row("Followed follower: process paused", Victim.FOLLOWER, Testbed.pause),
    "follower-cut": Row("Followed follower: network cut", Victim.FOLLOWER, Testbed.cut_network),
    "follower-freeze": Row("Followed follower: disk frozen", Victim.FOLLOWER, Testbed.freeze_disk),
    "follower-narrow": Row("Followed follower: link narrower than the log", Victim.FOLLOWER, Testbed.narrow_link),
    "gateway-kill": Row("Web gateway: killed", Victim.GATEWAY, Testbed.kill),
    "gateway-pause": Row("Web gateway: process paused", Victim.GATEWAY, Testbed.pause),
    "gateway-cut": Row("Web gateway: network cut", Victim.GATEWAY, Testbed.cut_network),
    "hand-over": Row("Hand-over while one host is off", Victim.LEADER, hand_over_while_a_host_is_off),
}
