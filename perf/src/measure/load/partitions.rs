//! `load --start --partitions N`: the same total load on one partition and on N, with direct sessions.
//!
//! Each partition gets an equal share of the sessions, the rate, the requests and the book, from a
//! client thread of its own. CPU time is compared, so the result holds with fewer cores than threads.

use super::watch::{Probe, Sample};
use super::{LoadArgs, configure, load_venue};
use crate::client::partitions::{Partitions, symbol};
use crate::report::distribution::micros;
use crate::workload::mix::Mix;
use anyhow::{Context, anyhow, ensure};
use serde_json::{Value, json};

/// What a partition has done during the warm-up and the measurement.
struct Share {
    requests: u64,
    completed_per_s: u64,
    p99_ns: u64,
    /// Of its busiest thread on the order path.
    hot_ns: u64,
    /// With the requests that have filled the book.
    after: Sample,
    /// Those of its waits for funds that came while the book was filled.
    filling_waits: u64,
}

/// # Errors
/// The load cannot be divided, a partition does not start, or requests are lost.
pub(super) fn compare(args: &LoadArgs, count: usize) -> anyhow::Result<String> {
    args.share(count)?;
    let runs = [measure(args, 1).context("one partition")?, measure(args, count)?];
    // For each request of the whole venue, because a closed loop sends more to a faster one.
    let [one, several] = runs.each_ref().map(|shares| {
        let busiest = shares.iter().map(|share| share.hot_ns).max().unwrap_or(0);
        busiest as f64 / shares.iter().map(|share| share.requests).sum::<u64>() as f64
    });
    if args.json {
        let [single, partitions] =
            runs.map(|shares| Value::from_iter(shares.iter().map(Share::json)));
        let ratio = several / one;
        return Ok(json!({"single": single[0], "partitions": partitions, "busiest_ratio": ratio})
            .to_string());
    }
    let mut lines = vec![format!(
        "{:<12} {:>12} {:>12} {:>12} {:>16}",
        "partition", "requests", "answered/s", "p99 us", "hot thread ms"
    )];
    for shares in &runs {
        lines.extend((1..).zip(shares).map(|(number, share)| {
            let name = format!("{number} of {}", shares.len());
            let p99 = micros(share.p99_ns);
            let Share { requests, completed_per_s: answered_per_s, hot_ns, .. } = share;
            format!(
                "{name:<12} {requests:>12} {answered_per_s:>12} {p99:>12} {:>16}",
                hot_ns / 1_000_000
            )
        }));
    }
    lines.push(format!("busiest hot thread / single partition: {:.2}", several / one));
    lines.extend(args.funded.then(|| describe_waits(&runs[1])));
    Ok(lines.join("\n"))
}

fn describe_waits(shares: &[Share]) -> String {
    let sum = |value: fn(&Share) -> u64| shares.iter().map(value).sum::<u64>();
    let all = sum(|share| share.after.waits);
    let filling = sum(|share| share.filling_waits);
    let waits = all - filling;
    let percent = 100.0 * waits as f64 / sum(|share| share.requests) as f64;
    let mean_us = sum(|share| share.after.waited_us) / all.max(1);
    format!(
        "waited for funds: {waits} requests ({percent:.3} %), and {filling} while the book \
         was filled; both {mean_us} us on average"
    )
}

fn measure(args: &LoadArgs, count: usize) -> anyhow::Result<Vec<Share>> {
    let share = args.share(count)?;
    let mut config = configure(args, share.sessions() + usize::from(args.idle), count as u32)?;
    config.make_sessions_direct(|_| true);
    let venue = Partitions::start(&args.venue, config, args.target.protocol, count, args.model())?;
    let of_partition = |at: usize| {
        let mut own = share.clone();
        own.target.connect = Some(venue.addresses[at].to_string());
        own.pid = Some(venue.pid(at));
        own.target.metrics = Some(venue.metrics[at].to_string());
        own.target.symbols = Some(vec![symbol(at)]);
        if args.mix() == Mix::Realistic {
            own.target.symbols = Some(args.symbols().into_iter().skip(at).step_by(count).collect());
            own.market_data = (at == 0).then(|| venue.market_data.to_string());
        }
        own.seed += at as u64;
        load(&own, &Probe { metrics: venue.metrics[at].to_string(), data: None })
            .with_context(|| format!("partition {}", at + 1))
    };
    std::thread::scope(|scope| {
        let clients = Vec::from_iter((0..count).map(|at| scope.spawn(move || of_partition(at))));
        clients
            .into_iter()
            .map(|it| it.join().map_err(|_| anyhow!("a client has crashed"))?)
            .collect()
    })
}

fn load(args: &LoadArgs, probe: &Probe) -> anyhow::Result<Share> {
    let report = load_venue(args)?;
    let step = report.reported();
    let outcome = &report.reported().outcome;
    outcome.check()?;
    ensure!(outcome.lost == 0, "{} requests are lost", outcome.lost);
    let is_hot =
        |name: &str| ["portcullis", "engine", "gateway"].iter().any(|it| name.starts_with(it));
    let threads = step.times_per_request.iter().flatten();
    let hot = threads.filter(|(name, _)| is_hot(name)).map(|(_, time)| time.cpu_ns).max();
    Ok(Share {
        requests: outcome.sent,
        completed_per_s: outcome.rate(),
        p99_ns: outcome.all().at_ns(0.99),
        hot_ns: hot.context("it has no hot thread")? * outcome.sent,
        after: probe.catch_up()?,
        filling_waits: step.background.context("it has no metrics")?.earlier_waits,
    })
}

impl Share {
    fn json(&self) -> Value {
        let Self { requests, completed_per_s: answered_per_s, p99_ns, hot_ns, after, .. } = self;
        json!({"requests": requests, "answered_per_s": answered_per_s, "p99_ns": p99_ns, "hot_thread_ns": hot_ns,
            "funds_waits": after.waits, "funds_wait_us": after.waited_us,
            "funds_waits_filling": self.filling_waits})
    }
}
