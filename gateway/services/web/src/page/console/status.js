// The status of an entity as it acts: a member's status restricts its accounts, and a key can expire.

import { queryPage } from "./api.js";
import { badge } from "./widgets.js";

/**
 * The entities of a collection that are suspended or closed.
 * @param {string} collection
 * @param {string} idField
 * @returns {Promise<Map<string, string>>} The status by id.
 */
export async function inactive(collection, idField) {
  /** @param {string} status */
  async function entriesWith(status) {
    const rows = [];
    /** @type {string | undefined} */
    let after;
    do {
      const page = await queryPage(collection, { search: status, limit: "1000", after });
      rows.push(...page.rows.filter((row) => row.status === status));
      after = page.next;
    } while (after);
    return rows.map((row) => /** @type {const} */ ([String(row[idField]), status]));
  }
  return new Map((await Promise.all(["suspended", "closed"].map(entriesWith))).flat());
}

/** @type {(own: string, ofMember?: string) => HTMLElement} */
export const accountBadge = (own, ofMember = "active") =>
  own === "closed" || ofMember === "active" ? badge(own) : badge(`member ${ofMember}`);

/** @param {{status: string, expires_at?: string}} key */
export const keyBadge = ({ status, expires_at: expiry }) =>
  status === "active" && expiry && Date.parse(expiry) <= Date.now() ? badge("expired", "bad") : badge(status);
