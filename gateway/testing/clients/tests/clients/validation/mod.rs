//! Every kind of outgoing message, in every FIX version, passes the validation of real FIX engines:
//! against their stock dictionaries, and with the venue's own tags against the published ones.
//!
//! `collect.rs` plays `script.txt` against real venues, `coverage.rs` checks that no kind of message
//! is missing, and `cpp.rs` and `java.rs` run the engines.

mod collect;
mod coverage;
mod cpp;
mod java;

use std::collections::BTreeMap;
use std::sync::LazyLock;
use testkit::fix::{Message, VERSIONS, frame_in};

/// What one port of one venue has sent.
struct Sample {
    /// BeginString (8).
    version: &'static str,
    /// The clients have logged on with 5026=Y.
    venue_tags: bool,
    is_market_data: bool,
    messages: Vec<Message>,
}

/// Order entry and market data of each venue.
static SAMPLES: LazyLock<Vec<[Sample; 2]>> = LazyLock::new(|| {
    let spawn = |version, tags| std::thread::spawn(move || collect::samples(version, tags));
    let venues = VERSIONS.map(|version| [spawn(version, false), spawn(version, true)]);
    venues.into_iter().flatten().map(|venue| venue.join().unwrap()).collect()
});

impl Sample {
    /// The messages, and then one that every engine must reject: it has a value of 64 bytes in a
    /// field that belongs to other messages.
    fn with_planted_fault(&self) -> impl Iterator<Item = Message> {
        let valid = self.messages.iter().find(|message| matches!(message.kind(), "8" | "Y"));
        let body = format!("{}112={}|", body_of(valid.unwrap(), &[]), "x".repeat(64));
        let planted = String::from_utf8(frame_in(self.version, &body)).unwrap();
        self.messages.iter().cloned().chain([Message(planted.replace('\u{1}', "|"))])
    }
}

/// The fields between BodyLength (9) and CheckSum (10), with some values replaced.
fn body_of(message: &Message, replaced: &[(&str, &str)]) -> String {
    let mut body = String::new();
    for (tag, value) in message.fields().filter(|(tag, _)| !["8", "9", "10"].contains(tag)) {
        let value = replaced.iter().find(|(of, _)| *of == tag).map_or(value, |(_, new)| new);
        body.extend([tag, "=", value, "|"]);
    }
    body
}

/// `errors` has an item for each of [`Sample::with_planted_fault`] of each sample; empty: valid.
fn assert_only_planted_faults(mut errors: impl Iterator<Item = String>) {
    let mut examples = BTreeMap::new();
    for sample @ Sample { version, venue_tags, .. } in SAMPLES.iter().flatten() {
        for (message, error) in sample.messages.iter().zip(&mut errors) {
            if !error.is_empty() {
                let case = format!("{version}, venue tags {venue_tags}, 35={}", message.kind());
                examples.entry(format!("{case}: {error}")).or_insert(&message.0);
            }
        }
        assert_ne!(errors.next().unwrap(), "", "the planted fault has passed in {version}");
    }
    assert!(examples.is_empty(), "{examples:#?}");
}
