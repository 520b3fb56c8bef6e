"""Both pages stay open while a cluster of the hosts a, b and c loses its leader, and then its quorum."""

import re

from browser_rig import (
    browser,
    click,
    confirm,
    expect_cells,
    expect_toast,
    operator,
    place,
    problems,
    request,
    rows,
    trader,
    visit,
)
from playwright.sync_api import expect


def leader(console):
    """The leader as the console shows it."""
    name = console.locator(".tile strong").first.filter(has_text=re.compile("^[abc]$"))
    return name.inner_text()


with browser() as open_page:
    console, member = operator(open_page), trader(open_page, "CLIENT1")
    expect(console.locator("#state")).to_have_text("Healthy")
    expect(rows(console, "Hosts").filter(has_text="Follower")).to_have_count(2)
    expect(console.get_by_role("region", name="Throughput")).to_contain_text(re.compile(r"Commands/s \d"))
    request("await ready")
    place(member, "Buy", "50000", "1")
    expect_toast(member, "Order placed: buy 1 BTC at 50,000.00")

    first = leader(console)
    request(f"kill {first}")
    expect(console.get_by_role("region", name="Events")).to_contain_text(f"The leader changed from {first} to")
    expect(problems(console)).to_contain_text(f"host {first} is unreachable")
    expect(console.locator("#state")).to_have_text("Needs action")
    expect(rows(console, "Log stream connections").first).to_contain_text("127.")
    expect(rows(console, "Log consumers")).to_have_count(0)
    request("await ready")
    place(member, "Sell", "50000", "0.25")
    expect_cells(rows(member, "Open orders"), "50,000.00", "1", "0.25")
    expect(member.locator("#bids button")).to_have_text(["50,000.000.750000.75000"])

    visit(console, "Instruments")
    click(rows(console, "Instruments").filter(has_text="BTC-USD"), "Halt")
    confirm(console, "Halt BTC-USD")
    expect(member.locator("#phase")).to_have_text("Halted")

    visit(console, "Overview")
    request(f"kill {leader(console)}")
    expect(problems(console)).to_contain_text("NobodyCanTrade")
    expect(rows(console, "Hosts").filter(has_text="Unreachable")).to_have_count(2)
    expect(member.locator("#state")).not_to_have_text("Live")
