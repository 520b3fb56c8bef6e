// The fields of one line in the schedule's form, which is `schedule.js`.

import { h } from "../../shared.js";
import { neverActs, shortDay } from "../schedule.js";
import { sentence } from "../widgets.js";
import { createFrame, VERBATIM } from "./rows.js";

/** @typedef {import("../schedule.js").Line} Line */
/** @typedef {{phases: string[], weekdays: string[]}} Choices */

export const TITLES = ["Time", "Time zone", "Days", "Dates", "Phase", "Applies to"];
/** The id of the list of suggestions, which all rows share. */
export const TIME_ZONES_ID = "time-zones";

const TARGETS = { "": "All instruments", instrument: "Instrument", group: "Group" };

/**
 * @param {string} label
 * @param {Record<string, string>} choices Labels by value.
 * @param {string} chosen
 */
function createSelect(label, choices, chosen) {
  const option = (/** @type {[string, string]} */ [value, text]) =>
    h("option", { value, selected: value === chosen }, text);
  return h("select", { "aria-label": label }, ...Object.entries(choices).map(option));
}

/**
 * @param {Line} line
 * @param {Choices} choices
 */
function createInputs(line, { phases, weekdays }) {
  const phaseLabels = Object.fromEntries(phases.map((phase) => [phase, sentence(phase)]));
  const zone = { value: line.time_zone, placeholder: "UTC", list: TIME_ZONES_ID };
  const datesText = line.dates?.join(", ");
  const dayBox = (/** @type {string} */ day) =>
    h("input", { type: "checkbox", value: day, checked: line.days?.includes(day), "aria-label": sentence(day) });
  const inputs = {
    // Not `type="time"`, which would drop a valid `7:00`, and show AM and PM in some locales.
    time: h("input", { ...VERBATIM, "aria-label": "Time", value: line.time, placeholder: "HH:MM", required: true }),
    zone: h("input", { ...VERBATIM, "aria-label": "Time zone", ...zone }),
    days: weekdays.map(dayBox),
    dates: h("textarea", { ...VERBATIM, "aria-label": "Dates", rows: "1", placeholder: "None" }, datesText),
    phase: createSelect("Phase", { ...(!line.phase && { "": "Choose…" }), ...phaseLabels }, line.phase),
    target: createSelect("Applies to", TARGETS, line.instrument ? "instrument" : line.group ? "group" : ""),
    name: h("input", { ...VERBATIM, value: line.instrument ?? line.group, required: true }),
  };
  inputs.phase.required = true;
  return inputs;
}

/** @typedef {ReturnType<typeof createInputs>} Inputs */

/**
 * A field that is undefined takes its default.
 * @param {Inputs} inputs
 * @returns {Record<string, unknown>}
 */
function readInputs({ time, zone, days, dates, phase, target, name }) {
  const checkedDays = days.filter((box) => box.checked).map((box) => box.value);
  return {
    time: time.value.trim(),
    time_zone: zone.value.trim() || undefined,
    days: checkedDays.length ? checkedDays : undefined,
    dates: dates.value.split(/[\s,]+/).filter(Boolean),
    phase: phase.value,
    instrument: target.value === "instrument" ? name.value.trim() : undefined,
    group: target.value === "group" ? name.value.trim() : undefined,
  };
}

/** The content for each of `TITLES`. @param {Inputs} inputs */
function createContents({ time, zone, days, dates, phase, target, name }) {
  const dayLabels = days.map((box) => h("label", {}, box, shortDay(box.value)));
  return [
    time,
    zone,
    h("div", { class: "weekdays", role: "group", "aria-label": "Days" }, ...dayLabels),
    dates,
    phase,
    h("div", { class: "target" }, target, name),
  ];
}

/**
 * @param {Line} line
 * @param {Choices} choices
 * @param {import("./rows.js").Actions} actions
 * @returns {import("./rows.js").Row<Line>}
 */
export function createRow(line, choices, actions) {
  const inputs = createInputs(line, choices);
  const initial = readInputs(inputs);
  const inputsByKey = {
    time: inputs.time,
    time_zone: inputs.zone,
    dates: inputs.dates,
    instrument: inputs.name,
    group: inputs.name,
  };
  const contents = createContents(inputs);
  const frame = createFrame({ noun: "line", titles: TITLES, contents, inputs: inputsByKey }, actions);

  /**
   * The line with only the edited fields replaced. So it keeps what the inputs cannot express: an
   * empty list of days, the order of the days, and the fields of a later release.
   * @returns {Line}
   */
  function read() {
    const edited = Object.entries(readInputs(inputs)).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(initial[name]),
    );
    return { ...line, ...Object.fromEntries(edited) };
  }

  function update() {
    const { target, name } = inputs;
    const label = target.value === "group" ? "Group name" : "Symbol";
    name.hidden = name.disabled = !target.value;
    name.placeholder = label;
    name.setAttribute("aria-label", label);
    frame.setNote(neverActs(read()) ? "This line never acts, because its list of days is empty." : "");
  }

  frame.element.oninput = update;
  update();
  return { ...frame, read };
}
