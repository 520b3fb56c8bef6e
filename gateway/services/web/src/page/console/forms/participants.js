// Forms for members, accounts and sessions: onboarding, limits, status and connections.

import { h, randomHex } from "../../shared.js";
import { find, pathOf } from "../api.js";
import { addressOf } from "../router.js";
import { decimal, integer } from "./controls.js";
import { ask, review } from "./flow.js";

/** @typedef {import("./controls.js").Values} Values */

const FIRST_DEPOSIT = "It has no reference to reverse. A withdrawal takes it back.";
const ACCESS = { key: "API key (REST, WebSocket, trading page)", fix: "FIX session", both: "Both", none: "None" };

/**
 * One import, so that the venue creates all of it or nothing.
 * @param {Values} values
 * @returns {Promise<import("./flow.js").Plan>}
 */
async function planOnboarding({ firm: firmText, name, access, compId, asset, amount }) {
  const firm = integer(firmText, "Member number");
  const account = `${firm}/${name}`;
  // An import would change what exists, such as the password of a session.
  if (await find(pathOf("accounts", account))) throw new Error(`The account ${account} already exists.`);
  if (compId && (await find(pathOf("sessions", compId)))) throw new Error(`The session ${compId} already exists.`);
  const deposit = asset ? { [asset]: decimal(amount, "Deposit amount") } : {};
  /** @type {Record<string, object[]>} */
  const tables = { firm: [{ number: firm }], account: [{ firm, name, ...(asset && { deposit }) }] };
  /** @type {[string, string][]} */
  const secrets = [];
  if (access === "key" || access === "both") {
    const [key, secret] = [randomHex(12), randomHex(24)];
    tables.api_key = [{ key, secret, account }];
    secrets.push(["API key", key], ["Secret", secret]);
  }
  if (compId) {
    const password = randomHex(16);
    tables.session = [{ comp_id: compId, firm, account: name, password }];
    secrets.push(["CompID", compId], ["Password", password]);
  }
  const isKnown = await find(pathOf("firms", firm));
  return {
    command: { path: "import", body: tables },
    summary: [
      isKnown && h("p", { class: "notice warning" }, `Member ${firm} already exists. The account is added to it.`),
    ],
    label: "Onboard",
    done: `Account ${account} created`,
    secrets: secrets.length ? secrets : undefined,
    next: addressOf("accounts", account),
  };
}

export function onboard(firm = "") {
  /** @type {import("./controls.js").Control[]} */
  const controls = [
    { name: "firm", label: "Member number", value: firm, hint: "A new number creates the member." },
    { name: "name", label: "Account name" },
    { name: "access", label: "Access", choices: ACCESS },
    { name: "compId", label: "CompID", when: ({ access }) => access === "fix" || access === "both" },
    { name: "asset", label: "Deposit asset", isOptional: true },
    { name: "amount", label: "Deposit amount", hint: FIRST_DEPOSIT, when: ({ asset }) => Boolean(asset) },
  ];
  ask(firm ? `Add an account to member ${firm}` : "Onboard a member", controls, planOnboarding);
}

/**
 * @param {"firms" | "accounts"} collection
 * @param {string} id
 * @param {any} entity
 */
export function setLimits(collection, id, entity) {
  const labels = {
    open_orders_max: "Open orders",
    open_notional_max: "Open notional",
    position_max: "Position per instrument",
  };
  const controls = Object.entries(labels).map(([name, label]) => ({
    name,
    label,
    value: String(entity[name] || ""),
    isOptional: true,
    placeholder: "No limit",
  }));
  ask(`Limits of ${id}`, controls, (values) => {
    if (/^0+$/.test(values.open_orders_max))
      throw new Error("Open orders: 0 would mean no limit. Leave it empty, or block the orders instead.");
    if (values.open_orders_max.startsWith("-")) throw new Error("Open orders must be a positive number.");
    const changed = controls.filter(({ name, value }) => values[name] !== value);
    if (!changed.length) throw new Error("Nothing has changed.");
    const read = (/** @type {string} */ name) => (name === "open_orders_max" ? integer : decimal);
    const body = Object.fromEntries(
      changed.map(({ name, label }) => [name, values[name] ? read(name)(values[name], label) : null]),
    );
    return {
      command: { method: "PATCH", path: pathOf(collection, id), body },
      label: "Set limits",
      done: "Limits changed",
    };
  });
}

/**
 * @param {string} collection
 * @param {string} id
 * @param {string} current
 */
export function setStatus(collection, id, current) {
  const verbs = { suspended: "Suspend", active: "Activate", closed: "Close" };
  const choices = Object.fromEntries(Object.entries(verbs).filter(([status]) => status !== current));
  ask(`Status of ${id}`, [{ name: "status", label: "Change", choices }], ({ status }) => ({
    command: { method: "PATCH", path: pathOf(collection, id), body: { status } },
    label: `${choices[status]} ${id}`,
    done: `${id} is ${status}`,
    isDestructive: status !== "active",
    cancelsOrders: status === "closed" && !collection.endsWith("keys"),
  }));
}

/** @param {any} state The session's row of the trading state. */
export function disconnect({ session, openOrders }, cancelsOnDisconnect = false, keepsGoodTill = false) {
  const cancelled = keepsGoodTill ? "are cancelled, except good-till-cancel and good-till-date ones" : "are cancelled";
  const orders = `Its ${openOrders} open orders ${cancelsOnDisconnect ? cancelled : "stay, unless it has asked for cancel on disconnect"}.`;
  return review({
    command: { path: "disconnect", body: { session } },
    summary: [h("p", {}, `This closes the connections of ${session}. It can log on again. ${orders}`)],
    label: "Disconnect",
    done: `${session} disconnected`,
    isDestructive: true,
    hasNoDryRun: true,
  });
}

/** @type {(session: string, isOn: boolean) => Promise<void>} */
export const setMessageLog = (session, isOn) =>
  review({
    command: { method: "PATCH", path: pathOf("sessions", session), body: { message_log: isOn } },
    label: isOn ? "Start recording" : "Stop recording",
    done: `The message log is ${isOn ? "on" : "off"}`,
  });
