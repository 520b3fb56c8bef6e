"""Part of `browser_news.py`: on seeded random books, Max and the total are those of the venue."""

import json
import random
import uuid
from decimal import Decimal
from urllib.error import HTTPError

from browser_rig import administer, click, enter, request, signed, trader
from playwright.sync_api import expect

LOT = Decimal("0.0001")
BOOKS = 8
# The venue rounds the fee of each fill up.
ROUNDING = Decimal("1e-7")


def balance(asset):
    balances = signed("CLIENT2", "GET", "account")["balances"]
    return next(Decimal(one["free"]) for one in balances if one["asset"] == asset)


def set_dollars(amount):
    change = amount - balance("USD")
    direction = {"kind": "deposit", "to": "2/CLIENT2"} if change > 0 else {"kind": "withdrawal", "from": "2/CLIENT2"}
    entry = {"asset": "USD", "amount": str(abs(change)), "reference": uuid.uuid4().hex}
    administer("POST", "ledger", direction | entry)


def is_covered(terms, quantity):
    try:
        signed("CLIENT2", "POST", "order", symbol="ETHUSD", side="BUY", quantity=quantity, **terms)
    except HTTPError as error:
        assert "insufficient balance" in json.load(error)["msg"]
        return False
    return True


def figure(page, name):
    text = page.locator(f"#estimate dt:has-text('{name}') + dd").inner_text()
    return Decimal(text.removeprefix("≈ ").split()[0].replace(",", ""))


def compare(page, seed, is_fee_in_base):
    draw = random.Random(seed)
    prices = sorted(Decimal(cents) / 100 for cents in draw.sample(range(9300, 9700), draw.randint(1, 5)))
    quantities = [draw.randint(1, 300_000) * LOT for _ in prices]
    for price, quantity in zip(prices, quantities, strict=True):
        enter("CLIENT3", "ETHUSD", "SELL", price, quantity)
    funds = (sum(quantities) * 93 * draw.randint(20, 99) / 100).quantize(Decimal("0.01"))
    set_dollars(funds)
    expect(page.locator("#asks button")).to_have_count(len(prices))
    expect(page.locator("#estimate")).to_contain_text(f"{funds.normalize():,f} USD")
    is_market = seed % 4 != 0
    click(page.locator("#type"), "Market" if is_market else "Limit")
    if not is_market:
        page.fill("#price", "97")
    click(page, "Max")
    expect(page.locator("#estimate")).not_to_contain_text("Total–")
    quantity, total, fee = Decimal(page.input_value("#quantity")), figure(page, "Total"), figure(page, "Fee")

    terms = {"type": "MARKET"} if is_market else {"type": "LIMIT", "price": 97, "timeInForce": "IOC"}
    coins = balance("ETH")
    assert not is_covered(terms, quantity + LOT), f"seed {seed}: more than {quantity} was covered"
    assert is_covered(terms, quantity), f"seed {seed}: {quantity} was not covered"
    if is_market:
        assert abs(funds - balance("USD") - total) <= ROUNDING, f"seed {seed}: the total was not {total}"
    received = quantity - fee if is_fee_in_base else quantity
    assert abs(balance("ETH") - coins - received) <= ROUNDING, f"seed {seed}: {received} was not received"
    signed("CLIENT3", "DELETE", "openOrders", symbol="ETHUSD")
    page.fill("#quantity", "")
    expect(page.locator("#asks button")).to_have_count(0)
    expect(page.locator("#estimate")).to_contain_text("Total–")


def check_ticket_against_venue(open_page):
    administer("PATCH", "fees", {"tiers": [{"maker_ppm": 700, "taker_ppm": 1300}]})
    for first_seed, fee_asset in (0, "quote"), (BOOKS, "received"):
        administer("PATCH", "instruments/ETH-USD", {"fee_asset": fee_asset})
        request("await log")
        page = trader(open_page, "CLIENT2")
        page.evaluate("location.hash = 'ETHUSD'")
        expect(page.locator("#instrument")).to_have_text("ETH/USD")
        for seed in range(first_seed, first_seed + BOOKS):
            compare(page, seed, fee_asset == "received")
        page.close()
