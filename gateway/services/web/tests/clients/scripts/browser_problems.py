"""The console's list of problems with two partitions. A part of `browser_partitions.py`."""

import re
from collections.abc import Callable

from browser_rig import PUBLIC, administer, enter, operator, problems, rows
from playwright.sync_api import Locator, Page, Route, expect

FIRST_STATUS = re.compile(r"/admin/v1/status\?partition=1$")
MARKUP = "<u>a</u> `<u>b</u>`"


def expect_state(console: Page, state: str) -> None:
    expect(console.locator("#state")).to_have_text(state)


def selector(console: Page) -> Locator:
    return console.get_by_label("Partition", exact=True)


def cross_orders(price: str) -> None:
    enter("CLIENT3", "ETHUSD", "BUY", price, "1")
    enter("CLIENT4", "ETHUSD", "SELL", price, "1")


def extend_an_auction_in_partition_2() -> None:
    administer("PATCH", "venue", {"auctions_wait_for_operator": True})
    cross_orders("3100")
    administer("POST", "phase", {"instrument": "ETH-USD", "phase": "opening-auction"})
    cross_orders("6000")
    administer("POST", "phase", {"instrument": "ETH-USD", "phase": "continuous"})


def expect_the_auction(console: Page) -> None:
    auction = problems(console).locator(".notice").filter(has_text="AuctionExtended in partition 2")
    expect(auction).to_contain_text("uncross SYMBOL")
    expect_state(console, "Needs action")


def a_problem_shows_in_every_selection_and_without_partition_1(console: Page, trading: Page) -> None:
    expect_state(console, "Healthy")
    extend_an_auction_in_partition_2()
    expect(trading.locator("#auction")).to_contain_text(re.compile(r"Indicative auction price 6,?000"))
    for partition in ("1", "2", "all"):
        selector(console).select_option(partition)
        expect_the_auction(console)
    console.route(FIRST_STATUS, lambda route: route.abort())
    console.reload()
    expect(problems(console)).to_contain_text("partition 1 is unreachable")
    expect_the_auction(console)
    console.unroute(FIRST_STATUS)
    administer("POST", "uncross", {"instrument": "ETH-USD", "price": "6000"})
    expect(trading.locator("#auction")).to_be_hidden()
    expect_state(console, "Healthy")
    expect(rows(console, "Events").first).to_contain_text("The venue is healthy again.")


def a_changing_text_is_one_event_and_advice_is_none(console: Page) -> None:
    problem: dict[str, object] = dict.fromkeys(("kind", "subject", "text", "remedy", "host"), MARKUP)
    problem |= {"severity": "advice", "partition": 1}

    def respond(route: Route) -> None:
        status = route.fetch().json()
        status["data"]["current_problems"] = [problem]
        route.fulfill(json=status)

    events = rows(console, "Events").filter(has_text="<u>")
    selector(console).select_option("2")
    console.route(FIRST_STATUS, respond)
    expect(problems(console)).to_contain_text(MARKUP)
    expect(problems(console).get_by_text(MARKUP, exact=True)).to_be_hidden()
    expect_state(console, "Healthy")
    expect(events).to_have_count(0)
    for text in ("<u>81</u> are used", "<u>82</u> are used"):
        problem |= {"kind": "CapacityNearlyFull", "severity": "warning", "text": text}
        expect(problems(console).get_by_text(text)).to_be_visible()
    console.reload()
    expect_state(console, "Degraded")
    expect(events).to_have_count(1)
    console.unroute_all(behavior="wait")


def check_problems(open_page: Callable[[str], Page]) -> None:
    console = operator(open_page)
    trading = open_page(f"{PUBLIC}#ETHUSD")
    a_problem_shows_in_every_selection_and_without_partition_1(console, trading)
    trading.close()
    a_changing_text_is_one_event_and_advice_is_none(console)
    console.close()
