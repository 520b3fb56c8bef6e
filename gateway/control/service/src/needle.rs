//! Decides whether the text of a search matches a row, an entity or an audit entry.
//!
//! Each word must occur in something that a list displays of the item, in any case.

use admin::audit::AuditEntry;
use admin::entity::status_of;
use admin::response::Table;
use admin::result_code::ResultCode;
use admin::{Fields, Kind};
use config::planning::store::{fields, firm_of};
use serde_json::{Value, json};

/// The fields of an entity that can contain a word. Others could reveal credentials.
const NAMES: [&str; 4] = ["display_name", "account", "session", "fee_plan"];
/// Those that can equal a word. A part of their few values would match most entities.
const CHOICES: [&str; 3] = ["role", "protocol", "status"];

/// Words that a list can display although the stored entity does not contain them.
const IMPLIED: [&str; 5] = ["active", "read", "and", "trade", "hmac"];

/// The words of a search, in lower case.
pub(crate) struct Needle(Vec<String>);

impl Needle {
    pub(crate) fn new(text: &str) -> Self {
        Self(text.split_whitespace().map(str::to_lowercase).collect())
    }

    /// Everything matches.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn is_in(&self, text: &str) -> bool {
        let text = text.to_lowercase();
        self.0.iter().all(|word| has(&text, word))
    }

    pub(crate) fn is_in_row(&self, row: &Fields) -> bool {
        if self.is_empty() {
            return true;
        }
        let mut text = String::new();
        for (column, cell) in row {
            match cell {
                Value::String(cell) => text += cell,
                Value::Number(number) => text += &number.to_string(),
                Value::Bool(true) => text += column,
                _ => continue,
            }
            text.push('\n');
        }
        if let (Some(firm), Some(Value::String(account))) = (row.get("firm"), row.get("account")) {
            text += &format!("{firm}/{account}");
        }
        let text = text.to_lowercase();
        // These are kept out of `text`, where a search for "connected" would find its opposite.
        let is_label = |word: &str| match word {
            "disconnected" => row.get("connected") == Some(&Value::Bool(false)),
            "member" => row.get("firm").is_some_and(Value::is_number),
            _ => false,
        };
        self.0.iter().all(|word| has(&text, word) || is_label(word))
    }

    /// The number of rows up to the last match of a full page. The next page begins there.
    pub(crate) fn end_of_page(&self, table: &Table, limit: usize) -> Option<usize> {
        let mut matches = (1..).zip(&table.rows).filter(|(_, row)| self.is_in_row(row));
        matches.nth(limit - 1).map(|(rows, _)| rows)
    }

    pub(crate) fn is_in_entity(&self, kind: Kind, id: &str, stored: &[u8]) -> bool {
        let mut text = id.to_lowercase();
        // Accounts and keys can be millions, so only candidates are parsed.
        let json = String::from_utf8_lossy(stored).to_lowercase();
        let may_have = |word: &String| {
            has(&text, word) || has(&json, word) || IMPLIED.contains(&word.as_str())
        };
        if kind != Kind::Session && !json.contains('\\') && !self.0.iter().all(may_have) {
            return false;
        }
        let mut fields = fields(stored);
        if kind.has_status() {
            fields.insert("status".into(), json!(status_of(&fields)));
        }
        let value = |name: &str| fields.get(name).and_then(Value::as_str);
        for name in NAMES.into_iter().filter_map(value) {
            text += &format!("\n{}", name.to_lowercase());
        }
        if kind == Kind::Session {
            let account = value("account").unwrap_or_default().to_lowercase();
            text += &format!("\n{}/{account}", firm_of(&fields));
        }
        let is_choice = |word: &str| CHOICES.into_iter().any(|name| value(name) == Some(word));
        let is_label = |word: &str| kind == Kind::ApiKey && describes_api_key(word, &fields);
        self.0.iter().all(|word| has(&text, word) || is_choice(word) || is_label(word))
    }

    pub(crate) fn is_in_entry(&self, entry: &AuditEntry) -> bool {
        let mut lines = vec![&entry.author[..], &entry.request_id, &entry.command];
        // What has become of a command that waited replaces the result of its time.
        let has_waited = entry.result == ResultCode::ApprovalPending.name();
        match entry.approval_state.as_deref() {
            Some("pending") => lines.extend([&entry.result, ResultCode::ApprovalPending.name()]),
            Some(state) if has_waited => lines.push(state),
            state => lines.extend(state.into_iter().chain([&entry.result[..]])),
        }
        lines.extend(entry.values.iter().filter_map(|value| value.account.as_deref()));
        let mut text = lines.join("\n");
        add_fields(&mut text, &entry.arguments);
        for change in &entry.changes {
            text += &format!("\n{}", change.key);
            add_fields(&mut text, &change.after);
        }
        for decided in &entry.decisions {
            text += &format!("\napproval {} {}", decided.approval, decided.state);
        }
        self.is_in(&text)
    }
}

/// Whether the word is one of the key's permissions or of its kind of signature.
fn describes_api_key(word: &str, key: &Fields) -> bool {
    let is_read_only = key.get("read_only") == Some(&Value::Bool(true));
    match word {
        "read" => true,
        "only" => is_read_only,
        "and" | "trade" => !is_read_only,
        "ed25519" => key.contains_key("ed25519_key"),
        "hmac" => !key.contains_key("ed25519_key"),
        _ => false,
    }
}

/// The pages show a number with thousands separators.
fn has(text: &str, word: &str) -> bool {
    let is_grouped = || word.starts_with(|c: char| c.is_ascii_digit()) && word.contains(',');
    text.contains(word) || is_grouped() && text.contains(&word.replace(',', ""))
}

/// Adds a line `name=value` for each field.
fn add_fields(text: &mut String, fields: &Fields) {
    for (name, value) in fields {
        match value {
            Value::String(value) => *text += &format!("\n{name}={value}"),
            Value::Object(inner) if name == "fields" => add_fields(text, inner),
            value => *text += &format!("\n{name}={value}"),
        }
    }
}
