//! An instrument's description, from order entry or from the feed.

use crate::boundary::terminated;
use sbe_schemas::description::{BANDS_MAX, Description};
use sbe_schemas::market_data as md;
use std::ffi::c_char;
use venue_client::ListedInstrument;

/// From this price up to the next band, prices are multiples of `tick`.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct pc_tick_band {
    /// Its lowest price.
    pub from_price: i64,
    /// Its step.
    pub tick: i64,
}

const _: () = assert!(BANDS_MAX == 24);

/// What an order must satisfy.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct pc_instrument {
    /// What requests and events call it.
    pub number: u32,
    /// 0 active, 1 suspended, 2 delisted, 3 expired, 4 deleted.
    pub status: u8,
    /// Where it trades; 0: the venue has only one partition.
    pub partition: u8,
    /// The used entries of `bands`.
    pub band_count: u8,
    /// Its symbol.
    pub symbol: [c_char; 17],
    /// What is bought and sold; empty: it is not held in accounts.
    pub base: [c_char; 25],
    /// What it is paid with.
    pub quote: [c_char; 25],
    /// The price step below the first band.
    pub tick: i64,
    /// The quantity step.
    pub lot: i64,
    /// The largest quantity.
    pub quantity_max: i64,
    /// The lowest price.
    pub price_min: i64,
    /// The highest price.
    pub price_max: i64,
    /// The smallest price times quantity; 0: no limit.
    pub notional_min: i64,
    /// The largest; 0: no limit.
    pub notional_max: i64,
    /// Nanoseconds since 1970 UTC; 0: never.
    pub expires_at: u64,
    /// The tick table, by ascending price.
    pub bands: [pc_tick_band; 24],
}

/// The price step at this price; 0 for NULL.
#[unsafe(no_mangle)]
pub extern "C" fn pc_instrument_tick_at(instrument: Option<&pc_instrument>, price: i64) -> i64 {
    instrument.map_or(0, |it| {
        let mut bands = it.bands.iter().take(it.band_count.into());
        bands.rfind(|band| band.from_price <= price).map_or(it.tick, |band| band.tick)
    })
}

impl pc_instrument {
    pub(crate) fn of_listed(listed: &ListedInstrument) -> Self {
        let ListedInstrument { info, tick_table: bands, .. } = listed;
        let instrument = Self {
            number: info.instrument.get(),
            status: info.status.0,
            partition: info.partition,
            symbol: terminated(&info.symbol),
            base: terminated(&info.base_name),
            quote: terminated(&info.quote_name),
            tick: info.tick_size.get(),
            lot: info.lot_size.get(),
            quantity_max: info.quantity_max.get(),
            price_min: info.price_min.get(),
            price_max: info.price_max.get(),
            notional_min: info.notional_min.get(),
            notional_max: info.notional_max.get(),
            expires_at: info.expires_at.get(),
            ..Self::default()
        };
        instrument.with(bands.iter().map(|band| (band.from_price.get(), band.tick_size.get())))
    }

    /// A venue with earlier rules has no description, and its fields are 0.
    pub(crate) fn of_feed(
        definition: &md::InstrumentDefinition,
        description: &Description,
    ) -> Self {
        let terms = description.terms();
        let instrument = Self {
            number: definition.instrument.get(),
            status: terms.status.0,
            partition: terms.partition,
            symbol: terminated(&definition.symbol),
            base: terminated(&terms.base_name),
            quote: terminated(&terms.quote_name),
            tick: definition.tick_size.get(),
            lot: definition.lot_size.get(),
            quantity_max: definition.quantity_max.get(),
            price_min: terms.price_min.get(),
            price_max: terms.price_max.get(),
            notional_min: terms.notional_min.get(),
            notional_max: terms.notional_max.get(),
            expires_at: terms.expires_at.get(),
            ..Self::default()
        };
        instrument.with(description.bands().iter().map(|band| (band.from, band.tick)))
    }

    fn with(mut self, bands: impl Iterator<Item = (i64, i64)>) -> Self {
        for (place, (from_price, tick)) in self.bands.iter_mut().zip(bands) {
            *place = pc_tick_band { from_price, tick };
            self.band_count += 1;
        }
        self
    }
}

/// The symbol of an instrument.
#[repr(C)]
pub struct pc_symbol {
    /// Ends with NUL.
    pub text: [c_char; 17],
}

impl pc_symbol {
    pub(crate) fn of(symbol: &str) -> Self {
        Self { text: terminated(symbol.as_bytes()) }
    }
}
