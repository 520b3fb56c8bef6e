//! Checks and converts the values of a message while `pattern.rs` walks through it.

use super::variable::{ByVariable, Variable};
use crate::directory::Directory;
use crate::fix::decimal::parse_uint;
use crate::fix::inbound::attributes::instant;
use crate::fix::inbound::reader::id_of;
use crate::fix::inbound::{Expected, customer_number};
use crate::fix::time::is_timestamp;
use crate::fix::vectors::LANES;
use crate::fix::window::{Id, Minute, Window, within_room};
use engine::log::command::FOR_CUSTOMER;
use sbe_schemas::header::fill_text;

/// The values of the current message. Those that its pattern lacks are left from earlier messages.
#[derive(Debug, Default)]
pub(super) struct Values {
    pub(super) msg_seq_num: u64,
    pub(super) cl_ord_id: Id,
    pub(super) orig_cl_ord_id: Id,
    pub(super) order_id: u64,
    pub(super) symbol: [u8; LANES],
    pub(super) account: [u8; LANES],
    pub(super) account_len: u16,
    pub(super) decimals: ByVariable<i64>,
    /// The set of this message's decimals that are not 0.
    pub(super) nonzero: u32,
    pub(super) expire_time: u64,
    /// OnBehalfOfCompID (115), as the head of a command has it.
    pub(super) sent_for: u32,
    pub(super) side: u8,
    pub(super) time_in_force: u8,
    /// The offset of each value; for [`Variable::End`], that after the pattern.
    starts: ByVariable<u32>,
    sending_minute: Minute,
    /// Any time in that minute is within the tolerance.
    is_minute_near: bool,
    transact_minute: Minute,
}

/// What values are checked against.
pub(super) struct Context<'a> {
    pub(super) expected: &'a Expected<'a>,
    pub(super) directory: &'a Directory,
}

/// Where a value of one digit is: `distance` bytes before another value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Place {
    pub(super) before: Variable,
    pub(super) distance: u32,
}

impl Values {
    /// Prepares for the next message.
    #[inline(always)]
    pub(super) fn begin(&mut self, expected: &Expected<'_>) {
        self.is_minute_near =
            self.sending_minute.is_near(expected.now, expected.sending_time_tolerance_ns);
        self.nonzero = 0;
    }

    /// Reads the value that begins at `at`, and returns the offset at which its SOH must be.
    /// `None`: the pattern has ended, or the value needs the general decoder.
    #[inline(always)]
    pub(super) fn read(
        &mut self,
        variable: Variable,
        window: &Window,
        at: usize,
        context: &Context<'_>,
    ) -> Option<usize> {
        self.starts.set(variable, at as u32);
        let usual = match variable {
            Variable::Nothing => return Some(at),
            Variable::End => return None,
            Variable::MsgSeqNum => {
                keep(window.uint(at).filter(|(number, _)| *number != 0), &mut self.msg_seq_num)
            }
            Variable::SendingTime if self.is_minute_near => {
                window.time_in(at, &self.sending_minute)
            }
            Variable::TransactTime => window.time_in(at, &self.transact_minute),
            Variable::ClOrdId => keep(window.id(at), &mut self.cl_ord_id),
            Variable::OrigClOrdId => keep(window.id(at), &mut self.orig_cl_ord_id),
            Variable::OrderId => {
                keep(window.uint(at).filter(|(_, len)| window.is_end(at + len)), &mut self.order_id)
            }
            Variable::Account => keep(window.name(at), &mut self.account)
                .inspect(|len| self.account_len = *len as u16),
            Variable::Symbol => keep(window.name(at), &mut self.symbol),
            Variable::OrderQty => self.keep_decimal(Variable::OrderQty, window.short_decimal(at)),
            Variable::Price => self.keep_decimal(Variable::Price, window.short_decimal(at)),
            Variable::SendingTime
            | Variable::StopPx
            | Variable::MaxFloor
            | Variable::MinQty
            | Variable::CashOrderQty
            | Variable::ExpireTime
            | Variable::OnBehalfOfCompId
            | Variable::LastMsgSeqNumProcessed
            | Variable::Text => None,
        };
        match usual {
            Some(len) => Some(at + len),
            None => Some(at + self.read_other(variable, window, at, context)?),
        }
    }

    /// Reads a rare variable, or a rare notation of another, and returns its length. As the only
    /// call in the search, and a cold one, it leaves the registers to the usual values.
    #[cold]
    #[inline(never)]
    fn read_other(
        &mut self,
        variable: Variable,
        window: &Window,
        at: usize,
        context: &Context<'_>,
    ) -> Option<usize> {
        if Variable::DECIMALS.contains(&variable) {
            return self.keep_decimal(variable, window.decimal(at));
        }
        let Expected { now, sending_time_tolerance_ns: tolerance_ns, .. } = *context.expected;
        if variable == Variable::SendingTime
            && let Some(len) = window.time_near(at, &self.sending_minute, now, tolerance_ns)
        {
            return Some(len);
        }
        let text = window.text(at)?;
        match variable {
            Variable::MsgSeqNum => {
                self.msg_seq_num = parse_uint(text).ok().filter(|number| *number != 0)?;
            }
            Variable::SendingTime => {
                self.sending_minute
                    .enter(text)
                    .filter(|time| time.abs_diff(now) <= tolerance_ns)?;
            }
            Variable::TransactTime => {
                (self.transact_minute.enter(text).is_some() || is_timestamp(text)).then_some(())?;
            }
            Variable::OrderId => self.order_id = id_of(text),
            Variable::ExpireTime => self.expire_time = is_timestamp(text).then(|| instant(text))?,
            Variable::OnBehalfOfCompId => self.sent_for = sent_for(text, context.directory)?,
            Variable::LastMsgSeqNumProcessed => _ = parse_uint(text).ok()?,
            Variable::Text => {}
            _ => return None,
        }
        Some(text.len())
    }

    #[inline(always)]
    fn keep_decimal(&mut self, variable: Variable, read: Option<(i64, usize)>) -> Option<usize> {
        let (units, len) = read?;
        self.decimals.set(variable, units);
        if units != 0 {
            self.nonzero |= variable.bit();
        }
        Some(len)
    }

    /// Length of the pattern of the message that has been read.
    #[inline(always)]
    pub(super) fn pattern_bytes(&self) -> usize {
        self.starts.of(Variable::End) as usize
    }

    /// The digit at a place in the message that has been read.
    #[inline(always)]
    pub(super) fn digit(&self, window: &Window, place: Place) -> Option<u8> {
        let at = self.starts.of(place.before).wrapping_sub(place.distance);
        Some(window.byte(within_room(at as usize)) ^ b'0').filter(|digit| *digit <= 9)
    }
}

/// Stores a value that has been read, and returns its length.
#[inline(always)]
fn keep<T>(read: Option<(T, usize)>, place: &mut T) -> Option<usize> {
    let len;
    (*place, len) = read?;
    Some(len)
}

/// The customer or session that OnBehalfOfCompID (115) names.
fn sent_for(name: &[u8], directory: &Directory) -> Option<u32> {
    if let Some(number) = customer_number(name) {
        return Some(FOR_CUSTOMER + number);
    }
    directory.session(&fill_text(name).filter(|_| name.iter().all(u8::is_ascii_graphic))?)
}
