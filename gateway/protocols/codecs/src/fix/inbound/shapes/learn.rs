//! Makes a shape of a message that the general decoder has accepted, and of its command.
//!
//! A value may vary only if the general decoder copies it, and decides nothing else by it. These
//! are the exceptions, in which a shape holds for one value only:
//!
//! | value | with | because of |
//! | --- | --- | --- |
//! | Symbol | SecurityID, Currency, NoTradingSessions | their checks against the instrument |
//! | Symbol | Price 0 and OrdType J or P | instruments of which 0 is a price |
//! | Account | a customer account among the Parties | the check that they agree |
//! | Account | a replace in which something follows it | the length of `ReplaceTerms` |
//! | Side | TriggerPriceType, or a value other than buy and sell | triggers, short sales |
//! | TimeInForce | OrdType 5 or B | orders on close |
//! | a decimal | the value 0 | fields that clients send without using them |

use super::pattern::{NONE, Token};
use super::shape::{Digit, Shape};
use super::values::Place;
use super::variable::{ByVariable, Variable};
use crate::command_slot::Slot;
use crate::fix::SOH;
use crate::fix::decimal::parse;
use crate::fix::dictionary::{self, Kind};
use crate::fix::inbound::TAG_TRIGGER_PRICE_TYPE;
use crate::fix::syntax::split_tag;
use crate::fix::tables::tag;
use crate::fix::window::END;
use engine::log::command::{extension_offset, extensions, head};
use sbe_schemas::header::{fill_text, header};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandFlags, TimeInForceCode};

const ACCOUNT_BYTES: usize = 16;
/// Every shape reads these without a test.
const REQUIRED: u32 = Variable::MsgSeqNum.bit()
    | Variable::SendingTime.bit()
    | Variable::TransactTime.bit()
    | Variable::ClOrdId.bit();
/// Buy and sell, as [`Digit::accepted`].
const SIDES: u32 = 1 << 1 | 1 << 2;
/// The tags whose value is a [`Digit`].
const DIGITS: [u16; 2] = [tag::SIDE, tag::TIME_IN_FORCE];

/// A field as it was sent.
struct Field<'a> {
    tag: u16,
    /// The tag and its `=`.
    label: &'a [u8],
    value: &'a [u8],
    variable: Option<Variable>,
}

/// The fields of a body without data fields. What is no field has tag 0.
fn fields(body: &[u8], acts_for_others: bool) -> impl Iterator<Item = Field<'_>> {
    let msg_type = body.get(3).copied().unwrap_or(0);
    body.strip_suffix(&[SOH]).unwrap_or(body).split(|byte| *byte == SOH).map(move |field| {
        let (tag, label_bytes) = split_tag(field).map_or((0, 0), |(tag, digits)| (tag, digits + 1));
        let (label, value) = field.split_at_checked(label_bytes).unwrap_or_default();
        Field { tag, label, value, variable: Variable::of(msg_type, tag, acts_for_others) }
    })
}

/// The pattern of a body that has a [`shape`].
pub(super) fn tokens(body: &[u8], acts_for_others: bool) -> impl Iterator<Item = Token> {
    fields(body, acts_for_others).flat_map(|field| {
        let digit = DIGITS.contains(&field.tag).then_some(Token::Digit);
        let varying = field.variable.map(Token::Value).or(digit);
        let constant = if varying.is_none() { field.value } else { &[] };
        let bytes = field.label.iter().chain(constant).copied().map(Token::Byte);
        bytes.chain(varying).chain([Token::Byte(SOH)])
    })
}

/// Whether the command may serve for other messages: nothing rejects it, and it is no possible
/// duplicate, whose SendingTime is compared with OrigSendingTime.
pub(super) fn is_reusable(command: &Slot) -> bool {
    let has_objection = |details: j::OrderDetails| details.objection.tag.get() != 0;
    command.is_fine()
        && head(command.bytes()).is_some_and(|head| !head.flags.has(CommandFlags::POSS_DUP))
        && !extensions(command.bytes()).any(has_objection)
}

