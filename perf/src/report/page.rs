//! `portcullis-perf report`: shows measurements as a self-contained HTML page.
//!
//! It reads the `--json` output of the other commands, and draws latency over percentiles (both axes
//! logarithmic, so that the tail has room), and histograms. A table divides each run by the first,
//! unless they are unlike or one has failed.

use crate::report::distribution::{micros, ratio};
use crate::report::stages;
use acceptors::order_entry::step_times::STEPS;
use anyhow::{Context, ensure};
use clap::Args;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::Write;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const WIDTH: f64 = 860.0;
const HEIGHT: f64 = 380.0;
const LEFT: f64 = 70.0;
const RIGHT: f64 = 32.0;
const TOP: f64 = 14.0;
const BOTTOM: f64 = 40.0;
/// Colours that most colour-blind people can distinguish. Source: Okabe, Ito 2008.
const COLOURS: [&str; 7] =
    ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#56b4e9", "#e69f00", "#555555"];
const PERCENTILES: [(&str, &str); 5] = [
    ("p50", "p50_ns"),
    ("p90", "p90_ns"),
    ("p99", "p99_ns"),
    ("p99.9", "p99_9_ns"),
    ("max", "max_ns"),
];

/// The times of `load` and `latency` that are drawn, with their names. Of `floor`, all are.
const DRAWN: [(&str, &str); 5] = [
    ("latency", "end-to-end"),
    ("wire", "wire"),
    ("order to ack", "order to ack"),
    ("order to feed", "order to feed"),
    ("feed to trade", "feed to trade"),
];
/// Runs that differ in one of these have done other work, or have measured it otherwise.
const TERMS: [&str; 16] = [
    "/command",
    "/protocol",
    "/mix",
    "/rate",
    "/arrivals",
    "/tick_us",
    "/depth",
    "/sessions",
    "/idle",
    "/book",
    "/instruments",
    "/funded",
    "/feed",
    "/threads",
    "/spin",
    "/target/transport",
];
const DASHES: [&str; 3] = ["none", "6 4", "2 3"];

const HELP: &str = "\
Examples
  portcullis-perf latency --start --with-floor --json > a.json
  portcullis-perf load --start --rate 5000 --json > b.json
  portcullis-perf report a.json --out a.html
  portcullis-perf report before.json after.json --out compared.html --svg compared.svg";

/// What to draw, and where to.
#[derive(Args, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct ReportArgs {
    /// Outputs of `load --json`, `latency --json` or `floor --json`. The first is the reference.
    #[arg(value_name = "RUN.json", required = true)]
    runs: Vec<PathBuf>,
    /// HTML page to write.
    #[arg(long, value_name = "FILE.html", required_unless_present_any = ["svg", "png"])]
    out: Option<PathBuf>,
    /// Write only the percentile plot, as SVG.
    #[arg(long, value_name = "FILE.svg")]
    svg: Option<PathBuf>,
    /// Write the plot as PNG; needs rsvg-convert (Debian: librsvg2-bin).
    #[arg(long, value_name = "FILE.png")]
    png: Option<PathBuf>,
}

/// One distribution of one measurement.
struct Drawn {
    name: String,
    /// Quantile and nanoseconds.
    curve: Vec<(f64, f64)>,
    /// Nanoseconds and count of each bucket.
    buckets: Vec<(f64, f64)>,
    figures: [u64; 5],
    count: u64,
}

/// One measurement, read from one file.
struct Measured {
    label: String,
    report: Value,
    drawn: Vec<Drawn>,
}

/// Runs the command and returns its output.
///
/// # Errors
/// A file cannot be read, is not a measurement, or cannot be written.
pub(crate) fn run(args: &ReportArgs) -> anyhow::Result<String> {
    let read = args.runs.iter().map(|path| Measured::read(path));
    let mut measured = read.collect::<anyhow::Result<Vec<_>>>()?;
    // Files of one name in several folders.
    let labels = BTreeSet::from_iter(measured.iter().map(|one| one.label.clone()));
    for (one, path) in
        measured.iter_mut().zip(&args.runs).filter(|_| labels.len() < args.runs.len())
    {
        one.label = path.display().to_string();
    }
    warnings(&measured).for_each(|warning| eprintln!("portcullis-perf: {warning}"));
    let plot = percentile_plot(&measured);
    let mut written = Vec::new();
    if let Some(file) = &args.svg {
        write(file, &plot)?;
        written.push(file.display().to_string());
    }
    if let Some(file) = &args.png {
        draw(file, &plot)?;
        written.push(file.display().to_string());
    }
    if let Some(file) = &args.out {
        write(file, &page(&measured, &plot))?;
        written.push(file.display().to_string());
    }
    Ok(format!("written: {}", written.join(", ")))
}

