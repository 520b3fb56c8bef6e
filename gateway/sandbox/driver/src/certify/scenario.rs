//! Parses scenario files: one case for each file, one step for each line.
//!
//! docs/test-your-client.md describes the steps. Next: `runner.rs`.

use crate::controls::{Control, Direction};
use crate::values::Decimal;
use crate::wire::{Kind, OrderKind, Protocol};
use anyhow::{Context, anyhow, bail, ensure};
use clap::{Parser, ValueEnum};

/// A certification case.
#[derive(Debug)]
pub struct Scenario {
    pub(super) name: String,
    /// The comment in its first line, which says what a failure means.
    pub(super) meaning: Option<String>,
    pub(super) steps: Vec<Step>,
}

#[derive(Debug)]
pub(super) struct Step {
    /// From 1.
    pub(super) line: usize,
    pub(super) text: String,
    pub(super) action: Action,
}

/// Orders are named by labels. The client chooses its own ClOrdIDs.
#[derive(Debug)]
pub(super) enum Action {
    Logon,
    Logout,
    /// A logout that the venue confirms late.
    SlowLogout,
    Heartbeat,
    Restart,
    Silence,
    Random,
    Subscribe(String),
    Book(String),
    Resize(String),
    Order {
        label: String,
        terms: Terms,
    },
    Replace {
        label: String,
        quantity: Decimal,
        price: Decimal,
    },
    Cancel {
        label: String,
    },
    CancelIfOpen {
        label: String,
    },
    Position {
        symbol: String,
        /// Quantity and cash.
        expected: [Decimal; 2],
    },
    Report {
        label: String,
        expected: Quantities,
    },
    Expect {
        direction: Direction,
        kind: Kind,
        label: Option<String>,
    },
    /// Holds or releases the client's messages.
    Hold(bool),
    TestRequest,
    Control(Control),
}

/// What a client must report of an order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Quantities {
    /// `None`: it is not checked.
    pub(super) filled: Option<Decimal>,
    /// `None`: as at the venue.
    pub(super) open: Option<Decimal>,
}

#[derive(Clone, Debug)]
pub(super) struct Terms {
    pub(super) is_buy: bool,
    pub(super) quantity: Decimal,
    pub(super) symbol: String,
    pub(super) price: Option<Decimal>,
    /// `None`: a limit order, with the time in force that the client chooses.
    pub(super) kind: Option<OrderKind>,
}

#[derive(Parser)]
#[command(no_binary_name = true, disable_help_flag = true, disable_help_subcommand = true)]
struct ControlLine {
    #[command(subcommand)]
    control: Control,
}

impl Scenario {
    /// The steps of `text` that apply to this protocol.
    ///
    /// # Errors
    /// The line that is not valid, and why.
    pub fn parse(name: &str, text: &str, protocol: Protocol) -> anyhow::Result<Self> {
        let mut steps = Vec::new();
        let mut labels = Vec::new();
        let text = text.trim_start_matches('\u{feff}');
        let meaning =
            text.lines().next().and_then(|line| Some(line.strip_prefix('#')?.trim().into()));
        for (line, text) in (1..).zip(text.lines()) {
            let arguments: Vec<&str> =
                text.split_whitespace().take_while(|word| !word.starts_with('#')).collect();
            let arguments = match (&arguments[..], protocol) {
                (["fix:", rest @ ..], Protocol::Fix) | (["sbe:", rest @ ..], Protocol::Sbe) => rest,
                (["fix:" | "sbe:", ..] | [], _) => continue,
                (all, _) => all,
            };
            let action = action(arguments).and_then(|action| check_label(action, &mut labels));
            let action = action.with_context(|| format!("line {line}"))?;
            steps.push(Step { line, text: arguments.join(" "), action });
        }
        ensure!(!steps.is_empty(), "the scenario has no step for this protocol");
        Ok(Self { name: name.into(), meaning, steps })
    }

    /// Whether it waits for a heartbeat in real time.
    pub(super) fn awaits_heartbeat(&self) -> bool {
        self.steps.iter().any(|step| matches!(step.action, Action::Heartbeat | Action::Silence))
    }

    /// Whether a step expects such a message, which otherwise fails the case.
    pub(super) fn expects(&self, sent_to: Direction, message: Kind) -> bool {
        self.expected_count(sent_to, message) > 0
    }

    pub(super) fn expected_count(&self, sent_to: Direction, message: Kind) -> usize {
        let expecting = self.steps.iter().filter(|step| {
            matches!(step.action, Action::Expect { direction, kind, .. }
                if (direction, kind) == (sent_to, message))
        });
        expecting.count()
    }
}

