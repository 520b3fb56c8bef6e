"""The demo venue with many pairs, accounts and orders. Its web gateways and recorder start when a row needs them.

CLIENT1 has the history: filled orders in ETH-USD against CLIENT2, and open orders in BTC-USD, each at its own price.
CLIENT7 and CLIENT8 have traded once in each further pair. Rows that enter orders use other members where they can.
"""

import itertools
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import cached_property
from typing import TypeVar, cast

from scripts.rig.configuration import with_replacements
from scripts.rig.failure import require
from scripts.rig.ports import free_port
from scripts.rig.process import Process
from scripts.rig.venue import Json, operate

from .. import demo, history
from ..history import BUY, SELL, Member
from ..web import Web, start_gateway
from .row import Site

Part = TypeVar("Part")

# Of the large state.
PAIRS, ACCOUNTS, FILLED_ORDERS, OPEN_ORDERS = 1248, 10_000, 5000, 5000
DEMO_PAIRS = 2
QUOTES = ("USD", "BTC", "ETH")
# For the entities that rows create.
SPARE_ENTITIES = 1000
# Orders that are sent before their reports are read.
ORDERS_IN_FLIGHT = 250
LOWEST_BID, LOWEST_ASK = 1000, 90_000
SECRETS_KEY = "text:only-for-the-secrets-of-this-measurement"
# Of two administrators, so that one can approve the other's command.
TOKEN, SECOND_TOKEN = (f"only-for-the-{which}-administrator-of-this-measurement" for which in ("first", "second"))
WEB_OPTIONS = ("--weight-limit=1000000000", f"--secrets-key={SECRETS_KEY}")
RECORDS_FILE = "records.db"