fn write(file: &Path, text: &str) -> anyhow::Result<()> {
    std::fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))
}

/// Converts the plot to a PNG with two pixels per unit.
fn draw(file: &Path, svg: &str) -> anyhow::Result<()> {
    let child = Command::new("rsvg-convert")
        .args(["--zoom", "2", "--output"])
        .arg(file)
        .stdin(Stdio::piped())
        .spawn();
    let mut child = child
        .context("--png needs rsvg-convert\n  fix: apt-get install librsvg2-bin, or take --svg")?;
    // The pipe is dropped at the end of this statement, so the converter sees the end of its input.
    child.stdin.take().context("its input is a pipe")?.write_all(svg.as_bytes())?;
    let ended = child.wait()?;
    ensure!(ended.success(), "rsvg-convert cannot write {}: {ended}", file.display());
    Ok(())
}

impl Measured {
    fn read(path: &Path) -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(path)
            .with_context(|| format!("cannot read {}", path.display()))?;
        let reported: Value = serde_json::from_str(&text).with_context(|| {
            format!(
                "{} is no JSON\n  fix: print it with --json of latency, load or floor",
                path.display()
            )
        })?;
        let mut drawn = Vec::new();
        collect("", &reported, &mut drawn);
        drawn.retain(|one| !one.curve.is_empty());
        ensure!(
            !drawn.is_empty(),
            "{} has no times in it\n  fix: print it with --json of latency, load or floor",
            path.display()
        );
        let label = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { label, report: reported, drawn })
    }

    /// The distributions of the plots, with their names.
    fn wholes(&self) -> impl Iterator<Item = (&str, &Drawn)> {
        self.drawn.iter().filter_map(|one| {
            let name = DRAWN.iter().find(|(key, _)| *key == one.name).map(|(_, name)| *name);
            let is_floor = self.report["command"] == "floor";
            Some((name.or(is_floor.then_some(one.name.as_str()))?, one))
        })
    }

    /// Why its times are not those of a good run.
    fn problems(&self) -> Vec<String> {
        let stated = self.report["problems"].as_array().into_iter().flatten();
        let mut problems = Vec::from_iter(stated.filter_map(Value::as_str).map(String::from));
        if let (true, Some(lost @ 1..)) = (problems.is_empty(), self.report["lost"].as_u64()) {
            problems.push(format!("{lost} requests got no response"));
        }
        if self.report["unreliable"] == true {
            problems.push("the floors before and after are more than 15 % apart".into());
        }
        problems
    }

    /// The terms in which it differs from another run.
    fn differences(&self, other: &Self) -> Vec<String> {
        let differ = |term: &str| {
            let (own, others) = self.report.pointer(term).zip(other.report.pointer(term))?;
            let name = term.rsplit('/').next()?;
            (own != others).then(|| format!("{name} {own} instead of {others}"))
        };
        TERMS.into_iter().filter_map(differ).collect()
    }

    fn named(&self, name: &str) -> Option<&Drawn> {
        self.drawn.iter().find(|one| one.name == name)
    }
}

fn warnings(measured: &[Measured]) -> impl Iterator<Item = String> {
    let first = &measured[0];
    measured.iter().flat_map(move |one| {
        let label = &one.label;
        let failed = move |problem| format!("{label} has failed, and is in no ratio: {problem}");
        let differences = one.differences(first).join(", ");
        let unlike = format!("{label} is not divided by {}: it has {differences}", first.label);
        one.problems().into_iter().map(failed).chain((!differences.is_empty()).then_some(unlike))
    })
}

/// Collects everything that has a curve, at any depth.
fn collect(name: &str, reported: &Value, drawn: &mut Vec<Drawn>) {
    let Some(object) = reported.as_object() else { return };
    if reported["curve"].is_array() {
        let figures = PERCENTILES.map(|(_, key)| reported[key].as_u64().unwrap_or_default());
        drawn.push(Drawn {
            name: name.replace('_', " "),
            curve: pairs(&reported["curve"]),
            buckets: pairs(&reported["buckets"]),
            figures,
            count: reported["count"].as_u64().unwrap_or_default(),
        });
        return;
    }
    for (key, inner) in object {
        let inner_name = if name.is_empty() { key.clone() } else { format!("{name} {key}") };
        collect(&inner_name, inner, drawn);
    }
}

