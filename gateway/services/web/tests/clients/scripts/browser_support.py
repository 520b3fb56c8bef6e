"""An operator follows orders and an account in the console. The web gateway has `--records`, and nobody has traded."""

from browser_locale import check_locale
from browser_rig import (
    RECORDS,
    administer,
    browser,
    click,
    confirm,
    enter,
    expect_cells,
    find,
    operator,
    retry_while_lagging,
    rows,
    signed,
    visit,
)
from browser_settings import check_settings_and_phone
from playwright.sync_api import expect

FILLS = 52  # More than a page.


def check_search_and_timeline(page, web_id):
    found = find(page, "first")
    expect_cells(found, "ClOrdID", web_id, "second", "1/CLIENT1", "BTC-USD", "Buy")
    order_id = found.get_by_role("link").first.inner_text()
    found.get_by_role("link", name=order_id).click()
    expect_cells(page.get_by_role("region", name="Details"), "Web order id", web_id)
    events = rows(page, "Timeline")
    expect(events).to_have_count(50)
    click(page, "Load more")
    expect(events).to_have_count(FILLS + 2)
    expect_cells(events.nth(2), "0.01 at 50,000")
    trade_id, exec_id = (events.last.locator("td").nth(column).inner_text() for column in (7, 10))
    click(page, "Cancel")
    confirm(page, "Cancel the order", order_id)
    expect(page.locator(".heading .badge")).to_have_text("Canceled")
    expect(page.locator("#view")).to_be_focused()
    for text, matched in (order_id, "Order id"), (web_id, "rder id"), (trade_id, "Trade id"), (exec_id, "ExecID"):
        expect(find(page, text).filter(has_text="second")).to_contain_text(matched)
    expect(find(page, "pair").first).to_contain_text("List id")
    page.get_by_label("Only the account").fill("1/CLIENT1")
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_contain_text("No order has exactly this id")
    expect(find(page, "<u>none</u>")).to_have_count(0)


def check_account(page):
    deposit = {"kind": "deposit", "to": "1/CLIENT1", "asset": "USD", "amount": "1234.5", "reference": "<u>wire</u>"}
    administer("POST", "ledger", deposit)
    find(page, "first").get_by_role("link", name="1/CLIENT1").click()
    trades, movements = rows(page, "Trades"), rows(page, "Movements")
    expect(trades).to_have_count(50)
    click(page.get_by_role("region", name="Trades"), "Load more")
    expect(trades).to_have_count(FILLS)
    expect_cells(trades.first, "BTC-USD", "Buy", "Maker", "50,000", "0.01")
    expect_cells(movements.first, "Deposit", "USD", "1,234.5", "–", "<u>wire</u>")
    trades.first.get_by_role("link").click()
    expect_cells(page.get_by_role("region", name="Details"), "Filled", "0.52")


def check_cut_results_and_lag(page):
    page.route(RECORDS, lambda route: route.fulfill(json={"data": {"items": [], "more": True}}), times=2)
    find(page, "many")
    expect(page.locator(".notice")).to_contain_text("others are left out")
    lag = {"result": "Unavailable", "error": "portcullis-records lags behind the venue"}
    page.route(RECORDS, lambda route: route.fulfill(status=503, json=lag), times=2)
    find(page, "CLIENT2")
    expect(page.locator(".notice")).to_contain_text(lag["error"])
    expect(rows(page, "Open orders")).to_have_count(2)


with browser() as open_page:
    web_id = str(enter("CLIENT1", "BTCUSD", "BUY", 50000, 2, newClientOrderId="first")["orderId"])
    amendment = {"orderId": web_id, "newQty": 1, "newClientOrderId": "second"}
    signed("CLIENT1", "PUT", "order/amend/keepPriority", symbol="BTCUSD", **amendment)
    for _ in range(FILLS):
        enter("CLIENT2", "BTCUSD", "SELL", 50000, "0.01")
    legs = {"aboveType": "LIMIT_MAKER", "abovePrice": 60000, "belowType": "STOP_LOSS", "belowStopPrice": 40000}
    pair = {"symbol": "BTCUSD", "side": "SELL", "quantity": 1, "listClientOrderId": "pair", **legs}
    signed("CLIENT2", "POST", "orderList/oco", **pair)

    console = operator(open_page)
    retry_while_lagging(console)
    visit(console, "Orders")
    expect_cells(rows(console, "Open orders").filter(has_text="second"), web_id, "second")
    check_search_and_timeline(console, web_id)
    check_account(console)
    check_cut_results_and_lag(console)
    console.close()
    check_settings_and_phone(open_page)
    check_locale(open_page)
