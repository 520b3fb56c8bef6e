//! Reads the fields of a request and tracks which it has consumed. A field that nobody has read,
//! and that `dictionary/treatment.rs` does not list as harmless, rejects the request by its name.

use crate::directory::{Directory, Symbol};
use crate::fix::decimal::{parse, parse_uint};
use crate::fix::dictionary::TagSet;
use crate::fix::dictionary::treatment::{HARMLESS, Treatment, treatment};
use crate::fix::fields::{Entries, Entry, Fields, Level, Reason};
use crate::fix::inbound::{Violation, reject};
use crate::fix::tables::tag;
use sbe_schemas::types::{Decimal8Null, FieldFault, Objection};
use std::ops::RangeInclusive;

/// Symbol (55) where FIX requires one and there is none.
pub(crate) const NO_SYMBOL: &[u8] = b"[N/A]";

/// A message, or an entry of one of its groups.
pub(super) trait Source<'a>: Level<'a> {
    fn group(&self, count_tag: u16) -> Entries<'a>;
    /// Its tags of FIX 4.4.
    fn tags(&self) -> TagSet;
    /// See [`Fields::unsupported`].
    fn unsupported(&self) -> Option<u16> {
        None
    }
    /// The whole message.
    fn whole(&self) -> &Fields<'a>;
    /// Whether it certainly has no other tags than these.
    fn is_within(&self, tags: &TagSet) -> bool;
}

impl<'a> Source<'a> for Fields<'a> {
    fn group(&self, count_tag: u16) -> Entries<'a> {
        Fields::group(self, count_tag)
    }

    fn tags(&self) -> TagSet {
        *self.seen()
    }

    fn unsupported(&self) -> Option<u16> {
        Fields::unsupported(self)
    }

    fn whole(&self) -> &Fields<'a> {
        self
    }

    #[inline]
    fn is_within(&self, tags: &TagSet) -> bool {
        !self.has_undefined() && self.seen().is_within([tags])
    }
}

/// An entry. Tags that FIX 4.4 does not define also apply to it from the top of its message.
pub(super) struct InMessage<'a>(pub(super) Entry<'a>, pub(super) Fields<'a>);

impl<'a> Level<'a> for InMessage<'a> {
    fn get(&self, tag: u16) -> Option<&'a [u8]> {
        let is_inherited = crate::fix::dictionary::field(tag).is_none() && self.1.has_undefined();
        self.0.get(tag).or_else(|| {
            is_inherited
                .then(|| self.1.iter().find(|field| (field.tag, field.depth) == (tag, 0)))?
                .map(|field| field.value)
        })
    }
}

impl<'a> Source<'a> for InMessage<'a> {
    fn group(&self, count_tag: u16) -> Entries<'a> {
        self.0.group(count_tag)
    }

    fn tags(&self) -> TagSet {
        self.0.tags()
    }

    fn whole(&self) -> &Fields<'a> {
        &self.1
    }

    fn is_within(&self, _: &TagSet) -> bool {
        false
    }
}

pub(super) struct Reader<S> {
    source: S,
    consumed: TagSet,
    /// The first one. Reading goes on, because the rejection repeats the request.
    objection: Option<Objection>,
}

impl<'a, S: Source<'a>> Reader<S> {
    #[inline]
    pub(super) fn new(source: S) -> Self {
        Self::ignoring(source, &HARMLESS)
    }

    #[inline]
    pub(super) fn ignoring(source: S, harmless: &TagSet) -> Self {
        Self { source, consumed: *harmless, objection: None }
    }

