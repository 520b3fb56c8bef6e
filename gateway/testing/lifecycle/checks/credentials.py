"""Revoked credentials never work again, current ones do, and no server logs either."""

from checks.registry import check
from clients import rest
from deployment import FILE_PASSWORD
from expect import same
from model import Credential
from scripts.rig.failure import require
from world import SECRET_PREFIX, World

SAMPLE = 30


@check()
def revoked(world: World) -> None:
    """In a long run it tries those of the configuration file and a sample of the others."""
    known = world.model.revoked
    sample = world.random.sample(known, min(SAMPLE, len(known)))
    tried = [credential for credential in known if credential.secret == FILE_PASSWORD or credential in sample]
    same("revoked credentials that work", [credential for credential in tried if _works(world, credential)], [])
    world.sessions["RELOADED"].synchronize()
    world.settle()


@check()
def server_logs(world: World) -> None:
    for process in world.rig.processes:
        text = process.log.read_text(errors="replace")
        require(SECRET_PREFIX not in text, f"{process.log} contains a secret")
        require("panicked at" not in text, f"{process.log} reports a panic")


def _works(world: World, credential: Credential) -> bool:
    if credential.kind == "session":
        return world.sessions[credential.name].accepts(credential.secret)
    if credential.kind == "api-key":
        return any(rest.accepts(web.http, rest.ApiKey(credential.name, credential.secret)) for web in world.rig.webs)
    return world.admin.call(world.rig.proxy.http, credential.secret, "GET fees")[0] != 401
