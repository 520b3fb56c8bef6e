"""Venue-wide settings: capacity, fees, calendars and the end of the trading day."""

import time
from dataclasses import replace

from actions.registry import action
from actions.trading import accepted, bid, while_trading
from clients.commands import Command, change, create
from deployment import time_of_day
from expect import same
from scripts.rig.failure import require
from scripts.rig.waiting import wait_for
from world import World

DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
HOURS_MAX = 16


def make_room(world: World, **more: int) -> None:
    """Raises limits by these amounts."""
    limits = world.model.reference.entities["limits", ""]
    command = change("limits", **{name: limits[name] + amount for name, amount in more.items()})
    while_trading(world, lambda: world.execute(command))


@action("http")
def grow_order_capacity(world: World) -> None:
    make_room(world, orders_max=world.random.randint(1, 2000), pages_max=16)


@action()
def change_fees(world: World) -> None:
    tier = {"maker_ppm": world.random.randint(-50, 200), "taker_ppm": world.random.randint(100, 999)}
    world.execute(change("fees", tiers=[tier]))


@action()
def change_calendars(world: World) -> None:
    """Gives a session hours that are closed now, and schedules a halt on a date that the run never reaches."""
    session, known = world.member().sbe, list(world.model.reference.of_kind("hours"))
    name = world.name("hours") if len(known) < HOURS_MAX else known[0]
    if name not in known:
        world.execute(create("hours", name=name, days=DAYS, start="08:00", end="17:00", time_zone="UTC"))
    world.execute(change("hours", name, start=time_of_day(6 * 3600), end=time_of_day(7 * 3600)))
    world.execute(change("session", session.name, hours=name))
    wait_for(f"{session.name} to be refused outside its hours", lambda: not session.accepts(session.secret))
    world.execute(change("session", session.name, hours=None))
    date = f"{time.gmtime().tm_year + 2}-01-{world.random.randint(10, 28)}"
    line = {"time": "12:00", "dates": [date], "phase": "halted", "instrument": "BTC-USD"}
    world.execute(change("schedule", lines=[line]))


@action()
def end_day(world: World) -> None:
    accepted(world, replace(bid(world, world.member().fix), time_in_force="Day"))
    accepted(world, bid(world, world.member().sbe))
    trading = world.model.trading
    lasting = {order_id for order_id, order in trading.open_orders().items() if order.terms.time_in_force != "Day"}
    # A time that has passed when the command is executed means tomorrow.
    for ahead_s in (2, 4, 8, 16, 32):
        due = int(time.time() + ahead_s)
        world.execute(change("venue", day_end=time_of_day(ahead_s)))
        if time.time() < due:
            break

    def have_expired() -> bool:
        world.settle()
        return trading.open_orders().keys() <= lasting

    wait_for("day orders to expire", have_expired)
    same("open orders on the next day", set(trading.open_orders()), lasting)


@action("cli")
def inspect_leader(world: World) -> None:
    for words in (["status"], ["timings"], ["log-level", "info"]):
        world.admin.next_host = world.rig.leader()
        response = world.admin.send(Command(words[0], words, partition=world.partition))
        require(response["ok"], f"{words}: {response}")
