"""The load of the availability benchmark, whose orders can be read while it runs.

A generator writes its outcomes only at its end. So each reading hands the load over to a new generator.
"""

import math
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from .. import rest_load
from ..rest_load import KEYS, Generator, Outcome, Run
from .pauses import Order

# Longer than any row.
SECONDS_MAX = 3600
# With the default `recvWindow`, so a request can expire while haproxy repeats it.
OPTIONS = [*rest_load.mix_options(SECONDS_MAX), "--recv-window=0"]
# The mix takes the API keys in turn, each for so many requests.
REQUESTS_PER_KEY = 10


class RestClient:
    def __init__(self, stack: ExitStack, program: Path, port: int, rate: int) -> None:
        self.stack = stack
        self.started = partial(rest_load.started, program, port, rate, *OPTIONS)
        self.generator: Generator | None = stack.enter_context(self.started())
        self.runs: list[Run] = []

    def hand_over(self) -> None:
        """Returns when all requests so far have their outcomes. The load goes on meanwhile."""
        if self.generator:
            successor = self.stack.enter_context(self.started())
            self.stop()
            self.generator = successor

    def stop(self) -> None:
        if self.generator:
            self.generator.interrupt()
            self.runs.append(self.generator.finish())
            self.generator = None

    def list_outcomes(self) -> list[Outcome]:
        return [outcome for run in self.runs for outcome in run.outcomes]

    def list_orders(self) -> list[Order]:
        """Up to the last handover, by due time."""
        orders = []
        for run in self.runs:
            for number, outcome in enumerate(run.outcomes):
                if outcome.kind == "order":
                    due_s = run.start_s + outcome.due_s
                    accepted_s = due_s + outcome.latency_s if outcome.status == 200 else math.inf
                    orders.append(Order(KEYS[number // REQUESTS_PER_KEY % len(KEYS)], due_s, accepted_s))
        return sorted(orders, key=lambda order: order.due_s)
