// The API keys of customers, and the admin keys.

import { dateTime } from "../../common/time.js";
import { h } from "../../shared.js";
import { pathOf } from "../api.js";
import { createAdminKey, createApiKey, rotate } from "../forms/credentials.js";
import { editEntity } from "../forms/entity.js";
import { setStatus } from "../forms/participants.js";
import { list } from "../list.js";
import { keyBadge } from "../status.js";
import { action, actionsColumn, badge, heading, link, sentence, textColumn } from "../widgets.js";

/** @type {(key: string, entity: any) => Promise<void>} */
const editApiKey = (key, entity) =>
  editEntity({ kind: "ApiKey", path: pathOf("api-keys", key), title: key, entity, fixed: ["key", "account", "session"] });

/** @type {import("../widgets.js").Column[]} */
export const API_KEY_COLUMNS = [
  { title: "Key", cell: ({ key }) => h("code", {}, key) },
  { title: "Status", cell: keyBadge },
  {
    title: "Owner",
    cell: ({ account, session }) => (account ? link("accounts", account) : session ? link("sessions", session) : "–"),
  },
  { title: "Permissions", cell: (key) => (key.read_only ? "Read only" : "Read and trade") },
  { title: "Signature", cell: (key) => (key.ed25519_key ? "Ed25519" : key.secret ? "HMAC" : "–") },
  { title: "Expires", style: "muted", cell: ({ expires_at: time }) => (time ? dateTime(time) : "Never") },
  { title: "Addresses", style: "wrapped", cell: ({ addresses }) => addresses?.join(", ") || "All" },
  actionsColumn(({ key, status, ...entity }) => [
    action("Edit", "administrator", () => editApiKey(key, entity), "link"),
    !entity.ed25519_key && action("New secret", "administrator", () => rotate("api-keys", key, "secret"), "link"),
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
    action("New token", "administrator", () => rotate("admin-keys", name, "token"), "link"),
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