fn pairs(reported: &Value) -> Vec<(f64, f64)> {
    let pair = |pair: &Value| Some((pair[0].as_f64()?, pair[1].as_f64()?));
    reported.as_array().map(|all| all.iter().filter_map(pair).collect()).unwrap_or_default()
}

/// Logarithmic axes: powers of ten of the time, and of one minus the quantile.
struct Axes {
    from: f64,
    to: f64,
}

impl Axes {
    /// Axes whose ends are the powers of ten around all these times, nanoseconds.
    fn around(times: impl Iterator<Item = f64>) -> Self {
        let mut from = f64::MAX;
        let mut to = 0.0_f64;
        for ns in times.map(|ns| ns.max(1.0)) {
            from = from.min(ns);
            to = to.max(ns);
        }
        let from = from.min(to).log10().floor();
        Self { from, to: to.log10().ceil().max(from + 1.0) }
    }

    fn share(&self, ns: f64) -> f64 {
        ((ns.max(1.0).log10() - self.from) / (self.to - self.from)).clamp(0.0, 1.0)
    }

    fn decades(&self) -> impl Iterator<Item = f64> + use<> {
        (self.from as i32..=self.to as i32).map(|n| 10_f64.powi(n))
    }
}

/// A time as the label of an axis.
fn named(ns: f64) -> String {
    match ns {
        ns if ns < 1e3 => format!("{ns:.0} ns"),
        ns if ns < 1e6 => format!("{:.0} µs", ns / 1e3),
        ns if ns < 1e9 => format!("{:.0} ms", ns / 1e6),
        ns => format!("{:.0} s", ns / 1e9),
    }
}

fn begin(height: f64) -> String {
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" font-family=\"system-ui,sans-serif\" \
         font-size=\"12\"><rect width=\"{WIDTH}\" height=\"{height}\" fill=\"#fff\"/>"
    )
}

/// A position in a plot, in pixels.
#[derive(Clone, Copy)]
struct Point {
    x: f64,
    y: f64,
}

fn line(svg: &mut String, Point { x: x1, y: y1 }: Point, Point { x: x2, y: y2 }: Point) {
    let _ = write!(
        svg,
        "<line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\" stroke=\"#ddd\"/>"
    );
}

fn text(svg: &mut String, Point { x, y }: Point, anchor: &str, label: &str) {
    let label = escaped(label);
    let _ = write!(
        svg,
        "<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\" fill=\"#333\">{label}</text>"
    );
}

/// Plots times over percentiles. Several runs differ in colour, and their times in dashes.
fn percentile_plot(measured: &[Measured]) -> String {
    let all = || measured.iter().flat_map(Measured::wholes).map(|(_, drawn)| drawn);
    let axes = Axes::around(all().flat_map(|one| one.curve.iter().map(|point| point.1)));
    let largest = all().map(|one| one.count).max().unwrap_or(1).max(10);
    let nines = (largest as f64).log10().ceil();
    let rows = all().count().div_ceil(3) as f64;
    let right = WIDTH - RIGHT;
    let bottom = HEIGHT - BOTTOM;
    let mut svg = begin(HEIGHT + rows * 18.0);
    let at_nines = |n: f64| LEFT + (n / nines).clamp(0.0, 1.0) * (right - LEFT);
    let at_ns = |ns: f64| bottom - axes.share(ns) * (bottom - TOP);
    for ns in axes.decades() {
        line(&mut svg, Point { x: LEFT, y: at_ns(ns) }, Point { x: right, y: at_ns(ns) });
        text(&mut svg, Point { x: LEFT - 6.0, y: at_ns(ns) + 4.0 }, "end", &named(ns));
    }
    for n in 0..=nines as i32 {
        let percent = 100.0 - 100.0 / 10_f64.powi(n);
        let x = at_nines(f64::from(n));
        line(&mut svg, Point { x, y: TOP }, Point { x, y: bottom });
        text(&mut svg, Point { x, y: bottom + 16.0 }, "middle", &format!("{percent}%"));
    }
    let mut nth = 0;
    for (which, one) in measured.iter().enumerate() {
        for (kind, (name, drawn)) in one.wholes().enumerate() {
            let is_by_run = measured.len() > 1 && one.wholes().count() <= DASHES.len();
            let (colour, dashes) = if is_by_run { (which, kind) } else { (kind, which) };
            let colour = COLOURS[colour % COLOURS.len()];
            let dashes = format!(" stroke-dasharray=\"{}\"", DASHES[dashes % DASHES.len()]);
            let _ = write!(
                svg,
                "<polyline fill=\"none\" stroke=\"{colour}\" stroke-width=\"1.8\"{dashes} points=\""
            );
            for (quantile, ns) in &drawn.curve {
                let x = at_nines(-(1.0 - quantile).max(1e-12).log10());
                let _ = write!(svg, "{x:.1},{:.1} ", at_ns(*ns));
            }
            svg += "\"/>";
            let x = LEFT + f64::from(nth % 3) * 260.0;
            let y = HEIGHT + f64::from(nth / 3) * 18.0;
            let _ = write!(
                svg,
                "<line x1=\"{x}\" y1=\"{y}\" x2=\"{}\" y2=\"{y}\" stroke=\"{colour}\" stroke-width=\"2.5\"{dashes}/>",
                x + 26.0
            );
            let whose =
                if measured.len() > 1 { format!(" ({})", one.label) } else { String::new() };
            text(&mut svg, Point { x: x + 32.0, y: y + 4.0 }, "start", &format!("{name}{whose}"));
            nth += 1;
        }
    }
    svg + "</svg>\n"
}

