"""Spins for a share of each period, and sleeps for the rest. steal.py runs it as `spinner.py SHARE SECONDS`."""

import os
import sys
import time

# Short enough to act as a slower core, and long enough for the wake-ups to cost little.
PERIOD_S = 0.002


def spin(share: float, seconds: float) -> None:
    parent_pid = os.getppid()
    print("ready", flush=True)
    end_s = time.monotonic() + seconds
    while time.monotonic() < end_s and os.getppid() == parent_pid:
        # The periods follow the clock, so a late wake-up does not shift the next ones.
        time.sleep(PERIOD_S - time.monotonic() % PERIOD_S)
        busy_until_s = time.monotonic() + share * PERIOD_S
        while time.monotonic() < busy_until_s:
            pass


if __name__ == "__main__":
    spin(share=float(sys.argv[1]), seconds=float(sys.argv[2]))
