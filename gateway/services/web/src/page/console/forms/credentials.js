// Forms for API keys, admin keys, FIX sessions and passwords. The browser generates each secret.

import { randomHex } from "../../shared.js";
import { find, pathOf } from "../api.js";
import { ask, review } from "./flow.js";

const ROLES = {
  viewer: "Viewer",
  "market-operations": "Market operations",
  treasury: "Treasury",
  administrator: "Administrator",
};

export function createApiKey(ownerId = "") {
  /** @type {import("./controls.js").Control[]} */
  const controls = [
    { name: "owner", label: "Account or session", value: ownerId, hint: "MEMBER/NAME, or a CompID" },
    { name: "key", label: "Key", value: randomHex(12) },
    { name: "access", label: "Permissions", choices: { trade: "Read and trade", read: "Read only" } },
    {
      name: "publicKey",
      label: "Ed25519 public key",
      isOptional: true,
      hint: "64 hexadecimal digits. Without one, an HMAC secret is generated.",
    },
  ];
  ask("Create an API key", controls, ({ owner, key, access, publicKey }) => {
    const secret = randomHex(24);
    const body = { key, read_only: access === "read", [/^\d+\//.test(owner) ? "account" : "session"]: owner };
    return {
      command: { path: "api-keys", body: { ...body, ...(publicKey ? { ed25519_key: publicKey } : { secret }) } },
      label: "Create key",
      done: "API key created",
      secrets: publicKey
        ? undefined
        : [
            ["API key", key],
            ["Secret", secret],
          ],
    };
  });
}

export function createSession(accountId = "") {
  const controls = [
    { name: "compId", label: "CompID" },
    { name: "account", label: "Account", value: accountId, hint: "MEMBER/NAME" },
  ];
  ask("Create a FIX session", controls, async ({ compId, account }) => {
    // A session would create the account that it names.
    const found = await find(pathOf("accounts", account));
    if (!found) throw new Error(`There is no account ${account}.`);
    const password = randomHex(16);
    return {
      command: { path: "sessions", body: { comp_id: compId, firm: found.firm, account: found.name, password } },
      label: "Create session",
      done: `Session ${compId} created`,
      secrets: [
        ["CompID", compId],
        ["Password", password],
      ],
    };
  });
}

export function createAdminKey() {
  const controls = [
    { name: "name", label: "Name", hint: "It appears in the audit trail." },
    { name: "role", label: "Role", choices: ROLES },
  ];
  ask("Create an admin key", controls, ({ name, role }) => {
    const token = randomHex(24);
    return {
      command: { path: "admin-keys", body: { name, role, token } },
      label: "Create key",
      done: "Admin key created",
      secrets: [["Token", token]],
    };
  });
}

/**
 * Replaces a credential, which ends the connections that used the old one.
 * @param {string} collection
 * @param {string} id
 * @param {"password" | "secret" | "hmac_key" | "token"} name
 */
export function rotate(collection, id, name) {
  const value = randomHex(name === "password" ? 16 : 24);
  const noun = name === "password" ? "Password" : name === "token" ? "Token" : "Secret";
  return review({
    command: { method: "PATCH", path: pathOf(collection, id), body: { [name]: value } },
    label: `Replace ${noun.toLowerCase()}`,
    done: `${noun} replaced`,
    isDestructive: true,
    secrets: [[noun, value]],
  });
}
