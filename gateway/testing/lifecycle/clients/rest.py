"""The customers' REST API (docs/web.md). Reports of its orders go to the key's FIX session."""

import hmac
import json
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from clients.session import ACCEPTED
from clients.transport import request
from model.amounts import decimal
from model.trading import Terms
from model.transfers import Transfer
from scripts.rig.failure import Mismatch, require
from scripts.rig.venue import Json
from scripts.rig.waiting import wait_for

TIMES_IN_FORCE = {"GoodTillCancel": "GTC", "ImmediateOrCancel": "IOC"}
CREDENTIAL_ERRORS = {-1022, -2015}
# The instance's snapshot is younger than the request, so repeating that does not help.
STATUS_UNKNOWN = "Query the order before you sign the request again"


@dataclass
class ApiKey:
    name: str
    secret: str


def call(port: int, method: str, endpoint: str, key: ApiKey | None, parameters: Json) -> tuple[int, Any]:
    """Repeats the identical request after a lost connection or a 5xx, as the manual prescribes."""
    if "symbol" in parameters:  # The spelling that every release accepts.
        parameters = parameters | {"symbol": parameters["symbol"].replace("-", "")}
    query, headers = urlencode(parameters), {}
    if key:
        query = urlencode({"timestamp": time.time_ns() // 10**6, "recvWindow": 60_000} | parameters)
        query += "&signature=" + hmac.digest(key.secret.encode(), query.encode(), "sha256").hex()
        headers["X-MBX-APIKEY"] = key.name

    def attempt() -> tuple[int, Any]:
        path = endpoint if endpoint.startswith("/") else f"/api/v3/{endpoint}"
        status, body = request(port, method, f"{path}?{query}", headers)
        if status >= 500 and STATUS_UNKNOWN not in body:
            raise ConnectionError(f"{status} {body}")
        return status, json.loads(body)

    return wait_for(f"{method} {endpoint} {parameters}", attempt)


def get(port: int, endpoint: str, key: ApiKey | None = None, **parameters: object) -> Any:
    status, body = call(port, "GET", endpoint, key, parameters)
    if status != 200:
        raise Mismatch(f"GET {endpoint} {parameters}: {status} {body}")
    return body


def accepts(port: int, key: ApiKey) -> bool:
    status, body = call(port, "GET", "account", key, {})
    require(status == 200 or body["code"] in CREDENTIAL_ERRORS, f"GET account: {status} {body}")
    return status == 200


def order_of(terms: Terms) -> Json:
    order = {"symbol": terms.symbol, "side": terms.side.upper(), "newClientOrderId": terms.cl_ord_id, "type": "LIMIT"}
    order |= {"price": decimal(terms.price), "quantity": decimal(terms.qty)}
    return order | {"timeInForce": TIMES_IN_FORCE[terms.time_in_force]}


def place(port: int, key: ApiKey, terms: Terms) -> str:
    status, body = call(port, "POST", "order", key, order_of(terms))
    if "Part of the account is unavailable" in str(body):  # Its share of a limit is behind a failover.
        time.sleep(0.1)
        return place(port, key, terms)
    if STATUS_UNKNOWN in str(body):
        status, _ = call(port, "GET", "order", key, {"symbol": terms.symbol, "origClientOrderId": terms.cl_ord_id})
        return ACCEPTED if status == 200 else place(port, key, terms)
    return ACCEPTED if status == 200 else str(body)


def transfer(port: int, key: ApiKey, terms: Transfer, signed_at_ms: int) -> Json:
    """Calls with the same time send the same signed request."""
    parameters: Json = {"asset": terms.asset, "amount": decimal(terms.amount), "timestamp": signed_at_ms}
    parameters |= {"fromPartition": terms.source, "toPartition": terms.target}
    return dict(call(port, "POST", "/sapi/v1/asset/partitionTransfer", key, parameters)[1])


def cancel(port: int, key: ApiKey, terms: Terms) -> str:
    status, body = call(port, "DELETE", "order", key, {"symbol": terms.symbol, "origClientOrderId": terms.cl_ord_id})
    if STATUS_UNKNOWN in str(body):
        return cancel(port, key, terms)
    return ACCEPTED if status == 200 else str(body)
