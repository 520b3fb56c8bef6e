//! One shape: the conditions under which its command applies to a message with its pattern, and the
//! places of the message's values in that command. Made by `learn.rs`.

use super::variable::{ByVariable, Variable};
use crate::directory::Directory;
use crate::fix::inbound::attributes::instant;
use crate::fix::inbound::customer_number;
use crate::fix::inbound::reader::id_of;
use crate::fix::time::is_timestamp;
use crate::fix::window::{LANES, Span, Window};
use engine::log::command::FOR_CUSTOMER;
use sbe_schemas::header::{MessageHeader, fill_text};
use sbe_schemas::types::CommandHead;
use std::num::NonZeroU8;
use std::ops::Range;
use zerocopy::FromBytes;

/// Offset in the command; `None`: the value is checked, but not written.
pub(super) type Place = Option<NonZeroU8>;

#[derive(Debug, Default)]
pub(super) struct Shape {
    /// In [`super::Shapes::commands`].
    pub(super) command: Range<u16>,
    /// Another shape with the same pattern.
    pub(super) alternative: u8,
    /// One bit for each of [`Variable::DECIMALS`] that must be present and not 0. The others must
    /// be absent or 0, which often means that a field is unused.
    pub(super) nonzero: u8,
    /// Side (54) and TimeInForce (59).
    pub(super) digits: [Option<Digit>; 2],
    /// Set if the rest of the command depends on it.
    pub(super) symbol: Option<[u8; LANES]>,
    pub(super) account: Option<[u8; LANES]>,
    pub(super) places: ByVariable<Place>,
    pub(super) instrument_place: Place,
    /// The block length of an extension that ends with the account.
    pub(super) account_length_place: Place,
}

/// A value of one digit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Digit {
    /// It is `distance` bytes after the end of this value.
    pub(super) after: Variable,
    pub(super) distance: u16,
    /// One bit for each value that it may have, the lowest for 0.
    pub(super) accepted: u16,
    pub(super) place: Place,
}

/// What is known of the current message before its shape is.
#[derive(Debug, Default)]
pub(super) struct Values {
    pub(super) spans: ByVariable<Span>,
    /// As [`Variable::DECIMALS`]; valid if the message has the field.
    decimals: [i64; Variable::DECIMALS.len()],
    nonzero: u8,
}

impl Values {
    #[inline(always)]
    pub(super) fn read_decimals(&mut self, window: &Window) -> Option<()> {
        let mut nonzero = 0;
        for (bit, (variable, units)) in
            Variable::DECIMALS.into_iter().zip(&mut self.decimals).enumerate()
        {
            if let Some(span) = self.spans.get(variable) {
                *units = window.decimal(span)?;
                nonzero |= u8::from(*units != 0) << bit;
            }
        }
        self.nonzero = nonzero;
        Some(())
    }
}

impl Digit {
    /// Above 9: it is no digit.
    #[inline(always)]
    fn read(self, window: &Window, values: &Values) -> u8 {
        let at = usize::from(values.spans.of(self.after).end) + usize::from(self.distance);
        window.byte(at).wrapping_sub(b'0')
    }
}

impl Shape {
    /// Whether its conditions hold for a message with its pattern.
    #[inline(always)]
    pub(super) fn accepts(&self, window: &Window, values: &Values) -> bool {
        let has_digit = |digit: Option<Digit>| {
            digit.is_none_or(|digit| {
                let value = digit.read(window, values);
                value <= 9 && digit.accepted >> value & 1 == 1
            })
        };
        let has_name = |variable, name: &Option<_>| {
            name.is_none() || window.name(values.spans.of(variable)) == *name
        };
        let [side, time_in_force] = self.digits;
        self.nonzero == values.nonzero
            && has_name(Variable::Symbol, &self.symbol)
            && has_name(Variable::Account, &self.account)
            && has_digit(side)
            && has_digit(time_in_force)
    }

