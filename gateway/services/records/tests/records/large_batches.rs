//! A batch with more rows than one write holds: bounded memory, and still all or nothing.

use crate::load::{crossed_auction, peak_rss_mib, set_phase, setup};
use crate::recorder::Recorder;
use testkit::rig::Transport;
use testkit::wait_until;

/// Each has about ten rows, and a part has 30 000.
const TRADES: i64 = 15_000;

/// `request` returns the number that a query selects, and `written` the bytes that the store has
/// got, committed or not.
pub fn check_uncross(
    transport: Transport,
    store: &str,
    request: impl Fn(&Recorder, &str) -> Option<i64>,
    written: impl Fn(&Recorder) -> i64,
) {
    let venue = setup(transport).set("limits.orders_max", 3 * TRADES).start();
    let mut recorder = Recorder::new(&venue, store);
    recorder.start();
    let _members = crossed_auction(&venue, TRADES as usize);
    wait_until("the orders", || {
        request(&recorder, "SELECT COUNT(*) FROM orders") == Some(2 * TRADES)
    });
    let before = peak_rss_mib(recorder.pid());
    let bytes_before = written(&recorder);
    set_phase(&venue, "continuous");
    wait_until("some parts are written", || written(&recorder) > bytes_before + (4 << 20));
    let killed = peak_rss_mib(recorder.pid());
    recorder.kill();
    recorder.start();
    wait_until("the fills", || {
        let fills = request(&recorder, "SELECT COUNT(*) FROM fills").unwrap_or(0);
        assert!([0, 2 * TRADES].contains(&fills), "half a command: {fills} fills");
        fills > 0
    });
    let after = killed.max(peak_rss_mib(recorder.pid()));
    println!("peak RSS: {before} MiB before the uncross, {after} MiB after");
    assert!(after < before + 50, "{before} MiB, then {after} MiB");
    for (sql, wanted) in [
        ("SELECT COUNT(*) FROM orders WHERE status = 'Filled'", 2 * TRADES),
        ("SELECT COUNT(*) FROM ledger WHERE cause = 'trade'", 4 * TRADES),
        ("SELECT trades FROM candles WHERE seconds = 60", TRADES),
        ("SELECT CAST(MAX(quantity_e8) AS BIGINT) FROM positions", 100_000 * TRADES),
        ("SELECT COUNT(*) FROM set_aside", 0),
    ] {
        assert_eq!(request(&recorder, sql), Some(wanted), "{sql}");
    }
}
