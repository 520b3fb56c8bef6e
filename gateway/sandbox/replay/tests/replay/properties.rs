//! What holds for any bytes. The libFuzzer targets in `gateway/testing/fuzz` use this file, too.

use market_replay::file::MarketFile;
use market_replay::history::{History, Request};
use std::collections::HashSet;
use std::io::Cursor;

/// Translates a file, which must not panic. An error has an offset, time never goes back, requests
/// refer only to orders that were entered, and none is cancelled twice. Returns the events.
pub(crate) fn check(name: &str, bytes: &[u8]) -> usize {
    let is_located = |error: anyhow::Error| {
        let text = format!("{error:#}");
        assert!(text.contains("offset ") || text.contains("has no orders"), "{text}");
    };
    let file = MarketFile::of_stream(Cursor::new(bytes.to_vec()), name, &[]);
    let Ok(mut history) = file.and_then(History::new).map_err(is_located) else { return 0 };
    let (mut requests, mut entered) = (Vec::new(), HashSet::new());
    let (mut events, mut time_ns) = (0, 0);
    while let Ok(Some(event)) = history.advance(&mut requests).map_err(is_located) {
        assert!(event.time_ns >= time_ns);
        (events, time_ns) = (events + 1, event.time_ns);
        for request in &requests {
            match request {
                Request::New { handle, qty, .. } => assert!(entered.insert(*handle) && *qty > 0),
                Request::Replace { order, open, .. } => {
                    assert!(entered.contains(&order.handle) && *open > 0);
                }
                Request::Cancel { order, .. } => assert!(entered.remove(&order.handle)),
                _ => {}
            }
        }
    }
    events
}
