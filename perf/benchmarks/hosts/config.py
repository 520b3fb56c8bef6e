"""The venue's configuration: the demo's, changed as `portcullis-perf load --start` changes it, on a host's address."""

import copy
import secrets
import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from scripts.rig.configuration import as_toml

from ..processes import fail, run

FIX_PORT, METRICS_PORT, LOG_PORT, REPLAY_PORT = 9001, 9006, 9005, 9104
MARKET_DATA_PORT = 9003
REALISTIC_INSTRUMENTS = 1000
PAGES_PER_INSTRUMENT = 16
SESSION = "SESSION"
ACCOUNTS = 8
# An election would end the measurement.
ELECTION_MS = 2000
OWN_KEYS = {"fix.listen", "sbe.listen"}
OWN_KEYS |= {f"host.{key}" for key in ("data", "durability", "gateway_core", "ready", "transport")}

Table = dict[str, Any]


def common(portcullis: Path, sessions: int, settings: Sequence[str], *, is_realistic: bool = False) -> Table:
    """`settings`: TABLE.KEY=VALUE, where the value is TOML or else text."""
    config = tomllib.loads(run([portcullis, "serve", "--print-config"]))
    config["venue"]["reopen_ms"] = 0
    config["fix"] |= {"rate_soft": 100_000_000, "rate_hard": 100_000_000}
    config["feed"]["history_mib"] = 256
    config["host"] |= {"preallocate_log": True, "placement": "fused"}
    config["sbe"]["listen"] = config["fix_market_data"]["listen"] = "127.0.0.1:0"
    config["fix"]["connections_max"] += sessions
    config["limits"]["sessions_max"] += sessions
    if is_realistic:
        add_instruments(config)
    for index in range(sessions):
        name, firm = f"{SESSION}{index + 1}", index % ACCOUNTS + 1
        hashed = run([portcullis, "hash-password"], stdin=name.lower()).strip()
        config["session"].append({"comp_id": name, "account": f"CLIENT{firm}", "firm": firm, "password_hash": hashed})
    for setting in settings:
        path, sign, text = setting.partition("=")
        table, _, key = path.partition(".")
        if not (sign and key and isinstance(config.get(table), dict)):
            fail(f"--set {setting} names no key of a table of the demo", "write it as in host.waiting=poll")
        if path in OWN_KEYS:
            fail(f"--set {setting} would have no effect", "see --help for the option that sets it")
        try:
            config[table][key] = tomllib.loads(f"value = {text}")["value"]
        except tomllib.TOMLDecodeError:
            config[table][key] = text
    return config


def add_instruments(config: Table) -> None:
    """Those that `load --mix realistic --funded` trades."""
    model = next(instrument for instrument in config["instrument"] if instrument["symbol"] == "ETH-USD")
    for number in range(1, REALISTIC_INSTRUMENTS + 1):
        config["instrument"].append(model | {"symbol": f"STOCK{number}", "price_max": "1000"})
    limits = config["limits"]
    limits["instruments_max"] += REALISTIC_INSTRUMENTS
    limits["pages_max"] = limits["instruments_max"] * PAGES_PER_INSTRUMENT


def of_members(config: Table, addresses: Sequence[str], changes: Sequence[Table]) -> list[str]:
    """The file of each venue host. `changes`: for each of them, keys by table."""
    members = {f"host{index + 1}": address for index, address in enumerate(addresses)}
    key, files = f"text:{secrets.token_hex(32)}", []
    for (name, address), own in zip(members.items(), changes, strict=True):
        member = copy.deepcopy(config)
        member["host"] |= {"data": "data", "ready": f"{address}:{METRICS_PORT}"}
        # AF_XDP needs both on one address.
        member["fix"]["listen"], member["sbe"]["listen"] = f"{address}:{FIX_PORT}", f"{address}:{FIX_PORT + 1}"
        for table, keys in own.items():
            member[table] |= keys
        if len(members) > 1:
            hosts = {other: f"{at}:{LOG_PORT}" for other, at in members.items()}
            member["log_stream"] = {"listen": hosts[name], "key": key}
            member["cluster"] = {"name": name, "hosts": hosts, "election_ms": ELECTION_MS}
        files.append(as_toml(member))
    return files
