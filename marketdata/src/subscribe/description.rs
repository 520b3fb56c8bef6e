//! Keeps an instrument's description from both channels. A snapshot can be older than the last
//! messages, so each part has the sequence up to which it is valid.

use sbe_schemas::description::Description;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;

/// A message that changes a description.
pub(crate) enum Part<'a> {
    Terms(&'a md::InstrumentDescription),
    Band(&'a md::TickBand),
}

impl<'a> Part<'a> {
    pub(crate) fn decode(bytes: &'a [u8]) -> Option<Self> {
        let terms = md::InstrumentDescription::decode(bytes).map(|it| Self::Terms(it.0));
        terms.or_else(|_| md::TickBand::decode(bytes).map(|it| Self::Band(it.0))).ok()
    }

    /// Its instrument, and in a snapshot the last incremental message that it includes.
    pub(crate) fn origin(&self) -> (u32, u64) {
        match self {
            Self::Terms(it) => (it.instrument.get(), it.sequence.get()),
            Self::Band(it) => (it.instrument.get(), it.sequence.get()),
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct DescriptionTracker {
    description: Description,
    terms_at: u64,
    bands_at: u64,
}

impl DescriptionTracker {
    /// 0: unknown, or the venue has only one.
    pub(crate) fn partition(&self) -> u8 {
        self.description.terms().partition
    }

    pub(crate) fn get(&self) -> Option<&Description> {
        Some(&self.description).filter(|it| it.is_complete())
    }

    pub(crate) fn apply(&mut self, sequence: u64, part: &Part<'_>) {
        match part {
            Part::Terms(terms) if sequence >= self.terms_at.max(self.bands_at) => {
                self.terms_at = sequence;
                self.description.set_terms(terms);
            }
            Part::Band(band) if sequence >= self.bands_at => {
                self.bands_at = sequence;
                self.description.set_band(band);
            }
            _ => {}
        }
    }
}
