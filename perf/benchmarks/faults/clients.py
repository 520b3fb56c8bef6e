"""The four clients of a row, which run side by side."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from ..availability.deployment import Deployment
from .fix_client import FixClient
from .pauses import Pause, Window, find_copy_waits, find_order_waits, measure_pause, measure_slowdown
from .rest_client import RestClient
from .watchers import FeedWatcher, RecordsWatcher

REST = "REST"


class Clients:
    """They run until `stack` ends. `rest.stop` must come first, to keep the last outcomes of REST."""

    def __init__(self, stack: ExitStack, deployment: Deployment, rate: int) -> None:
        self.feed = FeedWatcher(stack, deployment)
        self.records = RecordsWatcher(stack, deployment)
        self.fix = FixClient(deployment.members)
        self.rest = RestClient(stack, deployment.programs / "portcullis-perf", deployment.proxy.http, rate)
        stop = threading.Event()
        threads = stack.enter_context(ThreadPoolExecutor())
        stack.callback(stop.set)
        self.fix_trader = threads.submit(self.fix.trade, stop)

    def measure_pauses(self, window: Window) -> dict[str, Pause]:
        """By the client's title in the table. That of REST is valid only after a handover since the window's end."""
        if self.fix_trader.done():
            self.fix_trader.result()
        waits = {
            "FIX": find_order_waits(self.fix.list_orders(), window),
            REST: find_order_waits(self.rest.list_orders(), window),
            "feed": find_copy_waits(self.feed.sightings, window),
            "records": find_copy_waits(self.records.sightings, window),
        }
        return {client: measure_pause(waits[client], window) for client in waits}

    def measure_slowdowns(self, window: Window) -> dict[str, Pause]:
        orders = {"FIX": self.fix.list_orders(), REST: self.rest.list_orders()}
        return {client: measure_slowdown(find_order_waits(orders[client], window), window) for client in orders}
