"""The venue's list of problems, which every procedure and every repaired fault must leave empty."""

from checks.registry import check
from expect import no_problems
from world import World


@check(may_lag=True)
def none_remain(world: World) -> None:
    no_problems(world.rig.operate(world.rig.leader(1), "status"))
