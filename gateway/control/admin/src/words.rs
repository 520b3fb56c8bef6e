//! Parses the words of `portcullis operate` into commands and queries. Reads no file.

use crate::command::{CancelOrder, Command, Decision, Reopen, Resume, Uncross};
use crate::entity::{Fields, Key, Kind};
use crate::partitions::PartitionTransfer;
use crate::request::Operation;
use crate::request::{
    Action, Bust, Disconnect, Funds, LedgerEntry, MassAction, Paging, Query, Scope, SetPhase,
    SetPosition, SetReferencePrice, SetSequence,
};
use anyhow::{Context, anyhow, bail, ensure};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// Whether a line is a read, or a command for one host.
pub(crate) fn is_unlogged(line: &str) -> bool {
    matches!(
        line.split_whitespace().next(),
        Some("show" | "status" | "timings" | "cluster" | "consumers" | "log-level")
    )
}

/// Parses a command line. What the venue parses itself is returned as [`Operation::Words`].
///
/// # Errors
/// The word that is not valid, and the valid ones.
pub fn parse_operation(arguments: &[&str]) -> anyhow::Result<Operation> {
    if let Some(query) = query(arguments)? {
        return Ok(Operation::Query(query));
    }
    Ok(Operation::Command(match arguments {
        ["create", rest @ ..] => {
            let (key, rest) = key(rest)?;
            let names = key.kind.id_fields();
            let id = names
                .iter()
                .zip(key.id.splitn(names.len(), '/'))
                .map(|(name, part)| format!("{name}={part}"));
            let all: Vec<String> = id.chain(rest.iter().map(|word| (*word).into())).collect();
            Command::Create(key.kind, fields(key.kind, &all)?)
        }
        ["set", rest @ ..] => {
            let (key, rest) = key(rest)?;
            ensure!(
                !rest.is_empty(),
                "add FIELD=VALUE; `fields {}` lists the fields",
                key.kind.name()
            );
            let fields = fields(key.kind, rest)?;
            Command::Set(key, fields)
        }
        ["activate", rest @ ..] => set_status(rest, "active")?,
        ["suspend", rest @ ..] => set_status(rest, "suspended")?,
        ["close", rest @ ..] => set_status(rest, "closed")?,
        ["archive", rest @ ..] => {
            let key = only_key(rest)?;
            ensure!(key.kind == Kind::Instrument, "only an instrument can be archived");
            Command::Set(key, Fields::from_iter([("archived".into(), true.into())]))
        }
        ["ledger", rest @ ..] if !names_partition(rest) => Command::Ledger(ledger("ledger", rest)?),
        ["position", rest @ ..] => Command::Position(position(rest)?),
        ["disconnect", session] => Command::Disconnect(Disconnect { session: (*session).into() }),
        ["sequence", session, rest @ ..] => {
            let [next_in, next_out] =
                options(rest, ["next_in", "next_out"])?.map(|word| word.map(number).transpose());
            Command::Sequence(SetSequence {
                session: (*session).into(),
                next_in: next_in?,
                next_out: next_out?,
            })
        }
        _ => return Ok(Operation::Words(arguments.join(" "))),
    }))
}

fn query(arguments: &[&str]) -> anyhow::Result<Option<Query>> {
    Ok(Some(match arguments {
        ["get", "ledger", reference] => Query::Ledger((*reference).into()),
        ["get", "request", id] => Query::Request((*id).into()),
        ["get", rest @ ..] => Query::Get(only_key(rest)?),
        ["list", name, rest @ ..] => Query::List(kind(name)?, paging(rest)?),
        ["audit", rest @ ..] => Query::Audit(paging(rest)?),
        ["export"] => Query::Export,
        ["drift"] => Query::Drift,
        _ => return Ok(None),
    }))
}

/// Parses the commands that [`parse_operation`] leaves to the venue. They need no secret.
///
/// # Errors
/// See [`parse_operation`].
pub fn parse_market_command(line: &str) -> anyhow::Result<Command> {
    let arguments: Vec<&str> = line.split_whitespace().collect();
    let decision = |id| number(id).map(|approval| Decision { approval });
    Ok(match arguments[..] {
        ["cancel", "order", ref rest @ ..] => match rest.join(" ").parse() {
            Ok(order_id) => Command::CancelOrder(CancelOrder { order_id }),
            Err(_) => bail!("write: cancel order ORDERID; `show orders` lists them"),
        },
        ["uncross", symbol, price] => {
            Command::Uncross(Uncross { instrument: symbol.into(), price: price.into() })
        }
        ["uncross", ..] => bail!("write: uncross SYMBOL PRICE; `show instruments` has the price"),
        ["reopen"] => Command::Reopen(Reopen {}),
        ["reopen", ..] => bail!("write: reopen; `resume SYMBOL` lifts the halt of an instrument"),
        ["resume", symbol] => Command::Resume(Resume { instrument: symbol.into() }),
        ["resume", ..] => bail!("write: resume SYMBOL|*"),
        ["reverse", ref rest @ ..] => Command::Reverse(ledger("reverse", rest)?),
        ["ledger", ref rest @ ..] if names_partition(rest) => Command::Transfer(transfer(rest)?),
        ["approve", id] => Command::Approve(decision(id)?),
        ["reject", id] => Command::Reject(decision(id)?),
        [verb @ ("approve" | "reject"), ..] => {
            bail!("write: {verb} ID; `show approvals` lists them")
        }
        ["phase", symbol, phase] => {
            Command::Phase(SetPhase { instrument: symbol.into(), phase: choice(phase, "phase")? })
        }
        ["reference", symbol, price] => {
            Command::Reference(SetReferencePrice { instrument: symbol.into(), price: price.into() })
        }
        ["bust", trade] => Command::Bust(Bust { trade_id: number(trade)? }),
        [verb @ ("deposit" | "withdraw"), amount, asset, account] => {
            let funds =
                Funds { amount: amount.into(), asset: asset.into(), account: account.into() };
            if verb == "deposit" { Command::Deposit(funds) } else { Command::Withdraw(funds) }
        }
        [verb @ ("cancel" | "block" | "kill" | "unblock"), ref rest @ ..] => {
            Command::MassAction(mass_action(choice(verb, "command")?, rest)?)
        }
        _ => bail!("\"{line}\" is not a command; `portcullis operate --help` lists them"),
    })
}

