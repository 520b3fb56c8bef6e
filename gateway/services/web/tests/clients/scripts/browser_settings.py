"""The forms of Settings, warnings, long advice, sorted lists, and cards on a phone. A part of `browser_support.py`."""

import re
from collections.abc import Callable
from typing import Any

from browser_rig import (
    administer,
    click,
    confirm,
    dialog,
    enter,
    expect_cells,
    operator,
    problems,
    query,
    rows,
    visit,
)
from playwright.sync_api import Locator, Page, Route, expect

LINES_MAX = 256
# No line may stop trading during the test.
PAST = ["2020-11-27", "2020-12-24"]
LINES: list[dict[str, Any]] = [
    {"time": "7:00", "dates": PAST, "phase": "pre-open", "instrument": "ACME"},
    {"time": "09:30", "time_zone": "Asia/Tokyo", "days": ["friday", "monday"], "dates": PAST, "phase": "continuous"},
    {"time": "16:00", "days": [], "dates": [], "phase": "closed", "group": "<u>metals</u>"},
]


def schedule() -> list[dict[str, Any]]:
    return query("schedule")["lines"]


def edit(console: Page, lines: list[dict[str, Any]]) -> None:
    administer("PATCH", "schedule", {"lines": lines})
    click(console.get_by_role("region", name="Schedule"), "Edit")
    expect(dialog(console).get_by_role("status")).to_have_text(f"{len(lines)} of {LINES_MAX} lines")


def line(console: Page, number: int) -> Locator:
    return console.locator(f"[role=group][aria-label='Line {number}']")


def field(console: Page, number: int, label: str) -> Locator:
    return line(console, number).get_by_label(label, exact=True)


def press(console: Page, *keys: str) -> None:
    for key in keys:
        console.keyboard.press(key)


def expect_no_sideways_scrolling(element: Locator) -> None:
    assert element.evaluate("element => element.scrollWidth <= element.clientWidth")


def an_edit_keeps_all_other_fields(console: Page) -> None:
    edit(console, LINES)
    expect(line(console, 3)).to_contain_text("never acts")
    click(dialog(console), "Review")
    expect(dialog(console)).to_contain_text("Nothing has changed.")
    for number in 2, 3:
        field(console, number, "Time").fill("10:00")
    click(dialog(console), "Review")
    edited = "New line 210:00 Asia/Tokyo · Continuous · All instruments · Fri, Mon, 2020-11-27, 2020-12-24"
    confirm(console, "Apply changes", edited, "Unchanged lines: 1", "no instrument is in the group <u>metals</u>")
    expect(console.locator(".toast.warning")).to_contain_text("no instrument is in the group <u>metals</u>")
    assert schedule() == [LINES[0], LINES[1] | {"time": "10:00"}, LINES[2] | {"time": "10:00"}]
    expect_cells(rows(console, "Schedule").last, "10:00", "UTC", "Closed", "Group <u>metals</u>", "Never")


def the_keyboard_adds_moves_and_removes_lines(console: Page) -> None:
    lines = [{"time_zone": "UTC"} | one for one in LINES]
    administer("PATCH", "schedule", {"lines": lines})
    administer("PATCH", "venue", {"time_zone": "America/New_York"})
    edit(console, lines)
    press(console, "Tab", "PageDown")
    expect(field(console, 2, "Time")).to_be_focused()
    field(console, 2, "Remove").press("Enter")
    expect(line(console, 2)).to_be_focused()
    field(console, 2, "Remove").press("Tab")
    press(console, "Enter")
    console.keyboard.type("12:15")
    press(console, "Tab", "Tab", "Tab", "Space", *["Tab"] * 6)
    console.keyboard.type("2020-01-02,2020-01-03 ")
    press(console, "Tab", "h", "Tab", "g", "Tab", "x", "Tab", "Enter")
    expect(field(console, 2, "Move up")).to_be_focused()
    field(console, 2, "Time").press("Enter")
    confirm(console, "Apply changes")
    added = {"time": "12:15", "time_zone": "America/New_York", "days": ["tuesday"], "phase": "halted", "group": "x"}
    assert schedule() == [lines[0], added | {"dates": ["2020-01-02", "2020-01-03"]}, lines[2]]
    administer("PATCH", "venue", {"time_zone": None})


