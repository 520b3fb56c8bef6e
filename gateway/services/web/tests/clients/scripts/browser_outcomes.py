"""The console shows effective state and real outcomes. The web gateway has `--records`, and nobody has traded."""

import re
from contextlib import suppress
from urllib.error import HTTPError

from browser_rig import (
    administer,
    browser,
    click,
    confirm,
    credentials,
    dialog,
    enter,
    expect_cells,
    expect_toast,
    fill,
    find,
    operator,
    query,
    retry_while_lagging,
    rows,
    screenshots,
    submit,
    visit,
)
from playwright.sync_api import expect

SECOND_TOKEN = "the-token-of-the-second-key-0123456"
OVERLAPS = """(row) => {
  const boxes = (selector) => [...row.querySelectorAll(selector)].map((cell) => cell.getBoundingClientRect());
  const overlap = (a, b) =>
    a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
  return boxes("td.actions").some((a) => boxes("td:not(.actions)").some((b) => overlap(a, b) || b.right > innerWidth));
}"""


def go(page, address, heading):
    page.evaluate("address => { location.hash = address }", address)
    expect(page.get_by_role("heading", name=heading, level=1)).to_be_visible()


def search(page, table, text):
    with page.expect_response(re.compile("(search|filter)=")):
        page.get_by_label(f"Search {table}").fill(text)
    return rows(page, table)


def a_members_restrictions_show_on_its_account(page):
    administer("PATCH", "firms/5", {"status": "suspended", "open_orders_max": 7})
    visit(page, "Accounts")
    expect(rows(page, "Accounts").filter(has_text="5/CLIENT5")).to_contain_text("Member suspended")
    page.get_by_role("link", name="5/CLIENT5").click()
    expect(page.locator(".heading")).to_contain_text("Member suspended")
    expect(page.locator(".tile").first).to_contain_text("Member's limit 7")
    withdrawal = {"Kind": "withdrawal", "From account": "5/CLIENT5", "Asset": "USD", "Amount": "1"}
    submit(page, "Move funds", withdrawal)
    expect(dialog(page)).to_contain_text("Firm 5, which has the account 5/CLIENT5, is suspended")
    fill(page, {"From account": "4/CLIENT4", "Asset": "usd"})
    click(dialog(page), "Review")
    expect(dialog(page).locator(".problem")).to_contain_text("USD")
    expect(dialog(page)).not_to_contain_text("`")
    page.keyboard.press("Escape")

    administer("PATCH", "sessions/CLIENT6", {"status": "suspended"})
    visit(page, "Sessions")
    expect_cells(rows(page, "Sessions").filter(has_text="CLIENT6"), "Disconnected", "Suspended")


def a_phase_reports_what_stays_halted_and_what_would_trade(page):
    administer("POST", "phase", {"instrument": "ACME", "phase": "halted"})
    visit(page, "Instruments")
    submit(page, "Set all phases", {"Phase": "opening-auction"})
    confirm(page, "Set the phase of all instruments", "keeps ACME halted")
    expect(page.locator(".toast.warning").last).to_contain_text("Instruments: 2 opening auction, 1 halted")
    enter("CLIENT1", "ETHUSD", "BUY", 101, 3, newClientOrderId="crossing")
    enter("CLIENT2", "ETHUSD", "SELL", 101, 2)
    page.get_by_role("link", name="ETH-USD").click()
    expect_cells(page.locator(".tile").last, "Auction price", "101", "Volume 2")
    screenshots(page, "instrument")
    submit(page, "Phase", {"Phase": "continuous"})
    confirm(page, "Set the phase of ETH-USD", "would trade at 101, with a volume of 2")
    expect_toast(page, "Phase of ETH-USD: continuous")
    submit(page, "Reference price", {"Price": "100.005"})
    expect(dialog(page)).to_contain_text("100.005 is not a multiple of 0.01, the tick of ETH-USD")
    page.keyboard.press("Escape")


def a_form_does_not_overwrite_another_change_unseen(page):
    submit(page, "Edit", {"collar_bps": "250"})
    expect(page.get_by_role("dialog", name="Review: Apply changes")).to_be_visible()
    administer("PATCH", "instruments/ETH-USD", {"collar_bps": 900})
    click(dialog(page), "Apply changes")
    expect(dialog(page)).to_contain_text("This has changed since the preview")
    assert query("instruments/ETH-USD")["collar_bps"] == 900
    page.reload()

    lines = [{"time": "09:00", "dates": ["2020-11-27"], "phase": "continuous"}]
    administer("PATCH", "schedule", {"lines": lines})
    visit(page, "Settings")
    click(page.get_by_role("region", name="Schedule"), "Edit")
    fill(page, {"Time": "10:00"})
    click(dialog(page), "Review")
    expect(page.get_by_role("dialog", name="Review: Apply changes")).to_be_visible()
    administer("PATCH", "schedule", {"lines": lines * 2})
    click(dialog(page), "Apply changes")
    expect(dialog(page)).to_contain_text("The lines have changed since this preview")
    page.reload()


