"""The decimal comma on both pages, and dates on the tape. A part of `browser_support.py`."""

import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

from browser_rig import (
    PUBLIC,
    administer,
    click,
    confirm,
    dialog,
    expect_toast,
    fill,
    operator,
    place,
    query,
    rows,
    trader,
    visit,
)
from playwright.sync_api import Page, expect

# What is typed, and its value or a part of its error in en-US and in de-DE.
SPELLINGS = [
    ("78.45", "78.45", "78.45"),
    ("78,45", "such as 1500.25", "78.45"),
    ("-0,125", "such as", "-0.125"),
    (",5", "such as", "0.5"),
    ("1234,567", "such as", "1234.567"),
    ("1,000.50", "1000.5", "1000.5"),
    ("1.000,50", "such as", "1000.5"),
    ("1.000", "1", "Write 1000 or 1."),
    ("1,000", "such as", "Write 1000 or 1."),
    ("2.500", "2.5", "Write 2500 or 2,5."),
    ("1,125", "such as", "Write 1125 or 1,1250."),
    ("1,1250", "such as", "1.125"),
    ("1,000,000", "such as", "such as 1500,25"),
    ("1.5,0", "such as", "such as"),
]
PARSE = """async (text) => {
  const { parseTyped, plain } = await import("/common/decimal.js");
  try {
    return plain(parseTyped(text, "Price"));
  } catch (error) {
    return error.message;
  }
}"""


def expect_reading(page: Page, text: str, expected: str) -> None:
    result = page.evaluate(PARSE, text)
    is_error = " " in expected
    assert expected in result if is_error else result == expected, (text, result)


def the_tape_dates_the_trades_of_other_days(page: Page) -> None:
    time = rows(page, "Market trades").first.locator("time")
    traded = datetime.fromisoformat(time.get_attribute("title") or "").replace(tzinfo=UTC)
    for days, text in (0, f"{traded:%T}"), (1, f"{traded.day} {traded:%b %T}"), (400, f"{traded:%F}"):
        page.clock.set_fixed_time(traded + timedelta(days=days))
        expect(time).to_have_text(text)
        assert time.evaluate("time => time.parentNode.scrollWidth <= time.parentNode.clientWidth")


def a_trader_types_commas(page: Page) -> None:
    place(page, "Buy", "45000,5", "1.000")
    expect(page.locator("#ticket-problem")).to_contain_text("Quantity is ambiguous")
    place(page, "Buy", "45.000,5", "1,1250")
    expect_toast(page, "Order placed: buy 1.125 BTC at 45,000.50")
    order = rows(page, "Open orders").filter(has_text="1.125")
    # The page's own text for this quantity must not be ambiguous.
    click(order, "Amend")
    fill(page, {"Price": "45001,25"})
    click(page, "Amend order")
    expect(order).to_contain_text("45,001.25")


def a_fine_tick_allows_three_places(page: Page) -> None:
    read = """async ([text, last]) => {
      const { parse, plain } = await import("/common/decimal.js");
      const { Instrument } = await import("/trading/instrument.js");
      const instrument = await Instrument.load("FINE");
      try {
        return plain(instrument.readPrice(text, "Price", parse(last)));
      } catch (error) {
        return error.message;
      }
    }"""
    assert page.evaluate(read, ["1,085", "1.1"]) == "1.085"
    assert page.evaluate(read, ["1.085", "1.1"]) == "1.085"
    assert "ambiguous" in page.evaluate(read, ["1,085", "1100"])


def an_operator_types_commas(console: Page) -> None:
    visit(console, "Instruments")
    click(console, "List an instrument")
    fill(console, {"symbol": "FINE", "tick": "0,001", "lot": "0,5", "quantity_max": "1.000"})
    click(dialog(console), "Review")
    expect(dialog(console)).to_contain_text("quantity_max is ambiguous")
    fill(console, {"quantity_max": "1000"})
    click(dialog(console), "Review")
    confirm(console, "Create instrument")
    assert query("instruments/FINE").items() >= {"tick": "0.001", "lot": "0.5"}.items()

    hold = {"kind": "hold", "from": "1/CLIENT1", "asset": "USD", "amount": "1.125", "reference": "three-places"}
    administer("POST", "ledger", hold)
    visit(console, "Funds")
    click(rows(console, "Holds"), "Release")
    confirm(console, "Book release", "1.1250 USD")
    click(console, "Deposit")
    fill(console, {"To account": "1/CLIENT1", "Asset": "USD", "Amount": "1.000", "Reference": "german"})
    click(dialog(console), "Review")
    expect(dialog(console)).to_contain_text("Amount is ambiguous")
    fill(console, {"Amount": "1.000,00"})
    click(dialog(console), "Review")
    confirm(console, "Book deposit", re.compile(r"Amount\s*1,000\.00 USD"))
    assert query("ledger/german")["entry"]["amount"] == "1000"


def check_locale(open_page: Callable[..., Page]) -> None:
    open_in_german = partial(open_page, locale="de-DE")
    console = operator(open_in_german)
    an_operator_types_commas(console)
    console.close()
    english = open_page(PUBLIC)
    german = trader(open_in_german, "CLIENT3")
    for text, in_english, in_german in SPELLINGS:
        expect_reading(english, text, in_english)
        expect_reading(german, text, in_german)
    a_trader_types_commas(german)
    a_fine_tick_allows_three_places(german)
    german.close()
    the_tape_dates_the_trades_of_other_days(english)
    english.close()
