"""An export has the orders and trades that only the records have, and those in the gateway's memory."""

from browser_history import export
from browser_rig import browser, click, enter, expect_toast, request, rows, trader
from playwright.sync_api import expect

# Together more than one response.
EACH = 520


def trade():
    """Returns the ids of CLIENT1's orders and trades."""
    enter("CLIENT2", "BTCUSD", "SELL", 100, EACH / 100)
    orders = [enter("CLIENT1", "BTCUSD", "BUY", 100, "0.01", newOrderRespType="FULL") for _ in range(EACH)]
    return [(str(order["orderId"]), str(order["fills"][0]["tradeId"])) for order in orders]


with browser() as open_page:
    ids = trade()
    request("forget")
    ids += trade()
    request("await records")
    page = trader(open_page, "CLIENT1")
    exports = zip(("Order history", "Trade history"), ("order_id", "trade_id"), zip(*ids, strict=True), strict=True)
    for tab, column, expected in exports:
        click(page, tab)
        expect(rows(page, tab).first).to_be_visible()
        assert tuple(row[column] for row in export(page)) == expected
        expect_toast(page, f"Rows exported: {2 * EACH:,}")
