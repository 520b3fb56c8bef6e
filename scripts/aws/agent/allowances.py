"""Reads ENA's counters of the packets that EC2 has queued or dropped above an allowance of the instance."""

import re
import sys
from collections import Counter
from pathlib import Path

from .system import Failure, run

CARDS = Path("/sys/class/net")


def read() -> Counter[str]:
    """By allowance, such as `pps` or `bw_out`, summed over the ENA cards. A failure must not stop other metrics."""
    counters: Counter[str] = Counter()
    try:
        for card in CARDS.iterdir():
            if (card / "device/driver").resolve().name == "ena":
                shown = run("ethtool", "-S", card.name, timeout_s=5)
                for name, count in re.findall(r"(\w+)_allowance_exceeded: (\d+)", shown):
                    counters[name] += int(count)
    except Failure as failure:
        print(f"no network allowances: {failure}", file=sys.stderr)
        return Counter()
    return counters


def growth(now: Counter[str], before: Counter[str]) -> dict[str, int]:
    """A reset of the card sets its counters back."""
    return {name: max(0, count - before[name]) for name, count in now.items() if name in before}
