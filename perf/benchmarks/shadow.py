"""Whether the shadow engine kept up with a load, by the venue's metric `portcullis_derived_data_behind_commands`.

Orders do not wait for the shadow engine, so a short run can acknowledge more than the venue can sustain.
"""

import re
import time
from collections.abc import Sequence

from scripts.rig.http import http_get

from .bench import WARM_UP_S, Result
from .processes import fail

LAG_METRIC = "derived_data_behind_commands"
MARK = " ‡"
# The share of the load that the shadow engine may leave unapplied.
BEHIND_SHARE_MAX = 0.02
# The generator's interval between two samples of the metric. A shorter catch-up may be a single pause.
SAMPLE_INTERVAL_S = 0.25
DEFINITION = (
    f"The shadow engine is behind if its median lag exceeds {BEHIND_SHARE_MAX * 100:.0f} % of the requests up to the "
    f"middle of a round, or if it needs more than {BEHIND_SHARE_MAX * 100:.0f} % of the round and more than "
    f"{SAMPLE_INTERVAL_S * 1000:.0f} ms to catch up afterwards."
)


def is_behind(result: Result) -> bool:
    """False for a server without a shadow engine."""
    background = result.get("background")
    if not background:
        return False
    rate = result["answered_per_s"]
    seconds = result["answered"] / max(rate, 1)
    # A lag that grows steadily has its median in the middle. Unlike the maximum, that ignores a snapshot's pause.
    grows = background["shadow_lag_commands_p50"] > BEHIND_SHARE_MAX * rate * (WARM_UP_S + seconds / 2)
    # The median misses a lag that begins in the second half.
    remains = background["shadow_catch_up_ms"] / 1000 > catch_up_s_max(seconds)
    return bool(grows or remains)


def catch_up_s_max(load_s: float) -> float:
    return max(BEHIND_SHARE_MAX * load_s, SAMPLE_INTERVAL_S)


def mark(rounds: Sequence[Result]) -> str:
    """Follows a throughput figure of portcullis. Ends the script if a round has not watched the shadow engine."""
    if not all(result.get("background") for result in rounds):
        fail("a throughput figure has no samples of the shadow engine", "run its load with --watch")
    return MARK if any(map(is_behind, rounds)) else ""


def note(table: str) -> str:
    return "‡ The shadow engine fell behind, so the venue cannot sustain this rate." if MARK in table else ""


def with_note(table: str) -> str:
    return f"{table}\n\n{note(table)}".rstrip()


def read_metrics(port: int) -> dict[str, int]:
    """A local venue's integer metrics without labels, by their names without the prefix."""
    text = http_get(port, "/metrics").decode()
    return {name: int(value) for name, value in re.findall(r"^portcullis_(\w+) (\d+)$", text, re.MULTILINE)}


def catches_up(metrics_port: int, load_s: float) -> bool:
    """For a load that has just ended, and that did not come from the generator."""
    deadline = time.monotonic() + catch_up_s_max(load_s)
    while read_metrics(metrics_port).get(LAG_METRIC) != 0 and time.monotonic() < deadline:
        time.sleep(0.01)
    return time.monotonic() < deadline
