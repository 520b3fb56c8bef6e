//! What the service promises about waiting, its JSON and its limits, on a manual clock.

use super::files::{ROTATED, password, password_hash, table};
use super::node::{Caller, Node, Setup};
use crate::cluster::host::{Answers, Offers, config};
use acceptors::operator_responses::OperatorResponse;
use engine::Partition;
use engine::log::simulated::{FakeLog, Faults};
use serde_json::{Value, json};
use service::Inbound;
use std::sync::Arc;

const MS: u64 = 1_000_000;
const TOKEN: &str = "0123456789abcdef0123456789abcdef";

struct Venue {
    node: Node,
    partition: Partition<FakeLog>,
    events: Answers,
    to_service: rtrb::Producer<OperatorResponse>,
    now: u64,
    requests: u64,
    /// The partition does not run, as without a quorum.
    is_stalled: bool,
}

impl Venue {
    fn start() -> Self {
        let config = config();
        let log = FakeLog::new(Vec::new(), Faults::default(), 1);
        let partition = Partition::new(config.engine_limits(1), log);
        let setup = Setup { config, cluster: None, reference: Arc::default(), planted: None };
        let ((node, to_service), events) = (Node::new(setup, 1), Answers::new());
        let now = 1_700_000_000_000 * MS;
        let mut venue =
            Self { node, partition, events, to_service, now, requests: 0, is_stalled: false };
        assert_eq!(venue.call("show instruments")["ok"], true);
        venue
    }

    fn send(&mut self, line: &str) -> u64 {
        self.requests += 1;
        self.node.submit(Caller::Operator(self.requests), Inbound::from_line(line));
        self.requests
    }

    fn wait(&mut self, request: u64) -> Value {
        for _ in 0..60_000 {
            let is_it = |(to, _): &(_, _)| matches!(to, Caller::Operator(n) if *n == request);
            if let Some(at) = self.node.replies.iter().position(is_it) {
                return self.node.replies.remove(at).1;
            }
            self.now += MS;
            if !self.is_stalled {
                self.partition.turn(self.now, &mut Offers::default(), &mut self.events);
                self.node.serve_partition(&mut self.partition, true, self.now).unwrap();
            }
            self.events.of_operator.drain(..).for_each(|it| self.to_service.push(it).unwrap());
            self.node.turn(self.now, self.partition.engine());
        }
        panic!("no reply in a minute");
    }

    fn call(&mut self, line: &str) -> Value {
        let request = self.send(line);
        self.wait(request)
    }

    fn catalog_version(&self) -> u64 {
        self.partition.engine().admin().catalog.version()
    }

    fn with_key(role: &str) -> Self {
        let mut venue = Self::start();
        let key = json!({"name": "k", "role": role, "token": TOKEN});
        let created = venue.call(&local(json!({"command": {"create": ["admin-key", key]}})));
        assert_eq!(created["ok"], true, "{created}");
        venue
    }

    fn audit(&mut self) -> Vec<Value> {
        let query =
            |after: &Value| local(json!({"query": {"audit": {"limit": 1000, "after": after}}}));
        let (mut items, mut after) = (Vec::new(), json!("0"));
        while !after.is_null() {
            let mut page = self.call(&query(&after))["data"].take();
            items.append(page["items"].as_array_mut().unwrap());
            after = page["next"].take();
        }
        items
    }
}

fn request(caller: Value, operation: Value) -> String {
    let (caller, operation) = (table(caller), table(operation));
    json!(admin::request::Request::new(None, caller, operation)).to_string()
}

fn local(operation: Value) -> String {
    request(json!({"local": "test"}), operation)
}

fn deposit(reference: &str) -> Value {
    let entry = json!({"reference": reference, "kind": "deposit", "asset": "USD", "amount": "1", "to": "1/A"});
    json!({"command": {"ledger": entry}})
}

fn by_key(operation: Value) -> String {
    request(json!({"token": TOKEN}), operation)
}

#[test]
fn a_kill_switch_and_a_ledger_entry_wait_for_no_plan_and_no_shadow_engine() {
    let mut venue = Venue::with_key("administrator");
    // The first deposit also makes the account a funded one, which needs a plan.
    assert_eq!(venue.call(&by_key(deposit("first")))["result"], "Done");
    venue.node.is_busy = true;
    let change = venue.send(&local(json!({"command": {"create": ["firm", {"number": 9}]}})));
    let since = venue.now;
    assert_eq!(venue.call("kill everyone")["result"], "Done");
    assert_eq!(venue.call(&by_key(deposit("r")))["result"], "Done");
    assert!(venue.now - since < 20 * MS);
    assert_eq!(venue.wait(change)["error"], "the venue is busy; try again");
}

