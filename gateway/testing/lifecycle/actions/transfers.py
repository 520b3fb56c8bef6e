"""Transfers between partitions through the CLI, the admin API and the client's endpoint (docs/partitions.md)."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from itertools import product

from actions.registry import action
from actions.trading import while_trading
from clients import rest
from clients.commands import Command, partition_transfer
from expect import same
from model.amounts import ONE
from model.transfers import CREDITED, IN_TRANSIT, RETURNED, Transfer
from scripts.rig.failure import require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for
from world import World

ROUTES = ("cli", "http", "client")
DIRECTIONS = ((1, 2), (2, 1))


@dataclass
class Instruction:
    """A transfer with all that its sender needs to send it again."""

    transfer: Transfer
    route: str
    command: Command
    request_id: str
    key: rest.ApiKey
    signed_at_ms: int


def prepare(world: World, route: str, source: int, target: int, asset: str = "USD", payee: str = "") -> Instruction:
    """An operator's transfer goes to partition 1 or straight to the source, and may name another account.

    The latter needs partition 1, which knows the payer's debts.
    """
    member, amount = world.member(), world.random.randint(1, 99 * ONE)
    payee = member.account if route == "client" or 1 in world.rig.lost else payee or world.member().account
    transfer = Transfer(world.name("ref-"), asset, amount, member.account, payee, source, target)
    transfer.is_by_client = route == "client"
    recipient = source if world.rig.lost else world.random.choice([1, source])
    command = replace(partition_transfer(transfer), partition=recipient)
    command = replace(command, route="") if route == "cli" else replace(command, words=[])
    return Instruction(transfer, route, command, world.name("request-"), member.key, time.time_ns() // 10**6)


def send(world: World, instruction: Instruction) -> Json:
    """Repeats the identical request until its outcome is final. Leaves the model alone, so any thread can call it."""
    if instruction.route == "client":
        return rest.transfer(world.rig.proxy.http, instruction.key, instruction.transfer, instruction.signed_at_ms)
    return world.admin.send(instruction.command, instruction.request_id)


def book(world: World, instruction: Instruction, response: Json) -> None:
    """Tells the model of the first response."""
    transfer = instruction.transfer
    if instruction.route == "client":
        require("reference" in response, f"{transfer}: {response}")
        transfer.reference = response["reference"]
    else:
        require(response["result"] == "Done", f"{transfer}: {response}")
        world.record(instruction.request_id, instruction.command, response)
    world.model.transfers.debit(transfer)
    world.model.transfers.advance(transfer, _state_of(response))
    world.admin.succeeded.add((instruction.route, f"transfer from {transfer.source}"))


def execute(world: World, instruction: Instruction) -> Instruction:
    book(world, instruction, send(world, instruction))
    return instruction


def follow(world: World, instruction: Instruction) -> None:
    """Waits for its final state, and tells the model."""
    transfer = instruction.transfer

    def final_state() -> str | None:
        if transfer.is_by_client:
            state = _state_of(send(world, instruction))
        else:
            state = world.admin.query(f"get ledger {transfer.reference}", f"ledger/{transfer.reference}")["state"]
        return None if state == IN_TRANSIT else str(state)

    if transfer.state == IN_TRANSIT:
        with world.rig.select(transfer.source):
            world.model.transfers.advance(transfer, wait_for(f"the arrival of {transfer}", final_state))


def await_arrival(world: World, instruction: Instruction, state: str) -> None:
    """Requires this final state. The same request must then report it too, and book nothing."""
    transfer = instruction.transfer
    follow(world, instruction)
    same(f"the state of {transfer}", transfer.state, state)
    again = send(world, instruction)
    if instruction.route == "client":
        same(f"the reference of the repeated {transfer}", again.get("reference", again), transfer.reference)
    else:
        require(again.get("repeated"), f"{transfer} was executed again: {again}")
    same(f"the state in the response to the repeated {transfer}", _state_of(again), transfer.state)


@action("http", partitions_min=2)
def transfer_funds(world: World) -> None:
    """By every route and in both directions, while clients trade. Each is sent twice."""
    instructions = [prepare(world, route, *direction) for route in ROUTES for direction in DIRECTIONS]
    responses = while_trading(world, lambda: [send(world, instruction) for instruction in instructions])
    for instruction, response in zip(instructions, responses, strict=True):
        book(world, instruction, response)
        await_arrival(world, instruction, CREDITED)
    world.settle()
    for instruction in instructions:
        transfer = instruction.transfer
        excessive = replace(transfer, reference=world.name("ref-"), amount=_available_for(world, transfer) + 1)
        if instruction.route == "client":
            same(f"the error of {excessive}", send(world, replace(instruction, transfer=excessive)).get("code"), -5013)
            continue
        world.execute(instruction.command, "AlreadyBooked")
        world.execute(partition_transfer(replace(transfer, amount=transfer.amount + 1)), "ReferenceReused")
        world.execute(partition_transfer(excessive), "InsufficientBalance")


@action("http", partitions_min=2)
def place_funds(world: World) -> None:
    """Nobody trades, so a transfer alone changes the placement, by exactly its amount."""
    for route, direction in product(ROUTES, DIRECTIONS):
        instruction = prepare(world, route, *direction)
        transfer = instruction.transfer
        expected = {number: world.read_placed(number).copy() for number in direction}
        expected[transfer.source][transfer.payer, transfer.asset] -= transfer.amount
        expected[transfer.target][transfer.payee, transfer.asset] += transfer.amount
        await_arrival(world, execute(world, instruction), CREDITED)
        for number in direction:
            same(f"funds in partition {number} after {transfer}", world.read_placed(number), expected[number])


@action("http", is_fault=True, partitions_min=2, in_each_partition=True)
def kill_leader_during_transfers(world: World) -> None:
    """Paused followers keep debits and credits from being committed before the leader dies."""
    instructions = [prepare(world, route, *direction) for route in ROUTES for direction in DIRECTIONS]
    leader, delay_s = world.rig.leader(), world.random.uniform(0.1, 0.3)
    paused = [host for host in world.rig.hosts if host is not leader]

    def send_and_kill() -> list[Json]:
        with ThreadPoolExecutor(len(instructions)) as pool:
            for host in paused:
                host.send_signal(signal.SIGSTOP)
            futures = [pool.submit(send, world, instruction) for instruction in instructions]
            time.sleep(delay_s)
            leader.stop()
            for host in paused:
                host.send_signal(signal.SIGCONT)
            return [future.result() for future in futures]

    for instruction, response in zip(instructions, while_trading(world, send_and_kill), strict=True):
        book(world, instruction, response)
    while_trading(world, world.rig.heal)
    for instruction in instructions:
        await_arrival(world, instruction, CREDITED)


def _available_for(world: World, transfer: Transfer) -> int:
    """Only a transfer to another account draws on all partitions."""
    key = (transfer.payer, transfer.asset)
    if transfer.payee != transfer.payer:
        return world.model.available(*key)
    return world.read_placed(transfer.source)[key] - world.model.trading.within(transfer.source).reserved()[key]


def _state_of(response: Json) -> str:
    if "status" in response:
        return str(response["status"]).lower().replace("_", "-")
    reasons = [outcome["reason"] for outcome in response["partitions"] if not outcome["applied"]]
    return CREDITED if not reasons else RETURNED if "returned" in reasons[0] else IN_TRANSIT
