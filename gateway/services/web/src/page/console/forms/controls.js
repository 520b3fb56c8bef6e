// The fields of the console's forms.

import { parseTyped, plain } from "../../common/decimal.js";
import { field } from "../../common/dialog.js";
import { h } from "../../shared.js";

/**
 * @typedef {object} Control
 * @property {string} name
 * @property {string} label
 * @property {string} [value]
 * @property {string} [hint]
 * @property {boolean} [isOptional]
 * @property {string} [placeholder] What an empty optional field means.
 * @property {boolean} [isLong] It has several lines.
 * @property {Record<string, string>} [choices] Labels by value.
 * @property {(values: Values) => boolean} [when] Otherwise it is hidden, and has no value.
 */

/** @typedef {Record<string, string>} Values */

/** @param {Control} control */
function createInput({ value, isOptional, isLong, choices }) {
  const options = Object.entries(choices ?? {}).map(([choice, text]) => h("option", { value: choice }, text));
  const attributes = { required: !isOptional, autocomplete: "off", spellcheck: "false" };
  const created = choices
    ? h("select", {}, ...options)
    : isLong
      ? h("textarea", { ...attributes, rows: "6" })
      : h("input", attributes);
  if (value !== undefined) created.value = value;
  return created;
}

/** @param {Control[]} controls */
export function createControls(controls) {
  const inputs = controls.map(createInput);
  const fields = controls.map(({ label, hint, isOptional, placeholder = "Optional" }, at) => {
    if (isOptional && !controls[at].choices) inputs[at].setAttribute("placeholder", placeholder);
    return field(label, inputs[at], hint);
  });
  /** @returns {Values} */
  const values = () =>
    Object.fromEntries(controls.map(({ name }, at) => [name, inputs[at].disabled ? "" : inputs[at].value.trim()]));
  const update = () =>
    controls.forEach(({ when }, at) => (fields[at].hidden = inputs[at].disabled = when?.(values()) === false));
  update();
  return { element: h("div", { class: "controls", oninput: update }, ...fields), values };
}

/** @type {(text: string, name: string) => string} */
export const decimal = (text, name) => plain(parseTyped(text, name));

/** @type {(text: string, name: string) => number} */
export function integer(text, name) {
  if (!/^-?\d{1,15}$/.test(text)) throw new Error(`${name} must be a whole number.`);
  return Number(text);
}
