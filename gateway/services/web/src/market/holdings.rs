//! What an account can hold, in the order in which the API lists it: the assets of each instrument,
//! or the instrument itself if it has none, and then the other assets.

use super::assets_of;
use crate::json::unpadded;
use engine::Engine;
use foldhash::HashMap;
use sbe_schemas::header::{Message, header};
use sbe_schemas::journal as j;

/// An asset, or an instrument that stands for its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Holding {
    Asset(u32),
    Position(usize),
}

/// See the top of this file.
#[derive(Default)]
pub(crate) struct Holdings {
    all: Vec<(String, Holding)>,
    /// In `all`.
    places: HashMap<Holding, usize>,
    by_name: HashMap<String, usize>,
    instrument_count: usize,
    asset_count: u32,
}

impl Holdings {
    pub(super) fn of(engine: &Engine) -> Self {
        let money = engine.risk().money();
        let mut holdings = Self {
            instrument_count: engine.instruments().len(),
            asset_count: money.assets_len(),
            ..Self::default()
        };
        let add_asset = |holdings: &mut Self, asset: u32| {
            let name = unpadded(&money.full_name(asset));
            if !holdings.by_name.contains_key(&name) {
                holdings.add(name, Holding::Asset(asset));
            }
        };
        for at in 0..engine.instruments().len() {
            let (base, quote) = assets_of(engine, at);
            if quote.is_empty() {
                holdings.add(base, Holding::Position(at));
                continue;
            }
            let pair = engine.risk().instrument(at as u32);
            let assets = [pair.base, pair.quote].into_iter().filter_map(|it| money.find_asset(&it));
            assets.for_each(|asset| add_asset(&mut holdings, asset));
        }
        (0..money.assets_len()).for_each(|asset| add_asset(&mut holdings, asset));
        holdings
    }

    fn add(&mut self, name: String, holding: Holding) {
        self.places.insert(holding, self.all.len());
        self.by_name.insert(name.clone(), self.all.len());
        self.all.push((name, holding));
    }

    /// Whether a command that the engine has just applied may have changed them.
    pub(super) fn is_outdated_by(&self, command: &[u8], engine: &Engine) -> bool {
        const DEFINITIONS: [u16; 5] = [
            j::InstrumentDefine::TEMPLATE_ID,
            j::InstrumentTerms::TEMPLATE_ID,
            j::InstrumentRename::TEMPLATE_ID,
            j::AssetDefine::TEMPLATE_ID,
            j::AssetRename::TEMPLATE_ID,
        ];
        self.instrument_count != engine.instruments().len()
            || self.asset_count != engine.risk().money().assets_len()
            || header(command).is_ok_and(|it| DEFINITIONS.contains(&it.template_id.get()))
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.all.iter().map(|(name, _)| name.as_str())
    }

    pub(crate) fn named(&self, name: &str) -> Option<Holding> {
        Some(self.all[self.place_of(name)?].1)
    }

    /// Where the API lists a name.
    pub(crate) fn place_of(&self, name: &str) -> Option<usize> {
        self.by_name.get(name).copied()
    }

    pub(crate) fn name_of(&self, holding: Holding) -> Option<&str> {
        Some(&self.all[*self.places.get(&holding)?].0)
    }
}
