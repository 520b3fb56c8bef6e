// The overview: problems, trading phases, waiting approvals, throughput and latency, the cluster's
// hosts, the log's consumers and connections, and the links between partitions.

import { createTable } from "../../common/table.js";
import { tabs } from "../../common/tabs.js";
import { clock } from "../../common/time.js";
import { h, setChildren, setText } from "../../shared.js";
import { session, singlePartition } from "../api.js";
import { reviewReopen } from "../forms/market.js";
import { createLineChart } from "../line-chart.js";
import { HISTORY_MS, monitor, updates } from "../monitor.js";
import { isPartitioned } from "../partitions.js";
import { createProblemList } from "../problems.js";
import { action, badge, card, columns, heading, number, numberColumn, sentence, textColumn, tile } from "../widgets.js";
import { approvalsTile } from "./approvals.js";

/** @typedef {import("../monitor.js").Sample} Sample */

const SPANS = { "1 min": 60_000, "5 min": 300_000, "15 min": 900_000, "1 h": HISTORY_MS };
const STAGES = ["commit_and_match", "to_engine", "write"];
/** Not every venue records these. */
const OPTIONAL_STAGES = ["wait", "receive"];
const SAMPLE_AGE_MAX_MS = 5000;
/** These survive a visit to another page. */
let [spanMs, stage] = [SPANS["1 min"], STAGES[0]];

/** @type {(value: number, base: number, units: string[]) => string} */
function scaled(value, base, units) {
  const power = Math.min(Math.floor(Math.log(Math.max(value, 1)) / Math.log(base) + 1e-9), units.length - 1);
  return `${Number((value / base ** power).toPrecision(3))}${units[power]}`;
}

const duration = (/** @type {number} */ ns) => scaled(ns, 1000, [" ns", " µs", " ms", " s"]);
const rate = (/** @type {number} */ count) => scaled(count, 1000, ["", "k", "M"]);
const bytes = (/** @type {number} */ count) => scaled(count, 1024, [" B", " KiB", " MiB", " GiB", " TiB"]);

/** @type {(name: string, colour: "accent" | "second", of: (sample: Sample) => number | undefined) => import("../line-chart.js").Series} */
const series = (name, colour, of) => ({
  name,
  colour,
  points: monitor.samples.map((sample) => ({ time: sample.time, value: of(sample) })),
});

/** The stage, and what its latency depends on. An older venue reports no conditions. */
const latencyNote = () => [sentence(stage), monitor.status.timing_conditions].filter(Boolean).join(", with ");

function tiles() {
  const { status, samples, isStale } = monitor;
  const { usage, cluster, leads } = status;
  const sample = isStale || !leads ? undefined : samples.findLast(({ time }) => Date.now() - time < SAMPLE_AGE_MAX_MS);
  const where = isPartitioned() ? ` in partition ${monitor.partition}` : "";
  const p99 = sample?.latency[stage]?.[1];
  return [
    tile(
      "Leader",
      isStale ? "Unknown" : !leads ? "None" : (cluster?.leader ?? "Single host"),
      cluster ? `Term ${cluster.term}` : "No failover",
    ),
    tile(
      "Commands per second",
      sample?.commands === undefined ? "–" : rate(sample.commands),
      `Sequence ${number(status.sequence)}`,
    ),
    tile("Latency p99", p99 === undefined ? "–" : duration(p99), latencyNote()),
    tile("Open orders", number(usage?.open_orders), usage && `of ${number(usage.orders_max)}${where}`),
    tile("Sessions connected", number(usage?.sessions_connected), usage && `of ${number(usage.sessions)}${where}`),
  ];
}

/** @param {{symbols: string[], instruments: number}} market */
function instrumentsOf({ symbols, instruments }) {
  const others = instruments - symbols.length;
  return symbols.join(", ") + (others > 0 ? ` and ${number(others)} more` : "");
}

const lagBehind = (/** @type {number} */ sequence) => Math.max(monitor.status.sequence - sequence, 0);

/** The named consumers, for which the venue retains its log. */
function consumerRows() {
  /** @type {any[]} */
  const consumers = monitor.status.health?.consumers ?? [];
  return consumers.map((one) => ({ ...one, lag: lagBehind(one.seq) }));
}

/** The connections to the log stream. They have no names, and include those of the consumers. */
function connectionRows() {
  /** @type {any[]} */
  const connections = monitor.status.followers ?? [];
  return connections.map(({ address, host, sequence }) => ({ address, host, lag: lagBehind(sequence) }));
}

function hostRows() {
  const { cluster, host = "local", leads, version } = monitor.status;
  return (
    cluster?.hosts.toSorted((/** @type {any} */ a, /** @type {any} */ b) => a.name.localeCompare(b.name)) ?? [
      { name: host, state: leads ? "leader" : "unreachable", part: "single host", version },
    ]
  );
}

/** @param {any} consumer */
function retention(consumer) {
  if (consumer.retainedBytes === undefined) return "–";
  return `${bytes(consumer.retainedBytes)} of ${bytes(consumer.retainedBytesMax)}`;
}

/** Partition 1 reopens all partitions, and another one only itself. */
const canReopen = () =>
  monitor.problems.some(({ kind, partition }) => kind === "RecoveryLasts" && [1, partition].includes(monitor.partition));

