"""The market data feed: every order, every trade and the instruments."""

from checks.registry import check
from expect import same
from model.amounts import units
from world import World


@check(may_lag=True, every_step=True, per_partition=True)
def books_and_trades(world: World) -> None:
    feed, trading = world.feed, world.trading
    feed.poll()
    expected = {
        order_id: (order.terms.symbol, order.terms.side, order.terms.price, order.leaves)
        for order_id, order in trading.open_orders().items()
    }
    same("orders on the feed", feed.orders, expected)
    same("trades on the feed", feed.trades, trading.trades())
    same("busts on the feed", feed.busted, trading.busted)


@check(may_lag=True, every_step=True, per_partition=True)
def instruments(world: World) -> None:
    world.feed.poll()
    rows = [row for row in world.feed.instruments.values() if (row["symbol"], world.partition) not in world.departed]
    found = {row["symbol"]: (row["tickSize"], row["lotSize"], row["phase"]) for row in rows}
    expected = {
        symbol: (units(fields["tick"]), units(fields["lot"]), "Continuous" if symbol in world.symbols else "Closed")
        for symbol, fields in world.model.reference.of_kind("instrument").items()
        if world.model.reference.partition_of(symbol) == world.partition
    }
    same("instruments on the feed", found, expected)