fn mass_action(action: Action, arguments: &[&str]) -> anyhow::Result<MassAction> {
    let (scope, target, mut filter) = match arguments {
        ["everyone", filter @ ..] => (Scope::Everyone, None, filter),
        [scope @ ("session" | "user" | "firm" | "account"), target, filter @ ..] => {
            (choice(scope, "scope")?, Some((*target).into()), filter)
        }
        _ => bail!(
            "the target is missing: session COMPID, user NUMBER, firm NUMBER, account FIRM/NAME \
             or everyone"
        ),
    };
    let mut mass = MassAction { action, scope, target, instrument: None, side: None };
    loop {
        filter = match filter {
            [] => return Ok(mass),
            ["of", symbol, rest @ ..] => {
                mass.instrument = Some((*symbol).into());
                rest
            }
            [side @ ("buy" | "sell"), rest @ ..] => {
                mass.side = Some(choice(side, "side")?);
                rest
            }
            [other, ..] => bail!("{other} is not a filter; use of SYMBOL, buy or sell"),
        };
    }
}

fn ledger(verb: &str, arguments: &[&str]) -> anyhow::Result<LedgerEntry> {
    let usage = format!(
        "write: {verb} KIND AMOUNT ASSET reference=TEXT [from=FIRM/NAME] [to=FIRM/NAME] [hold=TEXT]"
    );
    let [kind, amount, asset, rest @ ..] = arguments else { bail!(usage) };
    let [reference, from, to, hold] =
        options(rest, ["reference", "from", "to", "hold"])?.map(|word| word.map(str::to_owned));
    let kind = choice(kind, "kind of ledger entry")?;
    let reference = reference.context(usage)?;
    Ok(LedgerEntry {
        reference,
        kind,
        asset: (*asset).into(),
        amount: (*amount).into(),
        from,
        to,
        hold,
    })
}

fn names_partition(arguments: &[&str]) -> bool {
    let mut names = arguments.iter().filter_map(|word| Some(word.split_once('=')?.0));
    names.any(|name| name.ends_with("partition"))
}

fn transfer(arguments: &[&str]) -> anyhow::Result<PartitionTransfer> {
    let usage = "write: ledger transfer AMOUNT ASSET reference=TEXT from=FIRM/NAME [to=FIRM/NAME] \
                 [from_partition=NUMBER] to_partition=NUMBER. For other entries, use `operate --partition`";
    let ["transfer", amount, asset, rest @ ..] = arguments else { bail!(usage) };
    let [reference, from, to, from_partition, to_partition] =
        options(rest, ["reference", "from", "to", "from_partition", "to_partition"])?;
    Ok(PartitionTransfer {
        reference: reference.context(usage)?.into(),
        asset: (*asset).into(),
        amount: (*amount).into(),
        from: from.context(usage)?.into(),
        to: to.map(Into::into),
        from_partition: from_partition.map(number).transpose()?,
        to_partition: number(to_partition.context(usage)?)?,
    })
}

fn position(arguments: &[&str]) -> anyhow::Result<SetPosition> {
    let (symbol, account, quantity) = match *arguments {
        ["settle", symbol] => (symbol, None, None),
        ["settle", symbol, account] => (symbol, Some(account), None),
        ["adjust", symbol, account, quantity] => (symbol, Some(account), Some(quantity)),
        _ => bail!(
            "write: position settle SYMBOL|* [FIRM/NAME], or position adjust SYMBOL FIRM/NAME QUANTITY"
        ),
    };
    let adjust_by = quantity.map(|quantity| quantity.trim_start_matches('+').into());
    Ok(SetPosition { instrument: symbol.into(), account: account.map(Into::into), adjust_by })
}

fn set_status(arguments: &[&str], status: &str) -> anyhow::Result<Command> {
    let key = only_key(arguments)?;
    ensure!(key.kind.has_status(), "{} has no status; change it with `set`", key.kind.name());
    Ok(Command::Set(key, Fields::from_iter([("status".into(), status.into())])))
}

