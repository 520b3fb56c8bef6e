"""Requests that arrive during one turn are sequenced in the order of their arrival.

The server is stopped while the members send. The card has one queue, which keeps the packets in order.
"""

import random
import re
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from typing import NamedTuple

from scenarios.network import set_queues
from scripts.rig.failure import require
from testbed.fix import BUY, CANCELED, EXEC_ID, NEW, SELL, TRADE, Member
from testbed.guest import Guest
from testbed.venue import Server, configure

MEMBERS = 8
ORDER_ROUNDS = 4
CANCEL_ROUNDS = 2
SEND_INTERVAL_S = 0.005
# Lets the server finish its turn, and the members send their delayed ACKs.
SETTLE_S = 0.05
IMMEDIATE_OR_CANCEL = 3
PRICE = 10


class Packet(NamedTuple):
    sender: Member
    data: bytes


# From the maker's cancel and the taker, all packets in the order of sending.
Race = Callable[[Packet, Member], list[Packet]]


def first_wins(guest: Guest, orders: str, is_timestamping_off: bool = False) -> str:
    """Runs all races before it fails, so that its line shows which rules are broken."""
    set_queues(guest, 1)
    races: dict[str, Race] = {"maker's Heartbeat": maker_adds_heartbeat}
    if is_timestamping_off:
        configure(guest, sessions=MEMBERS, transport=orders, durability="process", receive_timestamps="off")
    else:
        configure(guest, sessions=MEMBERS, transport=orders, durability="process")
        races |= {"taker's Heartbeat": taker_begins_with_heartbeat, "five bytes": taker_begins_with_five_bytes}
    server = Server(guest)
    log = server.log()
    require(re.search(rf"(?im)^  transport +\w*{orders}", log), f"the banner does not name {orders}")
    if orders == "xdp":
        require(" of 1 queue" in log, "AF_XDP receives on several queues")

    with ExitStack() as stack:
        members = [stack.enter_context(closing(Member(number))) for number in range(1, MEMBERS + 1)]
        members[0].await_open_market()
        shuffler = random.Random(1)
        rounds = [accepted_order(server, shuffler.sample(members, MEMBERS)) for _ in range(ORDER_ROUNDS)]
        wins = {name: count_cancel_wins(server, members, race) for name, race in races.items()}

    wrong = [places for places in rounds if places != sorted(places)]
    seen = f"{ORDER_ROUNDS - len(wrong)} of {ORDER_ROUNDS} rounds in order"
    if wrong:
        seen += f" (one was {' '.join(map(str, wrong[0]))})"
    seen += f"; cancels that won, of {CANCEL_ROUNDS}: "
    seen += ", ".join(f"{count} with {name}" for name, count in wins.items())
    require(not wrong and set(wins.values()) == {CANCEL_ROUNDS}, seen)
    return seen


def accepted_order(server: Server, senders: list[Member]) -> list[int]:
    """The senders' places, from 1, in the order in which the engine accepted their orders."""
    send_in_one_turn(server, [Packet(sender, sender.encode_order(BUY, PRICE - 1)) for sender in senders])
    exec_ids = [sender.reports_until(1, NEW)[0][EXEC_ID] for sender in senders]
    sequences = [int(re.split(r"\D", exec_id)[0]) for exec_id in exec_ids]
    return [sequences.index(sequence) + 1 for sequence in sorted(sequences)]


def count_cancel_wins(server: Server, members: list[Member], race: Race) -> int:
    wins = 0
    maker, taker = members[:2]
    for _ in range(CANCEL_ROUNDS):
        maker.enter(1, SELL, PRICE)
        (offer,) = maker.reports_until(1, NEW)
        send_in_one_turn(server, race(Packet(maker, maker.encode_cancel(offer)), taker))
        outcome = maker.final_exec_type()
        require(outcome in (CANCELED, TRADE), f"the offer ended with ExecType {outcome}")
        taker_outcome = taker.final_exec_type()
        require(taker_outcome == outcome, f"the maker got ExecType {outcome}, and the taker {taker_outcome}")
        if outcome == CANCELED:
            wins += 1
        # A server that reads its connections in a fixed order must not pass.
        maker, taker = taker, maker
    return wins


def maker_adds_heartbeat(cancel: Packet, taker: Member) -> list[Packet]:
    return [cancel, taking_order(taker), Packet(cancel.sender, cancel.sender.encode_heartbeat())]


def taker_begins_with_heartbeat(cancel: Packet, taker: Member) -> list[Packet]:
    return [Packet(taker, taker.encode_heartbeat()), cancel, taking_order(taker)]


def taker_begins_with_five_bytes(cancel: Packet, taker: Member) -> list[Packet]:
    order = taking_order(taker).data
    return [Packet(taker, order[:5]), cancel, Packet(taker, order[5:])]


def taking_order(taker: Member) -> Packet:
    return Packet(taker, taker.encode_order(BUY, PRICE, IMMEDIATE_OR_CANCEL))


def send_in_one_turn(server: Server, packets: list[Packet]) -> None:
    time.sleep(SETTLE_S)
    with server.stopped():
        for packet in packets:
            packet.sender.open_socket.sendall(packet.data)
            time.sleep(SEND_INTERVAL_S)
