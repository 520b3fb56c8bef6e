"""The operator's `[[partition]]` tables as a host needs them. No I/O. Builds on `configuration.py`.

A host runs one partition, on the same ports as all others. It never listens or dials for another one, but
`portcullis check` rejects equal addresses in one file. So the others' listeners get port 0.
"""

from . import configuration
from .configuration import DATA, LOG_PORT, PORTS, Place, Table
from .system import Failure

PARTITIONS_MAX = 4
"""The templates have parameters for this many."""
LISTENERS = [*PORTS, ("host", "ready"), ("feed", "replay"), ("log_stream", "listen")]
UNUSED = "0.0.0.0:0"
LINES = ("a", "b", "snapshot")
VENUE_WIDE = {
    "host": {"trusted_proxies", "secrets_key"},
    "tls": {"certificate", "key", "client_ca"},
    "log_stream": {"key", "accepted_keys", "read_keys", "first_partition"},
    "cluster": {"name", "hosts"},
}
"""Keys that `deploy` or the hosts handle for all partitions at once."""


def count(venue: Table) -> int:
    return 1 + len(venue.get("partition", []))


def prefix(number: int) -> str:
    """Of the hosts' names: partition 1 has a, b and c, and partition 2 has 2a, 2b and 2c."""
    return "" if number == 1 else str(number)


def founding_key(number: int) -> str:
    """Each partition has its own, so that the creation of one does not permit a second founding of another."""
    return f"founding{prefix(number)}.json"


def copy_key(number: int) -> str:
    """The second region's copy of a partition, from its export until a cluster has begun with it."""
    return f"copy{prefix(number)}.tar"


def groups(number: int) -> dict[str, str]:
    """The default multicast groups of a further partition, on the ports that feed.yaml opens."""
    return {line: f"239.255.42.{10 * number + at}:{9090 + 10 * number + at}" for at, line in enumerate(LINES, 1)}


def for_host(venue: Table, place: Place, secrets_directory: str) -> Table:
    """Without `[[partition]]` tables, this is `configuration.for_host`."""
    if place.partition > count(venue):
        problem = f"the configuration has no partition {place.partition}"
        raise Failure(f"{problem}\n  fix: restore its [[partition]] table, and run `deploy files`")
    if count(venue) == 1:
        return configuration.for_host(venue, place, secrets_directory)
    if count(venue) > PARTITIONS_MAX:
        raise Failure(f"the configuration has {count(venue)} partitions\n  fix: use at most {PARTITIONS_MAX} on AWS")
    # A file with partitions is not valid without this address, so the operator's may have it.
    log_stream = {key: value for key, value in venue.get("log_stream", {}).items() if key != "listen"}
    first = configuration.for_host(venue | {"log_stream": log_stream}, place, secrets_directory)
    listeners = {(name, key): first[name][key] for name, key in LISTENERS if key in first.get(name, {})}
    for number, table in enumerate(first["partition"], 2):
        check(table, number, listeners)
        table["feed"] = groups(number) | table.get("feed", {}) | {"interface": place.address}
    for number, table in enumerate([first, *first["partition"]], 1):
        is_own = number == place.partition
        for (name, key), address in listeners.items():
            table.setdefault(name, {})[key] = address if is_own else UNUSED
        table["host"]["data"] = DATA if is_own else f"{DATA}/partition-{number}"
        table.setdefault("cluster", {})["hosts"] = members(number, place)
        if is_own and number > 1 and "fix_market_data" in table:
            market_data = table["fix_market_data"]
            market_data["elsewhere"] = elsewhere(venue, number) | market_data.get("elsewhere", {})
    return first


def check(table: Table, number: int, listeners: dict[tuple[str, str], str]) -> None:
    for name, content in table.items():
        if name != "number" and not isinstance(content, dict):
            raise Failure(f"partition {number}: `{name}` must be a table\n  fix: write {name}.KEY = VALUE")
    for name, keys in VENUE_WIDE.items():
        for key in sorted(keys & table.get(name, {}).keys()):
            raise Failure(f"partition {number} has {name}.{key}\n  fix: leave it out: on AWS all partitions share it")
    for name, key in LISTENERS:
        if key in table.get(name, {}) and (name, key) not in listeners:
            raise Failure(f"only partition {number} has {name}.{key}\n  fix: add it to the top-level [{name}]")
    for line, group in groups(number).items():
        port = group.rpartition(":")[2]
        if not str(chosen := table.get("feed", {}).get(line, group)).endswith(f":{port}"):
            raise Failure(f"partition {number}: feed.{line} is {chosen}\n  fix: use port {port}, which feed opens")


def members(number: int, place: Place) -> dict[str, str]:
    """Only a further partition dials, and only partition 1. The other names are never resolved."""
    hosts = [f"{number}{name}.invalid" for name in "abc"]
    if number in (1, place.partition):
        hosts = place.hosts if number == place.partition else place.first_hosts
    return {name: f"{host}:{LOG_PORT}" for name, host in zip("abc", hosts, strict=True)}


def elsewhere(venue: Table, own: int) -> dict[str, str]:
    """What SecurityList says instead of port 0. A host does not know a member's address for another partition."""
    homes = {one.get("symbol", ""): one.get("partition", 1) for one in venue.get("instrument", [])}
    return {symbol: f"partition-{home}:{PORTS['fix', 'listen']}" for symbol, home in homes.items() if home != own}