    #[inline(always)]
    pub(super) fn get(&mut self, tag: u16) -> Option<&'a [u8]> {
        self.consumed.insert(tag);
        self.source.get(tag)
    }

    /// The value, without consuming it.
    #[inline(always)]
    pub(super) fn peek(&self, tag: u16) -> Option<&'a [u8]> {
        self.source.get(tag)
    }

    pub(super) fn group(&mut self, count_tag: u16) -> Entries<'a> {
        self.consumed.insert(count_tag);
        self.source.group(count_tag)
    }

    #[cold]
    pub(super) fn object(&mut self, tag: u16, fault: FieldFault) {
        self.adopt(Some(objection(tag, fault)));
    }

    /// Objects to one of these tags outside FIX 4.4, which would otherwise be ignored.
    pub(super) fn object_to_any(&mut self, tags: RangeInclusive<u16>, except: u16) {
        if let Some(tag) = self.source.whole().find_undefined(tags, except) {
            self.object(tag, FieldFault::Unsupported);
        }
    }

    /// Takes over the objection to one of its entries.
    pub(super) fn adopt(&mut self, objection: Option<Objection>) {
        self.objection = self.objection.or(objection);
    }

    /// Whether everything is consumed, without an objection.
    #[inline]
    pub(super) fn is_done(&self) -> bool {
        self.objection.is_none() && self.source.is_within(&self.consumed)
    }

    /// Judges what is left as a field of a message of this type. Returns the first objection.
    pub(super) fn finish(&mut self, msg_type: &[u8]) -> Option<Objection> {
        self.adopt(self.source.unsupported().map(|tag| objection(tag, FieldFault::Unsupported)));
        let tags = self.source.tags();
        while self.objection.is_none()
            && let Some(tag) = tags.first_not_in(&self.consumed)
        {
            match (treatment(msg_type, tag), self.get(tag).unwrap_or_default()) {
                (Some(Treatment::Harmless), _) => {}
                (Some(Treatment::HarmlessWith(usual)), value) if usual.contains(&value) => {}
                (Some(Treatment::HarmlessWith(_)), _) => {
                    self.object(tag, FieldFault::UnsupportedValue)
                }
                // `instrument` reads them only if there is no Symbol (55).
                (Some(Treatment::Followed), _)
                    if matches!(tag, tag::SECURITY_ID | tag::SECURITY_ID_SOURCE) => {}
                (Some(Treatment::Followed), _) => self.object(tag, FieldFault::Conflict),
                _ => self.object(tag, FieldFault::Unsupported),
            }
        }
        self.objection
    }

    /// The same for a request that has no rejection of its own.
    pub(super) fn finish_or_reject(&mut self, msg_type: &[u8]) -> Result<(), Violation> {
        self.finish(msg_type).map_or(Ok(()), |objection| Err(objection.into()))
    }

    /// Writes a text straight to its zeroed destination: copying it again right after it was
    /// written would stall on store forwarding.
    #[inline(always)]
    pub(super) fn copy<const N: usize>(&mut self, tag: u16, field: &mut [u8; N]) {
        if let Some(value) = self.get(tag) {
            match field.get_mut(..value.len()) {
                Some(room) => room.copy_from_slice(value),
                None => self.object(tag, FieldFault::TooLong),
            }
        }
    }

    pub(super) fn text<const N: usize>(&mut self, tag: u16) -> [u8; N] {
        let mut field = [0; N];
        self.copy(tag, &mut field);
        field
    }

    /// A single character; 0: absent.
    #[inline(always)]
    pub(super) fn letter(&mut self, tag: u16) -> u8 {
        self.get(tag).and_then(<[u8]>::first).copied().unwrap_or(0)
    }

    #[inline(always)]
    pub(super) fn decimal(&mut self, tag: u16) -> Option<i64> {
        // One mantissa stands for an absent value.
        let units = Decimal8Null::new(parse(self.get(tag)?).ok()).get();
        if units.is_none() {
            self.object(tag, FieldFault::Inexact);
        }
        units
    }

    /// A decimal for which clients send 0 when they do not use it.
    pub(super) fn nonzero(&mut self, tag: u16) -> Option<i64> {
        self.decimal(tag).filter(|units| *units != 0)
    }

    /// An OrderID or ExecID; 0: absent or `NONE`. Any other text that is no number names nothing.
    #[inline(always)]
    pub(super) fn id(&mut self, tag: u16) -> u64 {
        self.get(tag).map_or(0, id_of)
    }

    /// The instrument that Symbol (55) or else SecurityID (48) names; 0: unknown; `None`: neither is
    /// there. Of a name that is longer than any symbol, `symbol` gets the beginning.
    #[inline(always)]
    pub(super) fn instrument(&mut self, directory: &Directory, symbol: &mut Symbol) -> Option<u32> {
        let name = match self.get(tag::SYMBOL) {
            name @ (None | Some(NO_SYMBOL)) => self.symbol_by_id(directory).or(name)?,
            Some(name) => name,
        };
        let length = name.len().min(symbol.len());
        symbol.get_mut(..length)?.copy_from_slice(name.get(..length)?);
        Some(directory.instrument(name))
    }

    /// The same for a request about existing orders, which may have a former symbol.
    #[inline(always)]
    pub(super) fn instrument_of_order(
        &mut self,
        directory: &Directory,
        symbol: &mut Symbol,
    ) -> Option<u32> {
        match self.instrument(directory, symbol)? {
            0 => Some(directory.former_symbols.instrument(*symbol)),
            instrument => Some(instrument),
        }
    }

    /// SecurityID (48) is a symbol. Without a source, or from the exchange (22=8), it can also be
    /// the number of an instrument.
    #[cold]
    pub(super) fn symbol_by_id<'d>(&self, directory: &'d Directory) -> Option<&'d [u8]>
    where
        'a: 'd,
    {
        Some(symbol_by_id(self.peek(tag::SECURITY_ID)?, self.is_id_of_exchange(), directory))
    }

    /// Whether SecurityIDSource (22) is the exchange; `None`: it is absent.
    pub(super) fn is_id_of_exchange(&self) -> Option<bool> {
        self.peek(tag::SECURITY_ID_SOURCE).map(|source| source == b"8")
    }

    /// For requests in which instrument 0 means all: an unknown one is `u32::MAX`.
    pub(super) fn instrument_filter(&mut self, directory: &Directory) -> Option<u32> {
        let is_none =
            self.get(tag::SYMBOL) == Some(NO_SYMBOL) && self.peek(tag::SECURITY_ID).is_none();
        self.instrument_of_order(directory, &mut [0; 16])
            .filter(|_| !is_none)
            .map(|number| if number == 0 { u32::MAX } else { number })
    }
}

/// See [`Reader::symbol_by_id`].
pub(super) fn symbol_by_id<'a>(
    id: &'a [u8],
    is_of_exchange: Option<bool>,
    directory: &'a Directory,
) -> &'a [u8] {
    let is_number = is_of_exchange != Some(false) && directory.instrument(id) == 0;
    let number = is_number.then(|| u32::try_from(parse_uint(id).ok()?).ok()).flatten();
    number.map(|number| directory.symbol(number)).filter(|symbol| !symbol.is_empty()).unwrap_or(id)
}

/// See [`Reader::id`].
#[inline]
pub(super) fn id_of(value: &[u8]) -> u64 {
    if value == b"NONE" { 0 } else { parse_uint(value).unwrap_or(u64::MAX) }
}

pub(super) fn objection(tag: u16, fault: FieldFault) -> Objection {
    Objection { tag: tag.into(), fault: fault.into() }
}

impl From<Objection> for Violation {
    fn from(Objection { tag, fault }: Objection) -> Self {
        reject(
            if fault == FieldFault::Missing.into() {
                Reason::RequiredTagMissing
            } else {
                Reason::ValueIsIncorrect
            },
            tag.get(),
        )
    }
}
