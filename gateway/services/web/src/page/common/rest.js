// The REST API. Requests are signed here, so the secret never leaves the browser tab.

import { hex, sleep } from "../shared.js";

/** @typedef {{key: string, secret: string}} Credentials */
/** @typedef {Record<string, string>} Parameters */

/** How long the venue accepts a signed request, and so how long it can be resent. */
const RECV_WINDOW_MS = 10_000;
const RETRY_MS = 500;
const BAD_TIMESTAMP = -1021;
/** Longer than the gateway waits for the venue. */
const TIMEOUT_MS = 20_000;

/** The server's clock minus the browser's. */
let clockOffsetMs = 0;

/** The server has rejected a request. */
export class ApiError extends Error {
  /** @param {{code: number, msg: string, data?: any}} body */
  constructor({ code, msg, data }) {
    super(msg);
    this.code = code;
    this.data = data;
  }
}

/** The gateway has not reached the partition that a request needs. */
export class PartitionDown extends Error {
  constructor() {
    super("Part of the exchange is unavailable.");
  }
}

/** A request may or may not have been executed. */
export class UnknownOutcome extends Error {
  /** @type {Promise<any> | undefined} Its result once the venue can be asked; undefined if it has none. */
  lateResult;
}

/** @param {unknown} error */
export const isBadKey = (error) => error instanceof ApiError && [-1022, -2014, -2015].includes(error.code);

/**
 * @param {string} url
 * @param {RequestInit} [options]
 * @returns {Promise<any>}
 */
async function send(url, options) {
  const response = await fetch(`/api/v3/${url}`, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) });
  const body = await response.json().catch(() => undefined);
  if (response.ok && body !== undefined) return body;
  if (response.status < 500 && body?.code) throw new ApiError(body);
  if (/^Partition \d+ cannot be reached/.test(body?.msg)) throw new PartitionDown();
  throw new Error(body?.msg ?? `The server responded with status ${response.status}.`);
}

/**
 * A public request.
 * @param {string} path
 * @param {Parameters} [parameters]
 */
export const get = (path, parameters = {}) => send(`${path}?${new URLSearchParams(parameters)}`);

/**
 * Whether the gateway has only an outdated state of an instrument, or none.
 * @param {string} symbol
 * @param {AbortSignal} signal
 */
export async function isOutdated(symbol, signal) {
  const url = `/api/v3/ticker/price?${new URLSearchParams({ symbol })}`;
  const { status, headers } = await fetch(url, { signal, cache: "no-store" });
  return status === 503 || Number(headers.get("Age")) > 0;
}

/** Signatures carry a timestamp, so a wrong clock would make every one invalid. */
export async function synchronizeClock() {
  const { serverTime } = await get("time");
  clockOffsetMs = serverTime - Date.now();
}

/**
 * The parameters with a timestamp and signature, sorted as the WebSocket API requires.
 * @param {Credentials} credentials
 * @param {Parameters} parameters
 */
export async function sign({ secret }, parameters) {
  if (!crypto.subtle) throw new Error("Browsers can sign requests only with HTTPS or on localhost.");
  const timestamp = String(Date.now() + clockOffsetMs);
  const query = new URLSearchParams({ ...parameters, recvWindow: String(RECV_WINDOW_MS), timestamp });
  query.sort();
  const encoder = new TextEncoder();
  const algorithm = { name: "HMAC", hash: "SHA-256" };
  const key = await crypto.subtle.importKey("raw", encoder.encode(secret), algorithm, false, ["sign"]);
  query.set("signature", hex(new Uint8Array(await crypto.subtle.sign("HMAC", key, encoder.encode(String(query))))));
  return query;
}

/**
 * Repeats a request that was rejected because the computer's clock has changed.
 * @param {() => Promise<any>} signAndSend
 */
async function withRightClock(signAndSend) {
  try {
    return await signAndSend();
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== BAD_TIMESTAMP) throw error;
    await synchronizeClock();
    return signAndSend();
  }
}

/**
 * A signed GET request.
 * @param {Credentials} credentials
 * @param {string} path
 * @param {Parameters} [parameters]
 */
export function read(credentials, path, parameters = {}) {
  const headers = { "X-MBX-APIKEY": credentials.key };
  return withRightClock(async () => send(`${path}?${await sign(credentials, parameters)}`, { headers }));
}

/**
 * A signed request that changes something. Until there is a definite response, it is resent with the
 * same signature, which the gateway executes only once.
 * @param {Credentials} credentials
 * @param {string} method
 * @param {string} path
 * @param {Parameters} parameters
 */
export function execute(credentials, method, path, parameters) {
  const options = { method, headers: { "X-MBX-APIKEY": credentials.key } };
  return withRightClock(async () => sendUntilDefinite(`${path}?${await sign(credentials, parameters)}`, options));
}

/**
 * @param {string} url
 * @param {RequestInit} options
 */
async function sendUntilDefinite(url, options) {
  const deadline = performance.now() + RECV_WINDOW_MS;
  let cause = "The exchange did not respond.";
  for (let attempt = 0; performance.now() < deadline; attempt++) {
    try {
      return await send(url, options);
    } catch (error) {
      // A rejected retry says nothing about the first attempt.
      if (error instanceof ApiError && attempt > 0) throw new UnknownOutcome(`A retry failed: ${error.message}`);
      if (error instanceof ApiError) throw error;
      cause = error instanceof PartitionDown ? error.message : cause;
    }
    await sleep(RETRY_MS);
  }
  throw new UnknownOutcome(cause);
}

/**
 * The keys that a demo offers to every visitor.
 * @returns {Promise<(Credentials & {isOperator: boolean})[]>}
 */
export async function demoKeys() {
  const response = await fetch("/demo-members");
  return response.ok ? response.json() : [];
}