pub(super) fn action(arguments: &[&str]) -> anyhow::Result<Action> {
    Ok(match *arguments {
        ["logon"] => Action::Logon,
        ["logout"] => Action::Logout,
        ["slow-logout"] => Action::SlowLogout,
        ["heartbeat"] => Action::Heartbeat,
        ["restart"] => Action::Restart,
        ["silence"] => Action::Silence,
        ["random"] => Action::Random,
        ["subscribe", symbol] => Action::Subscribe(symbol.into()),
        ["book", symbol] => Action::Book(symbol.into()),
        ["resize", symbol] => Action::Resize(symbol.into()),
        ["hold"] => Action::Hold(true),
        ["release"] => Action::Hold(false),
        ["test-request"] => Action::TestRequest,
        [side @ ("buy" | "sell"), label, quantity, symbol, ref rest @ ..]
            if matches!(rest.len(), 1 | 2) =>
        {
            let quantity = quantity.parse()?;
            let (price, kind) = price_and_kind(rest)?;
            let is_buy = side == "buy";
            let terms = Terms { is_buy, quantity, symbol: symbol.into(), price, kind };
            Action::Order { label: label.into(), terms }
        }
        ["replace", label, quantity, price] => Action::Replace {
            label: label.into(),
            quantity: quantity.parse()?,
            price: price.parse()?,
        },
        ["cancel", label] => Action::Cancel { label: label.into() },
        ["cancel-if-open", label] => Action::CancelIfOpen { label: label.into() },
        ["position", symbol, ref given @ ..] => Action::Position {
            symbol: symbol.into(),
            expected: values(given, ["quantity", "cash"])?,
        },
        ["report", label, ref given @ ..] => {
            let [filled, open] = ["filled", "open"].map(|name| value(given, name));
            let expected = Quantities { filled: filled?, open: open? };
            let count = expected.filled.iter().chain(&expected.open).count();
            ensure!(count == given.len(), "write filled=QUANTITY open=QUANTITY");
            Action::Report { label: label.into(), expected }
        }
        ["expect", sender @ ("venue" | "client"), kind, ref label @ ..] if label.len() <= 1 => {
            let direction =
                if sender == "venue" { Direction::ToClient } else { Direction::ToVenue };
            Action::Expect {
                direction,
                kind: message_kind(kind)?,
                label: label.first().map(|it| (*it).into()),
            }
        }
        [side @ ("buy" | "sell"), ..] => bail!("write `{side} LABEL QUANTITY SYMBOL PRICE`"),
        ["replace", ..] => bail!("write `replace LABEL QUANTITY PRICE`"),
        [name @ ("cancel" | "cancel-if-open"), ..] => bail!("write `{name} LABEL`"),
        ["position"] => bail!("write `position SYMBOL quantity=N cash=N`"),
        ["report", ..] => bail!("write `report LABEL filled=QUANTITY open=QUANTITY`"),
        ["expect", ..] => bail!("write `expect venue|client KIND [LABEL]`"),
        [name @ ("subscribe" | "book" | "resize"), ..] => bail!("write `{name} SYMBOL`"),
        [
            name @ ("logon" | "logout" | "slow-logout" | "heartbeat" | "hold" | "release"
            | "test-request" | "restart" | "silence" | "random"),
            ..,
        ] => {
            bail!("`{name}` takes no arguments")
        }
        [name @ ("reset" | "stop"), ..] => bail!("a scenario cannot use `{name}`"),
        _ => {
            let line = ControlLine::try_parse_from(arguments).map_err(|error| {
                let text = error.to_string();
                let cause = text.split("\n\n").next().unwrap_or_default();
                anyhow!("not a step or a control: {}", cause.trim_start_matches("error: "))
            })?;
            Action::Control(line.control)
        }
    })
}

