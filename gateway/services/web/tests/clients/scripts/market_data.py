"""Market data for unmodified clients of Binance Spot: market_data.py HOST:PORT."""

import asyncio
from itertools import islice

import ccxt
import ccxt.pro
from binance import AsyncClient, BinanceSocketManager, DepthCacheManager
from binance.client import Client

from pointed import PATIENCE, configure_python_binance, here


def ccxt_rest():
    exchange = here(ccxt.binance())
    market = exchange.load_markets()["BTC/USD"]
    assert (market["precision"]["price"], market["active"]) == (0.01, True), market
    book = exchange.fetch_order_book("BTC/USD", 5)
    assert book["bids"] and book["asks"] and book["bids"][0][0] < book["asks"][0][0], book
    trades = exchange.fetch_trades("BTC/USD", limit=5)
    assert len(trades) == 5 and 50000 <= trades[-1]["price"] <= 50006, trades
    candles = exchange.fetch_ohlcv("BTC/USD", "1m", limit=3)
    assert candles[-1][5] > 0, candles
    assert exchange.fetch_ticker("BTC/USD")["last"] >= 50000
    assert "BTC/USD" in exchange.fetch_tickers(["BTC/USD", "ETH/USD"])
    print("ccxt, REST: good")


async def ccxt_streams():
    exchange = here(ccxt.pro.binance())
    try:
        for watch in [exchange.watch_trades, exchange.watch_ticker, exchange.watch_ohlcv, exchange.watch_bids_asks]:
            argument = ["BTC/USD"] if watch == exchange.watch_bids_asks else "BTC/USD"
            assert await asyncio.wait_for(watch(argument), PATIENCE), watch
        for _ in range(10):
            book = await asyncio.wait_for(exchange.watch_order_book("BTC/USD"), PATIENCE)
        assert book["bids"][0][0] < book["asks"][0][0], book
    finally:
        await exchange.close()
    print("ccxt, WebSocket: good")


def binance_rest():
    client = Client()
    assert client.ping() == {} and client.get_server_time()["serverTime"] > 0
    assert client.get_symbol_info("BTCUSD")["quoteAsset"] == "USD"
    assert client.get_order_book(symbol="BTCUSD", limit=5)["bids"]
    assert client.get_klines(symbol="BTCUSD", interval="1m", limit=1)[0][8] > 0
    assert float(client.get_avg_price(symbol="BTCUSD")["price"]) > 0
    trades = client.aggregate_trade_iter(symbol="BTCUSD", last_id=client.get_aggregate_trades(symbol="BTCUSD")[0]["a"])
    assert len(list(islice(trades, 20))) == 20
    print("python-binance, REST: good")


async def binance_streams():
    client = AsyncClient()
    sockets = BinanceSocketManager(client)
    names = ["btcusd@trade", "btcusd@aggTrade", "btcusd@kline_1m", "btcusd@miniTicker", "btcusd@bookTicker"]
    try:
        async with sockets.multiplex_socket(names) as stream:
            missing = set(names)
            while missing:
                message = await asyncio.wait_for(stream.recv(), PATIENCE)
                missing.discard(message["stream"])
        # The documented way to keep a book, as this library does it.
        async with DepthCacheManager(client, "BTCUSD", bm=sockets, refresh_interval=0) as cache:
            for _ in range(10):
                book = await asyncio.wait_for(cache.recv(), PATIENCE)
        assert book.get_bids()[0][0] < book.get_asks()[0][0], (book.get_bids(), book.get_asks())
    finally:
        await client.close_connection()
    print("python-binance, WebSocket: good")


configure_python_binance()
ccxt_rest()
asyncio.run(ccxt_streams())
binance_rest()
asyncio.run(binance_streams())