fn venue_with_a_session() -> Venue {
    let mut venue = Venue::with_key("administrator");
    let hash = password_hash(&password(0));
    let session = json!({"comp_id": ROTATED, "firm": 1, "account": "A", "password_hash": hash});
    venue.call(&local(json!({"command": {"create": ["session", session]}})));
    assert!(venue.node.accepts(0));
    venue
}

fn set(kind: &str, id: &str, fields: Value) -> String {
    local(json!({"command": {"set": [{"kind": kind, "id": id}, fields]}}))
}

#[test]
fn a_revocation_has_the_same_effect_without_the_shadow_engine() {
    for status in ["suspended", "closed"] {
        let [usual, urgent] = [false, true].map(|is_busy| {
            let mut venue = venue_with_a_session();
            venue.node.is_busy = is_busy;
            venue.send(&local(json!({"command": {"create": ["firm", {"number": 9}]}})));
            let since = venue.now;
            let outcomes = [("session", ROTATED), ("admin-key", "k"), ("session", "NOBODY")].map(
                |(kind, id)| {
                    let response = venue.call(&set(kind, id, json!({"status": status})));
                    let entry = venue
                        .partition
                        .engine()
                        .admin()
                        .catalog
                        .get(format!("{kind}/{id}").as_bytes());
                    (
                        response["result"].clone(),
                        response["changes"].clone(),
                        entry.map(|it| it.value().to_vec()),
                    )
                },
            );
            assert!(venue.now - since < 1000 * MS);
            assert!(!venue.node.accepts(0));
            assert_eq!(venue.call(&by_key(deposit("r")))["ok"], false);
            let session = venue.partition.engine().sessions().last().unwrap();
            (outcomes, session.blocks.status())
        });
        assert_eq!(urgent, usual);
        assert_eq!(usual.0.map(|(result, ..)| result), ["Done", "Done", "NotFound"]);
    }
}

#[test]
fn a_change_that_a_revocation_overtakes_does_not_undo_it() {
    let mut venue = venue_with_a_session();
    venue.node.is_busy = true;
    let change = venue.send(&set("session", ROTATED, json!({"message_log": true})));
    for (kind, id) in [("session", ROTATED), ("admin-key", "k")] {
        assert_eq!(venue.call(&set(kind, id, json!({"status": "suspended"})))["ok"], true);
    }
    venue.node.is_busy = false;
    assert!(
        venue.wait(change)["error"].as_str().unwrap().contains("suspended or closed meanwhile")
    );
    assert!(!venue.node.accepts(0));
    for (kind, id) in [("session", ROTATED), ("admin-key", "k")] {
        assert_eq!(venue.call(&set(kind, id, json!({"status": "active"})))["ok"], true);
    }
    assert!(venue.node.accepts(0));
    assert_eq!(venue.call(&by_key(deposit("r")))["ok"], true);
}

#[test]
fn the_status_needs_neither_the_log_nor_the_shadow_engine() {
    let mut venue = Venue::start();
    (venue.is_stalled, venue.node.is_busy) = (true, true);
    let status = venue.call(&local(json!({"query": "status"})));
    assert_eq!((&status["data"]["leads"], &status["data"]["usage"]), (&json!(true), &Value::Null));
    assert_eq!(venue.call("kill everyone")["outcome"], "unknown");
}

#[test]
fn a_credential_is_withdrawn_before_its_change_is_logged() {
    let mut venue = Venue::start();
    let hash = |n| password_hash(&password(n));
    let session = json!({"comp_id": ROTATED, "firm": 1, "account": "A", "password_hash": hash(0)});
    let created = venue.call(&local(json!({"command": {"create": ["session", session]}})));
    assert!(venue.node.accepts(0), "{created}");
    let (key, version) = (json!({"kind": "session", "id": ROTATED}), venue.catalog_version());
    let change = venue.send(&local(json!({"command": {"set": [key, {"password_hash": hash(1)}]}})));
    while venue.node.accepts(0) {
        venue.call("timings"); // One step.
        assert_eq!(venue.catalog_version(), version, "the old password has outlived the change");
    }
    assert_eq!(venue.wait(change)["ok"], true);
    assert_eq!([0, 1].map(|n| venue.node.accepts(n)), [false, true]);
}

