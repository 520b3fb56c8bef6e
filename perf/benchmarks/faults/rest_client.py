"""The load of the availability benchmark, whose orders can be read while it runs."""

import math
import threading

from ..availability.load import Generator, Outcome
from ..availability.mix import Mix
from .pauses import Order

# Longer than any row.
SECONDS_MAX = 3600


class RestClient:
    """With the default `recvWindow`, so a request can expire while haproxy repeats it."""

    def __init__(self, port: int, rate: int) -> None:
        self.generator = Generator(port, Mix(recv_window_ms=None))
        self.rate = rate
        # The API key of each request so far, which its outcome lacks.
        self.keys: list[str] = []

    def trade(self, stop: threading.Event) -> None:
        self.generator.play(self.rate, SECONDS_MAX, [], stop)

    def list_outcomes(self) -> list[Outcome]:
        return list(self.generator.run.outcomes)

    def list_orders(self) -> list[Order]:
        outcomes = self.list_outcomes()
        # The key of an order depends only on its number.
        mix = Mix()
        self.keys += [mix.create_request(number).key for number in range(len(self.keys), len(outcomes))]
        orders = []
        for outcome, key in zip(outcomes, self.keys, strict=True):
            if outcome.kind == "order":
                due_s = self.generator.start_s + outcome.due_s
                accepted_s = due_s + outcome.latency_s if outcome.status == 200 else math.inf
                orders.append(Order(key, due_s, accepted_s))
        return orders