/// A text as one argument of a shell's command.
pub fn shell_word(text: &str) -> String {
    shlex::Quoter::new().allow_nul(true).quote(text).expect("NUL is allowed").into()
}

/// The kind with this name.
///
/// # Errors
/// There is none.
pub fn kind(name: &str) -> anyhow::Result<Kind> {
    let all = || Kind::ALL.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", ");
    Kind::named(name).with_context(|| format!("{name:?} is not a kind; use one of {}", all()))
}

/// `KIND ID`, and the words after them.
fn key<'a, 'w>(arguments: &'a [&'w str]) -> anyhow::Result<(Key, &'a [&'w str])> {
    let kind = kind(arguments.first().unwrap_or(&""))?;
    let names = kind.id_fields();
    let is_field = |word: &str| {
        word.split_once('=').is_some_and(|(name, _)| kind.properties().contains_key(name))
    };
    match &arguments[1..] {
        rest if kind.is_singleton() => Ok((Key::new(kind, ""), rest)),
        [id, rest @ ..] if id.split('/').count() >= names.len() && !is_field(id) => {
            Ok((Key::new(kind, id), rest))
        }
        _ => bail!("the id is missing; write `{} {}`", kind.name(), names.join("/").to_uppercase()),
    }
}

fn only_key(arguments: &[&str]) -> anyhow::Result<Key> {
    let (key, rest) = key(arguments)?;
    ensure!(rest.is_empty(), "the command ends after `{key}`; send one for each entity");
    Ok(key)
}

/// `FIELD=VALUE` words. An empty value restores the default.
pub(crate) fn fields(kind: Kind, arguments: &[impl AsRef<str>]) -> anyhow::Result<Fields> {
    let properties = kind.properties();
    let mut fields = Fields::new();
    for word in arguments {
        let (name, text) = word
            .as_ref()
            .split_once('=')
            .context("write each field as FIELD=VALUE, and quote values with spaces")?;
        let name = name.replace('-', "_");
        let schema = properties.get(&name).with_context(|| {
            format!("{0} has no field {name}; `fields {0}` lists them", kind.name())
        })?;
        let value = value(schema, text)
            .with_context(|| format!("{name}: {text} is not a TOML {}", type_of(schema)))?;
        ensure!(fields.insert(name.clone(), value).is_none(), "{name} is given twice");
    }
    Ok(fields)
}

/// The JSON type of a field, by its schema. Enumerations are strings.
pub fn type_of(schema: &Value) -> &str {
    schema["type"].as_str().or(schema["type"][0].as_str()).unwrap_or("string")
}

pub(crate) fn value(schema: &Value, text: &str) -> Option<Value> {
    match type_of(schema) {
        _ if text.is_empty() => Some(Value::Null),
        "string" => Some(text.into()),
        "array" if !text.starts_with(['[', '{']) => Some(text.split(',').map(str::trim).collect()),
        _ => serde_json::from_str(text).ok().or_else(|| text.parse().ok().map(json_of)),
    }
}

/// A TOML value as JSON. Dates and times become strings.
pub fn json_of(value: toml::Value) -> Value {
    match value {
        toml::Value::Datetime(time) => time.to_string().into(),
        toml::Value::Array(items) => items.into_iter().map(json_of).collect(),
        toml::Value::Table(table) => {
            table.into_iter().map(|(name, value)| (name, json_of(value))).collect()
        }
        other => json!(other),
    }
}

/// The values of `NAME=VALUE` words, in the order of `names`.
fn options<'w, const N: usize>(
    arguments: &[&'w str],
    names: [&str; N],
) -> anyhow::Result<[Option<&'w str>; N]> {
    let mut values = [None; N];
    for word in arguments {
        let find = |(name, value): (&str, _)| {
            Some((names.iter().position(|known| *known == name.replace('-', "_"))?, value))
        };
        let (at, value) = word
            .split_once('=')
            .and_then(find)
            .with_context(|| format!("{word} is not valid here; use {}=", names.join("=, ")))?;
        ensure!(values[at].replace(value).is_none(), "{} is given twice", names[at]);
    }
    Ok(values)
}

/// Parses `after=` and `limit=`.
///
/// # Errors
/// Another word.
pub fn paging(arguments: &[&str]) -> anyhow::Result<Paging> {
    let [after, limit] = options(arguments, ["after", "limit"])?;
    Ok(Paging { after: after.map(str::to_owned), limit: limit.map(number).transpose()? })
}

fn choice<T: DeserializeOwned>(word: &str, subject: &str) -> anyhow::Result<T> {
    serde_json::from_value(word.into()).map_err(|error| {
        let error = error.to_string().replace('`', "");
        anyhow!(
            "{word} is not a {subject}; use {}",
            error.rsplit("expected ").next().unwrap_or_default()
        )
    })
}

fn number<T: std::str::FromStr>(word: &str) -> anyhow::Result<T> {
    word.parse().ok().with_context(|| format!("{word} is not a number"))
}
