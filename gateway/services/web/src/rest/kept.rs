//! Keeps the responses that list all instruments, and encodes only the rows that have changed.
//!
//! Each request reads the *facts* of every row from the state. A row is encoded from its name and
//! its facts alone, so a kept one is never out of date, and nothing has to announce a change.

use super::body::Shared;
use super::error::ApiError;
use super::fields::Selection;
use crate::App;
use crate::json::{Time, TimeUnit};
use crate::market::Exchange;
use foldhash::HashMap;
use serde::Serialize;
use std::fmt::Write;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// While no row changes, a response may have a `closeTime` that is so many milliseconds old.
const CLOSE_TIME_AGE_MS: Range<i64> = 0..100;
const CLOSE_TIME_KEY: &str = "\"closeTime\":";

/// What a row is encoded from.
pub(super) trait Facts: PartialEq {
    type Row: Serialize;
    /// What follows the last row.
    const END: &'static str = "]";

    fn row(&self, symbol: &str, close_time: Time) -> Self::Row;
}

/// A row as the state has it now.
pub(super) struct Reading<F> {
    pub(super) facts: F,
    /// Of a row that has one. It changes with the clock.
    pub(super) close_time: Option<Time>,
}

/// The kept responses of one endpoint. The lock is not held while a request reads or encodes.
pub(super) struct KeptLists<F>(Mutex<HashMap<Variant, Arc<KeptList<F>>>>);

/// What tells the requests for all instruments apart.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Variant {
    unit: TimeUnit,
    is_only_trading: bool,
    /// The endpoint's option for shorter rows.
    is_brief: bool,
}

struct KeptList<F> {
    shared: Arc<Shared>,
    rows: Vec<KeptRow<F>>,
}

struct KeptRow<F> {
    content: Arc<Content<F>>,
    close_time: Option<Time>,
    /// In the list's text: what is before the number of `closeTime`, and what is after it.
    parts: [Range<usize>; 2],
}

struct Content<F> {
    symbol: String,
    facts: F,
}

/// A row of the next response.
struct Next<F> {
    source: Source<F>,
    close_time: Option<Time>,
}

enum Source<F> {
    /// The row at this position of the last response.
    Kept(usize),
    Changed(Arc<Content<F>>),
}

impl<F> Default for KeptLists<F> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<F> Default for KeptList<F> {
    fn default() -> Self {
        Self { shared: Arc::default(), rows: Vec::new() }
    }
}

impl Variant {
    /// `None`: such responses are not kept.
    pub(super) fn of(selection: &Selection, unit: TimeUnit, is_brief: bool) -> Option<Self> {
        let is_only_trading = selection.status.as_deref() == Some("TRADING");
        let is_kept =
            selection.count().is_none() && (is_only_trading || selection.status.is_none());
        is_kept.then_some(Self { unit, is_only_trading, is_brief })
    }
}

impl<F: Facts> KeptLists<F> {
    /// The JSON array of the selected instruments, and [`Facts::END`].
    pub(super) fn current(
        &self,
        app: &App,
        selection: &Selection,
        variant: Variant,
        read: impl Fn(&App, &Exchange, usize) -> Reading<F>,
    ) -> Result<Arc<Shared>, ApiError> {
        let list = Arc::clone(self.lock().entry(variant).or_default());
        let mut finder = RowFinder { rows: &list.rows, next: 0, positions: None };
        let rows = selection.rows(app, |home, exchange, at| {
            let symbol = &exchange.markets()[at].name;
            let Reading { facts, close_time } = read(home, exchange, at);
            let is_current = |kept: &usize| list.rows[*kept].content.facts == facts;
            let source = match finder.find(symbol).filter(is_current) {
                Some(kept) => Source::Kept(kept),
                None => Source::Changed(Arc::new(Content { symbol: symbol.clone(), facts })),
            };
            Next { source, close_time }
        })?;
        if list.has_rows(&rows) {
            return Ok(Arc::clone(&list.shared));
        }
        let next = Arc::new(list.encode_next(rows, variant.unit));
        self.lock().insert(variant, Arc::clone(&next));
        Ok(Arc::clone(&next.shared))
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Variant, Arc<KeptList<F>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Finds kept rows by their symbol. With one partition they are asked for in their order.
struct RowFinder<'a, F> {
    rows: &'a [KeptRow<F>],
    next: usize,
    positions: Option<HashMap<&'a str, usize>>,
}

impl<F> RowFinder<'_, F> {
    fn find(&mut self, symbol: &str) -> Option<usize> {
        let rows = self.rows;
        if rows.get(self.next).is_none_or(|row| row.content.symbol != symbol) {
            let all = || rows.iter().map(|row| row.content.symbol.as_str()).zip(0..).collect();
            self.next = *self.positions.get_or_insert_with(all).get(symbol)?;
        }
        self.next += 1;
        Some(self.next - 1)
    }
}

