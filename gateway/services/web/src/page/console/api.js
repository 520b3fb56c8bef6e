// The admin API (docs/admin-api.md).

import { sleep } from "../shared.js";

/** @typedef {{token?: string, operatorKey?: import("../common/rest.js").Credentials}} Login */
/** @typedef {{method?: string, path: string, body: unknown, partition?: number}} Command Partition 1 forwards one without `partition`. */
/** @typedef {number | "all"} Scope The partitions that a query covers. */
/** @typedef {{key: string, problem: string, fix: string}} InvalidKey */

const RETRY_MS = 1000;
const ATTEMPTS = 8;

export const session = {
  /** @type {Login | null} */
  login: JSON.parse(sessionStorage.getItem("console") ?? "null"),
  role: "viewer",
  /** As the author of its commands, such as `key:ops`. */
  caller: "",
  /** @type {Scope} Set by the selector in the top bar. */
  scope: 1,
};

/** For what exists only per partition, such as the status: the selected one, or else the first. */
export const singlePartition = () => (session.scope === "all" ? 1 : session.scope);

/** @param {string} text */
export const capitalized = (text) => text.replace(/^(?!portcullis)[a-z]/, (first) => first.toUpperCase());

/** A command of `portcullis operate` has a space within its backticks, or follows "with". */
const namesCommand = (/** @type {string} */ clause) =>
  /with `(set|activate)`/.test(clause) || /`[^`]* [^`]*`/.test(clause.replace(/`[^` ]*`/g, ""));

/**
 * Drops the advice that names such a command.
 * @param {string} text
 */
export const withoutCommands = (text) =>
  text.replace(/(\n {2}fix: |; )[^;\n]*/g, (clause) => (namesCommand(clause) ? "" : clause));

/** The venue or the gateway has not executed a request. */
export class AdminError extends Error {
  /**
   * @param {{error?: string, result: string, outcome: string, problems?: InvalidKey[]}} response
   * @param {number} status Of HTTP.
   */
  constructor({ error = "", result, outcome, problems = [] }, status) {
    super(capitalized(withoutCommands(error)) || result);
    this.result = result;
    this.outcome = outcome;
    this.problems = problems;
    this.status = status;
  }
}

/**
 * Whether a query of the records has failed because there are none, or they lag or cannot be read.
 * @param {unknown} error
 */
export const lacksRecords = (error) =>
  error instanceof AdminError && (error.result === "NoRecords" || error.status === 503);

/**
 * Keeps integers that a float cannot hold, such as large order ids, as text.
 * @type {(name: string, value: unknown, context?: {source?: string}) => unknown}
 */
const exactIntegers = (_, value, context) =>
  Number.isInteger(value) && !Number.isSafeInteger(value) ? (context?.source ?? "(too large for this browser)") : value;

/**
 * @param {string} path
 * @param {{method?: string, body?: string, headers?: Record<string, string>}} [options]
 * @returns {Promise<any>}
 */
export async function request(path, options = {}) {
  const headers = { Authorization: `Bearer ${session.login?.token}`, ...options.headers };
  const response = await fetch(`/admin/v1/${path}`, { ...options, headers });
  if (!response.headers.get("content-type")?.includes("json")) {
    throw new Error(`The server responded with status ${response.status}.`);
  }
  const body = JSON.parse(await response.text(), exactIntegers);
  if (!response.ok) throw new AdminError(body, response.status);
  return body;
}

/**
 * @param {string} path
 * @param {Record<string, string | undefined>} parameters
 * @param {Scope} [partition]
 */
function urlOf(path, parameters, partition = 1) {
  const all = Object.entries({ ...parameters, partition: String(partition) });
  const text = String(new URLSearchParams(all.flatMap(([name, value]) => (value ? [[name, value]] : []))));
  return text ? `${path}?${text}` : path;
}

/** @type {(path: string, parameters: Record<string, string | undefined>, scope: Scope) => Promise<any>} */
const read = (path, parameters, scope) => request(urlOf(path, parameters, scope));

/**
 * The `data` of a query. Empty parameters are omitted.
 * @param {string} path
 * @param {Record<string, string | undefined>} [parameters]
 */
export async function query(path, parameters = {}, scope = session.scope) {
  return (await read(path, parameters, scope)).data;
}

/**
 * A page of a list or table. Its `gaps` have a sentence for each partition that is missing.
 * @param {string} path
 * @param {Record<string, string | undefined>} [parameters]
 * @returns {Promise<{rows: any[], columns: string[], next?: string, more?: boolean, gaps: string[]}>}
 */
export async function queryPage(path, parameters = {}, scope = session.scope) {
  const { data, missing, warnings } = await read(path, parameters, scope);
  return { ...data, rows: data.items ?? data.rows, gaps: missing ? warnings.map(capitalized) : [] };
}

/** @type {(collection: string, id: string | number) => string} */
export const pathOf = (collection, id) => `${collection}/${encodeURIComponent(id)}`;

/**
 * An entity, or undefined if the venue says that it does not exist.
 * @param {string} path
 */
export function find(path) {
  return query(path, {}, 1).catch((error) => {
    if (error?.result !== "NotFound") throw error;
  });
}

/**
 * The row of a state table that has this id in its first column, with the `gaps` of its page.
 * @param {string} table
 * @param {string} id
 */
export async function stateRow(table, id, scope = session.scope) {
  /** @type {string | undefined} */
  let after;
  do {
    const page = await queryPage(`state/${table}`, { search: id, limit: "1000", after }, scope);
    const row = page.rows.find((one) => String(one[page.columns[0]]) === id);
    if (row) return { ...row, gaps: page.gaps };
    after = page.next;
  } while (after);
  throw new Error(`There is no ${id} among the ${table}.`);
}

/** @param {Command} command */
export function dryRun({ method = "POST", path, body, partition }) {
  return request(urlOf(path, { dry_run: "true" }, partition), { method, body: JSON.stringify(body) });
}

/**
 * Whether the venue has given its final result, as opposed to none.
 * @param {unknown} error
 */
export const isRejection = (error) => error instanceof AdminError && error.outcome === "rejected";

/**
 * Sends a command, and retries across a failover. The venue executes an id at most once.
 * @param {Command} command
 * @param {string} id
 * @param {(error: unknown) => void} onRetry
 */
export async function execute({ method = "POST", path, body, partition }, id, onRetry) {
  const url = urlOf(path, {}, partition);
  for (let attempt = 1; ; attempt++) {
    try {
      return await request(url, { method, body: JSON.stringify(body), headers: { "Idempotency-Key": id } });
    } catch (error) {
      if (isRejection(error) || attempt === ATTEMPTS) throw error;
      onRetry(error);
    }
    await sleep(RETRY_MS);
  }
}
