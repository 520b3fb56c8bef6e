// Polls the status every second. Throughput and latency are those of the selected partition;
// problems, health and their events are those of the whole venue.

import { isBadKey, read, synchronizeClock } from "../common/rest.js";
import { element, messageOf, setChildren, setText } from "../shared.js";
import { AdminError, query, session, singlePartition } from "./api.js";
import { logOut } from "./login.js";
import { isPartitioned, partitionNumbers } from "./partitions.js";
import { createProblemList, describe, healthOf, isAdvice, keyOf, mergeProblems, statusUnavailable } from "./problems.js";

/** @typedef {import("./problems.js").Problem} Problem */
/** @typedef {{leads: boolean, problems: Problem[]}} Report The result of a partition's last poll. */

/**
 * @typedef {object} Sample The interval between two polls.
 * @property {number} time Its end.
 * @property {number} [commands] Per second. A sample without values is a gap in the charts.
 * @property {number} [reports] Per second.
 * @property {Record<string, number[]>} latency The p50 and p99 of each stage that had requests, in ns.
 */

const POLL_MS = 1000;
/** Without a response for this long, the last status no longer counts. */
const STALE_MS = 5000;
export const HISTORY_MS = 3_600_000;
const EVENTS_MAX = 50;

/** Dispatches `status` when the selected partition has responded, and `change` after any poll. */
export const updates = new EventTarget();

export const monitor = {
  /** @type {any} The last response. */
  status: undefined,
  /** The partition that the status and the samples are of. */
  partition: 1,
  /** @type {any[]} Its links to other partitions. */
  links: [],
  /** The status is not current. */
  isStale: true,
  /** @type {Problem[]} Of all partitions, most urgent first. */
  problems: [],
  /** @type {Sample[]} */
  samples: [],
  /** @type {{time: number, text: string}[]} Newest first. */
  events: [],
};

/** @type {Map<number, Report>} By partition. */
const reports = new Map();
/** @type {Set<number>} The partitions whose poll is under way. */
const awaited = new Set();
const listBeforeFirstPage = createProblemList();
let knownLeader = "";

/** The status that an operator key can read, in the form of the admin API. */
async function operatorStatus() {
  const credentials = session.login?.operatorKey;
  if (!credentials) throw new Error("Log in first.");
  if (!monitor.status) await synchronizeClock();
  const { isReady, mayChange, sequence, timings, cluster, sessions, instruments, ...rest } = await read(
    credentials,
    "operator/status",
  );
  const connected = sessions.filter((/** @type {any} */ one) => one.isConnected).length;
  const usage = {
    open_orders: rest.openOrders,
    orders_max: rest.ordersMax,
    sessions: sessions.length,
    sessions_connected: connected,
  };
  const caller = { caller: credentials.key, role: mayChange ? "operator" : "viewer" };
  const health = { leads: isReady, current_problems: rest.currentProblems };
  const latency = { timings, timing_conditions: rest.timingConditions };
  return { ...caller, ...health, ...latency, time_ms: Date.now(), sequence, cluster, usage, sessions, instruments };
}

/**
 * The median and 99th percentile of what a cumulative histogram has gained.
 * @param {Record<string, number>} before Counts by the upper bound of their bucket.
 * @param {Record<string, number>} now
 */
function percentiles(before, now) {
  const buckets = Object.entries(now).map(([bound, count]) => [Number(bound), count - (before[bound] ?? 0)]);
  buckets.sort(([a], [b]) => a - b);
  const total = buckets.reduce((sum, [, count]) => sum + count, 0);
  if (total === 0 || buckets.some(([, count]) => count < 0)) return [];
  return [0.5, 0.99].map((share) => {
    let seen = 0;
    return buckets.find(([, count]) => (seen += count) >= total * share)?.[0] ?? 0;
  });
}

/** @type {(before: any, now: any) => void} */
function addSample(before, now) {
  const seconds = (now.time_ms - before.time_ms) / 1000;
  // Each leader has its own histograms and clock.
  const isSameLeader =
    before.leads && now.leads && before.host === now.host && before.cluster?.term === now.cluster?.term;
  if (!isSameLeader || seconds <= 0 || now.sequence < before.sequence) {
    if (monitor.samples.at(-1)?.commands !== undefined) monitor.samples.push({ time: Date.now(), latency: {} });
    return;
  }
  const stages = Object.keys(now.timings ?? {}).filter((stage) => before.timings?.[stage]);
  const reports = (now.timings?.write.count - before.timings?.write.count) / seconds;
  /** @param {string} stage */
  const latency = (stage) => [stage, percentiles(before.timings[stage].histogram_ns, now.timings[stage].histogram_ns)];
  monitor.samples.push({
    time: Date.now(),
    commands: (now.sequence - before.sequence) / seconds,
    reports: reports >= 0 && now.timings.write.count > 0 ? reports : undefined,
    latency: Object.fromEntries(stages.map(latency)),
  });
  while (monitor.samples[0].time < Date.now() - HISTORY_MS) monitor.samples.shift();
}

/** @param {string} text */
function addEvent(text) {
  monitor.events = [{ time: Date.now(), text }, ...monitor.events].slice(0, EVENTS_MAX);
}

