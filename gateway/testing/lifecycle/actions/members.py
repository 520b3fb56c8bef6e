"""Firms, accounts and sessions: onboarding, limits, permissions, suspension and closing."""

import tomllib

from actions.credentials import await_key
from actions.funds import fund
from actions.registry import action
from actions.settings import make_room
from actions.trading import accepted, bid, cancels, rejected, trade, while_trading
from clients.commands import apply, change, create, ledger, market, sequence
from clients.fix import FixSession
from clients.rest import ApiKey
from clients.sbe import SbeSession
from deployment import FILE_API_KEY, FILE_PASSWORD
from expect import same
from model import Credential
from model.reference import id_of
from scripts.rig.failure import require
from world import Member, World


def admit_first_member(world: World) -> None:
    """Prepares trading from the configuration files alone, without admin requests."""
    tables = tomllib.loads(world.rig.hosts[0].file.read_text())
    entities = world.model.reference.entities
    entities |= {(kind, id_of(kind, fields)): fields for kind in ("instrument", "session") for fields in tables[kind]}
    entities["fees", ""] = {"tiers": tables["fee_tier"]}
    member = _member(world, _new_firm_number(world), FILE_PASSWORD, ApiKey(FILE_API_KEY, FILE_PASSWORD))
    for asset, amount in tables["account"][0]["deposit"].items():
        world.funds.book({"kind": "deposit", "to": member.account, "asset": asset, "amount": amount})
    await_key(world, member.key, is_valid=True)
    world.members.append(member)


def open_venue(world: World) -> None:
    """Adopts the entities of the configuration file, enables the admin API and adds a second member."""
    world.admin.token = world.secret()
    first = create("admin-key", name="ops", role="administrator", token=world.admin.token)
    world.execute(first)
    world.admin.channel = "http"
    world.model.reference.entities = world.admin.entities()
    _sbe_session(world, "RELOADED", FILE_PASSWORD)
    world.members[0].key = _create_key(world, "FIX1")
    if len(world.rig.partitions) > 1:
        direct = world.sessions["DIRECT"] = FixSession(world.rig, "DIRECT", FILE_PASSWORD, world.model.trading.apply)
        direct.direct_at = 2
        for account in (world.members[0].account, "1/D1"):
            _fund_in(world, 2, account)
    onboard(world)


def onboard(world: World) -> Member:
    firm, secret = _new_firm_number(world), world.secret()
    owner = {"firm": firm, "account": f"A{firm}", "user": firm}
    commands = [
        create("firm", number=firm),
        create("account", firm=firm, name=f"A{firm}", funded=True),
        create("session", comp_id=f"FIX{firm}", password=secret, **owner),
        create("session", comp_id=f"SBE{firm}", protocol="sbe", hmac_key=secret, **owner),
    ]
    make_room(world, sessions_max=2, accounts_max=1)
    while_trading(world, lambda: [world.execute(command) for command in commands])
    member = _member(world, firm, secret, _create_key(world, f"FIX{firm}"))
    for number in world.rig.partitions:
        _fund_in(world, number, member.account)
    world.members.append(member)
    return member


@action()
def replace_member(world: World) -> None:
    """The first member stays, because the configuration file defines it."""
    onboard(world)
    trade(world, 15)
    member = world.members[1]
    accepted(world, bid(world, member.fix))
    cancels(world, change("account", member.account, status="closed"), lambda order: order.account == member.account)
    world.members.remove(member)
    world.execute(change("session", member.sbe.name, status="closed"))
    member.sbe.await_disconnect()
    world.execute(change("firm", str(member.firm), status="closed"))
    member.fix.await_disconnect()
    await_key(world, member.key, is_valid=False)
    world.model.revoked += [Credential("session", session.name, session.secret) for session in (member.fix, member.sbe)]
    world.model.revoked.append(Credential("api-key", member.key.name, member.key.secret))
    world.execute(ledger("deposit", 1, "USD", world.name("ref-"), {"to": member.account}), "NotActive")
    asset = world.first_base_asset
    balance = world.model.balances()[member.account, asset]
    world.execute(ledger("withdrawal", balance, asset, world.name("ref-"), {"from": member.account}))


