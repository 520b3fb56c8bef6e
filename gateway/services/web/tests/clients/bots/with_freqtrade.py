"""freqtrade enters, keeps a stop on the exchange and exits: with_freqtrade.py HOST:PORT DIRECTORY."""

import json
import sys
import time
from pathlib import Path

import ccxt
from freqtrade.commands import Arguments
from freqtrade.enums import ExitCheckTuple, ExitType
from freqtrade.persistence import Trade
from freqtrade.worker import Worker

sys.path.append(str(Path(__file__).parents[1] / "scripts"))
from pointed import here

BTC = "BTC/USD"
STRATEGY = """
from freqtrade.strategy import IStrategy

class Hold(IStrategy):
    timeframe = "1m"
    stoploss = -0.1
    minimal_roi = {}
    order_types = {"entry": "limit", "exit": "market", "stoploss": "limit", "stoploss_on_exchange": True}

    def populate_indicators(self, candles, metadata):
        return candles

    populate_entry_trend = populate_exit_trend = populate_indicators
"""

folder = Path(sys.argv[2]) / "freqtrade"
(folder / "strategies").mkdir(parents=True)
(folder / "strategies/hold.py").write_text(STRATEGY)
pricing = {"price_side": "other", "use_order_book": True, "order_book_top": 1}
config = {
    "dry_run": False,
    "strategy": "Hold",
    "db_url": f"sqlite:///{folder}/trades.db",
    "max_open_trades": 1,
    "stake_currency": "USD",
    "stake_amount": 500,
    "entry_pricing": pricing,
    "exit_pricing": pricing,
    "pairlists": [{"method": "StaticPairList"}],
    "exchange": {
        "name": "binance",
        "key": "CLIENT5",
        "secret": "client5",
        "pair_whitelist": [BTC],
        "only_from_ccxt": True,
        "enable_ws": False,
        "ccxt_config": {"urls": {"api": here(ccxt.binance()).urls["api"]}},
    },
}
(folder / "config.json").write_text(json.dumps(config))
options = ["trade", "--userdir", str(folder), "--config", str(folder / "config.json")]
worker = Worker(Arguments(options).get_parsed_arg())
bot = worker.freqtrade


def run_until(what, is_so):
    deadline = time.monotonic() + 60
    while not is_so():
        assert time.monotonic() < deadline, what
        bot.process()


try:
    bot.startup()
    bot.process()
    # The history begins before the venue's log does.
    assert len(bot.exchange._api.fetch_ohlcv(BTC, "1d", since=0)) >= 1
    assert bot.execute_entry(BTC, 500)
    (trade,) = Trade.get_open_trades()
    run_until("a stop is on the exchange", lambda: trade.has_open_sl_orders)
    assert bot.execute_trade_exit(trade, trade.open_rate, ExitCheckTuple(ExitType.EXIT_SIGNAL))
    run_until("the trade is closed", lambda: not trade.is_open)
    assert [order.status for order in trade.orders] == ["closed", "canceled", "closed"], trade.orders
    assert (trade.fee_open_currency, trade.fee_close_currency) == ("USD", "USD"), trade.to_json()
finally:
    worker.exit()
