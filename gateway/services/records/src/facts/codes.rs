//! The codes under which a database stores names such as `GoodTillCancel`: those of the schema.

use sbe_schemas::types::{OrdStatus, OrdType, SelfTrade, Side, TimeInForce};
use std::sync::LazyLock;

/// A code that this program does not know.
pub(crate) const UNKNOWN_CODE: &str = "unknown";
/// The status of an order that has ended in a gap of the records.
pub(crate) const UNKNOWN_STATUS: &str = "Unknown";

/// The codes of one column, with their names.
pub(crate) struct Codes(Vec<(i16, &'static str)>);

macro_rules! codes {
    ($($NAME:ident: $Enum:ident),*) => { $(
        pub(crate) static $NAME: LazyLock<Codes> = LazyLock::new(|| {
            let known = $Enum::ALL.map(|it| (it as i16, it.schema_name()));
            Codes(known.into_iter().chain([(-2, UNKNOWN_STATUS)]).collect())
        });
    )* };
}

codes!(SIDES: Side, TYPES: OrdType, TIMES_IN_FORCE: TimeInForce, STATUSES: OrdStatus, SELF_TRADES: SelfTrade);

impl Codes {
    pub(crate) fn code(&self, word: &str) -> i16 {
        self.0.iter().find(|(_, known)| *known == word).map_or(-1, |(code, _)| *code)
    }

    /// SQL for the word of a code.
    pub(crate) fn decoded(&self, code: &str) -> String {
        let all = self.0.iter().chain(&[(-1, UNKNOWN_CODE)]);
        let cases: String = all.map(|(code, word)| format!(" WHEN {code} THEN '{word}'")).collect();
        format!("CAST(CASE {code}{cases} END AS TEXT)")
    }

    /// SQL for the code of a word.
    pub(crate) fn encoded(&self, word: &str) -> String {
        let cases =
            self.0.iter().map(|(code, known)| format!(" WHEN {word} = '{known}' THEN {code}"));
        format!("CASE{} WHEN {word} IS NOT NULL THEN -1 END", cases.collect::<String>())
    }
}

#[test]
fn a_new_word_needs_new_views() {
    let counts = [&SIDES, &TYPES, &TIMES_IN_FORCE, &STATUSES, &SELF_TRADES].map(|it| it.0.len());
    assert_eq!(
        counts,
        [3, 8, 8, 7, 7],
        "raise VERSION in stores/sql/schema.rs if it has been released"
    );
}
