"""Compares the model with the exchange, one module per interface. Importing a module registers its checks.

`coverage` and `planted` test the test itself, at the end of a run.
"""

from checks import admin, credentials, feed, problems, records, support, transfers, web
from checks.registry import verify

__all__ = ["admin", "credentials", "feed", "problems", "records", "support", "transfers", "verify", "web"]