    pub(super) fn has_conditions_of(&self, other: &Self) -> bool {
        (self.nonzero, self.digits, self.symbol, self.account)
            == (other.nonzero, other.digits, other.symbol, other.account)
    }

    /// Prepares its command: a short ClOrdID overwrites only the start of its field.
    pub(super) fn clear_ids(&self, command: &mut [u8]) {
        for variable in [Variable::ClOrdId, Variable::OrigClOrdId] {
            put(command, self.places.of(variable), [0; 36]);
        }
    }

    /// Checks the remaining values, and writes all into a copy of its command.
    #[inline(always)]
    pub(super) fn write(
        &self,
        window: &Window,
        values: &Values,
        received: u64,
        directory: &Directory,
        out: &mut [u8],
    ) -> Option<()> {
        let (spans, places) = (&values.spans, &self.places);
        let (head, _) =
            CommandHead::mut_from_prefix(out.get_mut(size_of::<MessageHeader>()..)?).ok()?;
        head.received.set(received);
        head.msg_seq_num.set(window.uint(spans.of(Variable::MsgSeqNum)).filter(|n| *n != 0)?);
        if let Some(span) = spans.get(Variable::OnBehalfOfCompId) {
            head.reserved.set(sent_for(window.value(span), directory)?);
        }
        let (id, original) = (Variable::ClOrdId, Variable::OrigClOrdId);
        window.copy_id(spans.of(id), field(out, places.of(id))?)?;
        if let Some(span) = spans.get(original) {
            window.copy_id(span, field(out, places.of(original))?)?;
        }
        if let Some(span) = spans.get(Variable::OrderId) {
            let id = window.uint(span).or_else(|| window.text(span).map(id_of))?;
            put(out, places.of(Variable::OrderId), id.to_le_bytes());
        }
        if let Some(span) = spans.get(Variable::Account) {
            put(out, places.of(Variable::Account), window.name(span)?);
            put(out, self.account_length_place, (span.end - span.start).to_le_bytes());
        }
        if self.instrument_place.is_some() {
            let symbol = window.name(spans.of(Variable::Symbol))?;
            put(out, places.of(Variable::Symbol), symbol);
            put(out, self.instrument_place, directory.instrument_of(symbol).to_le_bytes());
        }
        for (variable, units) in Variable::DECIMALS.into_iter().zip(&values.decimals) {
            put(out, places.of(variable), units.to_le_bytes());
        }
        for digit in self.digits.iter().flatten() {
            put(out, digit.place, [digit.read(window, values)]);
        }
        if let Some(span) = spans.get(Variable::ExpireTime) {
            let time = Some(window.value(span)).filter(|time| is_timestamp(time))?;
            put(out, places.of(Variable::ExpireTime), instant(time).to_le_bytes());
        }
        if let Some(span) = spans.get(Variable::LastMsgSeqNumProcessed) {
            window.uint(span)?;
        }
        if let Some(span) = spans.get(Variable::Text) {
            window.text(span)?;
        }
        Some(())
    }
}

/// The customer or session that OnBehalfOfCompID (115) names, as the head of a command has it.
#[inline(never)]
fn sent_for(name: &[u8], directory: &Directory) -> Option<u32> {
    if let Some(number) = customer_number(name) {
        return Some(FOR_CUSTOMER + number);
    }
    let is_comp_id = !name.is_empty() && name.iter().all(u8::is_ascii_graphic);
    directory.session(&fill_text(name).filter(|_| is_comp_id)?)
}

#[inline(always)]
fn field<const N: usize>(command: &mut [u8], place: Place) -> Option<&mut [u8; N]> {
    let start = usize::from(place?.get());
    command.get_mut(start..start + N)?.first_chunk_mut()
}

#[inline(always)]
fn put<const N: usize>(command: &mut [u8], place: Place, value: [u8; N]) {
    if let Some(field) = field(command, place) {
        *field = value;
    }
}