function createTables() {
  const markets = createTable("Trading phases", [
    { ...textColumn("Now and next", "text"), style: "wrapped" },
    { title: "Instruments", style: "wrapped", cell: instrumentsOf },
  ]);
  const hosts = createTable("Hosts", [
    textColumn("Host", "name"),
    { title: "State", cell: ({ state, unfit }) => h("span", {}, badge(state), unfit && badge(unfit, "bad")) },
    { title: "Role", cell: ({ part }) => sentence(part) },
    numberColumn("Lag (batches)", "batchesBehind"),
    numberColumn("Clock offset (ms)", "clockOffsetMs"),
    { title: "Version", style: "number", cell: ({ version }) => version?.split(" ")[0] ?? "–" },
  ]);
  const consumers = createTable("Log consumers", [
    textColumn("Consumer", "name"),
    { title: "State", cell: ({ connected }) => (connected ? badge("connected") : badge("disconnected", "bad")) },
    numberColumn("Lag (commands)", "lag"),
    { title: "Retained log", style: "number", cell: retention },
  ]);
  const connections = createTable("Log stream connections", [
    textColumn("From address", "address"),
    ...(monitor.status.cluster ? [textColumn("To host", "host")] : []),
    numberColumn("Lag (commands)", "lag"),
  ]);
  const events = createTable("Events", [
    { title: "Time", style: "muted narrow", cell: ({ time }) => clock(time) },
    { ...textColumn("Event", "text"), style: "wrapped" },
  ]);
  const links = createTable("Links", [
    textColumn("To partition", "partition"),
    { title: "State", cell: ({ up }) => badge(up ? "up" : "down") },
    { title: "Queue", style: "number", cell: ({ queueBytes }) => bytes(queueBytes) },
    numberColumn("Total sent", "queued"),
    numberColumn("Total received", "received"),
  ]);
  return { markets, hosts, consumers, connections, links, events };
}

/** @type {import("../router.js").View} */
export function overview({ signal }) {
  const throughput = createLineChart("Throughput over time", {
    series: () => [
      series("Commands/s", "accent", (one) => one.commands),
      series("Reports/s", "second", (one) => one.reports),
    ],
    spanMs: () => spanMs,
    format: rate,
    signal,
  });
  const latency = createLineChart("Latency over time", {
    series: () => [
      series("p50", "accent", (one) => one.latency[stage]?.[0]),
      series("p99", "second", (one) => one.latency[stage]?.[1]),
    ],
    spanMs: () => spanMs,
    format: duration,
    signal,
  });
  const caption = h("small", { class: "chart-caption muted" });
  const { markets, hosts, consumers, connections, links, events } = createTables();
  const phases = card("Trading phases", markets.element);
  const problems = createProblemList();
  const summary = h("div", { class: "tiles" });
  const health = columns(
    card("Hosts", hosts.element),
    monitor.status.followers && card("Log consumers", consumers.element),
    monitor.status.followers && card("Log stream connections", connections.element),
    isPartitioned() && card("Links", links.element),
  );
  const reopen = action("Reopen", "market-operations", reviewReopen, "primary");
  const approvals = Boolean(session.login?.token) && approvalsTile(signal);
  const show = () => {
    problems.show(monitor.problems);
    setChildren(summary, ...tiles(), approvals);
    phases.hidden = !monitor.status.markets?.length;
    markets.show(monitor.status.markets ?? []);
    hosts.show(hostRows());
    consumers.show(consumerRows(), consumerRows().length ? "" : "None");
    const unreported = monitor.status.unreported_hosts?.join(", ");
    connections.show(
      connectionRows(),
      unreported ? `No report from host ${unreported}` : connectionRows().length ? "" : "None",
    );
    events.show(monitor.events, monitor.events.length ? "" : "No failover or problem since you logged in");
    links.show(monitor.links);
    const isStale = monitor.isStale || monitor.partition !== singlePartition();
    for (const part of [phases, summary, health]) part.classList.toggle("stale", isStale);
    reopen.hidden = isStale || !canReopen();
    throughput.redraw();
    latency.redraw();
    setText(caption, latencyNote());
  };
  const spans = h(
    "div",
    { class: "pills", role: "group", "aria-label": "Time span" },
    ...Object.entries(SPANS).map(([text, ms]) => h("button", { value: String(ms) }, text)),
  );
  tabs(spans, (value) => {
    spanMs = Number(value);
    show();
  })(String(spanMs));
  const recorded = [...STAGES, ...OPTIONAL_STAGES.filter((name) => monitor.status.timings?.[name])];
  const stages = h(
    "select",
    { "aria-label": "Stage" },
    ...recorded.map((name) => h("option", { value: name, selected: name === stage }, sentence(name))),
  );
  stages.onchange = () => {
    stage = stages.value;
    show();
  };
  updates.addEventListener("change", show, { signal });
  show();
  const latencyCard = card("Latency", latency.element, stages);
  latencyCard.append(caption);
  const charts = columns(card("Throughput", throughput.element), latencyCard);
  const source = isPartitioned() && badge(`figures of partition ${singlePartition()}`, "");
  const title = heading("Overview", [source], reopen, spans);
  return [title, problems.element, phases, summary, charts, health, card("Events", events.element)];
}
