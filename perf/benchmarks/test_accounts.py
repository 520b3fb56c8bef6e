"""Runs the accounts benchmark at its smaller size. Checks its fills and the web gateway's memory, but no speed.

python3 -B -m perf.benchmarks.test_accounts DIRECTORY_WITH_PROGRAMS
"""

import sys
import unittest
from pathlib import Path

from .accounts import SIZES, consumers_mib, load_exchange, order_cpu_us, start_venue, time_restart_s
from .processes import Servers

# An unoptimised build needs about 55 MiB. It needs 90 if its allocator copies the unused part of the engine's tables.
WEB_MIB_MAX = 70


class Accounts(unittest.TestCase):
    def test_every_account_can_trade_and_the_web_gateway_stays_small(self) -> None:
        with Servers() as servers:
            venue = start_venue(PROGRAMS / "portcullis", servers)
            load_exchange(venue, SIZES[0])
            time_restart_s(venue)
            web_mib, _ = consumers_mib(venue, servers)
            self.assertLess(web_mib, WEB_MIB_MAX)
            order_cpu_us(venue, SIZES[0], count=200)  # Fails unless every order is filled.


if __name__ == "__main__":
    PROGRAMS = Path(sys.argv.pop(1)).resolve()
    unittest.main()
