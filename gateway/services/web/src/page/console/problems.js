// Shows the venue's current problems. Its programs decide what is one, and the console adds only
// that a status is unavailable.

import { h, setChildren, setText } from "../shared.js";

/**
 * @typedef {object} Problem An element of `current_problems` in the status.
 * @property {string} kind
 * @property {string} severity
 * @property {string} subject
 * @property {string} text
 * @property {string} remedy
 * @property {number | null} partition
 * @property {string | null} host
 */

/** @type {Record<string, {rank: number, tone: string, state: string}>} */
const SEVERITIES = {
  page: { rank: 0, tone: "bad", state: "Needs action" },
  warning: { rank: 1, tone: "warning", state: "Degraded" },
  advice: { rank: 2, tone: "good", state: "Healthy" },
};

/** One of a later release counts as a warning. @param {Problem} problem */
const severityOf = ({ severity }) => SEVERITIES[severity] ?? SEVERITIES.warning;

/** @param {Problem} problem */
export const isAdvice = ({ severity }) => severity === "advice";

/** Without the text, whose numbers change. @param {Problem} problem */
export const keyOf = ({ kind, subject, partition, host }) => JSON.stringify([kind, subject, partition, host]);

/** @param {Problem[]} problems Most urgent first. */
export const healthOf = (problems) => (problems.length ? severityOf(problems[0]) : SEVERITIES.advice);

/** @param {Problem} problem */
const titleOf = ({ kind, partition, host }) =>
  kind + (partition ? ` in partition ${partition}` : "") + (host ? ` on ${host}` : "");

/** @param {Problem} problem */
export const describe = (problem) => `${titleOf(problem)}: ${problem.text}`;

/** Each problem once, most urgent first. @param {Problem[][]} lists */
export function mergeProblems(lists) {
  const unique = new Map(lists.flat().map((problem) => [keyOf(problem), problem]));
  return [...unique.values()].sort((a, b) => severityOf(a).rank - severityOf(b).rank);
}

/** @type {(partition: number | null, cause: string) => Problem} */
export const statusUnavailable = (partition, cause) => ({
  kind: "StatusUnavailable",
  severity: "page",
  subject: "",
  text: `${partition ? `partition ${partition}` : "the venue"} is unreachable, so its problems are unknown. ${cause}`,
  remedy: "Check its hosts, the web gateway and your connection.",
  partition,
  host: null,
});

/** @param {string} text Has commands and settings between backticks. */
const withCode = (text) => text.split("`").map((part, at) => (at % 2 ? h("code", {}, part) : part));

/** Keeps each problem's element, so that a remedy stays selected while it is copied. */
function createNotices() {
  const element = h("div", { class: "notices" });
  let shownKeys = "";
  /** @param {Problem} problem */
  const notice = (problem) =>
    h(
      "div",
      { class: isAdvice(problem) ? "notice" : `notice ${severityOf(problem).tone}` },
      h("p", {}, h("strong", {}, `${titleOf(problem)}: `), h("span")),
      h("p", { class: "remedy" }, ...withCode(problem.remedy)),
    );
  return {
    element,
    /** @param {Problem[]} problems */
    show(problems) {
      const keys = problems.map(keyOf).join();
      if (keys !== shownKeys) setChildren(element, ...problems.map(notice));
      shownKeys = keys;
      element.querySelectorAll("span").forEach((text, at) => setText(text, problems[at].text));
    },
  };
}

/** The problems with their remedies. Advice is collapsed. */
export function createProblemList() {
  const urgent = createNotices();
  const advice = createNotices();
  const summary = h("summary");
  const collapsed = h("details", {}, summary, advice.element);
  const element = h("section", { class: "problems", "aria-label": "Problems" }, urgent.element, collapsed);
  return {
    element,
    /** @param {Problem[]} problems */
    show(problems) {
      const advised = problems.filter(isAdvice);
      urgent.show(problems.filter((problem) => !isAdvice(problem)));
      advice.show(advised);
      setText(summary, `Advice (${advised.length})`);
      collapsed.hidden = !advised.length;
      element.hidden = !problems.length;
    },
  };
}
