"""Samples the shadow engine's lag in the course of a run.

The generator reports its median and maximum, which can be the same for a sawtooth and for a lag that grows.
"""

import threading
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path

from .. import shadow


@dataclass(frozen=True)
class Sample:
    """All in commands. The position in the log relates a sample to the load, without a common clock."""

    committed: int
    lag: int
    newest_snapshot: int


@contextmanager
def sampling(scratch: Path) -> Iterator[list[Sample]]:
    """Collects the samples of the venue that a generator starts in `scratch`."""
    samples: list[Sample] = []
    stop = threading.Event()
    # A benchmark that was killed leaves its files behind.
    stale = set(scratch.iterdir())

    def collect() -> None:
        while not stop.wait(shadow.SAMPLE_INTERVAL_S):
            # The venue may be starting or stopping.
            with suppress(OSError, HTTPException, tomllib.TOMLDecodeError):
                for directory in set(scratch.iterdir()) - stale:
                    samples.extend(filter(None, map(read_sample, directory.glob("*.toml"))))

    thread = threading.Thread(target=collect, daemon=True)
    thread.start()
    try:
        yield samples
    finally:
        stop.set()
        thread.join()


def read_sample(configuration: Path) -> Sample | None:
    """None if the file is not yet written, or the shadow engine is too busy to report its state."""
    address = tomllib.loads(configuration.read_text()).get("host", {}).get("ready")
    if not address:
        return None
    metrics = shadow.read_metrics(int(address.rpartition(":")[2]))
    if "commands_total" not in metrics:
        return None
    lag = metrics[shadow.LAG_METRIC]
    return Sample(metrics["commands_total"] + lag, lag, metrics["snapshot_commands"])