/// The venue's steps, or else the stages of order to ack, with their p50 and p99.
fn stages_of(one: &Measured) -> Vec<(String, [u64; 2])> {
    let find = |group: &str, key: &str| {
        let times =
            Some(&one.report[group][key]).filter(|times| times["count"].as_u64() > Some(0))?;
        Some((
            key.replace('_', " "),
            ["p50_ns", "p99_ns"].map(|key| times[key].as_u64().unwrap_or(0)),
        ))
    };
    let steps = Vec::from_iter(STEPS.iter().filter_map(|step| find("venue_stages", step)));
    let stages = stages::NAMES.iter().filter_map(|(key, _)| find("stages", key));
    if steps.is_empty() { stages.collect() } else { steps }
}

/// A bar for p50 and for p99, with a segment for each stage: the same percentile of every stage, side
/// by side.
fn stage_bars(one: &Measured) -> Option<String> {
    const HIGH: f64 = 30.0;
    let stages = stages_of(one);
    let sum = |which: usize| stages.iter().map(|(_, figures)| figures[which] as f64).sum::<f64>();
    let most = sum(1);
    if stages.is_empty() || most <= 0.0 {
        return None;
    }
    let mut svg = begin(TOP + 2.0 * HIGH + stages.len() as f64 * 18.0 + 10.0);
    for (which, name) in ["p50", "p99"].into_iter().enumerate() {
        let y = TOP + which as f64 * HIGH;
        let mut x = LEFT;
        text(&mut svg, Point { x: LEFT - 6.0, y: y + 15.0 }, "end", name);
        for ((_, figures), colour) in stages.iter().zip(COLOURS) {
            let ns = figures[which];
            let width = ns as f64 / most * (WIDTH - LEFT - RIGHT);
            let _ = write!(
                svg,
                "<rect x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"22\" fill=\"{colour}\" fill-opacity=\"0.7\"/>"
            );
            if width > 40.0 {
                text(&mut svg, Point { x: x + width / 2.0, y: y + 15.0 }, "middle", &micros(ns));
            }
            x += width;
        }
    }
    for (n, ((name, _), colour)) in stages.iter().zip(COLOURS).enumerate() {
        let y = TOP + 2.0 * HIGH + n as f64 * 18.0;
        let _ = write!(
            svg,
            "<rect x=\"{LEFT}\" y=\"{y:.1}\" width=\"12\" height=\"12\" fill=\"{colour}\" fill-opacity=\"0.7\"/>"
        );
        text(&mut svg, Point { x: LEFT + 20.0, y: y + 10.0 }, "start", name);
    }
    Some(svg + "</svg>\n")
}