def an_error_shows_in_its_row_of_a_full_schedule(console: Page) -> None:
    edit(console, [LINES[0]] * LINES_MAX)
    expect(dialog(console).get_by_text("Add a line")).to_be_disabled()
    expect_no_sideways_scrolling(dialog(console))
    review = dialog(console).get_by_text("Review", exact=True)
    for label, wrong, right in [
        ("Time", "27:00", "08:00"),
        ("Time zone", "<u>Mars</u>", ""),
        ("Dates", "2020-13-01", PAST[0]),
        ("Symbol", "<u>X</u>", "BTC-USD"),
    ]:
        field(console, 200, label).fill(wrong)
        review.click()
        expect(line(console, 200).locator(".problem")).to_contain_text(wrong)
        expect(line(console, 200).locator(".problem")).to_be_in_viewport()
        expect(field(console, 200, label)).to_be_focused()
        field(console, 200, label).fill(right)
    field(console, 1, "Remove").click()
    expect(dialog(console).get_by_text("Add a line")).to_be_enabled()
    review.click()
    confirm(console, "Apply changes", "Unchanged lines: 254")
    assert schedule()[198] == {"time": "08:00", "dates": PAST[:1], "phase": "pre-open", "instrument": "BTC-USD"}


def the_preview_warns_of_a_change_by_another_operator(console: Page) -> None:
    edit(console, LINES[:1])
    administer("PATCH", "schedule", {"lines": [LINES[0], LINES[2]]})
    click(line(console, 1), "Remove")
    click(dialog(console), "Review")
    confirm(console, "Apply changes", "has changed since you opened the form", "Old line 2")
    assert schedule() == []


def entry(console: Page, name: str) -> Locator:
    return dialog(console).get_by_role("group", name=name, exact=True)


def add(console: Page, noun: str, values: dict[str, str]) -> None:
    click(dialog(console), f"Add a {noun}")
    for label, value in values.items():
        dialog(console).get_by_label(label, exact=True).last.fill(value)


def a_new_holiday_keeps_the_others(console: Page) -> None:
    administer("PATCH", "venue", {"holidays": ["2020-12-25", "2020-01-01"]})
    click(console.get_by_role("region", name="Holidays"), "Edit")
    click(entry(console, "Holiday 1"), "Remove")
    add(console, "holiday", {"Date": "2020-02-30"})
    click(dialog(console), "Review")
    expect(entry(console, "Holiday 2")).to_contain_text("is not a date")
    entry(console, "Holiday 2").get_by_label("Date").fill("2020-05-01")
    click(dialog(console), "Review")
    expect(dialog(console)).to_contain_text("Added2020-05-01 · Friday")
    # Another operator is faster.
    administer("PATCH", "venue", {"holidays": ["2020-12-25", "2020-01-01", "2020-10-03"]})
    click(dialog(console), "Apply changes")
    expect(dialog(console)).to_contain_text("have changed since this preview")
    click(dialog(console), "Back")
    click(dialog(console), "Review")
    confirm(console, "Apply changes", "since you opened the form", "Removed2020-01-01", "Unchanged holidays: 2")
    assert query("venue")["holidays"] == ["2020-05-01", "2020-10-03", "2020-12-25"]
    expect(rows(console, "Holidays")).to_have_text(["2020-05-01Friday", "2020-10-03Saturday", "2020-12-25Friday"])
    expect(console.get_by_role("region", name="Venue")).not_to_contain_text("holidays")


def an_edited_fee_tier_keeps_the_others(console: Page) -> None:
    first = {"maker_ppm": 200, "taker_ppm": 1000}
    large = {"volume_min": "1000000.50", "maker_ppm": 0, "taker_ppm": 500}
    plan = {"plan": "<u>mm</u>", "maker_ppm": -1, "taker_ppm": 300}
    administer("PATCH", "fees", {"tiers": [first, large]})
    click(console.get_by_role("region", name="Fees"), "Edit")
    click(dialog(console), "Review")
    expect(dialog(console)).to_contain_text("Nothing has changed.")
    administer("PATCH", "fees", {"tiers": [first, large, plan]})
    entry(console, "Tier 1").get_by_label("Taker %").fill("0.09")
    add(console, "tier", {"Maker %": "0.01", "Taker %": "0.07"})
    expect_no_sideways_scrolling(dialog(console))
    for label, wrong, problem, right in [
        ("30-day volume from", "0", "one tier without a volume", "200000"),
        ("Taker %", "700", "between -10 and 10", "0.07"),
        ("Maker %", "0.00001", "a multiple of 0.0001", "0.01"),
    ]:
        box = entry(console, "Tier 3").get_by_label(label)
        box.fill(wrong)
        click(dialog(console), "Review")
        expect(entry(console, "Tier 3")).to_contain_text(problem)
        expect(box).to_be_focused()
        box.fill(right)
    click(dialog(console), "Review")
    confirm(console, "Apply changes", "since you opened the form", "Taker 0.09%", "Unchanged tiers: 2")
    added = {"volume_min": "200000", "maker_ppm": 100, "taker_ppm": 700}
    assert query("fees")["tiers"] == [first | {"taker_ppm": 900}, added, large, plan]
    expect_cells(rows(console, "Fees").last, "Plan <u>mm</u>", "Default group", "0", "-0.0001%", "0.03%")


