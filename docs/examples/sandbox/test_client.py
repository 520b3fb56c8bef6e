"""Tests of a client against the sandbox: `pytest docs/examples/sandbox`, with portcullis-exchange installed."""

import time

from fix_client import Client


def wait_until(client, condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline
        client.receive()


def test_a_fill_during_a_disconnect_is_not_lost(sandbox):
    client = Client(sandbox.host, sandbox.fix_port)
    client.log_on()
    wait_until(client, lambda: client.is_logged_on)
    order = client.enter("buy", "10", "ACME", "99.50")
    wait_until(client, lambda: order.open == 10)

    sandbox.control("fill", quantity=4)
    wait_until(client, lambda: order.filled == 4)

    sandbox.control("disconnect")
    wait_until(client, lambda: not client.is_logged_on)
    sandbox.control("fill", quantity=5)
    client.log_on()
    wait_until(client, lambda: (order.filled, order.open) == (9, 1))


def test_a_day_order_expires(sandbox):
    client = Client(sandbox.host, sandbox.fix_port)
    client.log_on()
    order = client.enter("sell", "10", "ACME", "1000")
    wait_until(client, lambda: order.open == 10)

    sandbox.control("advance", time="00:00")
    wait_until(client, lambda: order.open == 0)
    assert order.filled == 0
