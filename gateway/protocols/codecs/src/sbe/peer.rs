//! Writes events for one SBE client, in the schema version that its Establish has declared.

use crate::directory::Directory;
use crate::sbe::earlier::{adapted, needs_adapting};
use crate::sbe::frame::{self, Width};
use crate::sbe::outbound::{self, FRAME_BYTES_MAX};
use engine::Event;
use sbe_schemas::description::{BANDS_MAX, Band};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::Decimal8;

const TICK_TABLE_VERSION: u16 = 9;

/// What a client can read.
#[derive(Clone, Copy)]
pub struct Peer {
    /// Of its frames.
    pub width: Width,
    /// Of its schema.
    pub version: u16,
}

impl Peer {
    /// The room that [`Self::report`] needs.
    #[inline]
    pub fn bytes_max(event: &Event) -> usize {
        const TABLE_FRAME_BYTES_MAX: usize = 6 + table_bytes(BANDS_MAX);
        FRAME_BYTES_MAX + if is_instrument(event) { TABLE_FRAME_BYTES_MAX } else { 0 }
    }

    /// Returns the length; `None`: there is no room.
    #[inline]
    pub fn report(self, event: &Event, directory: &Directory, out: &mut [u8]) -> Option<usize> {
        if needs_adapting(event, self.version) {
            return outbound::report(&adapted(event, self.version), self.width, out);
        }
        let at = if is_instrument(event) { self.tick_table(event, directory, out)? } else { 0 };
        Some(at + outbound::report(event, self.width, out.get_mut(at..)?)?)
    }

    /// The same for a control event.
    pub fn control(self, event: &Event, out: &mut [u8]) -> Option<usize> {
        let earlier = needs_adapting(event, self.version).then(|| adapted(event, self.version));
        outbound::control(earlier.as_ref().unwrap_or(event), self.width, out)
    }

    /// Writes the symbol of a renamed instrument, if the client knows that message.
    pub fn renamed(self, instrument: u32, directory: &Directory, out: &mut [u8]) -> Option<usize> {
        if self.version < oe::InstrumentRenamed::VERSION {
            return Some(0);
        }
        let symbol = directory.padded_symbol(instrument);
        self.control(
            &Event::of(&oe::InstrumentRenamed { instrument: instrument.into(), symbol }),
            out,
        )
    }

    #[cold]
    fn tick_table(self, event: &Event, directory: &Directory, out: &mut [u8]) -> Option<usize> {
        let info = event.read::<oe::InstrumentInfo>()?;
        if self.version < TICK_TABLE_VERSION || info.tick_bands == 0 {
            return Some(0);
        }
        let bands = directory.description(info.instrument.get()).map_or(&[][..], |it| it.bands());
        let entry = |band: &Band| oe::TickTableBands {
            from_price: Decimal8::new(band.from),
            tick_size: Decimal8::new(band.tick),
        };
        let message = frame::write(out, self.width, table_bytes(bands.len()))?;
        let encoder = oe::TickTableEncoder::new(message)
            .block(&oe::TickTable { instrument: info.instrument });
        Some(self.width.bytes() + encoder.bands(bands, |out, it| out.block(&entry(it))).finish()?)
    }
}

#[inline]
fn is_instrument(event: &Event) -> bool {
    event.template() == (oe::SCHEMA_ID, oe::InstrumentInfo::TEMPLATE_ID)
}

const fn table_bytes(bands: usize) -> usize {
    let before_entries = size_of::<MessageHeader>() + size_of::<oe::TickTable>() + 4;
    before_entries + bands * size_of::<oe::TickTableBands>()
}