def an_approval_shows_its_balances_and_the_audit_trail_its_end(page, second):
    administer("PATCH", "assets/USD", {"approval_above": "2000"})
    administer("PATCH", "assets/USD", {"approval_above": "9000"})
    entry = {"kind": "withdrawal", "from": "3/CLIENT3", "asset": "USD", "amount": "3000", "reference": "big-2"}
    with suppress(HTTPError):
        administer("POST", "ledger", entry)
    visit(page, "Approvals")
    expect(rows(page, "Pending commands").first.get_by_role("button", name="Approve")).to_be_disabled()
    visit(second, "Approvals")
    screenshots(second, "approvals")
    click(rows(second, "Pending commands").filter(has_text="big-2"), "Approve")
    confirm(second, "Approve command", "3/CLIENT3 would have 99997000 USD")
    click(rows(second, "Pending commands").filter(has_text="9,000"), "Reject")
    confirm(second, "Reject command")
    expect(rows(second, "Decided in the last 30 days")).to_have_count(2)

    visit(page, "Audit trail")
    expect_cells(search(page, "Requests", "approval_above=9000"), "Set", "Rejected")
    for text in "big-2", "3/CLIENT3 amount=3000":
        expect(search(page, "Requests", text)).to_have_text([re.compile("key:second.*Approve"), re.compile("Approved")])
    screenshots(page, "audit")
    expect(search(page, "Requests", "pending")).to_have_count(0)
    visit(page, "Funds")
    expect(search(page, "Balances", "3/CLIENT3")).to_have_count(3)


def a_rejected_order_is_found_and_a_timeline_busts(page):
    with suppress(HTTPError):
        enter("CLIENT1", "BTCUSD", "BUY", 400_000, 1000, newClientOrderId="no-funds")
    find(page, "no-funds")
    expect(rows(page, "Rejected orders")).to_contain_text("Rejected: insufficient balance")
    find(page, "crossing").get_by_role("link").first.click()
    expect(rows(page, "Timeline")).to_have_count(2)
    screenshots(page, "timeline")
    click(rows(page, "Timeline").last, "Bust")
    confirm(page, "Bust trade 1", "ETH-USD")
    expect(rows(page, "Timeline")).to_have_count(3)
    expect(rows(page, "Timeline").get_by_role("button", name="Bust")).to_have_count(0)


def a_form_says_that_another_operator_has_changed_its_field(page):
    go(page, "/instruments/ETH-USD", "ETH-USD")
    click(page, "Edit")
    expect(dialog(page)).to_be_visible()
    administer("PATCH", "instruments/ETH-USD", {"collar_bps": 3000})
    fill(page, {"collar_bps": "7000"})
    click(dialog(page), "Review")
    confirm(page, "Apply changes", "Another operator has changed collar_bps")


def older_trades_load(page):
    enter("CLIENT2", "ETHUSD", "SELL", 102, 1)
    for _ in range(52):
        enter("CLIENT4", "ETHUSD", "BUY", 102, "0.01")
    visit(page, "Trades")
    expect(search(page, "Newest trades", "ethusd")).to_have_count(50)
    click(page, "Load more")
    expect(rows(page, "Newest trades")).to_have_count(52)


def credentials_have_no_dead_end(page):
    go(page, "/accounts/4%2FCLIENT4", "Account 4/CLIENT4")
    submit(page, "Add a FIX session", {"CompID": "FURTHER"})
    review = page.get_by_role("dialog", name="Review: Create session")
    review.get_by_role("button", name="Create session").press("Enter")
    expect(page.get_by_role("dialog", name="Credentials")).to_be_visible()
    page.keyboard.press("Enter")
    assert credentials(page)[0] == "FURTHER"

    administer("POST", "api-keys", {"key": "old", "account": "4/CLIENT4", "secret": "s" * 32})
    for change in {"status": "closed"}, {"status": "active", "expires_at": "2020-01-01T00:00:00Z"}:
        administer("PATCH", "api-keys/old", change)
    visit(page, "Keys")
    expect_cells(rows(page, "API keys"), "old", "Expired")
    click(rows(page, "API keys"), "New secret")
    confirm(page, "Replace secret")
    credentials(page)
    expect(rows(page, "API keys")).to_contain_text("HMAC")

    administer("PATCH", "admin-keys/second", {"status": "closed"})
    submit(page, "Revoke", {"Change": "closed"}, rows(page, "Admin keys").filter(has_text="ops"))
    expect(dialog(page)).to_contain_text("is the last administrator key")
    page.keyboard.press("Escape")


def a_double_click_opens_one_dialog(page):
    visit(page, "Instruments")
    held = []
    page.route(re.compile("state/instruments.*limit=1000"), lambda route: held.append(route))
    with page.expect_request(re.compile("limit=1000")):
        page.get_by_role("button", name="Halt all").dblclick()
    page.wait_for_timeout(100)
    assert len(held) == 1
    held[0].continue_()
    expect(page.locator("dialog[open]")).to_have_count(1)
    page.keyboard.press("Escape")


def no_button_covers_its_row_on_a_phone(page):
    for section, table in ("Funds", "Controls"), ("Keys", "API keys"), ("Keys", "Admin keys"), ("Instruments",) * 2:
        visit(page, section)
        expect(rows(page, table).first).to_be_visible()
        screenshots(page, section.lower())
        page.set_viewport_size({"width": 390, "height": 844})
        assert not rows(page, table).first.evaluate(OVERLAPS), table
        page.set_viewport_size({"width": 1440, "height": 900})


with browser() as open_page:
    administer("POST", "admin-keys", {"name": "second", "role": "administrator", "token": SECOND_TOKEN})
    console, other = operator(open_page), operator(open_page, SECOND_TOKEN)
    retry_while_lagging(console)
    a_members_restrictions_show_on_its_account(console)
    a_phase_reports_what_stays_halted_and_what_would_trade(console)
    a_form_does_not_overwrite_another_change_unseen(console)
    an_approval_shows_its_balances_and_the_audit_trail_its_end(console, other)
    a_rejected_order_is_found_and_a_timeline_busts(console)
    a_form_says_that_another_operator_has_changed_its_field(console)
    older_trades_load(console)
    credentials_have_no_dead_end(console)
    expect(other.get_by_role("alert").first).to_contain_text("You have been logged out")
    a_double_click_opens_one_dialog(console)
    no_button_covers_its_row_on_a_phone(console)
