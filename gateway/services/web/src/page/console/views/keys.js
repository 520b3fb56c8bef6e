// The API keys of customers, and the admin keys.

import { h } from "../../shared.js";
import { createAdminKey, createApiKey, rotate } from "../forms/credentials.js";
import { setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { action, actionsColumn, badge, heading, link, sentence, textColumn } from "../widgets.js";

/** @type {import("../widgets.js").Column[]} */
export const API_KEY_COLUMNS = [
  { title: "Key", cell: ({ key }) => h("code", {}, key) },
  { title: "Status", cell: ({ status }) => badge(status) },
  {
    title: "Owner",
    cell: ({ account, session }) => (account ? link("accounts", account) : session ? link("sessions", session) : "–"),
  },
  { title: "Permissions", cell: (key) => (key.read_only ? "Read only" : "Read and trade") },
  { title: "Signature", cell: (key) => (key.ed25519_key ? "Ed25519" : key.secret ? "HMAC" : "–") },
  actionsColumn(({ key, status, secret }) => [
    secret && action("New secret", "administrator", () => rotate("api-keys", key, "secret"), "link"),
    action(
      status === "active" ? "Revoke" : "Status",
      "administrator",
      () => setStatus("api-keys", key, status),
      "link",
    ),
  ]),
];

/** @type {import("../widgets.js").Column[]} */
const ADMIN_KEY_COLUMNS = [
  textColumn("Name", "name"),
  { title: "Status", cell: ({ status }) => badge(status) },
  { title: "Role", cell: ({ role }) => sentence(role) },
  actionsColumn(({ name, status }) => [
    action(
      status === "active" ? "Revoke" : "Status",
      "administrator",
      () => setStatus("admin-keys", name, status),
      "link",
    ),
  ]),
];

/** @type {import("../router.js").View} */
export const keys = ({ signal }) => [
  heading(
    "Keys",
    [],
    action("Create an API key", "administrator", createApiKey, "primary"),
    action("Create an admin key", "administrator", createAdminKey),
  ),
  list({ title: "API keys", path: "api-keys", columns: API_KEY_COLUMNS, search: "Key, account or session", signal }),
  list({ title: "Admin keys", path: "admin-keys", columns: ADMIN_KEY_COLUMNS, signal }),
];
