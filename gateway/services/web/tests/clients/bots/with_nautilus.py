"""nautilus_trader reconciles, gets market data, trades and cancels: with_nautilus.py HOST:PORT."""

import sys
from datetime import timedelta

from nautilus_trader.adapters import binance
from nautilus_trader.config import InstrumentProviderConfig, LoggingConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode
from nautilus_trader.model.data import BarType
from nautilus_trader.model.enums import OrderSide
from nautilus_trader.model.identifiers import InstrumentId
from nautilus_trader.trading import Strategy

HOST = sys.argv[1]
BTC = InstrumentId.from_str("BTCUSD.BINANCE")
EXPECTED = {"reconciled", "quote", "trade", "book", "bar", "filled", "canceled"}


class Probe(Strategy):
    def __init__(self):
        super().__init__()
        self.seen = set()

    def note(self, what):
        is_new = what not in self.seen
        self.seen.add(what)
        if is_new and self.seen == EXPECTED:
            self.shutdown_system()
        return is_new

    def on_start(self):
        # The test has entered it over FIX, as a day order.
        if any(order.client_order_id.value == "over-fix" for order in self.cache.orders_open()):
            self.note("reconciled")
        self.btc = self.cache.instrument(BTC)
        self.subscribe_quote_ticks(BTC)
        self.subscribe_trade_ticks(BTC)
        self.subscribe_order_book_deltas(BTC)
        self.subscribe_bars(BarType.from_str(f"{BTC}-1-SECOND-LAST-EXTERNAL"))
        self.clock.set_time_alert(
            "give up", self.clock.utc_now() + timedelta(seconds=90), lambda _: self.shutdown_system()
        )

    def on_quote_tick(self, _):
        if self.note("quote"):
            self.submit_order(self.order_factory.market(BTC, OrderSide.BUY, self.btc.make_qty(0.01)))

    def on_trade_tick(self, _):
        self.note("trade")

    def on_order_book_deltas(self, _):
        self.note("book")

    def on_bar(self, _):
        self.note("bar")

    def on_order_filled(self, _):
        if self.note("filled"):
            terms = self.btc.make_qty(0.01), self.btc.make_price(40000)
            self.submit_order(self.order_factory.limit(BTC, OrderSide.BUY, *terms))

    def on_order_accepted(self, event):
        order = self.cache.order(event.client_order_id)
        if order.has_price:
            self.cancel_order(order)

    def on_order_canceled(self, _):
        self.note("canceled")


common = {
    "api_key": "CLIENT3",
    "api_secret": "client3",
    "base_url_http": f"http://{HOST}",
    "instrument_provider": InstrumentProviderConfig(load_all=True),
}
node = TradingNode(
    TradingNodeConfig(
        logging=LoggingConfig(log_level="WARNING", log_colors=False),
        data_clients={"BINANCE": binance.BinanceDataClientConfig(base_url_ws=f"ws://{HOST}", **common)},
        exec_clients={
            "BINANCE": binance.BinanceExecClientConfig(
                base_url_ws=f"ws://{HOST}/ws-api/v3", base_url_ws_stream=f"ws://{HOST}", **common
            )
        },
        timeout_post_stop=0.1,
    )
)
probe = Probe()
node.trader.add_strategy(probe)
node.add_data_client_factory("BINANCE", binance.BinanceLiveDataClientFactory)
node.add_exec_client_factory("BINANCE", binance.BinanceLiveExecClientFactory)
node.build()
node.run()
node.dispose()
assert probe.seen == EXPECTED, EXPECTED - probe.seen
