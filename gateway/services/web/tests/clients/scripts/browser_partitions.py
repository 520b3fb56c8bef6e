"""Both pages with two partitions. ETH-USD trades in the second, and all funds begin in the first."""

import re
from contextlib import suppress
from urllib.error import HTTPError

from browser_problems import check_problems
from browser_rig import (
    administer,
    browser,
    click,
    confirm,
    dialog,
    enter,
    expect_cells,
    expect_toast,
    fill,
    operator,
    place,
    problems,
    request,
    rows,
    trader,
    visit,
)
from playwright.sync_api import expect

SECOND_TOKEN = "the-token-of-the-second-key-0123456"


def show(page, symbol, name):
    page.evaluate("symbol => { location.hash = symbol }", symbol)
    expect(page.locator("#instrument")).to_have_text(name)
    expect(page.locator("#state")).to_have_text("Live")


def expect_no_partitions(page):
    expect(page.locator("body")).not_to_contain_text(re.compile("partition", re.IGNORECASE))


def an_order_spends_the_funds_of_another_partition(page):
    show(page, "ETHUSD", "ETH/USD")
    expect_cells(page.locator("#estimate"), "Available", "100,000,000 USD")
    place(page, "Buy", "3000", "2")
    expect(rows(page, "Open orders")).to_have_count(1)
    expect_cells(rows(page, "Balances").filter(has_text="USD"), "USD", "99,994,000", "6,000")
    expect_cells(page.locator("#estimate"), "Available", "99,994,000 USD")
    expect_no_partitions(page)


def select(console, partition):
    console.get_by_label("Partition", exact=True).select_option(partition)


def waiting_approvals(console):
    visit(console, "Overview")
    return console.locator(".tile").filter(has_text="Waiting approvals").locator("strong")


def deposit(console, *preview):
    click(console, "Deposit")
    fill(console, {"To account": "1/CLIENT1", "Asset": "USD", "Amount": "7"})
    click(dialog(console), "Review")
    confirm(console, "Book deposit", *preview)
    expect_toast(console, "Deposit booked")


def the_console_shows_the_venue_or_one_partition(console):
    expect_cells(rows(console, "Links"), "2", "Up")
    expect(console.get_by_role("table", name="Links")).to_contain_text(re.compile(r"Total sent\s*Total received"))
    visit(console, "Instruments")
    expect_cells(rows(console, "Instruments").filter(has_text="ETH-USD"), "ETH-USD", "2", "Continuous")
    visit(console, "Orders")
    expect(rows(console, "Open orders")).to_contain_text("ETH-USD")
    select(console, "1")
    expect(console.get_by_role("region", name="Open orders")).to_contain_text("None")
    expect(console.get_by_role("main")).to_contain_text("Partition 1 is selected")
    select(console, "2")
    visit(console, "Funds")
    dollars = rows(console, "Balances").filter(has_text="CLIENT1").filter(has_text="USD")
    # The order has fetched its 6000, and four times that as a spare.
    expect_cells(dollars, "USD", "30,000", "6,000")
    select(console, "all")
    deposit(console, "100,000,007")
    expect_cells(dollars, "USD", "100,000,007", "6,000")


def expect_approvals_to_fit_a_phone(console):
    console.set_viewport_size({"width": 390, "height": 844})
    expect(console.get_by_role("button", name="Approve", exact=True).first).to_be_in_viewport(ratio=1)
    for figure in "7", "ETH":
        expect(rows(console, "Pending commands").first.get_by_text(figure, exact=True)).to_be_in_viewport(ratio=1)
    brand, log_out = (console.locator(part).bounding_box() for part in (".brand", "#log-out"))
    assert log_out["y"] < brand["y"] + brand["height"], "Log out has a row of its own"


