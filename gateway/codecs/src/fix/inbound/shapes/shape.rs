//! One shape: the conditions under which its command applies to a message with its pattern, and the
//! writing of the message's values into that command. Made by `learn.rs`.

use super::variable::{ByVariable, Variable};
use crate::directory::Directory;
use crate::fix::inbound::attributes::instant;
use crate::fix::inbound::customer_number;
use crate::fix::inbound::reader::id_of;
use crate::fix::time::is_timestamp;
use crate::fix::window::{LANES, Span, Unprintable, Window};
use engine::log::command::{FOR_CUSTOMER, GRANULE_BYTES};
use sbe_schemas::header::{MessageHeader, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Decimal8, Decimal8Null, SideCode, TimeInForceCode};
use std::ops::Range;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// A replace, up to the account in its first extension, `ReplaceTerms`.
#[derive(FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct Replace {
    order: j::ReplaceOrder,
    terms: MessageHeader,
    account: [u8; LANES],
}

// If the account ends the command, its length does not change that of the slot.
const _: () = {
    let longest = size_of::<MessageHeader>() + size_of::<Replace>();
    assert!((longest - LANES + 1).div_ceil(GRANULE_BYTES) == longest.div_ceil(GRANULE_BYTES));
    assert!(std::mem::offset_of!(j::ReplaceTerms, account) == 0);
};

/// The variables that few messages have.
const RARE: u32 = Variable::StopPx.bit()
    | Variable::MaxFloor.bit()
    | Variable::MinQty.bit()
    | Variable::CashOrderQty.bit()
    | Variable::ExpireTime.bit()
    | Variable::OnBehalfOfCompId.bit()
    | Variable::LastMsgSeqNumProcessed.bit()
    | Variable::Text.bit();

#[derive(Debug)]
pub(super) struct Shape {
    pub(super) msg_type: u8,
    /// In [`super::Shapes::commands`].
    pub(super) command: Range<u16>,
    /// Another shape with the same pattern.
    pub(super) alternative: u8,
    /// The variables of its pattern.
    pub(super) present: u32,
    /// Those that are written into the command, which has the others already. A decimal is here
    /// unless it must be 0; a Symbol or Account, unless it must be the one in `fixed`.
    pub(super) written: u32,
    /// The decimals among those.
    pub(super) nonzero: u32,
    pub(super) side: Digit,
    /// Without TimeInForce (59): the side again, never written.
    pub(super) time_in_force: Digit,
    /// Symbol and Account, if they are present and not written.
    pub(super) fixed: [[u8; LANES]; 2],
    /// The account ends an extension, whose block length is therefore its length.
    pub(super) ends_with_account: bool,
}

/// A value of one digit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Digit {
    /// It is `distance` bytes after the end of this value.
    pub(super) after: Variable,
    pub(super) distance: u16,
    /// One bit for each value that it may have, the lowest for 0.
    pub(super) accepted: u32,
    pub(super) is_written: bool,
}

/// What is known of the current message before its shape is. Entries for variables that its pattern
/// lacks are left from earlier messages.
#[derive(Debug, Default)]
pub(super) struct Values {
    pub(super) spans: ByVariable<Span>,
    decimals: ByVariable<i64>,
    nonzero: u32,
    side: u8,
    time_in_force: u8,
}

impl Values {
    /// Reads the decimals and digits. `like` is any shape with the message's pattern.
    #[inline(always)]
    pub(super) fn read(&mut self, window: &Window, like: &Shape) -> Option<()> {
        self.side = self.digit(window, &like.side)?;
        self.time_in_force = self.digit(window, &like.time_in_force)?;
        self.nonzero = 0;
        self.read_decimal(window, like, Variable::OrderQty)?;
        self.read_decimal(window, like, Variable::Price)?;
        if like.present & RARE != 0 {
            self.read_rare_decimals(window, like)?;
        }
        Some(())
    }

    #[inline(always)]
    fn digit(&self, window: &Window, digit: &Digit) -> Option<u8> {
        let Span { start, len } = self.spans.of(digit.after);
        let value = window.byte((start + len + u32::from(digit.distance)) as usize) ^ b'0';
        if value > 9 {
            return None;
        }
        Some(value)
    }

    #[inline(always)]
    fn read_decimal(&mut self, window: &Window, like: &Shape, variable: Variable) -> Option<()> {
        if like.has(variable) {
            let units = window.decimal(self.spans.of(variable))?;
            self.decimals.set(variable, units);
            if units != 0 {
                self.nonzero |= variable.bit();
            }
        }
        Some(())
    }

    #[inline(never)]
    fn read_rare_decimals(&mut self, window: &Window, like: &Shape) -> Option<()> {
        let mut rare = Variable::DECIMALS.into_iter().filter(|decimal| RARE & decimal.bit() != 0);
        rare.try_for_each(|decimal| self.read_decimal(window, like, decimal))
    }
}

