//! The life of an instrument that the model does not know otherwise. Its venue has room for only one,
//! so each successor needs the archiving of the last.

use crate::venue::{HOUR_NS, START_NS, Venue};
use admin::audit::timestamp;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{AdminResult as R, Phase};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Event {
    /// It expires after so many hours.
    List(u64),
    Rename,
    Activate,
    Close,
    Archive,
}

#[derive(Default)]
pub(crate) struct Listing {
    live: Option<Live>,
    archived: usize,
}

struct Live {
    symbol: &'static str,
    expires: u64,
    is_closed: bool,
}

impl Listing {
    /// `hours` have passed since the start.
    pub(crate) fn execute(
        &mut self,
        event: Event,
        hours: u64,
        venue: &mut Venue,
    ) -> Result<R, String> {
        let symbol = self.live.as_ref().map_or("T", |live| live.symbol);
        let other = if symbol == "T" { "T2" } else { "T" };
        let line = match event {
            Event::List(life) => {
                let time = timestamp(START_NS + (hours + life) * HOUR_NS);
                format!("create instrument {symbol} tick=1 lot=1 quantity_max=9 expires_at={time}")
            }
            Event::Rename => format!("set instrument {symbol} symbol={other}"),
            Event::Activate => format!("activate instrument {symbol}"),
            Event::Close => format!("close instrument {symbol}"),
            Event::Archive => format!("archive instrument {symbol}"),
        };
        let is_valid = match (event, &mut self.live) {
            (Event::List(life @ 1..), live @ None) => {
                *live = Some(Live { symbol, expires: hours + life, is_closed: false });
                true
            }
            (Event::List(_), _) | (_, None) => false,
            (Event::Archive, live) => {
                let is_closed = live.take_if(|live| live.is_closed).is_some();
                self.archived += usize::from(is_closed);
                is_closed
            }
            (event, Some(live)) => {
                match event {
                    Event::Rename => live.symbol = other,
                    _ => live.is_closed = matches!(event, Event::Close),
                }
                true
            }
        };
        match venue.command(&line)? {
            result if (result == R::Done) == is_valid => Ok(result),
            result => Err(format!("`{line}` gives {result:?}: {}", venue.problems)),
        }
    }

    pub(crate) fn check(&self, hours: u64, venue: &Venue) -> Result<(), String> {
        let (engine, all) = (&venue.engine, venue.engine.instruments());
        let archived = Vec::from_iter((0..all.len()).filter(|at| engine.admin().is_archived(*at)));
        if archived.len() != self.archived
            || archived.iter().any(|at| all[*at].phase != Phase::Closed)
        {
            return Err(format!("the archived instruments are {archived:?}"));
        }
        let Some(Live { symbol, expires, is_closed }) = self.live else { return Ok(()) };
        let at = engine.find_instrument(&fill_text(symbol.as_bytes()).unwrap());
        let phase = all[at.ok_or(format!("{symbol} is unknown"))?.place()].phase;
        let has_ended = is_closed || hours >= expires;
        if has_ended && phase != Phase::Closed {
            Err(format!("{symbol} has not ended"))
        } else {
            Ok(())
        }
    }
}
