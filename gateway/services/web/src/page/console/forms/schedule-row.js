// The fields of one line in the schedule's form, which is `schedule.js`.

import { h, setText } from "../../shared.js";
import { neverActs, shortDay } from "../schedule.js";
import { sentence } from "../widgets.js";

/** @typedef {import("../schedule.js").Line} Line */
/** @typedef {{phases: string[], weekdays: string[]}} Choices */
/** @typedef {ReturnType<typeof createRow>} Row */

export const TITLES = ["Time", "Time zone", "Days", "Dates", "Phase", "Applies to"];
/** The id of the list of suggestions, which all rows share. */
export const TIME_ZONES_ID = "time-zones";

const TARGETS = { "": "All instruments", instrument: "Instrument", group: "Group" };
const VERBATIM = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };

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

/** One cell for each of `TITLES`. @param {Inputs} inputs */
function createCells({ time, zone, days, dates, phase, target, name }) {
  const dayLabels = days.map((box) => h("label", {}, box, shortDay(box.value)));
  const contents = [
    time,
    zone,
    h("div", { class: "weekdays", role: "group", "aria-label": "Days" }, ...dayLabels),
    dates,
    phase,
    h("div", { class: "target" }, target, name),
  ];
  return contents.map((content, at) => h("div", { class: "cell", "data-title": TITLES[at] }, content));
}

/**
 * @param {Line} line
 * @param {Choices} choices
 * @param {{moveUp: () => void, remove: () => void}} actions
 */
export function createRow(line, choices, { moveUp, remove }) {
  const inputs = createInputs(line, choices);
  const initial = readInputs(inputs);
  const number = h("b", { class: "line-number", "aria-hidden": "true" });
  /** @type {(label: string, icon: string, onclick: () => void) => HTMLButtonElement} */
  const iconButton = (label, icon, onclick) =>
    h("button", { type: "button", class: "icon", "aria-label": label, title: label, onclick }, icon);
  const moveButton = iconButton("Move up", "↑", moveUp);
  const buttons = h("div", { class: "line-buttons" }, moveButton, iconButton("Remove", "×", remove));
  const note = h("p", { class: "muted" });
  const problem = h("p", { class: "problem", role: "alert" });
  const attributes = { class: "line", role: "group", tabindex: "-1", oninput: update };
  const element = h("div", attributes, number, ...createCells(inputs), buttons, note, problem);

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
    setText(note, neverActs(read()) ? "This line never acts, because its list of days is empty." : "");
  }

  /** @type {Record<string, HTMLElement>} */
  const inputsByKey = { time_zone: inputs.zone, dates: inputs.dates, instrument: inputs.name, group: inputs.name };
  update();
  return {
    element,
    read,
    focus: () => inputs.time.focus(),
    /** @param {number} position From 1. */
    setNumber(position) {
      setText(number, String(position));
      element.setAttribute("aria-label", `Line ${position}`);
      moveButton.setAttribute("aria-disabled", String(position === 1));
    },
    /**
     * Shows the venue's error, and moves the focus to its field.
     * @param {string} key
     * @param {string} text
     */
    showProblem(key, text) {
      const input = inputsByKey[key] ?? inputs.time;
      setText(problem, text);
      input.setAttribute("aria-invalid", "true");
      input.focus({ preventScroll: true });
      element.scrollIntoView({ block: "center" });
    },
    clearProblem() {
      setText(problem, "");
      element.querySelector("[aria-invalid]")?.removeAttribute("aria-invalid");
    },
  };
}
