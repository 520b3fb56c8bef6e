"""The realistic flow on a demo venue, for the services that follow its log.

The sessions use SBE, which needs no password hashes. The log also has the orders that fill the book and the cancels
that empty it, so the book is as small as the generator allows.
"""

import re

from scripts.rig.ports import free_port
from scripts.rig.programs import Command

from . import demo, history, tables
from .bench import Bench
from .open_loop import REALISTIC_SESSIONS
from .processes import Servers
from .venue import Venue

INSTRUMENTS = 1000
BOOK = 10_000
DEMO_FIRMS = 8
LIMITS = {
    "connections_max": 64 + REALISTIC_SESSIONS,
    "sessions_max": 64 + REALISTIC_SESSIONS,
    "instruments_max": 64 + INSTRUMENTS,
    "pages_max": 32 * INSTRUMENTS,
}
NOTE = f"The realistic flow uses SBE, and includes placing and cancelling a book of {tables.whole(BOOK)} orders."


def start_venue(bench: Bench, servers: Servers, durability: str = "process") -> tuple[Venue, Command]:
    """Also returns the generator's options for this venue, without a rate and a duration."""
    address = f"127.0.0.1:{free_port()}"
    settings = history.SETTINGS | {key: str(value) for key, value in LIMITS.items()}
    settings["durability"] = f'"{durability}"'
    venue = demo.start_venue(bench.programs, servers, settings, edit=lambda text: extend_configuration(text, address))
    return venue, f"--connect {address} --protocol sbe --prefix SESSION --mix realistic --funded --book {BOOK}".split()


def extend_configuration(text: str, sbe_address: str) -> str:
    text = re.sub(r"(?ms)(^\[sbe\].*?^listen = )\S+", rf'\1"{sbe_address}"', text)
    for rank in range(1, INSTRUMENTS + 1):
        text += f'[[instrument]]\nsymbol = "STOCK{rank}"\nbase = "ETH"\nquote = "USD"\n'
        text += 'tick = "0.01"\nlot = "0.0001"\nquantity_max = "10000"\nprice_max = "1000"\n'
    for number in range(1, REALISTIC_SESSIONS + 1):
        firm = 1 + (number - 1) % DEMO_FIRMS
        text += f'[[session]]\ncomp_id = "SESSION{number}"\nprotocol = "sbe"\nhmac_key = "text:session{number}"\n'
        text += f'account = "CLIENT{firm}"\nfirm = {firm}\n'
    return text
