"""An operator onboards and manages a member. The names contain `<u>`, which must never become an element.

CLIENT2 has a message log, and an ask of 1 at 50000 with the ClOrdID `<u>order</u>`.
"""

import re

from browser_rig import (
    PUBLIC,
    browser,
    click,
    confirm,
    credentials,
    dialog,
    expect_cells,
    expect_toast,
    fill,
    operator,
    place,
    request,
    rows,
    submit,
    visit,
)
from playwright.sync_api import expect

ACCOUNT = "20/<u>desk</u>"


def onboard(page):
    visit(page, "Members")
    values = {"Member number": "20", "Account name": "<u>desk</u>", "Access": "both", "CompID": "CLIENT1"}
    submit(page, "Onboard a member", {**values, "Deposit asset": "USD", "Deposit amount": "30000.01"})
    expect(dialog(page)).to_contain_text("The session CLIENT1 already exists.")
    fill(page, {"CompID": "<u>fix</u>"})
    click(page, "Review")
    confirm(page, "Onboard", "Create firm 20", f"Create account {ACCOUNT}", "Create session <u>fix</u>")
    key, secret, _, _ = credentials(page)
    expect(page.get_by_role("heading", level=1)).to_have_text(f"Account {ACCOUNT}")
    expect_cells(rows(page, "Balances"), "USD", "30,000.01")
    expect(rows(page, "API keys")).to_contain_text(key)
    expect(page.get_by_role("region", name="Movements")).to_contain_text("This needs portcullis-web --records")
    return key, secret


def log_in(open_page, key, secret):
    request("await log")
    page = open_page(PUBLIC)
    click(page, "Log in to trade")
    fill(page, {"API key": key, "Secret": "wrong"})
    click(page, "Log in")
    expect(dialog(page)).to_contain_text("Signature for this request is not valid.")
    fill(page, {"Secret": secret})
    click(page, "Log in")
    expect_cells(rows(page, "Balances"), "USD", "30,000.01")
    return page


def check_limits_and_transfer(page, customer):
    submit(page, "Limits", {"Open orders": "1"})
    confirm(page, "Set limits", "open_orders_max")
    expect(page.locator(".tile").first).to_contain_text("Limit 1")
    place(customer, "Buy", "100", "1")
    expect_toast(customer, "Order placed: buy 1 BTC at 100.00")
    place(customer, "Buy", "101", "1")
    expect(customer.locator("#ticket-problem")).not_to_be_empty()

    transfer = {"Kind": "transfer", "To account": "1/CLIENT1", "Asset": "USD", "Reference": "<u>wire</u>"}
    submit(page, "Move funds", {**transfer, "Amount": "1000000"})
    expect(dialog(page)).to_contain_text("has 4900.01 USD available, less than 1000000")
    expect(dialog(page).get_by_label("To account")).to_have_attribute("required", "")
    fill(page, {"Amount": "0.1"})
    click(page, "Review")

    def lose(route):
        route.fetch()
        route.abort()

    page.route(re.compile(r"/ledger\?partition=1$"), lose, times=1)
    confirm(page, "Book transfer", "<u>wire</u>", "4,999.91 USD", "100,000,000.1 USD")
    expect_toast(page, "Transfer booked")
    expect_cells(rows(page, "Balances").filter(has_text="USD"), "4,999.91", "100")

    submit(page, "Cancel or block", {"Action": "cancel"})
    expect(dialog(page)).to_contain_text("Open orders that this cancels: 1")
    expect(customer.locator("#open-count")).to_have_text("(1)")
    confirm(page, "Cancel open orders")
    expect(customer.locator("#open-count")).to_have_text("(0)")

    place(customer, "Buy", "99", "1")
    expect(customer.locator("#open-count")).to_have_text("(1)")
    submit(page, "Edit", {"display_name": "<u>Desk</u>"}, page.locator(".heading"))
    confirm(page, "Apply changes", "<u>Desk</u>")
    expect(page.locator(".heading")).to_contain_text("<u>Desk</u>")
    click(rows(page, "Open orders").filter(has_text="99"), "Cancel")
    confirm(page, "Cancel the order", "buy 1 BTC-USD")
    expect(customer.locator("#open-count")).to_have_text("(0)")