/// A histogram of the times.
fn histogram(drawn: &[(&str, &Drawn)]) -> String {
    const HIGH: f64 = 150.0;
    let axes = Axes::around(drawn.iter().flat_map(|(_, one)| one.buckets.iter().map(|b| b.0)));
    let share = |one: &Drawn, count: f64| count / one.count.max(1) as f64;
    let shares = drawn.iter().flat_map(|(_, one)| one.buckets.iter().map(|b| share(one, b.1)));
    let most = shares.fold(0.0, f64::max).max(f64::MIN_POSITIVE);
    let right = WIDTH - RIGHT;
    let bottom = HIGH - 24.0;
    let at = |ns: f64| LEFT + axes.share(ns) * (right - LEFT);
    let mut svg = begin(HIGH);
    for ns in axes.decades() {
        line(&mut svg, Point { x: at(ns), y: TOP }, Point { x: at(ns), y: bottom });
        text(&mut svg, Point { x: at(ns), y: bottom + 16.0 }, "middle", &named(ns));
    }
    text(&mut svg, Point { x: LEFT - 6.0, y: TOP + 8.0 }, "end", &format!("{:.1} %", most * 100.0));
    for (n, ((label, one), colour)) in drawn.iter().zip(COLOURS.iter().cycle()).enumerate() {
        if drawn.len() > 1 {
            let y = TOP + 4.0 + 16.0 * n as f64;
            let _ = write!(
                svg,
                "<rect x=\"{:.1}\" y=\"{y:.1}\" width=\"10\" height=\"10\" fill=\"{colour}\" fill-opacity=\"0.55\"/>",
                right - 10.0
            );
            text(&mut svg, Point { x: right - 16.0, y: y + 9.0 }, "end", label);
        }
        for (edge, count) in &one.buckets {
            let left = at(edge / 2_f64.powf(0.125));
            let right = at(*edge);
            let high = share(one, *count) / most * (bottom - TOP);
            let _ = write!(
                svg,
                "<rect x=\"{left:.1}\" y=\"{:.1}\" width=\"{:.1}\" height=\"{high:.1}\" fill=\"{colour}\" fill-opacity=\"0.55\"/>",
                bottom - high,
                (right - left).max(1.0),
            );
        }
    }
    svg + "</svg>\n"
}

