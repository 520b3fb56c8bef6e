"""Part of `browser_trade.py`: the warning before an order far from the market, in the empty book of ETHUSD."""

from browser_rig import click, dialog, enter, expect_cells, expect_toast, fill, place, rows, signed
from playwright.sync_api import expect


def decline(page, *texts):
    """A second Enter must not send the order."""
    warning = page.get_by_role("alertdialog", name="Far from the market")
    for text in texts:
        expect(warning).to_contain_text(text)
    expect(warning.get_by_role("button", name="Back")).to_be_focused()
    page.keyboard.press("Enter")
    expect(warning).to_have_count(0)


def check_price_guard(page):
    for price in 5490, 2000:
        enter("CLIENT4", "ETHUSD", "BUY", price, 1)
    page.evaluate("location.hash = 'ETHUSD'")
    expect(page.locator("#instrument")).to_have_text("ETH/USD")
    expect(page.locator("#bids button")).to_have_count(2)
    place(page, "Sell", "549", "3")
    decline(page, "90.00% below the best bid", "Estimated loss8,431.00 USD", "at the limit14,823.00 USD")
    expect(page.locator("#quantity")).to_be_focused()

    click(page, "Market")
    page.fill("#quantity", "2")
    page.press("#quantity", "Enter")
    decline(page, "63.57% below", "Worst price in the book2,000.00", "Estimated loss3,490.00 USD")
    click(page, "OCO")
    page.fill("#stop-price", "5000")
    page.fill("#stop-limit", "500")
    place(page, "Sell", "6000", "1")
    decline(page, "90.00% below the stop price", "Estimated loss4,500.00 USD")
    click(page, "Limit")
    assert signed("CLIENT1", "GET", "allOrders", symbol="ETHUSD") == []

    place(page, "Sell", "5215.49", "0.1")
    click(page, "Sell anyway")
    expect_toast(page, "Sold 0.1 ETH at 5,490.00")
    place(page, "Sell", "5215.50", "0.2")  # Exactly 5 %.
    expect_toast(page, "Sold 0.2 ETH at 5,490.00")

    # An amendment is checked against the book of its own instrument.
    place(page, "Sell", "6000", "0.1")
    expect(rows(page, "Open orders")).to_have_count(1)
    page.evaluate("location.hash = 'BTCUSD'")
    expect(page.locator("#instrument")).to_have_text("BTC/USD")
    click(rows(page, "Open orders"), "Amend")
    fill(page, {"Price": "600"})
    page.keyboard.press("Enter")
    decline(page, "89.07% below the last price")
    expect(dialog(page).get_by_label("Price")).to_be_focused()
    expect_cells(rows(page, "Open orders"), "6,000.00")
    click(page, "Amend order")
    click(page, "Sell anyway")
    expect_toast(page, "Order replaced. Sold 0.1 ETHUSD at 5,490.00")
    expect(rows(page, "Open orders")).to_have_count(0)
    signed("CLIENT4", "DELETE", "openOrders", symbol="ETHUSD")
