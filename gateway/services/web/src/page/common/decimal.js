// Exact decimals: a value is a bigint in units of 10^-8, as in the venue. Floats are only for pixels.

const PLACES = 8;
export const ONE = 10n ** BigInt(PLACES);

/**
 * A decimal of the API.
 * @param {string} text
 */
export function parse(text) {
  const [, sign, whole, fraction = ""] = /^(-?)(\d+)(?:\.(\d{0,8})0*)?$/.exec(text) ?? [];
  if (whole === undefined) throw new Error(`${text} is not a decimal with at most ${PLACES} places`);
  return BigInt(sign + whole + fraction.padEnd(PLACES, "0"));
}

/**
 * A decimal that a user has typed. Commas need a point too, since `1,500` could also mean 1.5.
 * @param {string} text
 * @param {string} name Begins the error message.
 */
export function parseTyped(text, name) {
  let digits = text.trim().replace(/^\./, "0.");
  if (/^-?[1-9]\d{0,2}(,\d{3})+\.\d*$/.test(digits)) digits = digits.replaceAll(",", "");
  if (!digits) throw new Error(`${name} is required.`);
  if (!/^-?\d+(\.\d*)?$/.test(digits)) throw new Error(`${name} must be a number such as 1500.25.`);
  if (/\.\d{8}0*[1-9]/.test(digits)) throw new Error(`${name} has more than ${PLACES} decimal places.`);
  return parse(digits);
}

/**
 * For requests and input fields: at least `places` decimals, and more if the value needs them.
 * @param {bigint} value
 */
export function plain(value, places = 0) {
  const digits = String(abs(value)).padStart(PLACES + 1, "0");
  const fraction = digits.slice(-PLACES).replace(/0+$/, "").padEnd(places, "0");
  return `${value < 0n ? "-" : ""}${digits.slice(0, -PLACES)}${fraction && "."}${fraction}`;
}

/**
 * Adds thousands separators to a decimal of any precision.
 * @param {string | number} text
 */
export const grouped = (text) => String(text).replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ","));

/**
 * For display. It never rounds.
 * @param {bigint} value
 */
export const format = (value, places = 0) => grouped(plain(value, places));

/**
 * The decimal places of a tick or lot.
 * @param {bigint} step
 */
export const placesOf = (step) => plain(step).split(".")[1]?.length ?? 0;

/** @param {bigint} value */
export const abs = (value) => (value < 0n ? -value : value);

/** Rounds towards zero, as the venue does for fees. @type {(a: bigint, b: bigint) => bigint} */
export const multiply = (a, b) => (a * b) / ONE;

/** Rounds towards zero. @type {(a: bigint, b: bigint) => bigint} */
export const divide = (a, b) => (a * ONE) / b;

/** @type {(value: bigint, step: bigint) => bigint} */
export const floorTo = (value, step) => value - (((value % step) + step) % step);

/** @type {(value: bigint, step: bigint) => bigint} */
export const ceilTo = (value, step) => -floorTo(-value, step);

/** @type {(value: bigint, step: bigint) => bigint} */
export const roundTo = (value, step) => floorTo(value + step / 2n, step);

/** @type {(a: bigint, b: bigint) => number} */
export const compare = (a, b) => Number(a > b) - Number(a < b);

/**
 * A relative change such as `+1.25%`; empty without a base.
 * @param {bigint} from
 * @param {bigint} to
 */
export function percentChange(from, to) {
  if (from === 0n) return "";
  const percent = roundTo(divide((to - from) * 100n, abs(from)), ONE / 100n);
  return `${to < from ? "-" : "+"}${format(abs(percent), 2)}%`;
}
