//! Extended auctions: their release, the warning that a requested phase has not begun, and the
//! setting that a venue inherits from rules 17.

use crate::authors::author;
use crate::commands::Header;
use crate::planned::{Planned, Rejection};
use crate::{Catalog, Core, Handled};
use admin::command::Uncross;
use admin::{Fields, Key, Kind, Response};
use config::planning::draft::Draft;
use config::planning::store::{Store, name_of};
use engine::Engine;
use engine::rules::market::extension::{
    check_release, extended_price, is_extended_by_range, waits_for_operator,
};
use sbe_schemas::header::Message;
use sbe_schemas::types::AdminResult;
use sbe_schemas::{Amount, journal as j};

/// A key of `[venue]`.
pub(crate) const WAIT_FOR_OPERATOR: &str = "auctions_wait_for_operator";

pub(crate) fn plan_uncross(
    uncross: &Uncross,
    store: &Store,
    engine: &Engine,
) -> Result<Planned, Rejection> {
    let Uncross { instrument: symbol, price } = uncross;
    let Some(number) = store.names.instruments.get(symbol) else {
        return Err((AdminResult::UnknownInstrument, format!("there is no instrument {symbol}")));
    };
    let Some(price) = crate::actions::decimal(price).ok().and_then(Amount::narrow) else {
        return Err((AdminResult::Invalid, format!("{price} is not a price")));
    };
    let release = j::AuctionRelease { instrument: (*number).into(), price, ..Message::ZERO };
    let result = check_release(engine, &release).err().unwrap_or(AdminResult::Done);
    let mut planned = Planned { preview: Some(Response::of(result)), ..Planned::default() };
    planned.step.push(&release);
    Ok(planned)
}

impl Catalog {
    /// Whether auctions wait for the operator although the catalog does not say so.
    pub(crate) fn has_inherited_setting(&self, engine: &Engine) -> bool {
        let lacks_field = |venue: Fields| !venue.contains_key(WAIT_FOR_OPERATOR);
        engine.active_rules().are_served()
            && waits_for_operator(engine)
            && !self.fixed.config.is_further_partition()
            && self.store.get(&Key::new(Kind::Venue, "")).is_some_and(lacks_field)
    }
}

impl Core {
    /// Writes that setting into the catalog, so that `get`, an export and new partitions have it.
    pub(crate) async fn record_inherited_setting(&self) -> Handled<Response> {
        let id = self.fixed.host.random_id();
        let author = author("venue", self.fixed.name());
        let header = Header::new(&id, &author, "keep-setting".into(), Fields::new(), &())?;
        let draft = |catalog: &Catalog, engine: &Engine| {
            let mut draft = Draft::default();
            if catalog.has_inherited_setting(engine) {
                let setting = (WAIT_FOR_OPERATOR.into(), true.into());
                draft.set(
                    &catalog.store,
                    &Key::new(Kind::Venue, ""),
                    &Fields::from_iter([setting]),
                );
            }
            draft
        };
        let response = self.change(header, false, draft).await?;
        if response.ok {
            tracing::info!(
                "auctions outside their price range wait for the operator, as in release 0.3.0. To \
                 let them end: `portcullis operate set venue auctions_wait_for_operator=false`"
            );
        }
        Ok(response)
    }

    /// Says why the phase that a logged command has requested for a symbol, or `*`, has not begun.
    pub(crate) async fn phase_warnings(&self, selected: &str) -> Vec<String> {
        let selected = selected.to_owned();
        let describe = move |_: &mut Catalog, engine: &Engine| {
            let mut warnings = describe_extensions(engine, &selected);
            warnings.extend(crate::recovery::describe_delay(engine, &selected));
            warnings
        };
        let unknown = |_| vec!["an auction may have been extended; see `show instruments`".into()];
        self.on_engine(describe).await.unwrap_or_else(unknown)
    }
}

fn describe_extensions(engine: &Engine, selected: &str) -> Vec<String> {
    let mut warnings = Vec::new();
    for (index, instrument) in engine.instruments().iter().enumerate() {
        let symbol = name_of(&instrument.symbol);
        if (selected == "*" || selected == symbol)
            && let Some(ticks) = extended_price(engine, index)
        {
            let price = Amount::from_mantissa(instrument.price(ticks).into());
            let outside = format!("{price} is outside its range");
            let reason = if !is_extended_by_range(engine, index) {
                format!("{price} is far from the last price; it ends by itself, or")
            } else if waits_for_operator(engine) {
                format!("{outside};")
            } else {
                format!("{outside}; it ends by itself, or")
            };
            warnings.push(format!(
                "the auction of {symbol} is extended, because {reason} `uncross {symbol} {price}` \
                 releases it"
            ));
        }
    }
    warnings
}
