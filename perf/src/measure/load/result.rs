//! Results of a load as text and JSON. Times are in nanoseconds, and printed in microseconds.

use super::LoadArgs;
use super::outcome::{Outcome, Part};
use super::play::Pace;
use super::subscriber::Subscription;
use super::watch::Background;
use crate::client::cores::Cores;
use crate::client::speaker::Identity;
use crate::client::target::Server;
use crate::report::distribution::{Distribution, head, micros};
use crate::report::record::{Interval, Printed, Record};
use crate::report::steal::Steal;
use crate::report::thread_times::ThreadTime;
use crate::report::venue_stages;
use crate::workload::mix::{ActKind, Prices};
use sbe_schemas::Amount;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// Threads with less CPU time for each request are not printed.
const THREAD_NS_MIN: u64 = 20;
/// The percentiles that are compared with the floor, and their names in JSON.
const COMPARED: [(&str, f64); 3] = [("p50", 0.5), ("p99", 0.99), ("p99_9", 0.999)];

/// Resident memory of the venue, KiB.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Memory {
    /// Of a venue with capacity for only one session, with that session logged on.
    pub(crate) small_kib: Option<u64>,
    /// With one session.
    pub(crate) one_kib: u64,
    /// With all sessions, before the first request.
    pub(crate) all_kib: u64,
    /// After the load.
    pub(crate) after_kib: u64,
    /// Number of sessions.
    pub(crate) sessions: u64,
}

impl Memory {
    /// Memory for the logon of one more session, bytes. `None`: there is only one.
    fn logon_bytes(&self) -> Option<u64> {
        self.each(self.one_kib)
    }

    /// Memory for one more idle session, including what is allocated for it at the start, bytes.
    fn session_bytes(&self) -> Option<u64> {
        self.each(self.small_kib?)
    }

    fn each(&self, without_kib: u64) -> Option<u64> {
        let more = self.sessions.checked_sub(1).filter(|more| *more > 0)?;
        Some(self.all_kib.saturating_sub(without_kib) * 1024 / more)
    }
}

/// One run at one rate or depth.
pub(crate) struct Step {
    pub(crate) pace: Pace,
    pub(crate) outcome: Outcome,
    /// Processor time of the venue's threads per request; `None`: its process is not on this
    /// machine.
    pub(crate) times_per_request: Option<BTreeMap<String, ThreadTime>>,
    /// During the run and its warm-up.
    pub(crate) steal: Steal,
    /// `None`: the metrics were not sampled.
    pub(crate) background: Option<Background>,
    /// During the run and its warm-up. `None`: the server reports none.
    pub(crate) venue_stages: Option<Value>,
}

impl Step {
    fn cpu_ns(&self) -> Option<u64> {
        self.by_thread(|time| time.cpu_ns).map(|threads| threads.values().sum())
    }

    fn by_thread(&self, ns_of: fn(&ThreadTime) -> u64) -> Option<BTreeMap<&str, u64>> {
        let threads = self.times_per_request.as_ref()?.iter();
        Some(threads.map(|(name, time)| (name.as_str(), ns_of(time))).collect())
    }

    fn describe_threads(&self, ns_of: fn(&ThreadTime) -> u64) -> String {
        let threads = self.by_thread(ns_of).into_iter().flatten();
        let busy = threads.filter(|(_, ns)| *ns >= THREAD_NS_MIN);
        Vec::from_iter(busy.map(|(name, ns)| format!("{name} {}", micros(ns)))).join(", ")
    }

    fn client_time(&self) -> ThreadTime {
        self.outcome.client_time.per(self.outcome.sent)
    }

    fn rate(&self) -> Option<u64> {
        if let Pace::Open(offer) = self.pace { Some(offer.rate) } else { None }
    }

    /// `None`: a closed loop, or the kernel gave no timestamps.
    fn wire(&self) -> Option<&Distribution> {
        Some(&self.outcome.wire).filter(|wire| wire.count() > 0)
    }

    /// Open loop: responses that have no wire time.
    fn unstamped(&self) -> Option<u64> {
        self.rate().map(|_| self.outcome.unstamped)
    }

    /// The requests during which a generator that polls was never paused, and their share of all.
    fn unpaused(&self) -> Option<(&Part, f64)> {
        let Outcome { unpaused, due, .. } = &self.outcome;
        let count = unpaused.latency.count();
        (count > 0).then(|| (unpaused, count as f64 / *due as f64))
    }