def an_approval_goes_to_the_partition_of_its_row(console, open_page):
    administer("POST", "admin-keys", {"name": "second", "role": "treasury", "token": SECOND_TOKEN})
    administer("PATCH", "assets/ETH", {"approval_above": "5"})
    # Both get the id 1.
    for partition in (1, 2):
        entry = {"kind": "deposit", "asset": "ETH", "amount": "7", "to": "2/CLIENT2", "reference": f"in-{partition}"}
        with suppress(HTTPError):
            administer("POST", f"ledger?partition={partition}", entry)
    expect(waiting_approvals(console)).to_have_text("2")
    second = operator(open_page, SECOND_TOKEN)
    visit(second, "Approvals")
    expect_approvals_to_fit_a_phone(second)
    click(rows(second, "Pending commands").filter(has_text="in-2"), "Approve")
    confirm(second, "Approve command", re.compile(r"Partition\s*2"))
    expect(rows(second, "Decided in the last 30 days")).to_contain_text("in-2")
    second.close()
    expect(waiting_approvals(console)).to_have_text("1")
    visit(console, "Audit trail")
    requests = rows(console, "Requests").filter(has=console.get_by_role("button", name="Ledger", exact=True))
    expect_cells(requests.filter(has_text="in-1"), "Ledger", "Approval pending")
    expect_cells(requests.filter(has_text="in-2"), "Ledger", "Approved")


def a_cancel_and_a_bust_go_to_the_partition_of_their_row(console):
    enter("CLIENT2", "ETHUSD", "SELL", "3000", "1")
    enter("CLIENT2", "ETHUSD", "SELL", "3001", "1")
    visit(console, "Orders")
    click(rows(console, "Open orders").filter(has_text="Sell"), "Cancel")
    confirm(console, "Cancel the order", re.compile(r"Partition\s*2"))
    visit(console, "Trades")
    trade = rows(console, "Newest trades").locator("td").first.inner_text()
    click(rows(console, "Newest trades"), "Bust")
    confirm(console, f"Bust trade {trade}", re.compile(r"Partition\s*2"))


def the_console_names_a_partition_that_is_down(console):
    expect(waiting_approvals(console)).to_have_text("1 or more")
    expect(problems(console)).to_contain_text("the link to partition 2 is down")
    visit(console, "Instruments")
    expect(console.get_by_role("region", name="Instruments")).to_contain_text("This is incomplete: partition 2")
    expect(rows(console, "Instruments").filter(has_text="BTC-USD")).to_be_visible()
    visit(console, "Funds")
    expect(console.get_by_role("region", name="Balances")).to_contain_text("Partition 2 is down")
    expect(rows(console, "Balances")).to_have_count(0)
    deposit(console, "The balance is unknown")


def a_transfer_to_a_partition_that_is_down_stays_in_transit(console):
    click(console, "Transfer between partitions")
    fill(console, {"From account": "1/CLIENT1", "Asset": "USD", "Amount": "500", "Reference": "<u>t</u>"})
    click(dialog(console), "Review")
    confirm(console, "Transfer to partition 2", "Partition 2 cannot be reached")
    expect_toast(console, re.compile("Partition 2 does not have it"))
    expect_cells(rows(console, "Transfers in transit"), "USD", "500", "In transit")
    expect(console.locator("#state")).to_have_text("Needs action")


def the_other_partition_trades_on(page):
    expect(page.locator("#outage")).to_contain_text("ETH/USD cannot trade")
    expect_no_partitions(page)
    show(page, "BTCUSD", "BTC/USD")
    expect(page.locator("#outage")).to_be_hidden()
    place(page, "Buy", "100", "1")
    expect(rows(page, "Open orders")).to_have_count(2)
    expect(page.locator("#balances-problem")).to_contain_text("Balances may be out of date")
    expect_no_partitions(page)


def orders_are_listed_without_balances(page):
    down = {"code": -1001, "msg": "Partition 2 cannot be reached. Try again."}
    page.route(re.compile(r"/api/v3/account\?"), lambda route: route.fulfill(status=503, json=down))
    expect(page.locator("#balances")).to_contain_text("Balances are unknown")
    place(page, "Buy", "100", "1")
    expect(rows(page, "Open orders")).to_have_count(3)


with browser() as open_page:
    member = trader(open_page, "CLIENT1")
    an_order_spends_the_funds_of_another_partition(member)
    admin = operator(open_page)
    the_console_shows_the_venue_or_one_partition(admin)
    an_approval_goes_to_the_partition_of_its_row(admin, open_page)
    a_cancel_and_a_bust_go_to_the_partition_of_their_row(admin)
    check_problems(open_page)
    request("kill 2")
    the_console_names_a_partition_that_is_down(admin)
    a_transfer_to_a_partition_that_is_down_stays_in_transit(admin)
    the_other_partition_trades_on(member)
    orders_are_listed_without_balances(member)
