//! Checks and converts the values of a message while `pattern.rs` walks through it.

use super::variable::{ByVariable, Variable};
use crate::directory::Directory;
use crate::fix::decimal::parse_uint;
use crate::fix::inbound::attributes::instant;
use crate::fix::inbound::reader::id_of;
use crate::fix::inbound::{Expected, customer_number};
use crate::fix::time::{is_timestamp, parse_date};
use crate::fix::validate::is_valid;
use crate::fix::vectors::LANES;
use crate::fix::window::{Id, Minute, Window, within_room};
use engine::collections::prefetch::prefetch;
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
    expire_time: u64,
    /// OnBehalfOfCompID (115), as the head of a command has it.
    pub(super) sent_for: u32,
    pub(super) side: u8,
    pub(super) time_in_force: u8,
    /// The end of the trading day of ExpireDate (432).
    expire_date: u64,
    pub(super) currency: Id,
    pub(super) security_id: Id,
    /// See [`Variable::LABELS`]. One that is too long is empty.
    pub(super) labels: [Id; 3],
    /// The PartyIDs. A longer one is [cut](Self::is_cut).
    pub(super) parties: [[u8; LANES]; PARTIES_MAX],
    /// See [`Variable::ROUTE`].
    pub(super) route: [[u8; 24]; 3],
    pub(super) capacity: u8,
    pub(super) position_effect: u8,
    /// PartyIDs and ignored values so far.
    counts: [u8; 2],
    starts: Starts,
    sending_minute: Minute,
    /// Any time in that minute is within the tolerance.
    is_minute_near: bool,
    transact_minute: Minute,
}

pub(super) const PARTIES_MAX: usize = 8;
const IGNORED_MAX: usize = 24;
/// The last byte of a truncated PartyID. No valid text has this byte.
const CUT: u8 = 0xFF;

/// The offset of each value, by [`start_of`]; for [`Variable::End`], that after the pattern.
#[derive(Debug)]
struct Starts([u32; 64]);

impl Default for Starts {
    fn default() -> Self {
        Self([0; _])
    }
}

#[expect(clippy::indexing_slicing, reason = "the index is reduced to the length")]
impl Starts {
    #[inline(always)]
    fn of(&self, index: u8) -> u32 {
        self.0[usize::from(index) % 64]
    }

    #[inline(always)]
    fn set(&mut self, index: u8, offset: usize) {
        self.0[usize::from(index) % 64] = offset as u32;
    }
}

/// Identifies a value among those of its message, and counts it. `None`: there are too many.
#[inline(always)]
pub(super) fn start_of(variable: Variable, [parties, ignored]: &mut [u8; 2]) -> Option<u8> {
    let (count, first, most) = match variable {
        Variable::PartyId => (parties, 32, PARTIES_MAX),
        Variable::IgnoredText | Variable::IgnoredValue => (ignored, 32 + PARTIES_MAX, IGNORED_MAX),
        _ => return Some(variable as u8),
    };
    let index = (usize::from(*count) < most).then_some(first as u8 + *count)?;
    *count += 1;
    Some(index)
}

/// What values are checked against.
pub(super) struct Context<'a> {
    pub(super) expected: &'a Expected<'a>,
    pub(super) directory: &'a Directory,
}

/// Where a value of one digit is: `distance` bytes before another value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Place {
    /// See [`start_of`].
    pub(super) before: u8,
    pub(super) distance: u32,
}

impl Values {
    /// Prefetches the values of an ordinary order.
    pub(super) fn prefetch(&self) {
        prefetch(&self.msg_seq_num);
        prefetch(&self.cl_ord_id);
        prefetch(&self.symbol);
        prefetch(&self.decimals);
        prefetch(&self.starts);
        prefetch(&self.sending_minute);
    }

    /// Prepares for the next message.
    #[inline(always)]
    pub(super) fn begin(&mut self, expected: &Expected<'_>) {
        self.is_minute_near =
            self.sending_minute.is_near(expected.now, expected.sending_time_tolerance_ns);
        self.nonzero = 0;
        self.counts = [0; 2];
    }

