"""Part of `browser_trade.py`: the page follows changes of instruments without polling."""

from datetime import UTC, datetime, timedelta

from browser_rig import PUBLIC, administer, click, expect_toast, place
from playwright.sync_api import expect

# Lets the test deliver a message on each open WebSocket.
SOCKETS = """
window.sockets = [];
window.WebSocket = class extends WebSocket {
  constructor(url) {
    super(url);
    sockets.push(this);
  }
};
"""
SHUTDOWN = """() => sockets.forEach((socket) => {
  const event = { e: "serverShutdown", E: Date.now() };
  socket.onmessage({ data: JSON.stringify(socket.url.includes("ws-api") ? { event } : event) });
})"""


def check_next_phase(page):
    day = datetime.now(UTC) + timedelta(days=3)
    line = {"time": "08:50", "dates": [f"{day:%F}"], "phase": "opening-auction", "instrument": "ACME"}
    administer("PATCH", "schedule", {"lines": [line]})
    while not page.request.get(f"http://{PUBLIC}/api/v3/phase?symbol=ACME").json()["nextPhase"]:
        page.wait_for_timeout(50)
    administer("POST", "phase", {"instrument": "ACME", "phase": "closed"})
    expect(page.locator("#next-phase")).to_have_text(f"Closed. Opening auction on {day:%A} at 08:50")
    administer("PATCH", "schedule", {"lines": []})
    administer("POST", "phase", {"instrument": "ACME", "phase": "continuous"})
    expect(page.locator("#next-phase")).to_be_hidden()


def check_listing(open_page):
    """Afterwards, ACME has another name."""
    page = open_page(f"{PUBLIC}/#ACME")
    page.add_init_script(SOCKETS)
    click(page, "CLIENT3")
    expect(page.locator("#who")).to_have_text("CLIENT3")
    page.reload()
    expect(page.locator("#state")).to_have_text("Live")
    urls = []
    page.on("request", lambda sent: urls.append(sent.url))
    page.evaluate(SHUTDOWN)
    administer("POST", "phase", {"instrument": "ACME", "phase": "halted"})
    expect(page.locator("#phase")).to_have_text("Halted")
    administer("POST", "phase", {"instrument": "ACME", "phase": "continuous"})
    expect(page.locator("#phase")).to_be_hidden()
    page.wait_for_event("request", lambda sent: sent.url.endswith("/ready"))
    assert not [url for url in urls if "exchangeInfo" in url], urls

    check_next_phase(page)

    with page.expect_response(lambda response: "exchangeInfo" in response.url) as reloaded:
        administer("PATCH", "instruments/ACME", {"quantity_max": "50"})
    reloaded.value.finished()
    expect(page.locator("#state")).to_have_text("Live")
    place(page, "Buy", "100", "51")
    expect(page.locator("#ticket-problem")).to_have_text("Quantity must be between 1 and 50.")
    administer("PATCH", "instruments/ACME", {"symbol": "APEX"})
    expect_toast(page, "ACME is now named APEX.")
    expect(page.locator("#instrument")).to_have_text("APEX")

    for symbol in "OLD", "NEXT":
        administer("POST", "instruments", {"symbol": symbol, "tick": "1", "lot": "1", "quantity_max": "9"})
    while not page.request.get(f"http://{PUBLIC}/api/v3/ticker/price?symbol=NEXT").ok:
        page.wait_for_timeout(50)
    page.keyboard.press("Escape")
    page.keyboard.press("/")
    page.get_by_role("option", name="OLD").click()
    expect(page.locator("#instrument")).to_have_text("OLD")
    administer("PATCH", "instruments/OLD", {"status": "closed"})
    administer("PATCH", "instruments/OLD", {"archived": True})
    expect_toast(page, "There is no instrument OLD.")