    fn rows(&self) -> Vec<String> {
        let mut rows = Vec::from_iter(self.wire().map(|wire| wire.row("wire")));
        rows.push(self.outcome.late.row("client late"));
        if let Some((Part { latency, wire }, share)) = self.unpaused() {
            rows.extend([latency.row("unpaused"), wire.row("unpaused wire")]);
            rows.push(format!("unpaused: {:.0} % of the requests", share * 100.0));
        } else if self.outcome.has_polled && self.rate().is_some() {
            rows.push("unpaused: none of the requests".into());
        }
        rows
    }

    /// Open loop: the generator's own time for each request.
    fn client_ns(&self) -> Option<u64> {
        self.rate().map(|_| self.outcome.busy_ns / self.outcome.sent.max(1))
    }

    /// The lowest, median and highest p99 of the windows.
    fn spread_ns(&self, of: impl Fn(&Part) -> &Distribution) -> Option<[u64; 3]> {
        let all = self.outcome.windows.iter().map(of).filter(|times| times.count() > 0);
        let mut p99s: Vec<_> = all.map(|times| times.at_ns(0.99)).collect();
        p99s.sort_unstable();
        Some([*p99s.first()?, p99s[p99s.len() / 2], *p99s.last()?])
    }

    /// Lines about the conditions of the run.
    fn conditions(&self) -> Vec<String> {
        let Outcome { window_s, work, trades_skipped, .. } = self.outcome;
        let spread = |name: &str, spread: Option<[u64; 3]>| {
            let [min, median, max] = spread?.map(micros);
            Some(format!(
                "spread: {name} p99 of each {window_s} s: {min} to {max} us, median {median}"
            ))
        };
        let mut lines = Vec::from_iter(self.venue_stages.iter().flat_map(venue_stages::lines));
        lines.extend(spread("wire", self.spread_ns(|window| &window.wire)));
        lines.extend(spread("latency", self.spread_ns(|window| &window.latency)));
        if let Some((ns, unstamped)) = self.client_ns().zip(self.unstamped()) {
            let us = micros(ns);
            lines.push(format!(
                "client: busy {us} us a request · {unstamped} responses without a timestamp"
            ));
        }
        let ThreadTime { cpu_ns, waited_ns } = self.client_time();
        lines.push(format!(
            "client: {} us of CPU time a request · waited {} us for a core",
            micros(cpu_ns),
            micros(waited_ns)
        ));
        lines.extend(work.map(|work| {
            format!(
                "verified: {} trades between different sessions ({trades_skipped} skipped) · {} to {} open orders",
                work.trades, work.open_orders_min, work.open_orders_max
            )
        }));
        lines.extend(self.background.map(|background| {
            let reused = background.segments_reused.map(|n| format!(" · {n} reused segments"));
            format!(
                "background: shadow engine {} commands behind (at most {}), caught up {} ms after the load · {} snapshots{}",
                background.lag_commands_p50,
                background.lag_commands_max,
                background.catch_up.as_millis(),
                background.snapshots,
                reused.unwrap_or_default(),
            )
        }));
        lines.push(format!("steal time: {} ms ({:.1} %)", self.steal.ms(), self.steal.percent()));
        lines
    }

    /// The keys that the venue and its floor have in common.
    fn json(&self, kinds: &[ActKind]) -> Value {
        let outcome = &self.outcome;
        let spread = |of: fn(&Part) -> &Distribution| {
            let p99 = |times: &Distribution| (times.count() > 0).then(|| times.at_ns(0.99));
            let each: Vec<_> = outcome.windows.iter().map(of).map(p99).collect();
            self.spread_ns(of).map(|[min, median, max]| {
                json!({ "min_ns": min, "median_ns": median, "max_ns": max, "each_ns": each })
            })
        };
        let mut json = json!({
            "due": self.rate().map(|_| outcome.due),
            "due_per_s": self.rate().map(|_| outcome.due_rate()),
            "answered": outcome.completed,
            "answered_per_s": outcome.rate(),
            "lost": outcome.lost,
            "rejected": outcome.rejected,
            "held_back": outcome.held_back,
            "unpaused": self.unpaused().map(|(Part { latency, wire }, share)| {
                json!({ "share": share, "latency": latency.json(), "wire": wire.json() })
            }),
            "venue_stages": self.venue_stages,
            "latency": outcome.all().json(),
            "service": outcome.service.json(),
            "wire": self.wire().map(Distribution::json),
            "unstamped": self.unstamped(),
            "client_late": outcome.late.json(),
            "client_busy_ns_per_request": self.client_ns(),
            "spread": self.rate().map(|_| json!({
                "window_s": outcome.window_s,
                "wire_p99": spread(|window| &window.wire),
                "latency_p99": spread(|window| &window.latency),
            })),
            "steal_ms": self.steal.ms(),
            "steal_percent": self.steal.percent(),
            "venue_cpu_ns_per_request": self.cpu_ns(),
            "venue_cpu_ns_per_request_by_thread": self.by_thread(|time| time.cpu_ns),
            "venue_wait_ns_per_request_by_thread": self.by_thread(|time| time.waited_ns),
            "client_cpu_ns_per_request": self.client_time().cpu_ns,
            "client_wait_ns_per_request": self.client_time().waited_ns,
        });
        for kind in kinds {
            json[kind.name()] = outcome.latency(*kind).json();
        }
        json
    }
}