impl<F: Facts> KeptList<F> {
    fn has_rows(&self, rows: &[Next<F>]) -> bool {
        let is_same = |(position, (kept, next)): (usize, (&KeptRow<F>, &Next<F>))| {
            let age_ms =
                kept.close_time.zip(next.close_time).map_or(0, |(then, now)| now.0 - then.0);
            matches!(next.source, Source::Kept(at) if at == position)
                && CLOSE_TIME_AGE_MS.contains(&age_ms)
        };
        !self.shared.text.is_empty()
            && self.rows.len() == rows.len()
            && self.rows.iter().zip(rows).enumerate().all(is_same)
    }

    /// A symbol can occur twice, while a partition lags behind a renaming.
    fn encode_next(&self, rows: Vec<Next<F>>, unit: TimeUnit) -> Self {
        let old_text = &self.shared.text;
        let mut text = String::with_capacity(old_text.len() + old_text.len() / 16);
        let mut kept = Vec::with_capacity(rows.len());
        text.push('[');
        for Next { source, close_time } in rows {
            if !kept.is_empty() {
                text.push(',');
            }
            let encoded;
            let (content, [before, after]) = match source {
                Source::Kept(position) => {
                    let row = &self.rows[position];
                    (Arc::clone(&row.content), row.parts.clone().map(|part| &old_text[part]))
                }
                Source::Changed(content) => {
                    encoded = unit.encode(&content.facts.row(&content.symbol, Time::default()));
                    (content, around_close_time(&encoded))
                }
            };
            let before = append(&mut text, before);
            if let Some(time) = close_time {
                write!(text, "{}", time.in_unit(unit)).expect("it writes to memory");
            }
            let after = append(&mut text, after);
            kept.push(KeptRow { content, close_time, parts: [before, after] });
        }
        text.push_str(F::END);
        Self { shared: Arc::new(Shared::new(text)), rows: kept }
    }
}

/// Returns where the part is now.
fn append(text: &mut String, part: &str) -> Range<usize> {
    text.push_str(part);
    text.len() - part.len()..text.len()
}

/// No text of a row can look like a key, because its quotes are escaped.
fn around_close_time(row: &str) -> [&str; 2] {
    let Some(key) = row.find(CLOSE_TIME_KEY) else { return [row, ""] };
    let (before, rest) = row.split_at(key + CLOSE_TIME_KEY.len());
    [before, rest.trim_start_matches(|it: char| it.is_ascii_digit())]
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Facts for u8 {
        type Row = (String, Self);

        fn row(&self, symbol: &str, _: Time) -> Self::Row {
            (symbol.into(), *self)
        }
    }

    #[test]
    fn a_kept_row_can_occur_twice() {
        let next = |source| Next { source, close_time: None };
        let content = Arc::new(Content { symbol: "BTCUSD".into(), facts: 7 });
        let unit = TimeUnit::default();
        let first = KeptList::default().encode_next(vec![next(Source::Changed(content))], unit);
        let second = first.encode_next(vec![next(Source::Kept(0)), next(Source::Kept(0))], unit);
        assert_eq!(second.shared.text, r#"[["BTCUSD",7],["BTCUSD",7]]"#);
    }
}