impl Shape {
    #[inline(always)]
    pub(super) fn has(&self, variable: Variable) -> bool {
        self.present & variable.bit() != 0
    }

    #[inline(always)]
    fn writes(&self, variable: Variable) -> bool {
        self.written & variable.bit() != 0
    }

    /// Whether its conditions hold for a message with its pattern.
    #[inline(always)]
    pub(super) fn accepts(&self, window: &Window, values: &Values) -> bool {
        const NAMES: u32 = Variable::Symbol.bit() | Variable::Account.bit();
        self.nonzero == values.nonzero
            && self.side.accepted >> values.side & 1 == 1
            && self.time_in_force.accepted >> values.time_in_force & 1 == 1
            && (self.present & !self.written & NAMES == 0 || self.has_fixed_names(window, values))
    }

    #[inline(never)]
    fn has_fixed_names(&self, window: &Window, values: &Values) -> bool {
        let mut unprintable = Unprintable::default();
        let mut names = [Variable::Symbol, Variable::Account].into_iter().zip(&self.fixed);
        names.all(|(name, fixed)| {
            !self.has(name)
                || self.writes(name)
                || window.name(values.spans.of(name), &mut unprintable) == Some(*fixed)
        }) && unprintable.is_empty()
    }

    pub(super) fn has_conditions_of(&self, other: &Self) -> bool {
        (self.written, self.side, self.time_in_force, self.fixed)
            == (other.written, other.side, other.time_in_force, other.fixed)
    }

    /// Prepares its command: a short ClOrdID overwrites only the start of its field.
    pub(super) fn clear_ids(&self, command: &mut [u8]) -> Option<()> {
        match self.msg_type {
            b'D' => message::<j::NewOrder>(command)?.cl_ord_id = [0; _],
            b'F' => {
                let cancel = message::<j::CancelOrder>(command)?;
                (cancel.cl_ord_id, cancel.orig_cl_ord_id) = ([0; _], [0; _]);
            }
            _ => {
                let replace = message::<j::ReplaceOrder>(command)?;
                (replace.cl_ord_id, replace.orig_cl_ord_id) = ([0; _], [0; _]);
            }
        }
        Some(())
    }
}

/// Checks the remaining values of a message, and writes all into a copy of its shape's command.
pub(super) struct Writer<'a> {
    pub(super) shape: &'a Shape,
    pub(super) window: &'a Window,
    pub(super) values: &'a Values,
    pub(super) directory: &'a Directory,
    pub(super) unprintable: Unprintable,
}

impl Writer<'_> {
    #[inline(always)]
    pub(super) fn write(mut self, received: u64, out: &mut [u8]) -> Option<()> {
        let (shape, window, values) = (self.shape, self.window, self.values);
        if shape.present & RARE != 0 {
            write_rare(shape, window, values, self.directory, out)?;
        }
        let head = message::<CommandHead>(out)?;
        let number = window.uint(values.spans.of(Variable::MsgSeqNum))?;
        if number == 0 {
            return None;
        }
        (head.received, head.msg_seq_num) = (received.into(), number.into());
        match shape.msg_type {
            b'D' => self.new_order(message(out)?),
            b'F' => self.cancel(message(out)?),
            _ => self.replace(message(out)?),
        }?;
        self.unprintable.is_empty().then_some(())
    }

    #[inline(always)]
    fn new_order(&mut self, order: &mut j::NewOrder) -> Option<()> {
        self.id(Variable::ClOrdId, &mut order.cl_ord_id)?;
        if self.shape.writes(Variable::Account) {
            order.account = self.name(Variable::Account)?;
        }
        self.terms(&mut order.order_qty, &mut order.price, &mut order.time_in_force);
        self.side(&mut order.side);
        if self.shape.writes(Variable::Symbol) {
            order.symbol = self.name(Variable::Symbol)?;
            order.instrument = self.directory.instrument_of(order.symbol).into();
        }
        Some(())
    }

    #[inline(always)]
    fn cancel(&mut self, cancel: &mut j::CancelOrder) -> Option<()> {
        self.id(Variable::ClOrdId, &mut cancel.cl_ord_id)?;
        if self.shape.has(Variable::OrigClOrdId) {
            self.id(Variable::OrigClOrdId, &mut cancel.orig_cl_ord_id)?;
        }
        if self.shape.has(Variable::OrderId) {
            cancel.order_id = self.order_id()?.into();
        }
        if self.shape.has(Variable::Account) {
            self.name(Variable::Account)?;
        }
        self.side(&mut cancel.side);
        if self.shape.writes(Variable::Symbol) {
            cancel.instrument = self.directory.instrument_of(self.name(Variable::Symbol)?).into();
        }
        Some(())
    }

    #[inline(always)]
    fn replace(&mut self, Replace { order, terms, account }: &mut Replace) -> Option<()> {
        self.id(Variable::ClOrdId, &mut order.cl_ord_id)?;
        if self.shape.has(Variable::OrigClOrdId) {
            self.id(Variable::OrigClOrdId, &mut order.orig_cl_ord_id)?;
        }
        if self.shape.has(Variable::OrderId) {
            order.order_id = self.order_id()?.into();
        }
        if self.shape.writes(Variable::Account) {
            *account = self.name(Variable::Account)?;
            if self.shape.ends_with_account {
                terms.block_length.set(self.values.spans.of(Variable::Account).len as u16);
            }
        }
        self.terms(&mut order.order_qty, &mut order.price, &mut order.time_in_force);
        self.side(&mut order.side);
        if self.shape.writes(Variable::Symbol) {
            order.instrument = self.directory.instrument_of(self.name(Variable::Symbol)?).into();
        }
        Some(())
    }

    #[inline(always)]
    fn id(&mut self, variable: Variable, field: &mut [u8; 36]) -> Option<()> {
        self.window.copy_id(self.values.spans.of(variable), field, &mut self.unprintable)
    }

    #[inline(always)]
    fn name(&mut self, variable: Variable) -> Option<[u8; LANES]> {
        self.window.name(self.values.spans.of(variable), &mut self.unprintable)
    }

    #[inline(always)]
    fn order_id(&self) -> Option<u64> {
        let span = self.values.spans.of(Variable::OrderId);
        self.window.uint(span).or_else(|| self.window.text(span).map(id_of))
    }

    #[inline(always)]
    fn side(&self, side: &mut SideCode) {
        if self.shape.side.is_written {
            *side = SideCode(self.values.side);
        }
    }

    #[inline(always)]
    fn terms(
        &self,
        qty: &mut Decimal8,
        price: &mut Decimal8Null,
        time_in_force: &mut TimeInForceCode,
    ) {
        let (shape, values) = (self.shape, self.values);
        if shape.writes(Variable::OrderQty) {
            *qty = Decimal8::new(values.decimals.of(Variable::OrderQty));
        }
        if shape.writes(Variable::Price) {
            *price = Decimal8Null::new(Some(values.decimals.of(Variable::Price)));
        }
        if shape.time_in_force.is_written {
            *time_in_force = TimeInForceCode(values.time_in_force);
        }
    }
}