def check_halt_and_bust(page, customer):
    visit(page, "Instruments")
    click(rows(page, "Instruments").filter(has_text="BTC-USD"), "Halt")
    confirm(page, "Halt BTC-USD", "Continuous")
    expect(rows(page, "Instruments").filter(has_text="BTC-USD")).to_contain_text("Halted")
    customer.reload()
    expect(customer.locator("#phase")).to_have_text("Halted")
    click(page, "Resume all")
    confirm(page, "Resume the market", "keeps BTC-USD halted")
    visit(page, "Trades")
    click(rows(page, "Newest trades"), "Bust")
    confirm(page, "Bust trade 1", "BTC-USD", "Buyer20/<u>desk</u>Seller2/CLIENT2", "25,000 USD")
    customer.reload()
    expect_cells(rows(customer, "Balances"), "USD", "29,999.91")


def check_controls_over_money(page):
    visit(page, "Funds")
    usd = rows(page, "Controls").filter(has_text="USD")
    click(usd, "Stop withdrawals")
    confirm(page, "Stop withdrawals", "withdrawals_stopped")
    click(usd, "Allow withdrawals")
    confirm(page, "Allow withdrawals")
    hold = {"Kind": "hold", "From account": "1/CLIENT1", "Asset": "USD", "Amount": "3", "Reference": "kept"}
    submit(page, "Deposit", hold)
    confirm(page, "Book hold")
    click(rows(page, "Holds").filter(has_text="kept"), "Release")
    confirm(page, "Book release", "3 USD")
    submit(page, "Edit", {"approval_above": "0"}, usd)
    confirm(page, "Apply changes")
    submit(page, "Reverse", {"Reference": "<u>wire</u>"})
    confirm(page, "Reverse transfer", "0.1 USD", "second key")
    expect_toast(page, "Nothing has changed yet. A second key must approve it under Approvals.")
    visit(page, "Approvals")
    pending = rows(page, "Pending commands").filter(has_text="Reversal of a transfer")
    click(pending, "Reject")
    confirm(page, "Reject command", "key:ops", "<u>wire</u>")
    expect(pending).to_have_count(0)
    expect_cells(rows(page, "Decided in the last 30 days"), "<u>wire</u>", "Rejected", "key:ops")

    visit(page, "Funds")
    submit(page, "Edit", {"approval_above": "5", "approval_daily": "9"}, usd)
    confirm(page, "Apply changes", "until a second administrator approves")
    expect(page.locator(".toast").last).to_contain_text("Changes applied, but a part waits.")
    visit(page, "Approvals")
    expect_cells(rows(page, "Pending commands"), "Raise the approval limit to", "5", "USD")


def check_rename_and_archiving(page):
    visit(page, "Funds")
    submit(page, "Rename", {"New name": "<u>E</u>"}, rows(page, "Controls").filter(has_text="ETH"))
    confirm(page, "Rename asset", "Change instrument ETH-USD")
    expect(rows(page, "Controls").filter(has_text="<u>E</u>")).to_have_count(1)
    visit(page, "Instruments")
    page.get_by_role("link", name="ETH-USD").click()
    submit(page, "Status", {"Change": "closed"})
    confirm(page, "Close ETH-USD")
    click(page, "Archive")
    confirm(page, "Archive ETH-USD", "cannot be undone", "ETH-USD~2")
    expect(rows(page, "Instruments").first).to_contain_text("BTC-USD")
    expect(rows(page, "Instruments").filter(has_text="ETH-USD")).to_have_count(0)