@action()
def restrict_member(world: World) -> None:
    member = world.member()
    firm = str(member.firm)
    for kind, name, field, tight, loose, reason in [
        ("account", member.account, "open_notional_max", "1", str(world.random.randint(10**6, 10**7)), "Notional"),
        ("firm", firm, "open_notional_max", "1", None, "Notional"),
        ("session", member.sbe.name, "order_types", ["market"], None, "NotPermitted"),
        ("account", member.account, "status", "suspended", "active", "Blocked"),
        ("firm", firm, "status", "suspended", "active", "Blocked"),
    ]:
        world.execute(change(kind, name, **{field: tight}))
        rejected(world, bid(world, member.sbe), reason)
        world.execute(change(kind, name, **{field: loose}))
        accepted(world, bid(world, member.sbe))


@action()
def suspend_session(world: World) -> None:
    member = world.member()
    session = world.random.choice([member.fix, member.sbe])
    world.execute(change("session", session.name, status="suspended"))
    session.await_disconnect()
    require(not session.accepts(session.secret), f"{session.name} logged on while suspended")
    await_key(world, member.key, is_valid=session is member.sbe)
    world.execute(change("session", session.name, status="active"))
    await_key(world, member.key, is_valid=True)


@action(only_in=1)
def control_sessions(world: World) -> None:
    member = world.member()
    world.execute(market("disconnect", session=member.sbe.name))
    member.sbe.await_disconnect()
    fix, jump = member.fix, world.random.randint(10, 1000)
    next_in, next_out = fix.next_out + jump, fix.next_in + jump
    world.execute(sequence(fix.name, next_in=next_in, next_out=next_out))
    fix.await_disconnect()
    row = next(row for row in world.admin.show("sessions") if row["session"] == fix.name)
    same(f"the sequence numbers of {fix.name}", (row["received"] + 1, row["sent"] + 1), (next_in, next_out))
    fix.next_out = next_in


@action()
def apply_file(world: World) -> None:
    make_room(world, accounts_max=2)
    firm = _new_firm_number(world)
    accounts = [{"firm": firm, "name": name, "position_max": str(world.random.randint(1, 99))} for name in "XY"]
    command = apply(world.rig.directory / f"firm-{firm}.toml", {"firm": [{"number": firm}], "account": accounts})
    preview = world.admin.send(command, dry_run=True)
    same("the changes of apply", while_trading(world, lambda: world.execute(command))["changes"], preview["changes"])
    same("`funded` of a new account", world.model.reference.entities["account", f"{firm}/X"].get("funded"), True)
    same("the changes of a second apply", world.execute(command).get("changes", []), [])
    world.execute(create("firm", number=firm), "AlreadyExists")


def _fund_in(world: World, partition: int, account: str) -> None:
    """With the assets of that partition's instruments."""
    reference = world.model.reference
    symbols = [symbol for symbol in world.symbols if reference.partition_of(symbol) == partition]
    with world.rig.select(partition):
        for asset in sorted({asset for symbol in symbols for asset in reference.assets_of(symbol)}):
            fund(world, account, asset)


def _new_firm_number(world: World) -> int:
    return int(world.name(""))


def _sbe_session(world: World, name: str, secret: str) -> SbeSession:
    session = world.sessions[name] = SbeSession(world.rig, name, secret, world.model.trading.apply, world.number_of)
    return session


def _member(world: World, firm: int, secret: str, key: ApiKey) -> Member:
    fix = world.sessions[f"FIX{firm}"] = FixSession(world.rig, f"FIX{firm}", secret, world.model.trading.apply)
    fix.version, fix.sells_short = "FIX.4.4" if firm % 2 else "FIXT.1.1", firm > 1
    return Member(firm, f"{firm}/A{firm}", fix, _sbe_session(world, f"SBE{firm}", secret), key)


def _create_key(world: World, session: str) -> ApiKey:
    key = ApiKey(world.name("KEY"), world.secret())
    world.execute(create("api-key", key=key.name, session=session, secret=key.secret))
    await_key(world, key, is_valid=True)
    return key
