// A form with a row for each entry of a list: the schedule, the fee tiers or the holidays.
//
// A command replaces such a list as a whole. `planEdits` keeps what others have changed in it meanwhile.

import { openForm } from "../../common/dialog.js";
import { button, h, setText } from "../../shared.js";
import { query } from "../api.js";
import { without } from "../changes.js";
import { sentence } from "../widgets.js";

/** @typedef {{moveUp?: () => void, remove: () => void}} Actions */

/**
 * @template Entry
 * @typedef {ReturnType<typeof createFrame> & {read: () => Entry}} Row
 */

/**
 * @template Entry
 * @typedef {object} Options
 * @property {string} title
 * @property {string} style The class of the dialog.
 * @property {string} hint
 * @property {string} noun Of one entry, such as `line`.
 * @property {string[]} titles Of the cells.
 * @property {Entry[]} entries
 * @property {Entry} blank A new entry.
 * @property {number} [max] Of entries.
 * @property {(entry: Entry, actions: Required<Actions>) => Row<Entry>} createRow
 * @property {(rows: Row<Entry>[], close: () => void) => Promise<void>} submit
 */

export const VERBATIM = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };

/** @type {(a: unknown, b: unknown) => boolean} */
export const areEqual = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/**
 * @template Entry
 * @param {Options<Entry>} options
 */
export function openRowForm(options) {
  const { title, style, hint, titles, submit } = options;
  const { element, rows, tools } = createEditor(options);
  const dialog = openForm({
    title,
    content: [
      // It takes the first focus, because a field would open a phone's keyboard.
      h("p", { class: "muted", tabindex: "-1", autofocus: true }, hint),
      h("div", { class: "line-titles", "aria-hidden": "true" }, ...["", ...titles].map((text) => h("span", {}, text))),
      element,
    ],
    label: "Review",
    staysOpen: true,
    async submit() {
      // The operator can move rows while the request is in flight.
      const sent = [...rows];
      for (const row of sent) row.clearProblem();
      await submit(sent, () => dialog.close());
    },
  });
  dialog.classList.add("rows", style);
  dialog.querySelector("footer")?.prepend(tools);
  return dialog;
}

/**
 * What all rows have: a number, the cells, the buttons, and room for a note and an error.
 * @param {{noun: string, titles: string[], contents: HTMLElement[], inputs: Record<string, HTMLElement>}} row
 *   `inputs` has the field for each key that an error can name. The first is the default.
 * @param {Actions} actions
 */
