//! Refuses an edit by which a listed instrument would lose its name in the web API. A request with
//! that name would then trade another security.
//!
//! Called by `plan/hazards.rs` and `rename.rs`.

use super::store::Store;
use admin::reference::{Instrument, Status};
use admin::web_names::{Names, escape, shorten};
use admin::{Key, Kind, Problem};
use std::collections::BTreeMap;

/// What an instrument's names follow from.
#[derive(Clone, PartialEq, Eq)]
struct Claimant<'a> {
    symbol: &'a str,
    assets: String,
}

impl<'a> Claimant<'a> {
    fn of(table: &'a Instrument) -> Self {
        let assets = match table.base.as_ref().zip(table.quote.as_ref()) {
            _ if table.archived == Some(true) => String::new(),
            Some((base, quote)) => format!("{base}{quote}"),
            None => table.symbol.clone(),
        };
        Self { symbol: &table.symbol, assets }
    }
}

pub(super) fn claimed_names(table: &Instrument) -> [String; 2] {
    [shorten(&Claimant::of(table).assets), escape(table.symbol.as_bytes())]
}

/// `edited` has tables as they will be, each with its position in the engine. Only the first
/// `protected` instruments keep their names.
pub(super) fn check_web_names<'a>(
    store: &'a Store,
    edited: &BTreeMap<usize, &'a Instrument>,
    protected: usize,
) -> Result<(), Problem> {
    let claimed = edited.values().flat_map(|it| claimed_names(it)).filter(|name| !name.is_empty());
    let rivals = claimed.filter_map(|name| store.instrument_index.web_names.get(&name)).flatten();
    let position = |it: &'a Instrument| (store.names.instruments[&it.symbol] as usize - 1, it);
    let before = BTreeMap::from_iter(rivals.map(|symbol| position(&store.instruments[symbol])));
    let mut after = before.clone();
    after.extend(edited);
    let [names_before, names_after] = [&before, &after].map(names_of);
    let tables_after = Vec::from_iter(after.values());
    for (rank, (at, table)) in before.iter().enumerate().filter(|(_, (at, _))| **at < protected) {
        let name = names_before.published(rank);
        let stays = Claimant::of(table) == Claimant::of(after[at])
            && after[at].status != Some(Status::Closed);
        let owner = names_after.find(name).map(|rank| &tables_after[rank].symbol);
        if let Some(owner) = owner.filter(|owner| stays && **owner != table.symbol) {
            let loser = &table.symbol;
            return Err(Problem::new(
                Key::new(Kind::Instrument, owner),
                format!("would take the name {name} in the web API from {loser}"),
                format!("choose another symbol or base, or first rename or close {loser}"),
            ));
        }
    }
    Ok(())
}

fn names_of(instruments: &BTreeMap<usize, &Instrument>) -> Names {
    let mut names = Names::default();
    for Claimant { symbol, assets } in instruments.values().map(|it| Claimant::of(it)) {
        names.add(symbol.as_bytes(), &assets);
    }
    names
}
