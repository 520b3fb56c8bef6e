"""The trading page tells CLIENT1 what happens to its orders in ETHUSD, whose book is empty."""

import re

from browser_rig import (
    administer,
    browser,
    click,
    dialog,
    enter,
    expect_cells,
    expect_toast,
    fill,
    place,
    request,
    rows,
    screenshots,
    signed,
    trader,
)
from browser_ticket import check_ticket_against_venue
from playwright.sync_api import expect

FITS = "(table) => table.offsetWidth <= table.parentElement.clientWidth"
SLOW_FETCH = """() => {
  const fast = fetch;
  fetch = (...all) => new Promise((go) => setTimeout(go, 400)).then(() => fast(...all));
}"""


def trade_at(price):
    """Between two other members. Returns the trade's id."""
    enter("CLIENT3", "ETHUSD", "SELL", price, 1)
    return enter("CLIENT4", "ETHUSD", "BUY", price, 1, newOrderRespType="FULL")["fills"][0]["tradeId"]


def place_with_stop(page, kind, stop, limit, quantity):
    click(page.locator("#side"), "Sell")
    click(page.locator("#type"), kind)
    page.fill("#stop-price", stop)
    page.fill("#stop-limit", limit)
    page.fill("#quantity", quantity)
    page.press("#quantity", "Enter")


def a_stop_that_trades_is_announced(page):
    place_with_stop(page, "Stop", "98", "97", "10")
    expect_toast(page, "Order placed: sell 10 ETH at 97.00, stop 98.00")
    expect(rows(page, "Open orders")).to_contain_text("Stop loss, waiting")
    enter("CLIENT2", "ETHUSD", "BUY", "97.5", 10)
    trade_at(98)
    expect_toast(page, "Stop loss triggered: sold 10 ETH at 97.50")
    click(page, "Order history")
    expect_cells(rows(page, "Order history").first, "97.00", "10", "10", "97.50", "Filled")
    page.click("#activity-tabs [value=open]")


def a_triggered_stop_says_so_and_can_follow_the_market(page):
    place_with_stop(page, "Stop", "96", "95", "7")
    expect(rows(page, "Open orders")).to_contain_text("waiting")
    trade_at(94)
    expect_toast(page, "Stop loss triggered, but nothing has traded: sell 7 ETH at 95.00, stop 96.00 is open")
    expect(rows(page, "Open orders")).to_contain_text("Stop loss, triggered")
    enter("CLIENT2", "ETHUSD", "BUY", 93, 7)
    click(rows(page, "Open orders"), "Amend")
    fill(page, {"Price": "92.5"})
    click(page, "Amend order")
    expect_toast(page, "Order replaced. Sold 7 ETH at 93.00")


def a_partial_fill_that_ends_a_linked_stop_is_a_warning(page):
    click(page.locator("#type"), "OCO")
    page.fill("#price", "95")
    place_with_stop(page, "OCO", "91", "90", "6")
    expect(rows(page, "Open orders")).to_have_count(2)
    trade = enter("CLIENT2", "ETHUSD", "BUY", 95, 2, newOrderRespType="FULL")["fills"][0]["tradeId"]
    warning = page.locator(".toast.warning").last
    expect(warning).to_contain_text("Order partly filled: sold 2 ETH at 95.00; 4 ETH is open")
    expect(warning).to_contain_text("Order expired: sell 6 ETH at 90.00, stop 91.00, because its linked order")
    expect(rows(page, "Open orders")).to_have_count(1)
    screenshots(page, "trading")
    page.set_viewport_size({"width": 390, "height": 844})
    expect_cells(rows(page, "Open orders"), "ETHUSD", "Post only (linked)", "Sell", "95.00", "6", "filled 2 at 95.00")
    page.set_viewport_size({"width": 1440, "height": 900})
    signed("CLIENT1", "DELETE", "openOrders", symbol="ETHUSD")
    click(page.locator("#type"), "Limit")
    return trade


def a_bust_leaves_the_tape_and_the_last_price(page, trade):
    expect(page.locator("#last")).to_have_text("95.00")
    administer("POST", "bust", {"trade_id": trade})
    expect_toast(page, re.compile(f"has busted trade {trade} of your sell order in ETHUSD"))
    expect(page.locator("#last")).to_have_text("93.00")
    expect(rows(page, "Market trades").first).to_contain_text("93.00")
    expect(page.locator("#ticker")).not_to_contain_text("95.00")


def an_order_without_a_trade_is_a_warning(page):
    page.select_option("#execution", "FOK")
    place(page, "Buy", "93", "1")
    expect(page.locator(".toast.warning").last).to_contain_text("The order has expired without a trade")
    page.select_option("#execution", "GTC")