fn page(measured: &[Measured], plot: &str) -> String {
    let title = measured.iter().map(|one| one.label.as_str()).collect::<Vec<_>>().join(" and ");
    let title = escaped(&title);
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title>\n<style>\n\
         body{{font:15px/1.45 system-ui,sans-serif;max-width:900px;margin:2em auto;padding:0 1em;color:#222}}\n\
         table{{border-collapse:collapse;margin:.5em 0}}td,th{{padding:.2em .8em;text-align:right;border-bottom:1px solid #ddd}}\n\
         td:first-child,th:first-child{{text-align:left}}svg{{width:100%;height:auto}}.warning{{background:#fde0d0;padding:.6em}}\n\
         </style>\n<h1>{title}</h1>\n"
    );
    for warning in warnings(measured) {
        let _ = writeln!(html, "<p class=\"warning\">{}</p>", escaped(&warning));
    }
    let _ = writeln!(html, "<h2>Percentiles</h2>\n{plot}\n<p>Times in µs.</p>");
    html += &table(measured);
    for one in measured {
        if let Some(bars) = stage_bars(one) {
            let label = escaped(&one.label);
            let _ = writeln!(
                html,
                "<h2>Stages, {label}</h2>\n{bars}\n<p>µs; percentiles of each stage by itself.</p>"
            );
        }
    }
    html += "<h2>Distributions</h2>\n";
    let Some(first) = measured.first() else { return html };
    for (name, drawn) in first.wholes() {
        let mut both = vec![(first.label.as_str(), drawn)];
        both.extend(
            measured.iter().skip(1).filter_map(|m| Some((m.label.as_str(), m.named(&drawn.name)?))),
        );
        let _ = writeln!(html, "<h3>{}</h3>\n{}", escaped(name), histogram(&both));
    }
    html += "<h2>Machine and settings</h2>\n<table>\n";
    for one in measured {
        let _ = writeln!(html, "<tr><th>{}</th><th></th></tr>", escaped(&one.label));
        settings("", &one.report, &mut html);
    }
    html + "</table>\n</html>\n"
}

/// The figures of every distribution. Those of like runs also as a multiple of the first's.
fn table(measured: &[Measured]) -> String {
    let mut html = "<table><tr><th></th><th>count</th>".to_owned();
    PERCENTILES.iter().for_each(|(name, _)| html += &format!("<th>{name}</th>"));
    html += "</tr>\n";
    let Some(first) = measured.first() else { return html };
    for (which, one) in measured.iter().enumerate() {
        let flaws = [one.differences(first), one.problems(), first.problems()].concat();
        for drawn in &one.drawn {
            let whose =
                if measured.len() > 1 { format!(" ({})", one.label) } else { String::new() };
            let base = first.named(&drawn.name).filter(|_| which > 0 && flaws.is_empty());
            let _ = write!(
                html,
                "<tr><td>{}</td><td>{}</td>",
                escaped(&format!("{}{whose}", drawn.name)),
                drawn.count
            );
            for (n, ns) in drawn.figures.into_iter().enumerate() {
                let than = base.and_then(|base| base.figures.get(n)).filter(|than| **than > 0);
                let than = than.map(|than| format!(" (×{})", ratio(ns, *than))).unwrap_or_default();
                let _ = write!(html, "<td>{}{than}</td>", micros(ns));
            }
            html += "</tr>\n";
        }
    }
    html + "</table>\n"
}

/// All other values of the JSON, one row each.
fn settings(name: &str, reported: &Value, html: &mut String) {
    match reported {
        Value::Object(object) if !object.contains_key("p50_ns") => {
            for (key, inner) in object {
                let name = if name.is_empty() { key.clone() } else { format!("{name} {key}") };
                settings(&name.replace('_', " "), inner, html);
            }
        }
        Value::Array(lines) if lines.iter().all(Value::is_string) => {
            lines.iter().for_each(|line| settings(name, line, html));
        }
        Value::Null | Value::Object(_) | Value::Array(_) => {}
        value => {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let _ =
                writeln!(html, "<tr><td>{}</td><td>{}</td></tr>", escaped(name), escaped(&text));
        }
    }
}

fn escaped(label: &str) -> String {
    label.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_found_at_any_depth_and_words_cannot_leave_their_place() {
        let reported: Value = serde_json::json!({
            "floor": { "echo": { "curve": [[0.5, 10_000], [1.0, 90_000]], "buckets": [[12_000, 3]], "count": 3, "p50_ns": 10_000 } },
            "command": "floor",
            "host": { "processor": "<script>" },
        });
        let mut drawn = Vec::new();
        collect("", &reported, &mut drawn);
        assert_eq!(drawn.iter().map(|one| one.name.as_str()).collect::<Vec<_>>(), ["floor echo"]);
        assert_eq!(drawn[0].curve, [(0.5, 10_000.0), (1.0, 90_000.0)]);
        let measured = [Measured { label: "a<b".into(), report: reported, drawn }];
        let html = page(&measured, &percentile_plot(&measured));
        assert!(
            !html.contains("<script>") && !html.contains("a<b") && html.contains("&lt;script&gt;")
        );
        assert_eq!(html.matches("<svg").count(), 2);
        assert_eq!(html.matches("<svg").count(), html.matches("</svg>").count());
    }

    fn run(label: &str, more: &Value) -> Measured {
        let times = serde_json::json!({ "curve": [[0.5, 4_000]], "buckets": [[4_000, 1]], "count": 1, "p50_ns": 4_000, "p99_ns": 6_000 });
        let mut report = serde_json::json!({ "command": "load", "rate": 200, "latency": times, "wire": times, "order": times, "venue_stages": { "log": times } });
        report.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
        let mut drawn = Vec::new();
        collect("", &report, &mut drawn);
        Measured { label: label.into(), report, drawn }
    }

    #[test]
    fn only_like_runs_without_problems_are_divided_and_the_others_say_why() {
        for (more, warning) in [
            (Value::Null, None),
            (serde_json::json!({ "rate": 2000 }), Some("rate 2000 instead of 200")),
            (serde_json::json!({ "lost": 3 }), Some("3 requests got no response")),
            (serde_json::json!({ "problems": ["interrupted"] }), Some("no ratio: interrupted")),
        ] {
            let runs = [run("a", &Value::Null), run("b", &more), run("c", &more)];
            let plot = percentile_plot(&runs);
            assert_eq!(plot.matches("<polyline").count(), 6);
            let html = page(&runs, &plot);
            assert_eq!(html.contains("(×"), warning.is_none());
            assert!(html.contains(warning.unwrap_or(">log<")), "{warning:?}");
        }
    }

    #[test]
    fn axes_have_room_for_all_and_whole_decades() {
        let axes = Axes::around([12_000.0, 90_000.0, 3_000_000.0].into_iter());
        assert_eq!((axes.from, axes.to), (4.0, 7.0));
        assert_eq!(axes.share(10_000.0), 0.0);
        assert_eq!(axes.share(10_000_000.0), 1.0);
        assert_eq!(
            axes.decades().map(named).collect::<Vec<_>>(),
            ["10 µs", "100 µs", "1 ms", "10 ms"]
        );
    }
}
