// Forms with all fields of an entity. They are generated from the OpenAPI document, so they follow the venue's version.

import { withPoint } from "../../common/decimal.js";
import { h } from "../../shared.js";
import { query, request } from "../api.js";
import { valueText } from "../widgets.js";
import { integer } from "./controls.js";
import { ask } from "./flow.js";

const CREDENTIALS = ["password", "password_hash", "hmac_key", "ed25519_key", "secret", "token"];
/** These have forms of their own. */
const OMITTED = [...CREDENTIALS, "status", "deposit", "archived"];

/** @typedef {import("./controls.js").Control & {read: (text: string) => unknown}} Control */

/**
 * The text of a description, and below it a line for each of its facts, such as `Default: 0`. The
 * reference to the manual is dropped.
 * @param {string} description
 * @param {string} format A further line, or nothing.
 */
function hintOf(description, format) {
  const parts = description.replaceAll("`", "").split(/\n(?=Default: |Range: |See docs\/)/);
  const lines = parts.filter((part) => !part.startsWith("See docs/")).map((part) => part.replace(/\s+/g, " ").trim());
  return [...lines, format].filter(Boolean).join("\n");
}

/**
 * @param {string} name
 * @param {any} property
 * @param {Record<string, any>} schemas
 * @returns {Control}
 */
function controlOf(name, property, schemas) {
  const reference = property.$ref ?? property.anyOf?.find((/** @type {any} */ one) => one.$ref)?.$ref;
  const schema = reference ? schemas[reference.split("/").pop()] : property;
  const type = [schema.type].flat()[0];
  const names =
    type === "boolean"
      ? ["true", "false"]
      : (schema.enum ?? schema.oneOf?.flatMap((/** @type {any} */ one) => one.enum ?? one.const));
  const choices = names && {
    "": "(default)",
    ...Object.fromEntries(names.map((/** @type {string} */ one) => [one, one])),
  };
  const isJson = type === "array" || type === "object";
  // To the schema, a decimal is a string like any other.
  const isDecimal = property.description?.includes("Type: a decimal.");
  /** @param {string} text */
  const read = (text) => {
    if (type === "integer") return integer(text, name);
    if (isDecimal) return withPoint(text, name);
    try {
      return isJson || type === "boolean" ? JSON.parse(text) : text;
    } catch {
      throw new Error(`${name} must be a JSON ${type}.`);
    }
  };
  return {
    name,
    label: name,
    hint: hintOf(property.description ?? "", isJson ? `Format: JSON ${type}` : ""),
    choices,
    placeholder: "Default",
    isLong: Boolean(schemas[schema.items?.$ref?.split("/").pop()]?.properties),
    read,
  };
}

/**
 * The required fields first.
 * @param {string} kind As in the names of the schemas, such as `Instrument`.
 * @returns {Promise<Control[]>}
 */
async function controlsOf(kind) {
  const { schemas } = (await request("openapi.json")).components;
  const { properties, required = [] } = schemas[`${kind}Entity`];
  const names = [...new Set([...required, ...Object.keys(properties)])].filter((name) => !OMITTED.includes(name));
  return names.map((name) => ({ ...controlOf(name, properties[name], schemas), isOptional: !required.includes(name) }));
}

/**
 * Sends only the edited fields, so that it cannot undo another operator's change of the others.
 * @param {{kind: string, path: string, title: string, entity: any, fixed?: string[]}} subject
 */
export async function editEntity({ kind, path, title, entity, fixed = [] }) {
  const editable = (await controlsOf(kind)).filter(({ name }) => !fixed.includes(name));
  const controls = editable.map((one) => ({
    ...one,
    isOptional: true,
    value: one.name in entity ? valueText(entity[one.name]) : "",
  }));
  ask(`Edit ${title}`, controls, async (values) => {
    const changed = controls.filter(({ name, value }) => values[name] !== value);
    if (!changed.length) throw new Error("Nothing has changed.");
    const current = await query(path, {}, 1);
    const stale = changed.filter(({ name }) => JSON.stringify(current[name]) !== JSON.stringify(entity[name]));
    const names = stale.map(({ name }) => name).join(", ");
    const warning = `Another operator has changed ${names} meanwhile. This replaces that change.`;
    const summary = [names && h("p", { class: "notice warning" }, warning)];
    const body = Object.fromEntries(changed.map(({ name, read }) => [name, values[name] ? read(values[name]) : null]));
    return { command: { method: "PATCH", path, body }, summary, label: "Apply changes", done: "Changes applied" };
  });
}

/** @param {{kind: string, path: string, title: string, first?: string[]}} subject `first` orders the fields. */
export async function createEntity({ kind, path, title, first = [] }) {
  const rank = (/** @type {Control} */ { name }) => (first.includes(name) ? first.indexOf(name) : first.length);
  const controls = (await controlsOf(kind)).sort((a, b) => rank(a) - rank(b));
  ask(title, controls, (values) => {
    const body = Object.fromEntries(
      controls.filter(({ name }) => values[name]).map(({ name, read }) => [name, read(values[name])]),
    );
    return { command: { path, body }, label: `Create ${kind.toLowerCase()}`, done: `${kind} created` };
  });
}
