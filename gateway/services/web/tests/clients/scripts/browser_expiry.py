"""A deposit waits for its approval until the venue's clock moves past `approval_hours`."""

import re

from browser_rig import (
    administer,
    browser,
    click,
    confirm,
    dialog,
    expect_cells,
    operator,
    query,
    request,
    rows,
    submit,
    visit,
)
from playwright.sync_api import expect

SECOND_TOKEN = "the-token-of-the-second-key-0123456"

with browser() as open_page:
    administer("POST", "admin-keys", {"name": "second", "role": "treasury", "token": SECOND_TOKEN})
    administer("PATCH", "venue", {"approval_hours": 1})
    administer("PATCH", "assets/USD", {"approval_above": "5"})
    maker, checker = operator(open_page), operator(open_page, SECOND_TOKEN)
    visit(maker, "Funds")
    submit(maker, "Deposit", {"To account": "1/CLIENT1", "Asset": "USD", "Amount": "7", "Reference": "late"})
    confirm(maker, "Book deposit", "second key")
    visit(checker, "Approvals")
    click(rows(checker, "Pending commands"), "Approve")
    expect(dialog(checker)).to_contain_text("would have 100000007 USD")

    request("let two hours pass")
    click(dialog(checker), "Approve command")
    expect(dialog(checker).locator(".problem")).to_contain_text(re.compile("expired"))
    visit(maker, "Approvals")
    expect(rows(maker, "Pending commands")).to_have_count(0)
    expect_cells(rows(maker, "Decided in the last 30 days"), "late", "Expired")
    visit(maker, "Audit trail")
    expect(rows(maker, "Requests").filter(has_text=re.compile(r"Ledger\s*Expired"))).to_have_count(1)
    balances = query("state/balances?filter=1/CLIENT1")["rows"]
    assert [row["balance"] for row in balances if row["asset"] == "USD"] == ["100000000"]
