"""What happens to the exchange, one module per subject. Importing a module registers its actions."""

from actions import (
    backups,
    cluster,
    credentials,
    customers,
    faults,
    fitness,
    funds,
    instruments,
    market,
    members,
    one_account,
    outages,
    records,
    retries,
    settings,
    transfers,
)
from actions.registry import STEPS

__all__ = [
    "STEPS",
    "backups",
    "cluster",
    "credentials",
    "customers",
    "faults",
    "fitness",
    "funds",
    "instruments",
    "market",
    "members",
    "one_account",
    "outages",
    "records",
    "retries",
    "settings",
    "transfers",
]
