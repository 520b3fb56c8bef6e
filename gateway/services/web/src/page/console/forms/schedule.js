// The form of the schedule, with a row of `schedule-row.js` for each line. The venue validates the lines.

import { openForm } from "../../common/dialog.js";
import { button, h, setText } from "../../shared.js";
import { AdminError, query, request } from "../api.js";
import { review } from "./flow.js";
import { createRow, TIME_ZONES_ID, TITLES } from "./schedule-row.js";

/** @typedef {import("../schedule.js").Line} Line */
/** @typedef {import("./schedule-row.js").Row} Row */

/** The engine's `SCHEDULE_LINES_MAX`. */
const LINES_MAX = 256;
const HINT =
  "A line without days or dates acts every day. Days skip the venue's holidays, and dates do not. " +
  "Write dates as 2026-11-27, 2026-12-24. Lines with the same time act in their order.";
const OVERWRITES = "The schedule has changed since you opened the form. Applying your lines undoes that change.";

/** From partition 1, which takes the command. @returns {Promise<Line[]>} */
const currentLines = async () => (await query("schedule", {}, 1)).lines;

/** @type {(a: Line[], b: Line[]) => boolean} */
const areEqual = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/** Page Up and Page Down go to the same field of the adjacent line. @param {KeyboardEvent} event */
function moveBetweenLines(event) {
  const focused = /** @type {HTMLElement} */ (event.target);
  const row = focused.closest(".line");
  if (!row || !["PageUp", "PageDown"].includes(event.key)) return;
  event.preventDefault();
  const adjacent = event.key === "PageUp" ? row.previousElementSibling : row.nextElementSibling;
  if (!adjacent) return;
  const controlsOf = (/** @type {Element} */ line) =>
    /** @type {HTMLElement[]} */ ([...line.querySelectorAll("input, select, textarea, button")]);
  const upToSameField = controlsOf(adjacent).slice(0, controlsOf(row).indexOf(focused) + 1);
  (upToSameField.findLast((control) => !control.hidden) ?? controlsOf(adjacent)[0]).focus();
}

/**
 * @param {Line[]} lines
 * @param {import("./schedule-row.js").Choices} choices
 * @param {string | undefined} timeZone Of a new line.
 */
function createEditor(lines, choices, timeZone) {
  /** @type {Row[]} */
  const rows = [];
  const element = h("div", { onkeydown: moveBetweenLines });
  const count = h("span", { class: "muted", role: "status" });
  const addButton = button("Add a line", add);

  function renumber() {
    rows.forEach((row, at) => row.setNumber(at + 1));
    setText(count, `${rows.length} of ${LINES_MAX} lines`);
    addButton.disabled = rows.length >= LINES_MAX;
  }

  /** @param {Line} line */
  function append(line) {
    /** @type {Row} */
    const row = createRow(line, choices, { moveUp: () => moveUp(row), remove: () => remove(row) });
    rows.push(row);
    element.append(row.element);
    return row;
  }

  function add() {
    const row = append({ time: "", time_zone: timeZone, phase: "" });
    renumber();
    row.focus();
    row.element.scrollIntoView({ block: "nearest" });
  }

  /** @param {Row} row */
  function moveUp(row) {
    const at = rows.indexOf(row);
    if (at === 0) return;
    const above = rows[at - 1];
    rows.splice(at - 1, 2, row, above);
    // Moving the other row keeps the focus.
    row.element.after(above.element);
    row.element.scrollIntoView({ block: "nearest" });
    renumber();
  }

  /** @param {Row} row */
  function remove(row) {
    const at = rows.indexOf(row);
    rows.splice(at, 1);
    row.element.remove();
    renumber();
    // The row and not its button: a second Enter must not remove the next line.
    ((rows[at] ?? rows.at(-1))?.element ?? addButton).focus();
  }

  lines.forEach(append);
  renumber();
  return { element, rows, tools: h("div", { class: "line-tools" }, addButton, count) };
}

/**
 * Shows an error in the row that it names, and throws any other.
 * @param {unknown} error
 * @param {Row[]} rows
 */
function showInRow(error, rows) {
  if (!(error instanceof AdminError) || error.problems.length !== 1) throw error;
  const { key, problem, fix } = error.problems[0];
  const [, index, name] = key.match(/^schedule\[(\d+)\]\.(\w+)$/) ?? [];
  const row = rows[Number(index)];
  if (!row) throw error;
  row.showProblem(name, `${problem}\nFix: ${fix}`);
}

/**
 * @param {Row[]} rows
 * @param {Line[]} loaded The lines with which the form opened.
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planOf(rows, loaded) {
  const lines = rows.map((row) => row.read());
  if (areEqual(lines, loaded)) throw new Error("Nothing has changed.");
  const isStale = !areEqual(await currentLines(), loaded);
  return {
    command: { method: "PATCH", path: "schedule", body: { lines } },
    summary: [isStale && h("p", { class: "notice warning" }, OVERWRITES)],
    label: "Apply changes",
    done: "Changes applied",
  };
}

export async function editSchedule() {
  const [lines, venue, api] = await Promise.all([currentLines(), query("venue", {}, 1), request("openapi.json")]);
  const { Phase, Weekday } = api.components.schemas;
  const { element, rows, tools } = createEditor(lines, { phases: Phase.enum, weekdays: Weekday.enum }, venue.time_zone);
  const titles = ["", ...TITLES].map((title) => h("span", {}, title));
  const zones = Intl.supportedValuesOf("timeZone").map((value) => h("option", { value }));
  const dialog = openForm({
    title: "Edit schedule",
    content: [
      // It takes the first focus, because a field would open a phone's keyboard.
      h("p", { class: "muted", tabindex: "-1", autofocus: true }, HINT),
      h("div", { class: "line-titles", "aria-hidden": "true" }, ...titles),
      element,
      h("datalist", { id: TIME_ZONES_ID }, ...zones),
    ],
    label: "Review",
    staysOpen: true,
    async submit() {
      // The operator can move rows while the request is in flight.
      const sent = [...rows];
      for (const row of sent) row.clearProblem();
      await review(await planOf(sent, lines), () => dialog.close()).catch((error) => showInRow(error, sent));
    },
  });
  dialog.classList.add("schedule");
  dialog.querySelector("footer")?.prepend(tools);
}