export function createFrame({ noun, titles, contents, inputs }, { moveUp, remove }) {
  const number = h("b", { class: "line-number", "aria-hidden": "true", "data-noun": sentence(noun) });
  const cells = contents.map((content, at) => h("div", { class: "cell", "data-title": titles[at] }, content));
  /** @type {(label: string, icon: string, onclick: () => void) => HTMLButtonElement} */
  const iconButton = (label, icon, onclick) =>
    h("button", { type: "button", class: "icon", "aria-label": label, title: label, onclick }, icon);
  const moveButton = moveUp && iconButton("Move up", "↑", moveUp);
  const buttons = h("div", { class: "line-buttons" }, moveButton, iconButton("Remove", "×", remove));
  const note = h("p", { class: "muted" });
  const problem = h("p", { class: "problem", role: "alert" });
  const element = h("div", { class: "line", role: "group", tabindex: "-1" }, number, ...cells, buttons, note, problem);
  const [firstInput] = Object.values(inputs);
  return {
    element,
    focus: () => firstInput.focus(),
    /** @param {string} text */
    setNote: (text) => setText(note, text),
    /** @param {number} position From 1. */
    setNumber(position) {
      setText(number, String(position));
      element.setAttribute("aria-label", `${sentence(noun)} ${position}`);
      moveButton?.setAttribute("aria-disabled", String(position === 1));
    },
    /**
     * Shows an error, and moves the focus to its field.
     * @param {string} key
     * @param {string} text
     */
    showProblem(key, text) {
      const input = inputs[key] ?? firstInput;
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

/**
 * Throws if a list is no longer as its preview had it.
 * @param {string} noun Of its entries.
 * @param {() => Promise<unknown>} read
 * @param {unknown} previewed
 */
export async function checkUnchanged(noun, read, previewed) {
  if (areEqual(await read(), previewed)) return;
  throw new Error(`The ${noun} have changed since this preview. Go back and review your edits again.`);
}

/**
 * The current entry with only those fields replaced that the operator has edited.
 * @type {<Entry>(edited: Entry, loaded: any, current: any) => Entry}
 */
function merged(edited, loaded, current) {
  if (!loaded || !current || areEqual(loaded, current)) return edited;
  const changes = Object.entries(edited ?? {}).filter(([name, value]) => !areEqual(value, loaded[name]));
  return changes.length ? { ...current, ...Object.fromEntries(changes) } : edited;
}

/**
 * The command that applies the operator's edits to the venue's current list.
 * @template Entry
 * @param {object} list
 * @param {string} list.path
 * @param {string} list.field
 * @param {Entry[]} list.loaded The entries with which the form opened.
 * @param {Entry[]} list.edited
 * @param {(entry: Entry) => string} list.idOf An edited entry replaces a current one with the same id.
 * @param {(entries: Entry[]) => Entry[]} list.arrange Brings the result into its order.
 * @returns {Promise<{entries: Entry[], plan: import("./flow.js").Plan}>}
 */
export async function planEdits({ path, field, loaded, edited, idOf, arrange }) {
  if (areEqual(edited, loaded)) throw new Error("Nothing has changed.");
  /** From partition 1, which takes the command. @returns {Promise<Entry[]>} */
  const readCurrent = async () => (await query(path, {}, 1))[field] ?? [];
  const current = await readCurrent();
  const isStale = !areEqual(arrange(current), arrange(loaded));
  const added = without(edited, loaded);
  const replacedIds = new Set([...added, ...without(loaded, edited)].map(idOf));
  const kept = current.filter((entry) => !replacedIds.has(idOf(entry)));
  /** @type {(entries: Entry[], entry: Entry) => Entry | undefined} */
  const twin = (entries, entry) => entries.find((other) => idOf(other) === idOf(entry));
  const changed = added.map((entry) => merged(entry, twin(loaded, entry), twin(current, entry)));
  const entries = arrange(isStale ? [...kept, ...changed] : edited);
  const warning = `The ${field} have changed since you opened the form. That change stays, except as listed below.`;
  const plan = {
    command: { method: "PATCH", path, body: { [field]: entries } },
    summary: [isStale && h("p", { class: "notice warning" }, warning)],
    label: "Apply changes",
    done: "Changes applied",
    check: () => checkUnchanged(field, readCurrent, current),
  };
  return { entries, plan };
}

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
 * @template Entry
 * @param {Options<Entry>} options
 */
function createEditor({ noun, entries, blank, max, createRow }) {
  /** @type {Row<Entry>[]} */
  const rows = [];
  const element = h("div", { onkeydown: moveBetweenLines });
  const count = h("span", { class: "muted", role: "status" });
  const addButton = button(`Add a ${noun}`, add);

  function renumber() {
    rows.forEach((row, at) => row.setNumber(at + 1));
    setText(count, max ? `${rows.length} of ${max} ${noun}s` : "");
    addButton.disabled = max !== undefined && rows.length >= max;
  }

  /** @param {Entry} entry */
  function append(entry) {
    /** @type {Row<Entry>} */
    const row = createRow(entry, { moveUp: () => moveUp(row), remove: () => remove(row) });
    rows.push(row);
    element.append(row.element);
    return row;
  }

  function add() {
    const row = append(blank);
    renumber();
    row.focus();
    row.element.scrollIntoView({ block: "nearest" });
  }

  /** @param {Row<Entry>} row */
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

  /** @param {Row<Entry>} row */
  function remove(row) {
    const at = rows.indexOf(row);
    rows.splice(at, 1);
    row.element.remove();
    renumber();
    // The row and not its button: a second Enter must not remove the next line.
    ((rows[at] ?? rows.at(-1))?.element ?? addButton).focus();
  }

  entries.forEach(append);
  renumber();
  return { element, rows, tools: h("div", { class: "line-tools" }, addButton, count) };
}