#[test]
fn the_venue_itself_ends_a_command_whose_time_is_over() {
    let mut venue = Venue::start();
    let asset = json!({"name": "EUR", "approval_above": "0"});
    venue.call(&local(json!({"command": {"create": ["asset", asset]}})));
    let settings = json!([{"kind": "venue", "id": ""}, {"approval_hours": 1}]);
    venue.call(&local(json!({"command": {"set": settings}})));
    let funds = json!({"amount": "1", "asset": "EUR", "account": "1/A"});
    let deposit = local(json!({"command": {"deposit": funds}}));
    for (minutes, result) in
        [(0, "ApprovalPending"), (59, "ApprovalPending"), (2, "ApprovalExpired")]
    {
        venue.now += minutes * 60_000 * MS;
        venue.call("unblock everyone"); // The log's time moves.
        (0..200).for_each(|_| drop(venue.call("timings")));
        assert_eq!(venue.call(&deposit)["result"], result);
    }
    let expiry = venue.audit().into_iter().find(|entry| entry["command"] == "expire").unwrap();
    assert_eq!([&expiry["author"], &expiry["decisions"][0]["state"]], ["venue@local", "expired"]);
}

#[test]
fn replies_have_the_released_json() {
    let mut venue = Venue::start();
    let rejected = |error: &str| json!({"ok": false, "outcome": "rejected", "result": "Invalid", "affected": 0, "error": error});
    let columns = ["name", "seq", "connected", "retainedBytes", "retainedBytesMax", "lost"];
    for (line, expected) in [
        ("consumers", json!({"ok": true, "columns": columns, "rows": [], "more": false})),
        (
            "consumers remove",
            json!({"ok": false, "error": "expected `consumers` or `consumers remove NAME`"}),
        ),
        ("cluster", rejected("this venue runs on one host: its configuration has no [cluster]")),
        ("show orders limit=0", rejected("limit must be 1 to 10000")),
    ] {
        assert_eq!(venue.call(line), expected, "{line}");
    }
    let status = venue.call("status");
    assert_eq!(
        (&status["rows"][0]["diskIsLow"], &status["consumers"]),
        (&json!(false), &json!([]))
    );
    assert_eq!(venue.call("add-instruments")["added"], json!([]));
    assert_eq!(venue.call(&by_key(json!({"words": "status"})))["result"], "Forbidden");
}

#[test]
fn a_viewer_adds_few_and_short_entries_to_the_audit_trail() {
    let mut venue = Venue::with_key("viewer");
    let forbidden = by_key(deposit(&"x".repeat(5000)));
    let responses: Vec<_> = (0..130).map(|_| venue.call(&forbidden)).collect();
    assert!(responses.iter().all(|response| response["result"] == "Forbidden"));
    assert!(responses[129]["warnings"][0].as_str().unwrap().contains("was not logged"));
    venue.now += 100_000 * MS;
    venue.call(&forbidden);
    let mut entries = venue.audit();
    entries.retain(|entry| entry["author"] == "key:k");
    assert_eq!(entries.len(), 102);
    let reference = entries[0]["arguments"]["reference"].as_str().unwrap();
    assert_eq!(reference, format!("{0}[4488 bytes omitted]{0}", "x".repeat(256)));
    let note = "29 earlier rejected requests of this key were not logged";
    assert_eq!(entries[101]["problems"][0]["problem"], note);
}

#[test]
fn a_key_over_its_budget_can_still_send_valid_commands() {
    let mut venue = Venue::with_key("administrator");
    let fields: admin::Fields = (0..900).map(|n| (format!("{n:>900}"), json!(1))).collect();
    let invalid = || by_key(json!({"command": {"set": [{"kind": "firm", "id": "1"}, fields]}}));
    let outcomes = [(); 3].map(|()| venue.call(&invalid())["outcome"].take());
    assert_eq!(outcomes, ["rejected", "rejected", "unavailable"]);
    assert_eq!(venue.call(&by_key(deposit("r")))["result"], "Done");
}

#[test]
fn a_page_of_the_audit_trail_is_bounded_in_bytes() {
    let mut venue = Venue::start();
    let fields: admin::Fields = (0..900).map(|n| (format!("{n:>900}"), json!(1))).collect();
    for _ in 0..5 {
        let set = json!({"command": {"set": [{"kind": "firm", "id": "1"}, fields]}});
        assert_eq!(venue.call(&local(set))["outcome"], "rejected");
    }
    // Each has nearly 1 MiB of errors.
    let page = venue.call(&local(json!({"query": {"audit": {}}})))["data"].take();
    let sets = page["items"].as_array().unwrap().iter().filter(|it| it["command"] == "set");
    assert_eq!((sets.count(), page["next"].is_string()), (4, true));
}