    /// Reads the value that begins at `offset`, and returns the offset at which its SOH must be.
    /// `None`: the pattern has ended, or the value needs the general decoder.
    #[inline(always)]
    pub(super) fn read(
        &mut self,
        variable: Variable,
        window: &Window,
        offset: usize,
        context: &Context<'_>,
    ) -> Option<usize> {
        self.starts.set(variable as u8, offset);
        let usual = match variable {
            Variable::Nothing => return Some(offset),
            Variable::End => return None,
            Variable::MsgSeqNum => store_value(
                window.uint(offset).filter(|(number, _)| *number != 0),
                &mut self.msg_seq_num,
            ),
            Variable::SendingTime if self.is_minute_near => {
                window.time_in(offset, &self.sending_minute)
            }
            Variable::TransactTime => window.time_in(offset, &self.transact_minute),
            Variable::ClOrdId => store_value(window.id(offset), &mut self.cl_ord_id),
            Variable::OrigClOrdId => store_value(window.id(offset), &mut self.orig_cl_ord_id),
            Variable::OrderId => store_value(
                window.uint(offset).filter(|(_, len)| window.is_end(offset + len)),
                &mut self.order_id,
            ),
            Variable::Account => store_value(window.name(offset), &mut self.account)
                .inspect(|len| self.account_len = *len as u16),
            Variable::Symbol => store_value(window.name(offset), &mut self.symbol),
            Variable::OrderQty => {
                self.store_decimal(Variable::OrderQty, window.short_decimal(offset))
            }
            Variable::Price => self.store_decimal(Variable::Price, window.short_decimal(offset)),
            Variable::PartyId => {
                let id = window.name(offset).filter(|(_, len)| window.is_end(offset + len));
                id.and_then(|(id, len)| self.store_party(id, offset).map(|()| len))
            }
            Variable::SendingTime
            | Variable::StopPx
            | Variable::MaxFloor
            | Variable::MinQty
            | Variable::CashOrderQty
            | Variable::ExpireTime
            | Variable::OnBehalfOfCompId
            | Variable::LastMsgSeqNumProcessed
            | Variable::ExpireDate
            | Variable::Currency
            | Variable::SecurityId
            | Variable::ListId
            | Variable::SecondaryClOrdId
            | Variable::ClOrdLinkId
            | Variable::OnBehalfOfSubId
            | Variable::OnBehalfOfLocationId
            | Variable::OrderCapacity
            | Variable::PositionEffect
            | Variable::IgnoredText
            | Variable::IgnoredValue => None,
        };
        match usual {
            Some(len) => Some(offset + len),
            None => Some(offset + self.read_other(variable, window, offset, context)?),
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
        offset: usize,
        context: &Context<'_>,
    ) -> Option<usize> {
        if Variable::DECIMALS.contains(&variable) {
            return self.store_decimal(variable, window.decimal(offset));
        }
        let Expected { now, sending_time_tolerance_ns: tolerance_ns, .. } = *context.expected;
        if variable == Variable::SendingTime
            && let Some(len) = window.time_near(offset, &self.sending_minute, now, tolerance_ns)
        {
            return Some(len);
        }
        let text = window.text(offset)?;
        let id = || Some(window.id(offset).filter(|(_, len)| *len == text.len())?.0);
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
                if self.transact_minute.enter(text).is_none() && !is_timestamp(text) {
                    return None;
                }
            }
            Variable::OrderId => self.order_id = id_of(text),
            Variable::ExpireTime => self.expire_time = is_timestamp(text).then(|| instant(text))?,
            Variable::OnBehalfOfCompId if context.expected.acts_for_others => {
                self.sent_for = sent_for(text, context.directory)?
            }
            Variable::OnBehalfOfCompId => self.route[0] = fill_text(text)?,
            Variable::OnBehalfOfLocationId => self.route[1] = fill_text(text)?,
            Variable::OnBehalfOfSubId => self.route[2] = fill_text(text)?,
            Variable::OrderCapacity => self.capacity = letter_among(text, b"AGIPRW")?,
            Variable::PositionEffect => self.position_effect = letter_among(text, b"OCRF")?,
            Variable::LastMsgSeqNumProcessed => _ = parse_uint(text).ok()?,
            Variable::ExpireDate => {
                self.expire_date = context.directory.trading_day().end_of(parse_date(text).ok()?);
            }
            Variable::Currency => self.currency = id()?,
            Variable::SecurityId => self.security_id = id()?,
            Variable::ListId => self.labels[0] = id().unwrap_or(Id::EMPTY),
            Variable::SecondaryClOrdId => self.labels[1] = id().unwrap_or(Id::EMPTY),
            Variable::ClOrdLinkId => self.labels[2] = id().unwrap_or(Id::EMPTY),
            Variable::PartyId => {
                let mut beginning = *text.first_chunk()?;
                beginning[LANES - 1] = CUT;
                self.store_party(beginning, offset)?;
            }
            Variable::IgnoredValue if !is_valid(window.tag_before(offset)?, text) => return None,
            Variable::IgnoredText | Variable::IgnoredValue => {
                self.starts.set(start_of(variable, &mut self.counts)?, offset);
            }
            _ => return None,
        }
        Some(text.len())
    }

    #[inline(always)]
    fn store_party(&mut self, id: [u8; LANES], offset: usize) -> Option<()> {
        *self.parties.get_mut(usize::from(self.counts[0]))? = id;
        self.starts.set(start_of(Variable::PartyId, &mut self.counts)?, offset);
        Some(())
    }

    /// Whether this is only the beginning of a PartyID.
    pub(super) fn is_cut(party: &[u8; LANES]) -> bool {
        party[LANES - 1] == CUT
    }

    /// ExpireTime (126), or else the end of ExpireDate (432), if they are among these variables.
    pub(super) fn expiry(&self, variables: u32) -> Option<u64> {
        let has = |variable: Variable| variables & variable.bit() != 0;
        has(Variable::ExpireTime)
            .then_some(self.expire_time)
            .or(has(Variable::ExpireDate).then_some(self.expire_date))
    }

    #[inline(always)]
    fn store_decimal(&mut self, variable: Variable, read: Option<(i64, usize)>) -> Option<usize> {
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
        self.starts.of(Variable::End as u8) as usize
    }

    /// The digit at a place in the message that has been read.
    #[inline(always)]
    pub(super) fn digit(&self, window: &Window, place: Place) -> Option<u8> {
        let offset = self.starts.of(place.before).wrapping_sub(place.distance);
        Some(window.byte(within_room(offset as usize)) ^ b'0').filter(|digit| *digit <= 9)
    }
}

/// Stores a value that has been read, and returns its length.
#[inline(always)]
fn store_value<T>(read: Option<(T, usize)>, place: &mut T) -> Option<usize> {
    let len;
    (*place, len) = read?;
    Some(len)
}

fn letter_among(value: &[u8], letters: &[u8]) -> Option<u8> {
    let &[letter] = value else { return None };
    letters.contains(&letter).then_some(letter)
}

/// The customer or session that OnBehalfOfCompID (115) names.
fn sent_for(name: &[u8], directory: &Directory) -> Option<u32> {
    if let Some(number) = customer_number(name) {
        return Some(FOR_CUSTOMER + number);
    }
    directory.session(&fill_text(name).filter(|_| name.iter().all(u8::is_ascii_graphic))?)
}