/** @type {(before: Problem[], now: Problem[]) => void} */
function addProblemEvents(before, now) {
  /** @type {(problems: Problem[], others: Problem[]) => Problem[]} */
  const without = (problems, others) => {
    const keys = new Set(others.map(keyOf));
    return problems.filter((problem) => !isAdvice(problem) && !keys.has(keyOf(problem)));
  };
  // It may still exist, on a host that has become unreachable.
  for (const problem of without(before, now)) addEvent(`No longer reported: ${describe(problem)}`);
  for (const problem of without(now, before).reverse()) addEvent(describe(problem));
  if (!before.every(isAdvice) && now.every(isAdvice)) addEvent("The venue is healthy again.");
}

/** The leader of partition 1 has the problems of all. Without it, each partition has its own. */
function polledPartitions() {
  return new Set(reports.get(1)?.leads === false ? partitionNumbers() : [1, monitor.partition]);
}

function showHealth() {
  const polled = polledPartitions();
  for (const partition of reports.keys()) if (!polled.has(partition)) reports.delete(partition);
  const problems = mergeProblems([...polled].map((partition) => reports.get(partition)?.problems ?? []));
  addProblemEvents(monitor.problems, problems);
  monitor.problems = problems;
  const { state, tone } = healthOf(problems);
  const urgent = problems.filter((problem) => !isAdvice(problem));
  setText(element("state"), state);
  element("state").className = `status member ${tone}`;
  element("state").title = urgent.map(describe).join("\n");
  // Until the first status there is no page that could show them.
  if (!monitor.status) listBeforeFirstPage.show(problems);
}

/** @type {(partition: number, report: Report) => void} */
function publish(partition, report) {
  reports.set(partition, report);
  // Another partition alone cannot tell that the venue is healthy.
  if (reports.has(1)) showHealth();
  updates.dispatchEvent(new Event("change"));
}

/** @type {(partition: number, cause: string) => void} */
function fail(partition, cause) {
  if (partition === monitor.partition) monitor.isStale = true;
  publish(partition, { leads: false, problems: [statusUnavailable(isPartitioned() ? partition : null, cause)] });
}

/** Forgets what is known about another partition than the selected one. */
function followSelection() {
  if (monitor.partition === singlePartition()) return;
  Object.assign(monitor, { partition: singlePartition(), samples: [], links: [], isStale: true });
  knownLeader = "";
}

/** @type {(status: any, links: any[]) => void} */
function setSelectedStatus(status, links) {
  if (!monitor.isStale) addSample(monitor.status, status);
  Object.assign(monitor, { status, links, isStale: false });
  [session.role, session.caller] = [status.role, status.caller];
  setText(element("who"), `${status.caller.replace(/^key:/, "")} · ${status.role}`);
  const leader = status.leads && status.cluster?.leader;
  if (leader && knownLeader && leader !== knownLeader) addEvent(`The leader changed from ${knownLeader} to ${leader}.`);
  knownLeader = leader || knownLeader;
  updates.dispatchEvent(new Event("status"));
}

/** @param {number} partition */
const loadStatus = (partition) => (session.login?.token ? query("status", {}, partition) : operatorStatus());

/** @param {number} partition */
async function loadLinks(partition) {
  if (!isPartitioned() || partition !== monitor.partition) return [];
  const links = await query("state/links", {}, partition).catch(() => undefined);
  return links?.rows ?? [];
}

/** @param {unknown} error */
const isLoginRejected = (error) =>
  isBadKey(error) ||
  (error instanceof AdminError && error.outcome === "rejected" && !["Invalid", "Malformed"].includes(error.result));

/** @param {number} partition */
async function poll(partition) {
  awaited.add(partition);
  const timer = setTimeout(fail, STALE_MS, partition, "It does not respond.");
  try {
    const [status, links] = await Promise.all([loadStatus(partition), loadLinks(partition)]);
    if (partition === monitor.partition) setSelectedStatus(status, links);
    publish(partition, { leads: status.leads, problems: status.current_problems ?? [] });
  } catch (error) {
    if (partition === monitor.partition && isLoginRejected(error)) logOut(`You have been logged out. ${messageOf(error)}`);
    else fail(partition, messageOf(error));
  }
  clearTimeout(timer);
  awaited.delete(partition);
}

/** A partition that hangs delays no other. */
function pollAll() {
  followSelection();
  for (const partition of polledPartitions()) if (!awaited.has(partition)) poll(partition);
}

/** @param {() => void} onFirstStatus */
export function startMonitor(onFirstStatus) {
  // The history survives a reload of the page.
  Object.assign(monitor, JSON.parse(sessionStorage.getItem("history") ?? "{}"));
  addEventListener("pagehide", () => {
    const { samples, events, partition, problems } = monitor;
    const history = JSON.stringify({ samples, events, partition, problems });
    if (sessionStorage.getItem("console")) sessionStorage.setItem("history", history);
  });
  listBeforeFirstPage.show([]);
  setChildren(element("view"), listBeforeFirstPage.element);
  updates.addEventListener("status", onFirstStatus, { once: true });
  pollAll();
  setInterval(pollAll, POLL_MS);
}
