"""What the browser tests share. `browser.rs` starts each with CHROMIUM TOKEN PUBLIC_ADDRESS ADMIN_ADDRESS."""

import hmac
import json
import os
import re
import sys
import time
import uuid
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import Request, urlopen

from playwright.sync_api import expect, sync_playwright

CHROMIUM, TOKEN, PUBLIC, ADMIN = sys.argv[1:]
TIMEOUT_MS = 60_000
RECORDS = re.compile(r"/admin/v1/(orders|rejected-orders|account-\w+)[/?]")

# Keeps what is visible only for a while: notifications, and any element that a test's markup has created.
RECORDER = """
new MutationObserver((changes) => {
  const { dataset } = document.documentElement;
  for (const node of changes.flatMap((change) => [...change.addedNodes])) {
    if (node.matches?.(".toast")) dataset.toast = node.firstChild.textContent;
    if (node.matches?.("u") || node.querySelector?.("u")) console.error("Refused: a name became markup");
  }
}).observe(document, { childList: true, subtree: true });
"""


@contextmanager
def browser():
    """Yields a function that opens an address as a new user. Fails on script errors and policy violations."""
    errors = []

    def check(message):
        if "Refused:" in message.text or "Content Security Policy" in message.text:
            errors.append(message.text)

    def open_page(address, locale="en-US"):
        context = chromium.new_context(viewport={"width": 1440, "height": 900}, timezone_id="UTC", locale=locale)
        page = context.new_page()
        page.set_default_timeout(TIMEOUT_MS)
        page.on("pageerror", lambda error: errors.append(error.stack))
        page.on("console", check)
        page.add_init_script(RECORDER)
        page.goto(f"http://{address}")
        return page

    expect.set_options(timeout=TIMEOUT_MS)
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=CHROMIUM, args=["--disable-gpu", "--disable-quic"])
        try:
            yield open_page
        except Exception:
            for number, page in enumerate(page for context in chromium.contexts for page in context.pages):
                screenshots(page, f"failed-{Path(sys.argv[0]).stem}-{number}")
            raise
        finally:
            chromium.close()
            assert not errors, errors


def request(line):
    """Has `browser.rs` do something, and waits for it."""
    print(line, flush=True)
    input()


def signed(key, method, path, **parameters):
    """A request of a demo key to the REST API, past the page."""
    query = urlencode({**parameters, "recvWindow": 60_000, "timestamp": time.time_ns() // 1000})
    signature = hmac.new(key.lower().encode(), query.encode(), "sha256").hexdigest()
    url = f"http://{PUBLIC}/api/v3/{path}?{query}&signature={signature}"
    with urlopen(Request(url, method=method, headers={"X-MBX-APIKEY": key})) as response:
        return json.load(response)


def enter(key, symbol, side, price, quantity, **more):
    terms = {"type": "LIMIT", "timeInForce": "GTC", "price": price, "quantity": quantity, **more}
    return signed(key, "POST", "order", symbol=symbol, side=side, **terms)


def administer(method, path, body):
    """A command to the admin API, past the console."""
    headers = {"Authorization": f"Bearer {TOKEN}", "Idempotency-Key": uuid.uuid4().hex}
    urlopen(Request(f"http://{ADMIN}/admin/v1/{path}", json.dumps(body).encode(), headers, method=method)).close()


def query(path):
    """The `data` of a query to the admin API, past the console."""
    headers = {"Authorization": f"Bearer {TOKEN}"}
    with urlopen(Request(f"http://{ADMIN}/admin/v1/{path}", headers=headers)) as response:
        return json.load(response)["data"]


def click(scope, name):
    scope.get_by_role("button", name=name, exact=True).click()


def dialog(page):
    return page.locator("dialog[open]").last


def fill(page, values):
    """Fills the fields of the open dialog by their labels."""
    for label, value in values.items():
        control = dialog(page).get_by_label(label, exact=True)
        if control.evaluate("control => control.tagName") == "SELECT":
            control.select_option(value)
        else:
            control.fill(value)


def rows(page, table):
    return page.get_by_role("table", name=table, exact=True).locator("tbody tr")


def problems(page):
    return page.get_by_role("region", name="Problems")


def expect_toast(page, text):
    expect(page.locator("html")).to_have_attribute("data-toast", text)


def expect_cells(row, *cells):
    """The row has these adjacent cells."""
    expect(row).to_have_text(re.compile(r"\s*".join(map(re.escape, cells))), use_inner_text=True)


def trader(open_page, name):
    page = open_page(PUBLIC)
    click(page, name)
    expect(page.locator("#state")).to_have_text("Live")
    expect(page.locator("#open-count")).to_have_text(re.compile(r"\d"))
    return page


def place(page, side, price, quantity):
    click(page.locator("#side"), side)
    page.fill("#price", price)
    page.fill("#quantity", quantity)
    page.press("#quantity", "Enter")


def operator(open_page, token=TOKEN):
    page = open_page(f"{ADMIN}/operator")
    page.get_by_label("Admin token").fill(token)
    click(page, "Log in")
    expect(page.get_by_role("heading", name="Overview")).to_be_visible()
    return page


def visit(page, section):
    page.get_by_role("navigation").get_by_role("link", name=section).click()
    expect(page.get_by_role("heading", name=section, level=1)).to_be_visible()


def confirm(page, label, *texts):
    """Checks the preview of a command, and confirms it."""
    review = page.get_by_role("dialog", name=f"Review: {label}")
    for text in texts:
        expect(review).to_contain_text(text)
    with page.expect_request(lambda sent: sent.method != "GET" and "dry_run" not in sent.url):
        click(review, label)
    expect(review).to_have_count(0)


def submit(page, button, values, row=None):
    click(row or page, button)
    fill(page, values)
    click(dialog(page), "Review")


def credentials(page):
    shown = page.get_by_role("dialog", name="Credentials")
    expect(shown).to_be_visible()
    values = shown.locator("code").all_inner_texts()
    click(shown, "Done")
    return values


def retry_while_lagging(page):
    """On a busy machine, the recorder can lag for longer than a query waits."""

    def retry(route):
        while (response := route.fetch()).status == 503:
            pass
        route.fulfill(response=response)

    page.route(RECORDS, retry)


def find(page, text):
    page.get_by_label("Find an order by any id").fill(text)
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text(f"Search: {text}")
    return rows(page, "Found orders")


def screenshots(page, name):
    """Saves the page on a phone and a desktop, in both themes, if PORTCULLIS_SCREENSHOTS names a folder."""
    if folder := os.environ.get("PORTCULLIS_SCREENSHOTS"):
        for width, height in (390, 844), (1440, 900):
            page.set_viewport_size({"width": width, "height": height})
            for theme in "dark", "light":
                page.emulate_media(color_scheme=theme)
                page.screenshot(path=f"{folder}/{name}-{width}-{theme}.png", full_page=True)
