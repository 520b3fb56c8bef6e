"""Orders and accounts for unmodified clients of Binance Spot: orders.py HOST:PORT."""

import asyncio

import ccxt
import ccxt.pro
from binance import AsyncClient, BinanceSocketManager
from binance.client import Client

from pointed import PATIENCE, configure_python_binance, here

KEY = {"apiKey": "CLIENT3", "secret": "client3"}
BTC = "BTC/USD"


def ccxt_rest():
    exchange = here(ccxt.binance(KEY))
    order = exchange.create_order(BTC, "limit", "buy", 0.5, 40000)
    assert exchange.fetch_order(order["id"], BTC)["status"] == "open"
    order = exchange.edit_order(order["id"], BTC, "limit", "buy", 0.4, 40001)
    assert [one["amount"] for one in exchange.fetch_open_orders(BTC)] == [0.4]
    exchange.create_order(BTC, "limit", "buy", 0.5, 40000, {"newClientOrderId": "same"})
    try:
        exchange.create_order(BTC, "limit", "buy", 0.5, 40000, {"newClientOrderId": "same"})
        raise AssertionError("an id was used twice")
    except ccxt.InvalidOrder:
        pass
    assert exchange.cancel_all_orders(BTC)
    stop = exchange.create_order(BTC, "limit", "sell", 0.5, 30000, {"stopPrice": 31000})
    exchange.cancel_order(stop["id"], BTC)
    exchange.create_order(BTC, "limit", "buy", 0.1, 60000)
    assert exchange.fetch_my_trades(BTC)[-1]["side"] == "buy"
    assert exchange.fetch_balance()["BTC"]["total"] > 1000
    assert exchange.fetch_trading_fee(BTC)["maker"] == 0
    exchange.cancel_all_orders(BTC) if exchange.fetch_open_orders(BTC) else None
    print("ccxt, REST: good")


async def ccxt_streams():
    exchange = here(ccxt.pro.binance(KEY))
    try:
        watching = asyncio.create_task(exchange.watch_orders(BTC))
        while not exchange.clients or not all(client.connected.done() for client in exchange.clients.values()):
            await asyncio.sleep(0.1)
        await asyncio.sleep(1)
        order = await asyncio.wait_for(exchange.create_order_ws(BTC, "limit", "buy", 0.5, 40000), PATIENCE)
        seen = await asyncio.wait_for(watching, PATIENCE)
        assert seen[0]["id"] == order["id"], (seen, order)
        await asyncio.wait_for(exchange.cancel_order_ws(order["id"], BTC), PATIENCE)
    finally:
        await exchange.close()
    print("ccxt, WebSocket: good")


async def python_binance():
    client = Client("CLIENT4", "client4")
    sockets = AsyncClient("CLIENT4", "client4")
    try:
        async with BinanceSocketManager(sockets).user_socket() as user:
            order = client.order_limit_buy(symbol="BTCUSD", quantity="0.5", price="40000")
            event = await asyncio.wait_for(user.recv(), PATIENCE)
            assert event.get("event", event)["i"] == order["orderId"], event
    finally:
        await sockets.close_connection()
    client.cancel_order(symbol="BTCUSD", orderId=order["orderId"])
    assert client.get_order(symbol="BTCUSD", orderId=order["orderId"])["status"] == "CANCELED"
    assert client.get_account()["balances"]
    assert isinstance(client.get_all_coins_info(), list)  # From /sapi.
    print("python-binance: good")


configure_python_binance()
ccxt_rest()
asyncio.run(ccxt_streams())
asyncio.run(python_binance())
