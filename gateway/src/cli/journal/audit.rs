//! Reads the audit notes of admin requests from the commands of a log, without an engine.
//!
//! It reads only notes, which contain no credential. Without an engine it cannot tell whether a
//! request succeeded, or repeated an earlier one.

use admin::audit::AuditEntry;
use admin::response::Change;
use admin::{Fields, Problem};
use engine::log::admin_request::{data_of, notes_in};
use engine::log::command::head;
use engine::state::admin::requests::Request;
use sbe_schemas::header::{Message, header, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::HashMap;

/// The requests whose commands are being read.
#[derive(Default)]
pub(super) struct Trail {
    /// By ticket.
    open: HashMap<u32, Open>,
}

struct Open {
    begin: j::AdminRequest,
    steps_left: u32,
    /// `AdminData` since the last commit.
    data: Vec<u8>,
}

/// An `AdminCommit` with its request and data.
pub(super) struct Commit(j::AdminRequest, Vec<u8>);

/// What one commit adds to the audit entry of its request.
#[derive(Serialize)]
pub(super) struct Notes {
    request_id: String,
    author: String,
    /// Only in the first commit.
    #[serde(skip_serializing_if = "String::is_empty")]
    command: String,
    #[serde(skip_serializing_if = "Fields::is_empty")]
    arguments: Fields,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    changes: Vec<Change>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    problems: Vec<Problem>,
    /// Why the notes cannot be read, such as a later version's format.
    #[serde(skip_serializing_if = "Option::is_none")]
    unreadable: Option<String>,
}

impl Trail {
    /// Takes the next command of the log. Returns it if it is a commit within a request.
    pub(super) fn follow(&mut self, command: &[u8]) -> Option<Commit> {
        let head = head(command).filter(|head| head.session.get() == 0)?;
        let ticket = head.admin_ticket();
        let template = header(command).ok()?.template_id;
        if let Ok(begin) = j::AdminRequest::read(command) {
            self.open.insert(ticket, Open { begin, steps_left: begin.steps.get(), data: vec![] });
            return None;
        }
        if template.get() == j::TermStarted::TEMPLATE_ID {
            self.open.clear();
        }
        let open = self.open.get_mut(&ticket)?;
        if let Some(data) = data_of(command) {
            open.data.extend(data);
            return None;
        }
        let commit = (template.get() == j::AdminCommit::TEMPLATE_ID)
            .then(|| Commit(open.begin, std::mem::take(&mut open.data)));
        if head.gateway.get() == open.begin.head.gateway.get() {
            open.steps_left = open.steps_left.saturating_sub(1);
        }
        if open.steps_left == 0 {
            self.open.remove(&ticket);
        }
        commit
    }
}

impl Commit {
    /// `None`: it has none.
    pub(super) fn notes(&self) -> Option<Notes> {
        let Self(begin, data) = self;
        let request = Request {
            seq: 0,
            time: 0,
            id: text(&begin.request_id).into(),
            author: text(&begin.author).into(),
            digest: 0,
            result: AdminResult::InProgress,
            affected: 0,
            notes: notes_in(data).map(Into::into).collect(),
            observed: Vec::new(),
        };
        request.notes.first()?;
        let (command, arguments, changes, problems, unreadable) = match AuditEntry::of(&request) {
            Ok(entry) => (entry.command, entry.arguments, entry.changes, entry.problems, None),
            Err(error) => (String::new(), Fields::new(), vec![], vec![], Some(error.to_string())),
        };
        let [request_id, author] =
            [&*request.id, &*request.author].map(|it| String::from_utf8_lossy(it).into_owned());
        Some(Notes { request_id, author, command, arguments, changes, problems, unreadable })
    }
}

impl Notes {
    /// One line for the command, and for each change and problem. Each names the author.
    pub(super) fn lines(&self) -> Vec<String> {
        let command = (!self.command.is_empty())
            .then(|| format!("sends {} {}", self.command, json!(self.arguments)));
        let problems = self.problems.iter().map(|it| format!("is rejected: {}", it.problem));
        let unreadable =
            self.unreadable.iter().map(|cause| format!("has unreadable notes: {cause}"));
        let all = command.into_iter().chain(self.changes.iter().map(change));
        // A request can contain any text.
        let line = |subject| format!("{} {subject}", self.author).replace(char::is_control, "?");
        all.chain(problems).chain(unreadable).map(line).collect()
    }
}

fn change(Change { key, before, after, effects }: &Change) -> String {
    let field = |(name, value): (&String, &Value)| match before.as_ref().map(|it| it.get(name)) {
        None | Some(None | Some(Value::Null)) => format!(" {name}={value}"),
        Some(Some(old)) => format!(" {name}={value} (was {old})"),
    };
    let effects = effects.iter().map(|effect| format!(", {effect}"));
    let verb = if before.is_some() { "changes" } else { "creates" };
    format!("{verb} {key}{}", String::from_iter(after.iter().map(field).chain(effects)))
}