def members_and_accounts_are_sorted_as_numbers(console: Page) -> None:
    # More than a page, so that the venue's first page lacks member 9.
    numbers = range(101, 161)
    accounts = [{"firm": number, "name": "MAIN"} for number in (*numbers, 30, 9)]
    administer("POST", "import", {"firm": [{"number": one["firm"]} for one in accounts], "account": accounts})
    for section, path, key in ("Members", "firms", "number"), ("Accounts", "accounts", "firm"):
        expected = sorted(item[key] for item in query(f"{path}?limit=1000")["items"])
        visit(console, section)
        expect(rows(console, section)).to_have_count(50)
        click(console, "Load more")
        names = [re.compile(rf"^(Member )?{number}(/|$)") for number in expected]
        expect(rows(console, section).get_by_role("link")).to_have_text(names)
        expect(console.get_by_role("button", name="Load more")).to_be_hidden()


def a_phone_shows_all_of_a_trade(console: Page) -> None:
    visit(console, "Trades")
    trade = rows(console, "Newest trades").first
    for text in "BTC-USD", "50,000.00", "0.01", "1/CLIENT1", "2/CLIENT2", "Bust":
        expect(trade.get_by_text(text, exact=True)).to_be_in_viewport(ratio=0.99)
    expect_no_sideways_scrolling(console.locator(".table"))


def a_phone_shows_all_of_an_order(console: Page) -> None:
    cl_ord_id = "a-ClOrdID-of-the-greatest-length-036"
    enter("CLIENT3", "BTCUSD", "BUY", "12345.67", "0.125", newClientOrderId=cl_ord_id)
    visit(console, "Orders")
    order = rows(console, "Open orders").filter(has_text=cl_ord_id)
    order.scroll_into_view_if_needed()
    for text in "BTC-USD", "Buy", "12,345.67", "0.125", cl_ord_id, "Cancel":
        expect(order.get_by_text(text, exact=True)).to_be_in_viewport(ratio=0.99)
    expect_no_sideways_scrolling(console.locator(".table"))
    click(order, "Cancel")
    confirm(console, "Cancel the order", "buy 0.125 BTC-USD")
    expect(order).to_have_count(0)


def long_advice_keeps_its_lines(console: Page) -> None:
    text = "the file differs:\n" + "\n".join(f"  instrument <u>{number}</u>: {'x' * 150}" for number in range(5))
    advice = {"kind": "Long", "severity": "advice", "subject": "", "text": text, "remedy": "Edit it."}

    def respond(route: Route) -> None:
        status = route.fetch().json()
        status["data"]["current_problems"] = [advice]
        route.fulfill(json=status)

    console.route(re.compile(r"/admin/v1/status\?partition=1$"), respond)
    visit(console, "Overview")
    expect(problems(console)).to_contain_text("the file differs")
    problems(console).get_by_text("Advice (1)").click()
    assert problems(console).get_by_text("the file differs").inner_text() == text
    expect_no_sideways_scrolling(console.get_by_role("main"))
    console.unroute_all(behavior="wait")


def check_settings_and_phone(open_page: Callable[[str], Page]) -> None:
    console = operator(open_page)
    members_and_accounts_are_sorted_as_numbers(console)
    visit(console, "Settings")
    an_edit_keeps_all_other_fields(console)
    the_keyboard_adds_moves_and_removes_lines(console)
    a_new_holiday_keeps_the_others(console)
    console.set_viewport_size({"width": 390, "height": 844})
    an_error_shows_in_its_row_of_a_full_schedule(console)
    the_preview_warns_of_a_change_by_another_operator(console)
    an_edited_fee_tier_keeps_the_others(console)
    a_phone_shows_all_of_a_trade(console)
    a_phone_shows_all_of_an_order(console)
    long_advice_keeps_its_lines(console)
    console.close()