/// Reads `PRICE`, `PRICE KIND`, `PRICE KIND=VALUE`, or a kind that has no price.
fn price_and_kind(words: &[&str]) -> anyhow::Result<(Option<Decimal>, Option<OrderKind>)> {
    let without_price = OrderKind::from_str(words[0], true).ok();
    if let ([_], Some(kind)) = (words, without_price.filter(|kind| kind.replaces_price())) {
        return Ok((None, Some(kind)));
    }
    let price = Some(words[0].parse()?);
    let Some(word) = words.get(1) else { return Ok((price, None)) };
    let (name, value) = word.split_once('=').map_or((*word, None), |(a, b)| (a, Some(b)));
    let kind = OrderKind::from_str(name, true).map_err(|_| {
        let names: Vec<_> = OrderKind::value_variants().iter().map(ToString::to_string).collect();
        anyhow!("`{name}` is not one of {}", names.join(", "))
    })?;
    ensure!(!kind.replaces_price(), "write `{kind}` instead of the price");
    match value {
        Some(value) if kind.has_value() => drop(value.parse::<Decimal>()?),
        Some(_) => bail!("`{kind}` takes no value"),
        None => ensure!(!kind.has_value(), "write `{kind}=VALUE`"),
    }
    Ok((price, Some(kind)))
}

/// Reads `FIRST=NUMBER` and `SECOND=NUMBER`, in any order.
pub(super) fn values(
    arguments: &[&str],
    [first, second]: [&str; 2],
) -> anyhow::Result<[Decimal; 2]> {
    let both = value(arguments, first)?.zip(value(arguments, second)?);
    both.map(Into::into).with_context(|| format!("write {first}=N {second}=N"))
}

fn value(arguments: &[&str], name: &str) -> anyhow::Result<Option<Decimal>> {
    let text = arguments.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    text.map(number).transpose()
}

/// A decimal, or a floating-point number as programs print it, such as `1E+1`.
fn number(text: &str) -> anyhow::Result<Decimal> {
    text.parse().or_else(|error| match text.parse::<f64>() {
        Ok(number) if number.abs() < 9e10 => Ok(Decimal((number * 1e8).round() as i64)),
        _ => Err(error),
    })
}

fn message_kind(name: &str) -> anyhow::Result<Kind> {
    Kind::from_str(name, true).map_err(|_| {
        let names: Vec<_> = Kind::value_variants().iter().map(Kind::to_string).collect();
        anyhow!("`{name}` is not one of {}", names.join(", "))
    })
}

/// A label is introduced by one order, before it is used.
fn check_label(action: Action, labels: &mut Vec<String>) -> anyhow::Result<Action> {
    match &action {
        Action::Order { label, .. } => {
            ensure!(!labels.contains(label), "an earlier order has the label {label}");
            labels.push(label.clone());
        }
        Action::Replace { label, .. }
        | Action::Cancel { label }
        | Action::CancelIfOpen { label }
        | Action::Report { label, .. }
        | Action::Expect { label: Some(label), .. }
        | Action::Control(
            Control::Fill { order: Some(label), .. }
            | Control::VenueCancel { order: Some(label), .. },
        ) => {
            ensure!(labels.contains(label), "no earlier `buy` or `sell` has the label {label}");
        }
        _ => {}
    }
    Ok(action)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_from_windows_has_the_same_steps() {
        let text = "\u{feff}# A case\r\n\r\nlogon # first\r\nsbe: garble\r\nfix:\tgap  2\r\n";
        let steps = Scenario::parse("case", text, Protocol::Fix).unwrap().steps;
        let steps: Vec<_> = steps.iter().map(|step| (step.line, &step.text[..])).collect();
        assert_eq!(steps, [(3, "logon"), (5, "gap 2")]);
    }

    #[test]
    fn a_mistake_has_its_line_and_its_cause() {
        for (step, cause) in [
            ("buy B 10 ACME", "write `buy LABEL QUANTITY SYMBOL PRICE`"),
            ("buy A 1 ACME 2", "an earlier order has the label A"),
            ("buy B 1,5 ACME 2", "`1,5` is not a decimal"),
            ("buy B 1 ACME 2 stop", "write `stop=VALUE`"),
            ("buy B 1 ACME 2 ioc=1", "`ioc` takes no value"),
            ("buy B 1 ACME 2 market", "write `market` instead of the price"),
            ("buy B 1 ACME 2 day", "`day` is not one of market,"),
            ("fill 1 --order B", "no earlier `buy` or `sell` has the label B"),
            ("report A filled=1 left=2", "write filled=QUANTITY open=QUANTITY"),
            ("expect venue filled A", "is not one of negotiate, logon"),
            ("dissconnect", "unrecognized subcommand 'dissconnect'"),
            ("reset", "cannot use `reset`"),
        ] {
            let text = format!("buy A 1 ACME 2\n{step}");
            let error = format!("{:#}", Scenario::parse("case", &text, Protocol::Sbe).unwrap_err());
            assert!(error.starts_with("line 2: ") && error.contains(cause), "{error}");
        }
    }
}
