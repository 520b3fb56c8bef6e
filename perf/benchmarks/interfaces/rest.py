"""The routes of the REST API, and the web gateway's other paths. The figure is the gateway's CPU time."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from .. import web
from . import meter
from .exchange import Exchange
from .routes import Route, call, get
from .row import CALL_US, WEB, Figures, Row

PREFIX = "/api/v3/"
# Its orders rest in ETH-USD, which last traded at 100. They are cancelled after each turn.
TRADER = "CLIENT5"
BID = "symbol=ETHUSD&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.02&price=50"
OCO = "symbol=ETHUSD&side=SELL&quantity=0.01&aboveType=LIMIT_MAKER&abovePrice=150&belowType=STOP_LOSS&belowStopPrice=40"
ENTRY = (
    "symbol=ETHUSD&workingType=LIMIT&workingSide=BUY&workingPrice=50&workingQuantity=0.01&workingTimeInForce=GTC"
    "&pendingSide=SELL&pendingQuantity=0.01"
)
EXITS = "pendingAboveType=LIMIT_MAKER&pendingAbovePrice=150&pendingBelowType=STOP_LOSS&pendingBelowStopPrice=40"
# Of each turn, by the number of connections.
ORDERS = {1: 200, 16: 1000}

PUBLIC = """
    ping  time  exchangeInfo  exchangeInfo?symbol=BTCUSD  depth?symbol=BTCUSD&limit=100  depth?symbol=BTCUSD&limit=5000
    trades?symbol=ETHUSD&limit=500  historicalTrades?symbol=ETHUSD&limit=500  aggTrades?symbol=ETHUSD&limit=500
    klines?symbol=ETHUSD&interval=1d  uiKlines?symbol=ETHUSD&interval=1d  avgPrice?symbol=ETHUSD
    auction?symbol=ETHUSD  phase?symbol=ETHUSD  ticker?symbol=ETHUSD  ticker/tradingDay?symbol=ETHUSD
    ticker/24hr  ticker/24hr?symbol=ETHUSD  ticker/price  ticker/price?symbol=ETHUSD
    ticker/bookTicker  ticker/bookTicker?symbol=BTCUSD  system/status  margin/allPairs  margin/isolated/allPairs
""".split()
# Signed by CLIENT1, whose open orders are all in BTC-USD.
PRIVATE = """
    account?omitZeroBalances=true  account  openOrders  openOrders?symbol=ETHUSD
    allOrders?symbol=ETHUSD&limit=10  allOrders?symbol=ETHUSD&limit=500
    myTrades?symbol=ETHUSD&limit=10  myTrades?symbol=ETHUSD&limit=500  order?symbol=ETHUSD&origClientOrderId=past5
    openOrderList  allOrderList  myPreventedMatches?symbol=ETHUSD  myAllocations?symbol=ETHUSD  myFilters?symbol=ETHUSD
    account/commission?symbol=ETHUSD  rateLimit/order  account/status  account/apiRestrictions
    asset/assetDetail  asset/tradeFee  capital/config/getall
""".split()
OTHER_PATHS = "/ /operator /ready /metrics /openapi.json /demo-members /fapi/v1/exchangeInfo".split()


def route(method: str, target: str, prepare: Callable[[Exchange], bytes]) -> Route:
    return Route(f"rest {method} {target}", f"{method} {PREFIX}{target.partition('?')[0]}", prepare)


def public(target: str) -> Route:
    return replace(route("GET", target, lambda _: get(PREFIX + target)), is_deterministic=True)


def private(target: str, key: str = "CLIENT1") -> Route:
    path, _, query = target.partition("?")
    signed = route("GET", target, lambda _: web.signed("GET", path, query, key))
    return replace(signed, is_deterministic=key == "CLIENT1")


def other(path: str) -> Route:
    return Route(f"web GET {path}", None, lambda _: get(path))


def trading(method: str, path: str, query: str | Callable[[Exchange], str]) -> Route:
    def prepare(exchange: Exchange) -> bytes:
        return web.signed(method, path, query if isinstance(query, str) else query(exchange), TRADER)

    return replace(route(method, path, prepare), clean_up=cancel_all)


def place(exchange: Exchange, query: str = BID) -> int:
    return int(call(exchange, web.signed("POST", "order", query, TRADER))["orderId"])


def place_list(exchange: Exchange) -> int:
    return int(call(exchange, web.signed("POST", "orderList/oco", OCO, TRADER))["orderListId"])


def cancel_all(exchange: Exchange) -> None:
    place(exchange)  # Without any order, the request is rejected.
    call(exchange, web.signed("DELETE", "openOrders", "symbol=ETHUSD", TRADER))


def place_ten(exchange: Exchange) -> str:
    for _ in range(10):
        place(exchange)
    return "symbol=ETHUSD"


def operator_command(_: Exchange) -> bytes:
    return web.signed("POST", "operator/command", "words=resume+ACME", "OPERATOR")


def immediate_orders(connections: int, exchange: Exchange, _calls: int) -> Figures:
    """Immediate-or-cancel orders that do not trade, one in flight on each connection."""
    count = exchange.site.bench.scaled(ORDERS[connections], connections)
    send = partial(web.round_trips, exchange.web.port, connections, count)
    return {CALL_US: meter.servers_cpu_us(send, exchange.web.process) / count}


READS = [*map(public, PUBLIC), *map(private, PRIVATE), private("operator/status", "OPERATOR"), *map(other, OTHER_PATHS)]
WRITES = [
    trading("POST", "order", BID),
    trading("POST", "order/test", BID),
    trading("DELETE", "order", lambda it: f"symbol=ETHUSD&orderId={place(it)}"),
    trading(
        "POST", "order/cancelReplace", lambda it: f"{BID}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrderId={place(it)}"
    ),
    trading("PUT", "order/amend/keepPriority", lambda it: f"symbol=ETHUSD&orderId={place(it)}&newQty=0.01"),
    replace(trading("DELETE", "openOrders", place_ten), calls_max=1),
    trading("POST", "order/oco", "symbol=ETHUSD&side=SELL&quantity=0.01&price=150&stopPrice=40"),
    trading("POST", "orderList/oco", OCO),
    trading("POST", "orderList/oto", f"{ENTRY}&pendingType=LIMIT&pendingPrice=150&pendingTimeInForce=GTC"),
    trading("POST", "orderList/otoco", f"{ENTRY}&{EXITS}"),
    trading("GET", "orderList", lambda it: f"orderListId={place_list(it)}"),
    trading("DELETE", "orderList", lambda it: f"symbol=ETHUSD&orderListId={place_list(it)}"),
    route("POST", "operator/command", operator_command),
]
ORDER_ROWS = [
    Row("rest order, lone", partial(immediate_orders, 1), requirements=[WEB]),
    Row("rest order, 16 connections", partial(immediate_orders, 16), requirements=[WEB]),
]
