"""Both pages on a venue with the instruments S00000 to S10999, besides the demo's three."""

from browser_rig import PUBLIC, browser, click, operator, rows, visit
from playwright.sync_api import expect

with browser() as open_page:
    page = open_page(PUBLIC)
    expect(page.locator("#instrument")).to_have_text("BTC/USD")
    page.keyboard.press("/")
    results = page.locator("#results b")
    expect(page.locator("dialog")).to_contain_text("20 of 11,003 matches")
    page.keyboard.type("eth/usd")
    expect(results).to_have_text(["ETHUSD"])
    page.get_by_role("combobox", name="Symbol").fill("s1099")
    expect(results).to_have_text([f"S1099{digit}" for digit in range(10)])
    page.keyboard.press("ArrowUp")
    page.keyboard.press("Enter")
    expect(page.locator("#instrument")).to_have_text("S10999")
    page.reload()
    expect(page.locator("#instrument")).to_have_text("S10999")

    console = operator(open_page)
    visit(console, "Instruments")
    expect(rows(console, "Instruments")).to_have_count(50)
    click(console, "Load more")
    expect(rows(console, "Instruments")).to_have_count(100)
    console.get_by_label("Search instruments").fill("999")
    symbols = [symbol for number in range(11_000) if "999" in (symbol := f"S{number:05}")]
    links, more = rows(console, "Instruments").get_by_role("link"), console.get_by_role("button", name="Load more")
    expect(links.first).to_have_text(symbols[0])
    while links.count() < len(symbols):
        # On a slow machine, the search pauses.
        expect(links.filter(has_text=symbols[-1]).or_(more)).to_be_visible()
        if more.is_visible():
            more.click()
    expect(links).to_have_text(symbols)
