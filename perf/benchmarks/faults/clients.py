"""The four clients of a row, which run side by side."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from ..availability.deployment import Deployment
from .fix_client import FixClient
from .pauses import Pause, Window, find_copy_waits, find_order_waits, measure_pause, measure_slowdown
from .rest_client import RestClient
from .watchers import FeedWatcher, RecordsWatcher


class Clients:
    """They run until `stack` ends, which waits for the open requests."""

    def __init__(self, stack: ExitStack, deployment: Deployment, rate: int) -> None:
        self.feed = FeedWatcher(stack, deployment)
        self.records = RecordsWatcher(stack, deployment)
        self.fix = FixClient(deployment.members)
        self.rest = RestClient(deployment.proxy.http, rate)
        stop = threading.Event()
        threads = stack.enter_context(ThreadPoolExecutor())
        stack.callback(stop.set)
        self.traders = [threads.submit(self.fix.trade, stop), threads.submit(self.rest.trade, stop)]

    def measure_pauses(self, window: Window) -> dict[str, Pause]:
        """By the client's title in the table."""
        self.raise_errors()
        waits = {
            "FIX": find_order_waits(self.fix.list_orders(), window),
            "REST": find_order_waits(self.rest.list_orders(), window),
            "feed": find_copy_waits(self.feed.sightings, window),
            "records": find_copy_waits(self.records.sightings, window),
        }
        return {client: measure_pause(waits[client], window) for client in waits}

    def measure_slowdowns(self, window: Window) -> dict[str, Pause]:
        orders = {"FIX": self.fix.list_orders(), "REST": self.rest.list_orders()}
        return {client: measure_slowdown(find_order_waits(orders[client], window), window) for client in orders}

    def raise_errors(self) -> None:
        for trader in self.traders:
            if trader.done():
                trader.result()