def check_instrument_with_markup(page, customer):
    visit(page, "Instruments")
    terms = {"tick": "1", "lot": "1", "quantity_max": "10"}
    submit(page, "List an instrument", {"symbol": "<u>X</u>", "base": "<u>B</u>", "quote": "USD", **terms})
    confirm(page, "Create instrument", "Create instrument <u>X</u>")
    page.get_by_role("link", name="<u>X</u>").click()
    submit(page, "Edit", {"collar_bps": "250"})
    confirm(page, "Apply changes", "Change instrument <u>X</u>", "250")
    expect_cells(page.get_by_role("region", name="Settings"), "collar_bps", "250")
    request("await log")
    click(customer, "BTC/USD")
    customer.get_by_role("option", name="UBUUSD").click()
    expect(customer.locator("#submit")).to_have_text("Buy <u>B</u>")
    place(customer, "Buy", "5", "2")
    expect_toast(customer, "Order placed: buy 2 <u>B</u> at 5")


def check_searches(page):
    for section, table, text, expected in [
        ("Accounts", "Accounts", "DESK", ACCOUNT),
        ("Sessions", "Sessions", "<u>", "<u>fix</u>"),
        ("Orders", "Open orders", "<u>ord", "<u>order</u>"),
        ("Funds", "Balances", "desk", ACCOUNT),
        ("Audit trail", "Requests", "<u>wire", "reference=<u>wire</u>"),
    ]:
        visit(page, section)
        page.get_by_label(f"Search {table}").fill(text)
        expect(rows(page, table)).to_have_count(1)
        expect(rows(page, table)).to_contain_text(expected)
    click(page, "Ledger")
    expect_cells(dialog(page), f"From balance {ACCOUNT} USD", "5000.01", "4999.91")
    click(dialog(page), "Close")
    visit(page, "Sessions")
    page.get_by_role("link", name="CLIENT2").click()
    click(rows(page, "Message log"), "NewOrderSingle")
    expect_cells(dialog(page), "ClOrdID (11)", "<u>order</u>")
    click(dialog(page), "Close")
    visit(page, "Settings")


def check_order_search_without_records(page):
    page.get_by_label("Find an order by any id").fill("<u>order</u>")
    page.keyboard.press("Enter")
    expect(page.locator(".notice")).to_have_text("Only open orders were searched. This needs portcullis-web --records.")
    rows(page, "Open orders").get_by_role("link").first.click()
    expect(rows(page, "Open order")).to_contain_text("<u>order</u>")


def check_keys(open_page, page, customer):
    visit(page, "Keys")
    submit(page, "Create an admin key", {"Name": "<u>auditor</u>", "Role": "viewer"})
    confirm(page, "Create key")
    viewer = operator(open_page, *credentials(page))
    expect(viewer.locator("#who")).to_have_text("<u>auditor</u> · viewer")
    visit(viewer, "Instruments")
    expect(viewer.get_by_role("button", name="Halt all")).to_be_disabled()
    click(rows(page, "Admin keys").filter(has_text="auditor"), "Revoke")
    click(page, "Review")
    confirm(page, "Suspend <u>auditor</u>")
    expect(viewer.get_by_label("Admin token")).to_be_visible()
    click(rows(page, "API keys"), "New secret")
    confirm(page, "Replace secret")
    expect(customer.get_by_role("button", name="Log in to trade")).to_be_visible()


def check_operator_key(open_page):
    page = open_page(f"{PUBLIC}/operator")
    expect(page.locator("main")).to_contain_text("The admin API has a listener of its own")
    page.get_by_text("Use an operator key").click()
    page.get_by_label("Operator key").fill("OPERATOR")
    page.get_by_label("Secret").fill("operator")
    click(page, "Log in with the key")
    visit(page, "Commands")
    click(page, "Send a command")
    fill(page, {"Command": "phase ACME halted"})
    click(page, "Send")
    expect(rows(page, "Instruments").filter(has_text="ACME")).to_contain_text("Halted")


with browser() as open_page:
    console = operator(open_page)
    customer = log_in(open_page, *onboard(console))
    place(customer, "Buy", "50000", "0.5")
    expect_toast(customer, "Bought 0.5 BTC at 50,000.00")
    check_limits_and_transfer(console, customer)
    check_halt_and_bust(console, customer)
    check_instrument_with_markup(console, customer)
    check_searches(console)
    check_order_search_without_records(console)
    check_controls_over_money(console)
    check_rename_and_archiving(console)
    check_keys(open_page, console, customer)
    check_operator_key(open_page)