/// The result of `portcullis-perf load`.
pub(crate) struct LoadReport<'a> {
    pub(crate) args: &'a LoadArgs,
    pub(crate) server: Server,
    pub(crate) identities: Vec<Identity>,
    /// Those that are not of a run.
    pub(crate) problems: Vec<String>,
    /// All runs; there is only one unless it was a search.
    pub(crate) steps: Vec<Step>,
    /// The run with the highest rate that held, if it was a search.
    pub(crate) found: Option<usize>,
    /// The reported run, repeated against a responder that does no work.
    pub(crate) floor: Option<Step>,
    pub(crate) memory: Option<Memory>,
    pub(crate) pushed_back: u64,
    /// `None`: there was no subscriber.
    pub(crate) subscription: Option<Subscription>,
    /// The started venue's description of itself.
    pub(crate) venue: Vec<String>,
}

impl LoadReport<'_> {
    /// The run to report: the one that a search has found, otherwise the last.
    pub(crate) fn reported(&self) -> &Step {
        let found = self.found.and_then(|n| self.steps.get(n));
        found.or(self.steps.last()).expect("a load has a run")
    }

    /// Writes the files of histograms too.
    pub(super) fn print(self) -> Printed {
        let outcome = &self.reported().outcome;
        let target = self.args.target.json(&self.server);
        let mut record = Record::new(target, outcome.measured.start, outcome.length());
        record.problems = outcome.problems();
        // A search expects rates that are too high, but nothing else that ends a run.
        let last = self.steps.last().filter(|last| !std::ptr::eq(&last.outcome, outcome));
        let failure = last.and_then(|last| last.rate().zip(last.outcome.failure.as_ref()));
        let ended = |(rate, reason)| format!("the search ended at {rate} requests/s: {reason}");
        record.problems.extend(failure.map(ended).into_iter().chain(self.problems.clone()));
        if self.args.find_max && self.found.is_none() {
            record.problems.push(format!("no rate holds a p99 of {} us", self.args.p99_us()));
        }

        let all = outcome.all();
        let whole =
            Interval { tag: None, from: Duration::ZERO, length: outcome.length(), times: &all };
        let mut intervals = Vec::from_iter(outcome.windows.is_empty().then_some(whole));
        for (number, Part { latency, wire }) in (0..).zip(&outcome.windows) {
            let step = Duration::from_secs(outcome.window_s);
            let from = step * number;
            let length = outcome.length().saturating_sub(from).min(step);
            let interval = |(tag, times)| Interval { tag, from, length, times };
            intervals.extend([(None, latency), (Some("wire"), wire)].map(interval));
        }
        intervals.retain(|interval| interval.times.count() > 0);
        record.save(&self.args.files, &all, &intervals);
        record.print(self.args.json, self.text(), self.json())
    }

    /// The venue's times divided by the floor's, at each of [`COMPARED`].
    fn ratios(&self, floor: &Step) -> Vec<(&'static str, [f64; 3])> {
        let divide = |venue: &Distribution, floor: &Distribution| {
            COMPARED.map(|(_, at)| venue.at_ns(at) as f64 / floor.at_ns(at).max(1) as f64)
        };
        let venue = self.reported();
        let wire =
            venue.wire().zip(floor.wire()).map(|(venue, floor)| ("wire", divide(venue, floor)));
        wire.into_iter()
            .chain([("latency", divide(&venue.outcome.all(), &floor.outcome.all()))])
            .collect()
    }

    fn floor_text(&self, floor: &Step) -> Vec<String> {
        let mut lines = vec!["floor: a responder that does no work".to_owned(), head()];
        lines.push(floor.outcome.all().row("latency"));
        lines.extend(floor.rows());
        lines.push(format!(
            "{} requests/s answered · {} lost",
            floor.outcome.rate(),
            floor.outcome.lost
        ));
        lines.extend(floor.conditions());
        for (name, [p50, p99, p99_9]) in self.ratios(floor) {
            lines.push(format!("{name} / floor: p50 {p50:.1} · p99 {p99:.1} · p99.9 {p99_9:.1}"));
        }
        lines
    }

    /// The result as text.
    fn text(&self) -> String {
        let step = self.reported();
        let outcome = &step.outcome;
        let mut lines = self.venue.clone();
        if self.args.find_max {
            lines.extend(self.search());
        }
        let idle = match self.args.idle {
            0 => String::new(),
            idle => format!(" and {idle} idle"),
        };
        lines.push(format!(
            "{} over {}, {} sessions{idle}, {}, {}",
            self.args.target.protocol.name(),
            self.server.transport(),
            self.args.sessions(),
            self.args.mix().name(),
            described(step.pace),
        ));
        lines.extend(self.args.cores.map(|cores| match self.args.venue.start {
            true => Cores::describe(Some(cores)),
            false => format!("client on core {}", cores.client),
        }));
        lines.push(head());
        lines.extend(
            self.args.mix().kinds().iter().map(|kind| outcome.latency(*kind).row(kind.name())),
        );
        lines.push(outcome.service.row("service"));
        lines.extend(step.rows());
        lines.push(format!(
            "{} requests/s answered · {} lost · {} held back · {} pushed back",
            outcome.rate(),
            outcome.lost,
            outcome.held_back,
            self.pushed_back,
        ));
        lines.extend(step.conditions());
        lines.extend(self.subscription.as_ref().map(Subscription::to_string));
        if let Some(ns) = step.cpu_ns() {
            let threads = step.describe_threads(|time| time.cpu_ns);
            lines.push(format!("venue: {} us of CPU time a request ({threads})", micros(ns)));
            let waits = step.describe_threads(|time| time.waited_ns);
            if !waits.is_empty() {
                lines.push(format!("waited for a core, us a request: {waits}"));
            }
        }
        if let Some(memory) = self.memory {
            let each = memory.logon_bytes().map(|bytes| format!(", {bytes} bytes a logon"));
            let room = memory.session_bytes();
            let room =
                room.map(|bytes| format!(", {bytes} bytes a configured session and its buffers"));
            lines.push(format!(
                "venue: {} MiB with one session, {} MiB with {}{}{}, {} MiB after the load",
                memory.one_kib >> 10,
                memory.all_kib >> 10,
                memory.sessions,
                each.unwrap_or_default(),
                room.unwrap_or_default(),
                memory.after_kib >> 10,
            ));
        }
        lines.extend(self.floor.iter().flat_map(|floor| self.floor_text(floor)));
        lines.join("\n")
    }

    fn search(&self) -> Vec<String> {
        let mut lines = vec![format!(
            "{:>12} {:>12} {:>12} {:>8}",
            "requests/s", "answered/s", "p99 us", "lost"
        )];
        for (n, step) in self.steps.iter().enumerate() {
            let Some(rate) = step.rate() else { continue };
            lines.push(format!(
                "{rate:>12} {:>12} {:>12} {:>8}{}",
                step.outcome.rate(),
                micros(step.outcome.all().at_ns(0.99)),
                step.outcome.lost,
                if self.found == Some(n) { "  <- the highest that holds" } else { "" },
            ));
        }
        lines
    }

    /// The result as JSON. Unknown figures of the venue are null.
    fn json(&self) -> Value {
        let args = self.args;
        let step = self.reported();
        let depth = if let Pace::Closed(depth) = step.pace { Some(depth) } else { None };
        let tried = |step: &Step| {
            json!({
                "rate": step.rate(),
                "due_per_s": step.outcome.due_rate(),
                "answered_per_s": step.outcome.rate(),
                "p99_ns": step.outcome.all().at_ns(0.99),
                "lost": step.outcome.lost,
            })
        };
        let ratios = |floor| -> Value {
            let named = |ratios| -> Value {
                COMPARED.map(|(name, _)| name).into_iter().zip(ratios).collect()
            };
            self.ratios(floor).into_iter().map(|(name, ratios)| (name, named(ratios))).collect()
        };
        let settings = args.settings.iter().map(|(key, value)| format!("{key} = {value}"));
        let mut json = step.json(self.args.mix().kinds());
        for (key, value) in [
            ("command", json!("load")),
            ("protocol", json!(args.target.protocol.name())),
            ("mix", json!(args.mix().name())),
            ("book", json!(args.book())),
            ("sessions", json!(args.sessions())),
            ("instruments", json!(args.symbols().len())),
            ("symbols", json!(args.target.symbols)),
            ("orders", json!(args.prices().ok().map(prices_json))),
            ("funded", json!(args.funded)),
            ("warmup_s", json!(args.warmup)),
            ("threads", json!(args.threads)),
            ("tick_us", json!(args.tick_us)),
            ("market_data_messages", json!(self.subscription.as_ref().map(|it| it.messages))),
            (
                "market_data_catch_up_ms",
                json!(self.subscription.as_ref().map(|it| it.catch_up.as_millis() as u64)),
            ),
            ("market_data_failure", json!(self.subscription.as_ref().map(|it| &it.failure))),
            ("idle", json!(args.idle)),
            ("rate", json!(step.rate())),
            ("arrivals", json!(step.rate().map(|_| args.arrivals().name()))),
            ("seed", json!(args.seed)),
            ("depth", json!(depth)),
            ("spin", json!(args.spin)),
            (
                "cores",
                json!(
                    args.cores.map(|cores| json!({ "client": cores.client, "venue": cores.venue }))
                ),
            ),
            ("venue", json!(self.venue)),
            ("settings", settings.collect()),
            ("host", crate::report::host::json()),
            ("pushed_back", json!(self.pushed_back)),
            ("verified", verified_json(&step.outcome)),
            ("background", json!(step.background.map(background_json))),
            ("floor", json!(self.floor.as_ref().map(|floor| floor.json(&[])))),
            ("ratio", json!(self.floor.as_ref().map(ratios))),
            ("memory", json!(self.memory.map(memory_json))),
        ] {
            json[key] = value;
        }
        json["search"] = json!(args.find_max.then(|| json!({
            "p99_us": args.p99_us(),
            "highest_rate": self.found.and_then(|n| self.steps.get(n)?.rate()),
            "tried": self.steps.iter().map(tried).collect::<Vec<_>>(),
        })));
        json
    }
}

