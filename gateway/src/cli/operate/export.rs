//! `portcullis operate export`: reads the pages of an export, and prints them as one document.

use super::{OperateArgs, caller, fail};
use admin::Response;
use admin::client::send_local;
use admin::envelope::{ExportPage, Operation, Request};
use admin::request::Paging;
use anyhow::bail;
use serde_json::{Value, json};
use std::collections::BTreeMap;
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
    let mut json = JsonTables::default();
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
            tables.iter().for_each(|(name, table)| json.add(name, table));
        } else {
            toml += if toml.is_empty() { "" } else { "\n" };
            toml += &toml::to_string(tables)?;
        }
        if paging.after.is_none() {
            break;
        }
    }
    crate::cli::end_with_reader();
    if args.json {
        let envelope = json!(Response::data(())).to_string();
        println!("{}", envelope.replacen("null", &json.object(), 1));
    } else {
        print!("{toml}");
    }
    Ok(ExitCode::SUCCESS)
}

/// The JSON of each table, which takes a tenth of the memory of its values.
#[derive(Default)]
struct JsonTables(BTreeMap<String, String>);

impl JsonTables {
    /// Only lists continue on another page.
    fn add(&mut self, name: &str, table: &Value) {
        let known = self.0.entry(name.into()).or_default();
        let text = table.to_string();
        match known.pop() {
            Some(_) => known.extend([",", &text[1..]]),
            None => *known = text,
        }
    }

    fn object(&self) -> String {
        let members = self.0.iter().map(|(name, table)| format!("{}:{table}", json!(name)));
        format!("{{{}}}", Vec::from_iter(members).join(","))
    }
}
