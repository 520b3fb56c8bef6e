"""Compares what the clients were told with the journals of the surviving hosts, and with the records.

A journal also has the commands that the engine rejects. So it shows a lost order, but only the records show whether
a second copy of an order was executed.
"""

import json
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..processes import fail, run
from ..rest_load import Outcome
from .deployment import Deployment

REFUSED_BUT_EXECUTED = "refused but executed"
# `orders` has only the latest client order id, which a cancel replaces.
ENTERED_ORDERS = """
    SELECT executions.cl_ord_id, orders.web_order_id, orders.status
    FROM executions JOIN orders USING (order_id) WHERE what = 'new'
"""


@dataclass(frozen=True)
class RecordedOrder:
    web_order_id: int
    status: str


@dataclass(frozen=True)
class Evidence:
    """By client order id: the number of NewOrder commands in each journal, and the orders in the records."""

    journals: Sequence[Counter[str]]
    records: dict[str, list[RecordedOrder]]


def collect_evidence(deployment: Deployment) -> Evidence:
    journals = []
    for host in deployment.hosts:
        data = deployment.servers.directory / host.name
        lines = run([deployment.programs / "portcullis", "journal", "dump", data, "--json"]).splitlines()
        if json.loads(lines[0])["seq"] != 1:
            fail(f"host {host.name} has deleted the beginning of its journal", "lower --rate or --seconds")
        orders = (command for command in map(json.loads, lines) if command["message"] == "NewOrder")
        journals.append(Counter(order["fields"]["clOrdId"] for order in orders))
        deployment.wait_for_records(json.loads(lines[-1])["seq"])
    records = defaultdict(list)
    for row in deployment.postgres.execute(ENTERED_ORDERS):
        cl_ord_id, web_order_id, status = row.split("|")
        records[cl_ord_id].append(RecordedOrder(int(web_order_id), status))
    return Evidence(journals, dict(records))


def find_violations(outcomes: Sequence[Outcome], evidence: Evidence) -> dict[str, list[str]]:
    """The client order ids for each kind of violation."""
    violations = defaultdict(list)
    for outcome in outcomes:
        for violation in check_outcome(outcome, evidence):
            violations[violation].append(outcome.cl_ord_id)
    if unsent := evidence.records.keys() - {outcome.cl_ord_id for outcome in outcomes}:
        violations["recorded, but never sent"] = sorted(unsent)
    return dict(violations)


def check_outcome(outcome: Outcome, evidence: Evidence) -> Iterator[str]:
    """After a 5xx response or none, an order may exist or not."""
    recorded = evidence.records.get(outcome.cl_ord_id, [])
    if outcome.kind == "cancel" and outcome.status == 200 and all(order.status != "Canceled" for order in recorded):
        yield "lost cancel"
    if outcome.kind != "order":
        return
    if len(recorded) > 1:
        yield "doubled"
    if outcome.status == 200:
        if any(outcome.cl_ord_id not in journal for journal in evidence.journals):
            yield "lost from a journal"
        # A FIX client is not told the web's order id.
        if not any(outcome.web_order_id in (None, order.web_order_id) for order in recorded):
            yield "lost from the records"
    elif recorded and outcome.status in range(400, 500):
        yield REFUSED_BUT_EXECUTED