/// `None`: such a message always needs the general decoder.
pub(super) fn shape(body: &[u8], acts_for_others: bool, command: &[u8]) -> Option<Shape> {
    let msg_type = *body.get(3).filter(|msg_type| b"DFG".contains(msg_type))?;
    let mut sent =
        Sent::read(body, acts_for_others).filter(|sent| sent.present & REQUIRED == REQUIRED)?;
    let mut ends_with_account = false;
    if msg_type == b'G' && sent.values.of(Variable::Account).is_some() {
        let head = head(command)?;
        let terms = header(command.get(extension_offset(head)..)?).ok()?;
        // An extension is stored without its trailing zeros.
        ends_with_account = usize::from(terms.block_length.get()) <= ACCOUNT_BYTES;
        sent.is_account_fixed |= ends_with_account
            && (extensions::<j::OrderDetails>(command).next().is_some()
                || head.flags.has(CommandFlags::ON_BEHALF_OF));
    }
    let [side, time_in_force] = sent.digits;
    let side = widen(side?, if sent.is_side_fixed { 0 } else { SIDES });
    let is_on_close = matches!(sent.ord_type, b"5" | b"B");
    let known = (0..=7).filter(|code| TimeInForceCode(*code).known().is_some() && !is_on_close);
    let known = known.fold(0, |all, code| all | 1 << code);
    let mut shape = Shape {
        msg_type,
        command_start: 0,
        command_bytes: command.len() as u16,
        alternative: NONE,
        written: sent.present,
        nonzero: 0,
        side,
        time_in_force: time_in_force
            .map_or(Digit { is_written: false, ..side }, |digit| widen(digit, known)),
        restricted: 0,
        fixed: [[0; _]; _],
        ends_with_account,
    };
    sent.restrict_decimals(&mut shape)?;
    sent.restrict_names(&mut shape)?;
    Some(shape)
}

/// Lets a digit have all of the `interchangeable` values, if it has one of them.
fn widen(digit: Digit, interchangeable: u32) -> Digit {
    if digit.accepted & interchangeable == 0 {
        digit
    } else {
        Digit { accepted: interchangeable, is_written: true, ..digit }
    }
}

/// What a message has, as far as it matters for its shape.
#[derive(Default)]
struct Sent<'a> {
    values: ByVariable<Option<&'a [u8]>>,
    present: u32,
    /// Each accepts only its own value.
    digits: [Option<Digit>; 2],
    ord_type: &'a [u8],
    is_symbol_fixed: bool,
    is_account_fixed: bool,
    is_side_fixed: bool,
}

impl<'a> Sent<'a> {
    fn read(body: &'a [u8], acts_for_others: bool) -> Option<Self> {
        if body.contains(&END) {
            return None;
        }
        let (mut sent, mut at) = (Self::default(), 0);
        // A digit is found from the end of the pattern, unless a value follows it.
        let pattern_bytes = body.len() as u32 + 1;
        for Field { tag, label, value, variable } in fields(body, acts_for_others) {
            // A data field may contain SOH, and what looks like fields.
            let kind = dictionary::field(tag).map(|field| field.kind);
            if tag == 0 || matches!(kind, Some(Kind::Length | Kind::Data)) {
                return None;
            }
            at += label.len() as u32;
            if let Some(index) = DIGITS.iter().position(|digit| *digit == tag) {
                let &[digit @ b'0'..=b'9'] = value else { return None };
                let place = Place { before: Variable::End, distance: pattern_bytes - at };
                *sent.digits.get_mut(index)? =
                    Some(Digit { place, accepted: 1 << (digit - b'0'), is_written: false });
            }
            if let Some(variable) = variable {
                // FIX 5.0 has two tags for some values, and then they must agree.
                if sent.values.of(variable).is_some() {
                    return None;
                }
                sent.values.set(variable, Some(value));
                sent.present |= variable.bit();
                for Digit { place, .. } in sent.digits.iter_mut().flatten() {
                    if place.before == Variable::End {
                        let distance = place.distance - (pattern_bytes - at);
                        *place = Place { before: variable, distance };
                    }
                }
            }
            at += value.len() as u32 + 1;
            match (tag, value) {
                (tag::ORD_TYPE, _) => sent.ord_type = value,
                (tag::SECURITY_ID | tag::CURRENCY | tag::NO_TRADING_SESSIONS, _) => {
                    sent.is_symbol_fixed = true;
                }
                (tag::PARTY_ROLE, b"24") => sent.is_account_fixed = true,
                (TAG_TRIGGER_PRICE_TYPE, _) => sent.is_side_fixed = true,
                _ => {}
            }
        }
        Some(sent)
    }

    /// A decimal that is absent or 0 leaves the command as it is.
    fn restrict_decimals(&mut self, shape: &mut Shape) -> Option<()> {
        for variable in Variable::DECIMALS {
            let units = self.values.of(variable).map(parse).transpose().ok()?;
            if units.is_some_and(|units| units != 0) {
                shape.nonzero |= variable.bit();
            } else {
                shape.written &= !variable.bit();
            }
            self.is_symbol_fixed |= (variable, units) == (Variable::Price, Some(0))
                && matches!(self.ord_type, b"J" | b"P");
        }
        Some(())
    }

    fn restrict_names(&self, shape: &mut Shape) -> Option<()> {
        let names =
            [(Variable::Symbol, self.is_symbol_fixed), (Variable::Account, self.is_account_fixed)];
        for ((variable, is_fixed), fixed) in names.into_iter().zip(&mut shape.fixed) {
            if let Some(name) = self.values.of(variable).filter(|_| is_fixed) {
                *fixed = fill_text(name)?;
                shape.restricted |= variable.bit();
                shape.written &= !variable.bit();
            }
        }
        Some(())
    }
}
