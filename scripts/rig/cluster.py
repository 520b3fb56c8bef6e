"""Three hosts that share one log: their configuration and their members."""

from collections.abc import Mapping

from .venue import Json


def cluster_table(name: str, streams: Mapping[str, str]) -> str:
    """The table `[cluster]` of one host. `streams` has the address of each host's log stream."""
    hosts = ", ".join(f'{host} = "{address}"' for host, address in streams.items())
    return f'[cluster]\nname = "{name}"\nhosts = {{ {hosts} }}\n'


def list_members(response: Json) -> list[Json]:
    """From the response to `operate cluster`. Empty while the host starts."""
    return list(response.get("cluster", {}).get("hosts", []))


def count_voters(response: Json) -> int:
    return sum(member["part"] == "voter" for member in list_members(response))


def has_three_current_voters(response: Json) -> bool:
    """Only the leader knows how far each member lags."""
    return [(member["part"], member["batchesBehind"]) for member in list_members(response)] == [("voter", 0)] * 3