class Exchange:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.directory = site.servers.directory
        self.open_orders = 2 * site.scaled(OPEN_ORDERS // 2, 5)
        self.accounts = site.scaled(ACCOUNTS, 10)
        self.serials = itertools.count(1)
        self.parts: dict[object, object] = {}
        pairs = site.scaled(PAIRS, 10)
        self.symbols = [f"A{n // len(QUOTES)}-{QUOTES[n % len(QUOTES)]}" for n in range(pairs - DEMO_PAIRS)]

        limits = {"instruments_max": pairs, "assets_max": pairs, "accounts_max": self.accounts, "sessions_max": 0}
        settings = {key: str(count + SPARE_ENTITIES) for key, count in limits.items()}
        settings |= history.SETTINGS | {"rate_soft": "1000000", "rate_hard": "2000000", "placement": '"fused"'}
        # No run may include the end of a day.
        settings["day_end"] = time.strftime('"%H:00"', time.gmtime(time.time() + 12 * 3600))
        self.sbe_port = free_port()
        self.venue = demo.start_venue(site.build.programs, site.servers, settings, edit=self.extend_configuration)
        self.add_reference_data()
        self.add_orders()

    @cached_property
    def web(self) -> Web:
        return self.start_gateway()

    @cached_property
    def recorder(self) -> Process:
        return demo.catch_up(self.site.build.programs, self.site.servers, self.venue, f'sqlite = "{RECORDS_FILE}"')

    def start_gateway(self, *options: str) -> Web:
        gateway = start_gateway(self.site.bench, self.site.servers, self.venue, None, *WEB_OPTIONS, *options)
        gateway.catch_up()
        return gateway

    def attach_records(self) -> None:
        """Restarts the web gateway with the recorder's database."""
        self.recorder.require_no_exit()
        if "web" in vars(self):
            self.web.process.stop(gracefully=True)
        self.web = self.start_gateway(f"--records={RECORDS_FILE}")

    def once(self, start: Callable[["Exchange"], Part]) -> Part:
        """The result of the first call of `start` for this exchange."""
        if start not in self.parts:
            self.parts[start] = start(self)
        return cast(Part, self.parts[start])

    def new_name(self) -> str:
        return f"N{next(self.serials)}"

    def operate(self, *words: str) -> Json:
        response = operate(self.site.bench.portcullis, self.directory, "--data", "venue", *words)
        require(response["ok"], f"operate {' '.join(words)}: {response}")
        return response

    @contextmanager
    def member(self, comp_id: str) -> Iterator[Member]:
        with closing(Member(f"127.0.0.1:{self.venue.fix}", comp_id, time.time_ns(), resets=True)) as member:
            yield member
            member.send("5", {})
            member.expect(35, "5", 1)

    def write_accounts(self, names: Iterable[str]) -> Sequence[str]:
        """Returns the words of the command that imports them."""
        rows = (f"{name},1000000,1000,1000" for name in names)
        (self.directory / "accounts.csv").write_text("\n".join(["name,deposit USD,deposit BTC,deposit ETH", *rows]))
        return ["import", "accounts", "accounts.csv", "firm=6"]

    def extend_configuration(self, text: str) -> str:
        replacements = {
            r"^\[host\]": rf'\g<0>\nsecrets_key = "{SECRETS_KEY}"',
            r"^(\[sbe\].*\nlisten = )\S+": rf'\1"127.0.0.1:{self.sbe_port}"',
            # Several venues run at once, and each needs a feed of its own.
            r"(239\.255\.42\.\d):\d+": rf"\1:{self.sbe_port}",
            r'^name = "CLIENT[78]"': r"\g<0>\nfunded = false",
            r'^comp_id = "CLIENT6"': r"\g<0>\nmessage_log = true",
        }
        return with_replacements(text, replacements)

    def add_reference_data(self) -> None:
        rows = (f"{symbol},{symbol.replace('-', ',')}" for symbol in self.symbols)
        (self.directory / "pairs.csv").write_text("\n".join(["symbol,base,quote", *rows]))
        self.operate(*"import instruments pairs.csv tick=0.01 lot=0.001 quantity_max=9000 price_max=100000".split())
        self.operate(*self.write_accounts(f"C{n}" for n in range(self.accounts)))
        for name, token in (("first", TOKEN), ("second", SECOND_TOKEN)):
            self.operate("create", "admin-key", name, "role=administrator", f"token=text:{token}")
        self.operate(*"create hours WEEK days=monday start=01:00 end=02:00 time_zone=UTC".split())
        self.operate(*"create api-key KEY account=6/C0 secret=text:only-for-this-measurement".split())
        self.operate(*"create asset GUARDED approval_above=0".split())
        self.operate(*"--request-id first ledger deposit 1 USD to=6/C0 reference=first".split())

    def add_orders(self) -> None:
        with self.member("CLIENT7") as buyer, self.member("CLIENT8") as seller:
            trade(buyer, seller, self.symbols)
            rest(buyer, [(symbol, BUY, 99) for symbol in self.symbols])
        with self.member("CLIENT1") as buyer, self.member("CLIENT2") as seller:
            trade(buyer, seller, ["ETH-USD"] * self.site.scaled(FILLED_ORDERS, 10))
            for side, lowest in ((BUY, LOWEST_BID), (SELL, LOWEST_ASK)):
                rest(buyer, [("BTC-USD", side, lowest + n) for n in range(self.open_orders // 2)])


def rest(member: Member, orders: Sequence[tuple[str, int, int]]) -> None:
    """Enters orders, each a symbol, a side and a price, and waits until they are accepted."""
    for first in range(0, len(orders), ORDERS_IN_FLIGHT):
        batch = orders[first : first + ORDERS_IN_FLIGHT]
        for symbol, side, price in batch:
            member.send_order(symbol, side, time.time_ns(), price)
        member.expect(150, "0", len(batch))


def trade(buyer: Member, seller: Member, symbols: Sequence[str]) -> None:
    """The buyer is always the maker, so that every build numbers the orders and trades alike."""
    for first in range(0, len(symbols), ORDERS_IN_FLIGHT):
        batch = symbols[first : first + ORDERS_IN_FLIGHT]
        rest(buyer, [(symbol, BUY, 100) for symbol in batch])
        for symbol in batch:
            seller.send_order(symbol, SELL, time.time_ns())
        for member in (buyer, seller):
            member.expect(150, "F", len(batch))
