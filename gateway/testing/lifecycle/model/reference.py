"""Reference data: the fields of every entity, without credentials."""

from expect import same
from scripts.rig.venue import Json

# The fields that make up an id, by kind.
COLLECTIONS = {
    "instrument": ["symbol"],
    "asset": ["name"],
    "firm": ["number"],
    "account": ["firm", "name"],
    "session": ["comp_id"],
    "api-key": ["key"],
    "admin-key": ["name"],
    "hours": ["name"],
}
SETTINGS = ["venue", "limits", "fees", "schedule"]
SECRETS = {"password", "password_hash", "hmac_key", "secret", "token"}


def id_of(kind: str, fields: Json) -> str:
    return "/".join(str(fields[name]) for name in COLLECTIONS.get(kind, []))


def comparable(fields: Json) -> Json:
    """Without credentials, and without the values that mean the same as an absent field."""
    return {name: value for name, value in fields.items() if name not in SECRETS and value not in (None, "active")}


class Reference:
    def __init__(self) -> None:
        self.entities: dict[tuple[str, str], Json] = {}

    def of_kind(self, kind: str) -> dict[str, Json]:
        return {key[1]: fields for key, fields in self.entities.items() if key[0] == kind}

    def update(self, kind: str, name: str, sent: Json, changes: list[Json]) -> None:
        """Applies the fields that were sent. The response adds only the defaults of a new entity."""
        known = self.entities.get((kind, name))
        change = next((change for change in changes if (change["kind"], change["id"]) == (kind, name)), {})
        updated = self.entities[kind, name] = comparable((change["after"] if known is None else known) | sent)
        for side, state in (("before", known or {}), ("after", updated)):
            reported = change.get(side, {})
            expected = {field: state[field] for field in reported if field in state}
            same(f"{kind} {name} {side} the change", comparable(reported), expected)

    def account_of(self, session: str) -> str:
        return "{firm}/{account}".format_map(self.entities["session", session])

    def assets_of(self, symbol: str) -> tuple[str, str]:
        instrument = self.entities["instrument", symbol]
        return instrument["base"], instrument["quote"]

    def partition_of(self, symbol: str) -> int:
        return int(self.entities["instrument", symbol].get("partition", 1))

    def fee_rates(self) -> tuple[int, int]:
        """Of maker and taker, in ppm."""
        (tier,) = self.entities["fees", ""]["tiers"]
        return tier["maker_ppm"], tier["taker_ppm"]