/// Checks and writes the [`RARE`] variables.
#[inline(never)]
fn write_rare(
    shape: &Shape,
    window: &Window,
    values: &Values,
    directory: &Directory,
    out: &mut [u8],
) -> Option<()> {
    let span = |variable| shape.has(variable).then(|| values.spans.of(variable));
    let units = |variable| shape.writes(variable).then(|| values.decimals.of(variable));
    let put = |variable, field: &mut Decimal8Null| {
        *field = Decimal8Null::new(units(variable).or(field.get()))
    };
    if let Some(span) = span(Variable::OnBehalfOfCompId) {
        message::<CommandHead>(out)?.reserved.set(sent_for(window.value(span), directory)?);
    }
    if let Some(span) = span(Variable::LastMsgSeqNumProcessed) {
        window.uint(span)?;
    }
    if let Some(span) = span(Variable::Text) {
        window.text(span)?;
    }
    let expire_time = span(Variable::ExpireTime).map(|span| window.value(span));
    if expire_time.is_some_and(|time| !is_timestamp(time)) {
        return None;
    }
    if shape.msg_type == b'D' {
        let order = message::<j::NewOrder>(out)?;
        put(Variable::StopPx, &mut order.stop_px);
        put(Variable::MaxFloor, &mut order.display_qty);
        put(Variable::MinQty, &mut order.min_qty);
        order.order_qty = units(Variable::CashOrderQty).map_or(order.order_qty, Decimal8::new);
        order.expire_time = expire_time.map_or(order.expire_time, |time| instant(time).into());
    } else if shape.msg_type == b'G' {
        let replace = message::<j::ReplaceOrder>(out)?;
        put(Variable::StopPx, &mut replace.stop_px);
        put(Variable::MaxFloor, &mut replace.display_qty);
    }
    Some(())
}

/// The customer or session that OnBehalfOfCompID (115) names, as the head of a command has it.
fn sent_for(name: &[u8], directory: &Directory) -> Option<u32> {
    if let Some(number) = customer_number(name) {
        return Some(FOR_CUSTOMER + number);
    }
    let is_comp_id = !name.is_empty() && name.iter().all(u8::is_ascii_graphic);
    directory.session(&fill_text(name).filter(|_| is_comp_id)?)
}

/// What follows the header of a command.
#[inline(always)]
fn message<M: FromBytes + IntoBytes + KnownLayout>(command: &mut [u8]) -> Option<&mut M> {
    Some(M::mut_from_prefix(command.get_mut(size_of::<MessageHeader>()..)?).ok()?.0)
}
