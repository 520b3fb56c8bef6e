//! Reads the files and secrets that a command line names. The venue never opens them.

use admin::client::REQUEST_BYTES_MAX;
use admin::command::Command;
use admin::entity::REDACTED;
use admin::request::Operation;
use admin::request_size::check_size;
use admin::words::json_of;
use admin::{Fields, Kind};
use anyhow::{Context, anyhow};
use app::keys::key_at;
use app::redaction::{TomlError, shown_place};
use config::is_place;
use config::partitions::remove_host_tables;
use serde_json::Value;
use service::credentials::entities_mut;
use std::path::Path;
use sys::bounded_read::{TABLES_BYTES_MAX, read_at_most};

/// What a request has besides its tables.
const ENVELOPE_BYTES_MAX: usize = 512;

/// Keys of a host's file that are not reference data, although their tables are.
const HOST_KEYS: [(Kind, &str); 3] =
    [(Kind::Venue, "comp_id"), (Kind::Venue, "partition"), (Kind::Limits, "event_slots")];

/// What a command line requests.
pub(super) enum Input {
    Operation(Operation),
    /// The text of a file for `apply` that exceeds one request.
    LargeFile(String),
}

pub(super) fn read(arguments: &[&str]) -> anyhow::Result<Input> {
    if let ["apply", file] = arguments {
        return tables(Path::new(file)).with_context(|| (*file).to_owned());
    }
    let mut operation = admin::words::parse_operation(arguments)?;
    if let Operation::Command(Command::Create(_, fields) | Command::Set(_, fields)) = &mut operation
    {
        read_secrets(fields)?;
    }
    Ok(Input::Operation(operation))
}

fn tables(file: &Path) -> anyhow::Result<Input> {
    let text = String::from_utf8(read_at_most(file, TABLES_BYTES_MAX)?)
        .ok()
        .filter(|text| !text.contains('\0'));
    let text = text.context("the file is not UTF-8; save it with that encoding")?;
    // Comments and spaces can make a file much longer than its request.
    let tables = (text.len() <= 2 * REQUEST_BYTES_MAX).then(|| parse_tables(&text)).transpose()?;
    let fits = |tables: &Fields| {
        let json = serde_json::to_vec(tables).expect("keys are strings");
        json.len() + ENVELOPE_BYTES_MAX <= REQUEST_BYTES_MAX && check_size(&json).is_ok()
    };
    Ok(match tables.filter(fits) {
        Some(tables) => Input::Operation(Operation::Command(Command::Apply(tables))),
        None => Input::LargeFile(text),
    })
}

pub(super) fn parse_tables(text: &str) -> anyhow::Result<Fields> {
    let mut table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
        anyhow!("{}", TomlError::new(text, error.span(), error.message()))
    })?;
    let mut skipped = remove_host_tables(&mut table).map_err(|problem| anyhow!("{problem}"))?;
    let mut tables: Fields =
        table.into_iter().map(|(name, value)| (name, json_of(value))).collect();
    for (kind, name) in HOST_KEYS {
        skipped.extend(
            entities_mut(&mut tables, kind).filter_map(|fields| fields.remove(name).map(|_| name)),
        );
    }
    if !skipped.is_empty() {
        eprintln!(
            "portcullis: host settings apply only at a restart, and are skipped: {}",
            skipped.join(", ")
        );
    }
    for kind in [Kind::Session, Kind::ApiKey, Kind::AdminKey] {
        entities_mut(&mut tables, kind).try_for_each(read_secrets)?;
    }
    Ok(tables)
}

pub(super) fn read_secrets(fields: &mut Fields) -> anyhow::Result<()> {
    for name in ["password", "password_hash", "hmac_key", "secret", "token"] {
        let Some(Value::String(place)) = fields.get_mut(name) else { continue };
        if place == REDACTED || name == "password_hash" && !is_place(place) {
            continue;
        }
        let secret = key_at(place, 1).ok_or_else(|| match is_place(place) {
            true => anyhow!("{name}: there is nothing at {}", shown_place(place)),
            false => {
                anyhow!(
                    "{name}: give the location of the secret: env:NAME, file:PATH or text:VALUE"
                )
            }
        })?;
        let secret = String::from_utf8(secret)
            .ok()
            .with_context(|| format!("{name}: commands take only secrets that are text"))?;
        *place = secret.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']).into();
    }
    Ok(())
}
