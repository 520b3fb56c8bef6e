//! `portcullis operate export`: reads the pages of an export, and prints them as one document.

use super::{OperateArgs, caller, fail};
use admin::Response;
use admin::client::send_local;
use admin::request::Paging;
use admin::request::{ExportPage, Operation, Request};
use anyhow::bail;
use serde::Serialize;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use std::collections::BTreeMap;
use std::io::Write;
use std::process::ExitCode;

/// Prints nothing unless it has all pages, because a part of an export looks like a whole one.
pub(super) fn run(args: &OperateArgs, arguments: &[&str]) -> anyhow::Result<ExitCode> {
    let has_balances = match arguments {
        [] | ["balances=true"] => true,
        ["balances=false"] => false,
        _ => bail!("write: export [balances=false]"),
    };
    let mut paging = Paging::default();
    let mut toml = String::new();
    let mut json = BTreeMap::new();
    loop {
        let operation = Operation::Export(ExportPage { paging: paging.clone(), has_balances });
        let mut response =
            send_local(&args.data, &Request::new(None, caller(), args.address(operation)));
        super::print::warnings(&response);
        let is_ok = response["ok"] == true;
        let (true, Some(Value::Object(tables))) = (is_ok, response.get_mut("data")) else {
            return Ok(fail(args, &response));
        };
        paging.after = tables.remove("next").and_then(|next| next.as_str().map(Into::into));
        if args.json {
            tables.iter().try_for_each(|(name, table)| add_page(&mut json, name, table))?;
        } else {
            toml += if toml.is_empty() { "" } else { "\n" };
            toml += &super::print::toml_text(tables)?;
        }
        if paging.after.is_none() {
            break;
        }
    }
    crate::cli::end_with_reader();
    let text = if args.json { json_response(&json)? } else { toml };
    if let Err(error) = std::io::stdout().write_all(text.as_bytes()) {
        eprintln!("portcullis: the export is incomplete: {error}");
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}

/// The line of a response with these tables.
fn json_response(tables: &BTreeMap<String, JsonTable>) -> serde_json::Result<String> {
    let outcome = serde_json::to_string(&Response::data(()))?;
    let mut fields: BTreeMap<&str, Box<RawValue>> = serde_json::from_str(&outcome)?;
    fields.insert("data", to_raw_value(tables)?);
    Ok(serde_json::to_string(&fields)? + "\n")
}

/// As JSON text, which takes a tenth of the memory of its values.
#[derive(Serialize)]
#[serde(untagged)]
enum JsonTable {
    Single(Box<RawValue>),
    /// It can continue on another page.
    List(Vec<Box<RawValue>>),
}

fn add_page(
    tables: &mut BTreeMap<String, JsonTable>,
    name: &str,
    page: &Value,
) -> anyhow::Result<()> {
    let Value::Array(rows) = page else {
        tables.insert(name.into(), JsonTable::Single(to_raw_value(page)?));
        return Ok(());
    };
    let JsonTable::List(known) = tables.entry(name.into()).or_insert(JsonTable::List(Vec::new()))
    else {
        bail!("the export's table {name} is a list on only some pages");
    };
    for row in rows {
        known.push(to_raw_value(row)?);
    }
    Ok(())
}
