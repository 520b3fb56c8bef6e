"""All scenarios, by the machine that they share. Each returns what it saw, or raises `Failure`."""

from collections.abc import Callable
from functools import partial

from scenarios import arrival, crashes, network, pinning, tuning, units, zero_copy
from testbed.guest import Guest, Machine

Scenario = Callable[[Guest], str]

SCENARIOS: dict[Machine, dict[str, Scenario]] = {
    Machine(): {
        "orders-uring-feed-xdp": partial(network.transports, orders="uring", feed="xdp"),
        "orders-mio-feed-burst": partial(network.transports, orders="mio", feed="burst"),
        "orders-xdp-feed-socket": partial(network.transports, orders="xdp", feed="socket"),
        "orders-xdp-feed-xdp": partial(network.transports, orders="xdp", feed="xdp"),
        "busy-poll-uring": partial(network.busy_polling, orders="uring"),
        "busy-poll-mio": partial(network.busy_polling, orders="mio"),
        "xdp-queues-1": partial(network.xdp_queues, queues=1),
        "xdp-queues-2": partial(network.xdp_queues, queues=2),
        "xdp-queues-4": partial(network.xdp_queues, queues=4),
        "kill-process": partial(crashes.nothing_is_lost, durability="process", cuts_power=False),
        "power-cut-disk": partial(crashes.nothing_is_lost, durability="disk", cuts_power=True),
        "power-cut-process": crashes.no_id_is_repeated,
    },
    # For XDP, virtio-net adds a queue for each CPU if it has that many to spare, and receives on them too.
    Machine(queues_max=2): {
        "arrival-order-uring": partial(arrival.first_wins, orders="uring"),
        "arrival-order-uring-off": partial(arrival.first_wins, orders="uring", is_timestamping_off=True),
        "arrival-order-mio": partial(arrival.first_wins, orders="mio"),
        "arrival-order-mio-off": partial(arrival.first_wins, orders="mio", is_timestamping_off=True),
        "arrival-order-xdp": partial(arrival.first_wins, orders="xdp"),
    },
    Machine(queues_max=2, has_zero_copy=True): {
        "zero-copy-fused": partial(zero_copy.trading, queues=2, feed_has_thread=False),
        "zero-copy-feed-thread": partial(zero_copy.trading, queues=2, feed_has_thread=True),
        "zero-copy-one-queue": partial(zero_copy.trading, queues=1, feed_has_thread=True),
        "zero-copy-resend": zero_copy.resend,
        "zero-copy-link-reset": zero_copy.link_reset,
    },
    # In real time, the timers of three idle hosts would saturate the emulated CPUs.
    Machine(cores_per_node=1, queues_max=2, has_zero_copy=True, cards=3, has_slow_clock=True): {
        "zero-copy-failover": zero_copy.failover,
    },
    Machine(nodes=2, cores_per_node=2, threads_per_core=2, boot="isolcpus=2-3,6-7"): {
        "pinning-supervised": partial(pinning.two_partitions, is_supervised=True),
        "pinning-only": partial(pinning.two_partitions, is_supervised=False),
    },
    Machine(boot=f"isolcpus={tuning.ISOLATED_CPU}", systemd=True): {
        "tune-host-undo": tuning.apply_and_undo,
        "tune-host-killed": tuning.killed_half_way,
        "tune-host-routes": tuning.feed_routes,
        "tune-host-doctor": tuning.advice_of_doctor,
        "unit-tune-host": units.tune_host,
        "unit-feed-routes": units.feed_routes,
        "unit-venue": partial(units.venue, units=["portcullis"]),
        "unit-partitions": partial(units.venue, units=["portcullis@1", "portcullis@2"]),
    },
}
