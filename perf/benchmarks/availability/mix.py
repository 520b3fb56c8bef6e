"""The requests. Of twenty, eight are orders, two cancels, four of an account, two of history and four public."""

import itertools
from collections import deque
from dataclasses import dataclass

from .. import web

KEYS = [f"CLIENT{number}" for number in range(1, 9)]
# Of every session and API key. The demo's secrets work neither between machines nor behind a proxy.
SECRET = "only-for-this-measurement"
SYMBOL = "symbol=BTCUSD"
LIMIT_ORDER = f"{SYMBOL}&type=LIMIT&timeInForce=GTC&quantity=0.001"
RESTING_PRICE, TRADING_PRICE = 40_000, 50_000
RESTING_ORDERS = 100
# Late acknowledgements leave more. From so many on, no new one rests.
RESTING_ORDERS_MAX = 110
# Of all requests.
HISTORY_SHARE = 0.1
PUBLIC = {4: "depth?limit=20", 7: "trades?limit=100", 14: "klines?interval=1m", 17: "ticker/24hr?type=FULL"}


@dataclass(frozen=True)
class Request:
    kind: str
    message: bytes
    key: str = ""
    # Of the order that it enters or cancels.
    cl_ord_id: str = ""
    rests: bool = False


class Mix:
    """Cancels only acknowledged orders that cannot trade, so every request should get 200."""

    def __init__(self, recv_window_ms: int | None = web.RECV_WINDOW_MS_MAX) -> None:
        self.recv_window_ms = recv_window_ms
        self.resting: deque[Request] = deque()
        self.numbers = itertools.count()

    def create_next_request(self) -> Request:
        return self.create_request(next(self.numbers))

    def create_request(self, number: int) -> Request:
        turn, step = divmod(number, 20)
        # Half of the keys buy, and the others sell to them.
        is_seller = step >= 10
        key = KEYS[(2 * turn + is_seller) % len(KEYS)]
        match step % 10:
            case 0 if len(self.resting) >= RESTING_ORDERS_MAX:
                return self.create_cancel(self.resting.popleft())
            case 1 if len(self.resting) >= RESTING_ORDERS:
                return self.create_cancel(self.resting.popleft())
            case 0 | 1:
                return self.create_order(number, key, "BUY", RESTING_PRICE)
            case 2 | 5 | 8:
                return self.create_order(number, key, "SELL" if is_seller else "BUY", TRADING_PRICE)
            case 3:
                return Request("account", self.sign("GET", "account", "omitZeroBalances=false", key))
            case 6:
                return Request("account", self.sign("GET", "openOrders", SYMBOL, key))
            case 9:
                path = "allOrders" if is_seller else "myTrades"
                return Request("history", self.sign("GET", path, f"{SYMBOL}&limit=500", key))
            case _:
                return Request("public", f"GET /api/v3/{PUBLIC[step]}&{SYMBOL} HTTP/1.1\r\n\r\n".encode())

    def on_success(self, request: Request) -> None:
        if request.rests:
            self.resting.append(request)

    def create_order(self, number: int, key: str, side: str, price: int) -> Request:
        cl_ord_id = f"o{number}"
        query = f"{LIMIT_ORDER}&side={side}&price={price}&newClientOrderId={cl_ord_id}"
        return Request("order", self.sign("POST", "order", query, key), key, cl_ord_id, rests=price == RESTING_PRICE)

    def create_cancel(self, resting: Request) -> Request:
        message = self.sign("DELETE", "order", f"{SYMBOL}&origClientOrderId={resting.cl_ord_id}", resting.key)
        return Request("cancel", message, resting.key, resting.cl_ord_id)

    def sign(self, method: str, path: str, query: str, key: str) -> bytes:
        return web.signed(method, path, query, key, SECRET, self.recv_window_ms)
