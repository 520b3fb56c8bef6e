"""Sends earlier requests again. They must change nothing, and return their first result or what became of it."""

from actions.registry import action
from clients.commands import Command, change
from expect import same
from scripts.rig.failure import require
from scripts.rig.venue import Json
from world import World, is_applied_everywhere

# Their content is whatever the hosts' files say at the time.
FROM_FILES = {"reload-secrets", "add-instruments"}
# The log has only the result. For these, the first response names the cause, and a retry has the general explanation.
GENERAL_ERRORS = {
    "UnknownTrade": "the trade does not exist, is too old, or was busted before",
    "NotActive": "the instrument, asset, account or firm is suspended, closed or expired, the asset's deposits "
    "or withdrawals are stopped, or the market is halted",
    "InsufficientBalance": "the available balance, the hold or the collected fees do not cover the amount",
    "InDebt": "the account has a negative available balance, and nothing leaves it until that is paid",
    "OutOfRange": "a value is out of range",
}


def retry(world: World, request_id: str) -> Json:
    command, first = world.commands[request_id], world.model.requests[request_id].response
    again = world.admin.send(command, request_id)
    require(again.get("repeated"), f"{request_id} was executed again: {again}")
    first, again = (_without_partition_hint(command, it) for it in (first, again))
    first = _with_later_events(world, request_id, _without_plan_warnings(command, first), again)
    if not (is_applied_everywhere(first) and is_applied_everywhere(again)):  # These report the state of the moment.
        first, again = (_without(it, "partitions", "warnings") for it in (first, again))
    if len(first.get("partitions", [])) > 1 and again["affected"] < first["affected"]:
        first = first | {"affected": again["affected"]}  # A new leader counts only its own partition.
    if first["result"] in GENERAL_ERRORS and again.get("error") == GENERAL_ERRORS[first["result"]]:
        first = first | {"error": again["error"]}
    same(f"the response to a retry of {request_id}", again, first | {"repeated": True})
    return again


def retry_some(world: World, count: int) -> None:
    request_ids = [request_id for request_id, command in world.commands.items() if command.label not in FROM_FILES]
    for request_id in world.random.sample(request_ids, count):
        retry(world, request_id)


@action(only_in=1)
def retry_requests(world: World) -> None:
    retry_some(world, 5)
    request_id = world.random.choice([name for name, it in world.model.requests.items() if 1 in it.partitions])
    response = world.admin.send(change("firm", "1", status="closed"), request_id)
    same("the result of another command under a used id", response["result"], "RequestIdReused")
    stored = world.admin.query(f"get request {request_id}", f"requests/{request_id}")
    expected = world.model.requests[request_id].response["result"]
    if expected == "ApprovalPending":  # It has been decided since, and `retry` checks how.
        expected = retry(world, request_id)["result"]
    same(f"the stored result of {request_id}", stored["result"], expected)


def _without(response: Json, *fields: str) -> Json:
    return {key: value for key, value in response.items() if key not in fields}


def _without_partition_hint(command: Command, response: Json) -> Json:
    """A successful entry that was sent to a further partition must end with this warning."""
    if not (response["ok"] and command.label.startswith("ledger ") and command.partition > 1):
        return response
    if any(word == "fee-payout" or word.startswith("hold=") for word in command.words):
        return response  # Fees and holds belong to their partition.
    *others, hint = response.get("warnings", [""])
    require(f"booked in partition {command.partition}" in hint, f"{command.words} must warn: {response}")
    return _without(response, "warnings") | ({"warnings": others} if others else {})


def _without_plan_warnings(command: Command, first: Json) -> Json:
    """Those of a halt or recovery, a waiting part and another partition's dry run are not stored in the log."""
    if command.label in ("resume", "reopen") or "approvals" in first.get("data", {}):
        return _without(first, "warnings")
    stored = [warning for warning in first.get("warnings", []) if not warning.startswith("in partition ")]
    return _without(first, "warnings") | ({"warnings": stored} if stored else {})


def _with_later_events(world: World, first_id: str, first: Json, again: Json) -> Json:
    """A retry reports the reversal of its entry, and the decision about its approval (docs/approvals.md)."""
    command = world.commands[first_id]
    partition = world.model.requests[first_id].partitions[0]

    def naming(fact: str, texts: list[str]) -> list[str]:
        require(len(texts) == 1 and fact in texts[0], f"the retry of {command.words} must name {fact}: {again}")
        return texts

    approvals = first["data"]["approvals"] if first["result"] == "ApprovalPending" else []
    for request_id, later in world.commands.items():
        request = world.model.requests[request_id]
        if request.response["result"] != "Done" or request.partitions[0] != partition:
            continue
        is_decision = (later.body or {}).get("approval") in approvals
        if first["ok"] and later.reversal and later.reversal == command.booking:
            reference = later.reversal["reference"]
            query = Command("get", ["get", "ledger", reference], f"GET ledger/{reference}", partition=partition)
            sequence = world.admin.send(query)["data"]["reversal_sequence"]
            return first | {"warnings": naming(str(sequence), again.get("warnings", []))}
        if is_decision and later.label == "approve":
            fields = {"ok", "outcome", "result", "sequence", "partitions"} & request.response.keys()
            done = {field: request.response[field] for field in fields}
            warnings = naming(request.author_prefix, again.get("warnings", []))
            return _without(first, "error") | done | {"warnings": warnings}
        if is_decision and later.label == "reject":
            (error,) = naming(request.author_prefix, [again.get("error", "")])
            return first | {"result": "ApprovalRejected", "error": error}
    return first