fn prices_json(Prices { middle, tick, quantity, .. }: Prices) -> Value {
    let text = |units: i64| Amount::from_mantissa(units.into()).to_string();
    json!({ "price": text(middle), "tick": text(tick), "quantity": text(quantity) })
}

fn verified_json(outcome: &Outcome) -> Value {
    let Some(work) = outcome.work else { return Value::Null };
    json!({
        "trades": work.trades,
        "trades_skipped": outcome.trades_skipped,
        "open_orders_min": work.open_orders_min,
        "open_orders_max": work.open_orders_max,
    })
}

fn background_json(background: Background) -> Value {
    json!({
        "samples": background.samples,
        "shadow_lag_commands_p50": background.lag_commands_p50,
        "shadow_lag_commands_max": background.lag_commands_max,
        "shadow_catch_up_ms": background.catch_up.as_millis() as u64,
        "snapshots": background.snapshots,
        "segments_reused": background.segments_reused,
    })
}

fn memory_json(memory: Memory) -> Value {
    json!({
        "one_session_kib": memory.one_kib,
        "all_sessions_kib": memory.all_kib,
        "after_kib": memory.after_kib,
        "logon_bytes": memory.logon_bytes(),
        "session_bytes": memory.session_bytes(),
    })
}

fn described(pace: Pace) -> String {
    match pace {
        Pace::Open(offer) => {
            let arrivals = offer.arrivals.name();
            let ticks = match offer.tick_ns / 1000 {
                0 => String::new(),
                us => format!(" in ticks of {us} us"),
            };
            format!("{} requests/s due (open loop, {arrivals} arrivals{ticks})", offer.rate)
        }
        Pace::Closed(depth) => format!("{depth} at a time each (closed loop)"),
    }
}
