//! The operator's round through approvals, a hold, a reversal and a rename, each step of which has
//! only one right result, whatever happens to the hosts.

use super::files::{CUSTOMERS, table};
use admin::command::Command;
use admin::request::{Operation, Request};
use admin::result_code::ResultCode;
use admin::words::parse_operation;
use admin::{Caller, Response};
use engine::Engine;
use engine::state::admin::references::open_holds;
use sbe_schemas::types::AdminResult::{self, Done, InDebt};
use serde_json::json;

const WAITS: ResultCode = ResultCode::ApprovalPending;
const DONE: ResultCode = ResultCode::Logged(Done);

/// Author, the number in its request id, line and result. A number that returns is a retry. `#` is
/// the round, `@` the account, `$` the asset and `?` the last approval.
const ROUND: [(&str, u8, &str, ResultCode); 15] = [
    ("maker", 0, "ledger deposit 200 $ to=@ reference=card#", WAITS),
    ("maker", 1, "approve ?", ResultCode::Logged(AdminResult::Forbidden)),
    ("checker", 2, "approve ?", DONE),
    ("maker", 0, "ledger deposit 200 $ to=@ reference=card#", DONE),
    ("maker", 3, "ledger hold 100 $ from=@ reference=hold#", DONE),
    ("maker", 4, "reverse deposit 200 $ to=@ reference=card#", WAITS),
    ("checker", 5, "approve ?", DONE),
    ("maker", 6, "ledger withdrawal 1 $ from=@ reference=more#", ResultCode::Logged(InDebt)),
    ("maker", 7, "ledger withdrawal 100 $ from=@ hold=hold# reference=paid#", DONE),
    ("maker", 8, "set asset $ approval_above=500", DONE),
    ("checker", 9, "reject ?", DONE),
    ("maker", 10, "ledger deposit 101 $ to=@ reference=large#", WAITS),
    ("checker", 11, "reject ?", DONE),
    ("maker", 12, "ledger deposit 100 $ to=@ reference=debt#", DONE),
    ("maker", 13, "set asset $ name=$+", DONE),
];
const DECISIONS_IN_ROUND: usize = 4;

#[derive(Default)]
pub(super) struct Lifecycle {
    /// The steps that have their result. The first creates the asset and the account.
    steps: usize,
    approval: u64,
}

impl Lifecycle {
    pub(super) fn rounds(&self) -> usize {
        self.steps.saturating_sub(1) / ROUND.len()
    }

    pub(super) fn is_within_round(&self) -> bool {
        !self.steps.saturating_sub(1).is_multiple_of(ROUND.len())
    }

    pub(super) fn request(&self) -> Request {
        let (round, account) = (self.rounds(), format!("{CUSTOMERS}/LIFE"));
        let Some((author, number, line, _)) = self.step() else {
            let tables = json!({
                "asset": {"name": "LIFE0", "approval_above": "100", "approval_daily": "1000000"},
                "account": {"firm": CUSTOMERS, "name": "LIFE"},
            });
            let import = Operation::Command(Command::Import(table(tables)));
            return Request::new(Some("life".into()), Caller::Local("maker".into()), import);
        };
        let line = (line.replace("$+", &format!("LIFE{}", round + 1)))
            .replace('$', &format!("LIFE{round}"))
            .replace('#', &round.to_string())
            .replace('@', &account)
            .replace('?', &self.approval.to_string());
        let operation = parse_operation(&Vec::from_iter(line.split(' '))).unwrap();
        let id = format!("life-{round}-{number}");
        Request::new(Some(id), Caller::Local(author.into()), operation)
    }

    pub(super) fn on_response(&mut self, response: &Response) -> Result<(), String> {
        let (line, expected) =
            self.step().map_or(("import", DONE), |(.., line, code)| (line, code));
        if response.code() != Some(expected) {
            return Err(format!("`{line}` is not {}: {}", expected.name(), json!(response)));
        }
        let approval = response.data.as_ref().and_then(|data| data["approvals"][0].as_u64());
        (self.steps, self.approval) = (self.steps + 1, approval.unwrap_or(self.approval));
        Ok(())
    }

    /// Between two rounds, nothing of them is left but their history.
    pub(super) fn check(&self, engine: &Engine) -> Result<(), String> {
        let (admin, money) = (engine.admin(), engine.risk().money());
        let asset = money.find_named(format!("LIFE{}", self.rounds()).as_bytes());
        let found = (
            asset.map(|asset| money.deposited(asset)),
            admin.pending_approvals().len() + open_holds(admin, None, 0).count(),
            admin.decided_approvals().len(),
        );
        let expected = ((self.steps > 0).then_some(0), 0, DECISIONS_IN_ROUND * self.rounds());
        let error = || format!("funds, open items and decisions are {found:?}, not {expected:?}");
        (found == expected).then_some(()).ok_or_else(error)
    }

    fn step(&self) -> Option<(&'static str, u8, &'static str, ResultCode)> {
        Some(ROUND[self.steps.checked_sub(1)? % ROUND.len()])
    }
}