def a_failed_replacement_outlives_its_dialog(page):
    place(page, "Buy", "93", "10")
    expect(rows(page, "Open orders")).to_contain_text("Buy")
    page.evaluate(SLOW_FETCH)
    rows(page, "Open orders").get_by_role("button", name="Amend").dblclick()
    fill(page, {"Open quantity": "10000"})
    expect(page.locator("dialog[open]")).to_have_count(1)
    hold = {"kind": "hold", "from": "1/CLIENT1", "asset": "USD", "amount": "99999000", "reference": "h"}
    administer("POST", "ledger", hold)
    held = []
    page.route(re.compile("cancelReplace"), lambda route: held.append(route))
    with page.expect_request(re.compile("cancelReplace")):
        click(page, "Amend order")
    page.keyboard.press("Escape")
    expect(page.locator("dialog[open]")).to_have_count(0)
    held[0].continue_()
    expect_toast(page, re.compile("The order was cancelled, but its replacement failed: .*insufficient balance"))
    page.reload()
    expect(page.locator("#state")).to_have_text("Live")


def a_rejection_names_the_band(page):
    administer("PATCH", "instruments/ETH-USD", {"static_band_bps": 100, "band_action": "reject"})
    administer("POST", "reference-price", {"instrument": "ETH-USD", "price": "93"})
    request("await log")
    place(page, "Buy", "94.5", "1")
    expect(page.locator("#ticket-problem")).to_have_text("The price must be within the band, from 92.07 to 93.93.")
    administer("PATCH", "instruments/ETH-USD", {"static_band_bps": None})


def a_change_of_the_clock_heals(page):
    page.evaluate("() => { const { now } = Date; Date.now = () => now() - 30_000 }")
    place(page, "Buy", "92", "1")
    expect_toast(page, "Order placed: buy 1 ETH at 92.00")
    signed("CLIENT1", "DELETE", "openOrders", symbol="ETHUSD")


def a_double_click_cancels_one_order_and_a_cancel_from_elsewhere_is_announced(page):
    enter("CLIENT1", "ETHUSD", "BUY", "92.5", 1)
    stop = {"side": "SELL", "type": "STOP_LOSS_LIMIT", "timeInForce": "GTC", "price": "92.1", "stopPrice": "92.2"}
    signed("CLIENT1", "POST", "order", symbol="ETHUSD", quantity="1234.5678", **stop)
    expect(rows(page, "Open orders")).to_have_count(2)
    cancel = rows(page, "Open orders").first.get_by_role("button", name="Cancel")
    for width in 768, 1280, 1440:
        page.set_viewport_size({"width": width, "height": 900})
        assert page.get_by_role("table", name="Open orders").evaluate(FITS), width
    screenshots(page, "open-orders")
    cancel.hover()
    for count in 1, 2:
        page.mouse.down(click_count=count)
        page.mouse.up(click_count=count)
        expect(rows(page, "Open orders")).to_have_count(1)
    expect_toast(page, re.compile("^Order cancelled: "))
    administer("POST", "mass-action", {"action": "cancel", "scope": "account", "target": "1/CLIENT1"})
    expect_toast(page, re.compile("^Order cancelled by the exchange or from elsewhere: "))


def a_gateway_that_hangs_dims_the_page(page):
    request("signal STOP")
    expect(page.locator("#state")).to_have_text("Reconnecting")
    expect(page.locator("body")).to_have_class(re.compile("stale"))
    request("signal CONT")
    expect(page.locator("#state")).to_have_text("Live")
    expect(dialog(page)).to_have_count(0)


with browser() as open_page:
    trade_at(100)
    member = trader(open_page, "CLIENT1")
    member.evaluate("location.hash = 'ethusd'")
    expect(member.locator("#instrument")).to_have_text("ETH/USD")
    expect(member.locator("#last")).to_have_text("100.00")
    a_stop_that_trades_is_announced(member)
    a_triggered_stop_says_so_and_can_follow_the_market(member)
    a_bust_leaves_the_tape_and_the_last_price(member, a_partial_fill_that_ends_a_linked_stop_is_a_warning(member))
    an_order_without_a_trade_is_a_warning(member)
    a_failed_replacement_outlives_its_dialog(member)
    a_rejection_names_the_band(member)
    a_change_of_the_clock_heals(member)
    a_double_click_cancels_one_order_and_a_cancel_from_elsewhere_is_announced(member)
    a_gateway_that_hangs_dims_the_page(member)
    member.close()
    check_ticket_against_venue(open_page)
