"""The configuration file of a venue: `venue.toml`, and the instruments and sessions that the scripts use."""

from dataclasses import dataclass
from pathlib import Path
from string import Template

from clients.commands import toml_table
from deployment import time_of_day
from deployment.partition import Partition
from scripts.rig.venue import Json

SECRET = "secret-of-the-fix-sessions"
# With the cheapest parameters, because an unoptimised server takes seconds for the usual ones.
PASSWORD_HASH = "$argon2id$v=19$m=8,t=1,p=1$3bDExaQXm69EBfUFaaClzA$Xe1Fw+r3mhTklFJCozcsfCQpePDD4u6ucbZO14auQRo"
SBE_KEY = "secret-of-the-binary-sessions"

CALL: Json = {"reference_price": "100", "indicative_ms": 100, "volatility_auction_ms": 1000, "band_action": "auction"}
# In the order of their numbers. A venue with one partition has them all there.
INSTRUMENTS: dict[str, Json] = {
    "MARK1": {"partition": 1},
    "MARK2": {"partition": 2},
    "ONE": {"partition": 1},
    "TWO": {"partition": 2},
    "CALL": CALL | {"partition": 2, "static_band_bps": 2000},
    "GAP": CALL | {"partition": 1, "dynamic_band_bps": 200},
    "THIN": CALL | {"partition": 2, "static_band_bps": 2000, "dynamic_band_bps": 500},
    "JUMP": CALL | {"partition": 2, "static_band_bps": 2000, "dynamic_band_bps": 200, "protection_bps": 500},
}
NUMBERS = {symbol: number for number, symbol in enumerate(INSTRUMENTS, 1)}
SYMBOLS = {number: symbol for symbol, number in NUMBERS.items()}

# Each has an account of its name. Those that begin with SBE use that protocol.
SESSIONS: dict[str, Json] = {
    "FIX44": {"firm": 1},
    "FIX42": {"firm": 2},
    "SBE": {"firm": 1},
    "FIX-COPY": {"firm": 1, "drop_copy": True},
    "SBE-COPY": {"firm": 2, "drop_copy": True},
    "FIX-FUNDED": {"firm": 1},
    "SBE-FUNDED": {"firm": 2},
    "FIX-GUARDED": {"firm": 1, "hours": "day"},
    "SBE-GUARDED": {"firm": 2},
    "MARKER": {"firm": 3},
}

# No day ends during a run.
CLOSING_TIME = time_of_day(6 * 3600)
OPENING_TIME = time_of_day(7 * 3600)

SECOND_PARTITION = """
[[partition]]
number = 2
host = { data = "$data", ready = "127.0.0.1:$http" }
fix.listen = "127.0.0.1:$fix"
sbe.listen = "127.0.0.1:$sbe"
log_stream.listen = "127.0.0.1:$stream"
feed = { a = "$line_a", b = "$line_b", snapshot = "$snapshots", replay = "127.0.0.1:$replay" }
"""


@dataclass(frozen=True)
class HostSettings:
    rate_soft: int = 50_000
    durability: str = "process"
    transport: str = "auto"


def partitions_of_symbols(partitions: int) -> dict[str, int]:
    return {symbol: min(terms["partition"], partitions) for symbol, terms in INSTRUMENTS.items()}


def configuration(partitions: list[Partition], settings: HostSettings) -> str:
    shared = vars(settings) | {"closing_time": CLOSING_TIME, "opening_time": OPENING_TIME}
    templates = [Path(__file__).with_name("venue.toml").read_text(), SECOND_PARTITION]
    text = ""
    for template, partition in zip(templates, partitions, strict=False):
        text += Template(template).substitute(partition.variables(0) | shared)
    for symbol, number in partitions_of_symbols(len(partitions)).items():
        terms: Json = {"symbol": symbol, "partition": number, "base": "COIN", "quote": "USD"}
        terms |= {"tick": "0.01", "lot": "1", "quantity_max": "100000", "price_max": "1000"}
        text += toml_table("instrument", INSTRUMENTS[symbol] | terms)
    for name, fields in SESSIONS.items():
        text += toml_table("account", {"name": name, "firm": fields["firm"], "funded": name.endswith("FUNDED")})
        session = {"comp_id": name, "account": name}
        if name.startswith("SBE"):
            session |= {"protocol": "sbe", "hmac_key": f"text:{SBE_KEY}"}
        else:
            session["password_hash"] = PASSWORD_HASH
        text += toml_table("session", session | fields)
    return text
