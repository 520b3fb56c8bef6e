"""An operator confirms deposits while a cluster with the default timeouts loses its leader, and then its quorum."""

from browser_rig import browser, click, dialog, expect_toast, operator, query, request, submit, visit
from playwright.sync_api import expect


def confirm_after(page, failure):
    submit(page, "Deposit", {"To account": "1/CLIENT1", "Asset": "USD", "Amount": "7"})
    review = page.get_by_role("dialog", name="Review: Book deposit")
    expect(review).to_be_visible()
    request(failure)
    click(review, "Book deposit")


def expect_dollars(page, total):
    expect_toast(page, "Deposit booked")
    expect(dialog(page)).to_have_count(0)
    balances = query("state/balances?filter=1/CLIENT1")["rows"]
    assert [row["balance"] for row in balances if row["asset"] == "USD"] == [total], balances


with browser() as open_page:
    console = operator(open_page)
    visit(console, "Funds")
    confirm_after(console, "kill leader")
    expect_dollars(console, "100000007")

    confirm_after(console, "kill leader")
    expect(dialog(console).get_by_role("status")).to_contain_text("A cluster needs a majority of its hosts")
    request("start the others")
    expect_dollars(console, "100000014")
