"""Rotates and revokes passwords, keys and tokens. `checks/credentials.py` keeps trying the old ones."""

from actions.registry import action
from actions.trading import while_trading
from clients import rest
from clients.commands import Command, change, create, ledger, mass_action
from clients.rest import ApiKey
from clients.session import Session
from deployment import write_keys
from expect import same
from model import Credential
from scripts.rig.failure import require
from scripts.rig.process import Process
from scripts.rig.waiting import wait_for
from world import World


def await_key(world: World, key: ApiKey, *, is_valid: bool) -> None:
    """Web instances learn of API keys through the log."""
    subject = f"both web instances to {'accept' if is_valid else 'reject'} {key.name}"
    wait_for(subject, lambda: all(rest.accepts(web.http, key) == is_valid for web in world.rig.webs))


@action()
def rotate_session_secrets(world: World) -> None:
    """The first rotation always overrides the configuration file."""
    is_overridden = any(credential.name == "FIX1" for credential in world.model.revoked)
    member = world.member() if is_overridden else world.members[0]
    for session in (member.fix, member.sbe):
        secret = world.secret()
        world.execute(change("session", session.name, **{session.secret_field: secret}))
        _adopt_secret(world, session, secret)


@action("cli", only_in=1)
def reload_secrets(world: World) -> None:
    session, secret = world.sessions["RELOADED"], world.secret()
    session.synchronize()
    world.rig.key_file.write_text(secret)
    world.execute(Command("reload-secrets", ["reload-secrets"]))
    world.execute_on_each_host("reload-secrets")
    _adopt_secret(world, session, secret)


@action()
def rotate_api_key(world: World) -> None:
    member = world.member()
    old, rotated = member.key, ApiKey(member.key.name, world.secret())
    world.execute(change("api-key", old.name, secret=rotated.secret))
    await_key(world, rotated, is_valid=True)
    await_key(world, old, is_valid=False)
    member.key = ApiKey(world.name("KEY"), world.secret())
    world.execute(create("api-key", key=member.key.name, session=member.fix.name, secret=member.key.secret))
    for status in ("suspended", "active", "closed"):
        world.execute(change("api-key", old.name, status=status))
        await_key(world, rotated, is_valid=status == "active")
    world.model.revoked += [Credential("api-key", key.name, key.secret) for key in (old, rotated)]


@action()
def rotate_admin_key(world: World) -> None:
    name, old, token = world.name("staff"), world.secret(), world.secret()
    role, proxy = world.random.choice(["viewer", "market-operations", "treasury"]), world.rig.proxy.http
    world.execute(create("admin-key", name=name, role=role, token=old))
    for needed, command in [
        ("treasury", ledger("deposit", 1, "USD", world.name("ref-"), {"to": world.member().account})),
        ("market-operations", mass_action("cancel", "everyone", "")),
        ("administrator", change("admin-key", name, role="administrator")),
    ]:
        code, _ = world.admin.call(proxy, old, f"{command.route}?dry_run=true", command.body)
        same(f"the status of {command.label} as {role}", code, 200 if role == needed else 403)
    world.execute(change("admin-key", name, token=token))
    same("the status with a replaced token", world.admin.call(proxy, old, "GET fees")[0], 401)
    for status, code in (("suspended", 401), ("active", 200), ("closed", 401)):
        world.execute(change("admin-key", name, status=status))
        same(f"the status with a key that is {status}", world.admin.call(proxy, token, "GET fees")[0], code)
    world.model.revoked += [Credential("admin-key", name, secret) for secret in (old, token)]


@action("http", is_fault=True)
def rotate_read_key(world: World) -> None:
    """The manual's three steps. No host restarts, and afterwards the old key is refused."""
    rig = world.rig
    old, new = rig.consumer_key.read_text(), world.secret()
    _set_read_keys(world, old, new)
    switch_consumers(world, new)
    _set_read_keys(world, new)
    standby = Process(rig.directory, world.name("standby"))
    standby.command = [rig.program, "follow", "--from", f"127.0.0.1:{rig.leader().stream}", "--data", standby.name]
    standby.start("--key", f"text:{old}")
    try:
        standby.await_log("another key")
    finally:
        standby.stop()


def switch_consumers(world: World, key: str) -> None:
    """Restarts the log consumers with this key, one at a time."""
    write_keys(world.rig.consumer_key, key)

    def restart() -> None:
        for consumer in world.rig.consumers:
            consumer.stop(gracefully=True)
            world.rig.heal()

    while_trading(world, restart)


def _set_read_keys(world: World, *keys: str) -> None:
    def reload() -> None:
        for host in world.rig.all_hosts:
            host.mark_log()
        write_keys(world.rig.read_keys, *keys)
        for host in world.rig.all_hosts:
            host.await_log(f"read-only keys in use: {len(keys)}")

    while_trading(world, reload)


def _adopt_secret(world: World, session: Session, secret: str) -> None:
    session.await_disconnect()
    require(not session.accepts(session.secret), f"{session.name} logged on with its previous secret")
    world.model.revoked.append(Credential("session", session.name, session.secret))
    session.secret = secret
    session.synchronize()
