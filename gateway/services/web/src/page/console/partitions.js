// The venue's partitions, and the selector in the top bar. With one partition, the selector is hidden.

import { element, h, input, setChildren } from "../shared.js";
import { query, session } from "./api.js";

const RECOUNT_MS = 30_000;

export const partitions = {
  count: Number(sessionStorage.getItem("partitions") ?? 1),
  /** Dispatches `change` when the count or the selection changes. */
  updates: new EventTarget(),
};

export const isPartitioned = () => partitions.count > 1;

export const partitionNumbers = () => Array.from({ length: partitions.count }, (_, at) => at + 1);

/** For a form's field. */
export const partitionChoices = () => Object.fromEntries(partitionNumbers().map((one) => [one, `Partition ${one}`]));

/** @returns {import("./api.js").Scope} */
export const wholeVenue = () => (isPartitioned() ? "all" : 1);

/** @param {string} choice Anything but the number of a partition selects the whole venue. */
export function selectPartition(choice) {
  session.scope = partitionNumbers().includes(Number(choice)) ? Number(choice) : wholeVenue();
  sessionStorage.setItem("partition", choice);
  input("partition").value = String(session.scope);
}

/**
 * Reads reference data from partition 1, or while that is down from another one's copy.
 * @param {string} path
 */
export async function queryReferenceData(path) {
  try {
    return await query(path, {}, 1);
  } catch (error) {
    const copies = partitionNumbers().slice(1);
    return Promise.any(copies.map((partition) => query(path, {}, partition))).catch(() => Promise.reject(error));
  }
}

function showSelector() {
  const options = partitionNumbers().map((one) => h("option", { value: String(one) }, `Partition ${one}`));
  setChildren(element("partition"), h("option", { value: "all" }, "All partitions"), ...options);
  element("partition").hidden = !isPartitioned();
  selectPartition(sessionStorage.getItem("partition") ?? "all");
}

/** Keeps the known count if neither of the first two partitions responds. */
async function countPartitions() {
  const venue = await query("venue", {}, 1)
    .catch(() => query("venue", {}, 2))
    .catch(() => undefined);
  const count = venue ? venue.partitions || 1 : partitions.count;
  if (count === partitions.count) return;
  partitions.count = count;
  sessionStorage.setItem("partitions", String(count));
  showSelector();
  partitions.updates.dispatchEvent(new Event("change"));
}

export function startPartitions() {
  showSelector();
  element("partition").onchange = () => {
    selectPartition(input("partition").value);
    partitions.updates.dispatchEvent(new Event("change"));
  };
  countPartitions();
  setInterval(countPartitions, RECOUNT_MS);
}
