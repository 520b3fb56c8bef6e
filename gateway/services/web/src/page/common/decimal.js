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

/** `1,500` or `1.500`: 1500 in one notation, and 1.5 in the other. */
const AMBIGUOUS = /^(-?[1-9]\d{0,2})([.,])(\d{3})$/;
const GROUPED_BY_COMMAS = /^-?[1-9]\d{0,2}(,\d{3})+\.\d*$/;
const GROUPED_BY_POINTS = /^-?[1-9]\d{0,2}(\.\d{3})+,\d*$/;

/** Whether the browser's locale has a decimal comma. */
function hasDecimalComma() {
  try {
    return (0.5).toLocaleString(navigator.language).includes(",");
  } catch {
    return false; // The language is not a valid tag, such as `en-US@posix`.
  }
}

/**
 * The pages write 1500 as `1,500` in every locale. So a reader who is used to a decimal comma can
 * take either mark in either sense.
 * @param {string} text
 */
const isAmbiguous = (text) => AMBIGUOUS.test(text) && hasDecimalComma();

/**
 * Rewrites a typed decimal with a point and without thousands separators. Leaves other text alone.
 * @param {string} typed
 * @param {string} name Begins the error message.
 * @param {bigint} [limit] Nobody can mean a greater magnitude. That can resolve an ambiguity.
 */
export function withPoint(typed, name, limit) {
  const text = typed.trim();
  if (GROUPED_BY_COMMAS.test(text)) return text.replaceAll(",", "");
  if (!hasDecimalComma()) return text;
  if (GROUPED_BY_POINTS.test(text)) return text.replaceAll(".", "").replace(",", ".");
  if (isAmbiguous(text)) {
    const [, whole, mark, rest] = AMBIGUOUS.exec(text) ?? [];
    const canBeThousands = limit === undefined || abs(parse(whole + rest)) <= limit;
    if (canBeThousands) {
      const cause = `the ${mark === "," ? "comma" : "point"} in ${text} can be a thousands separator or a decimal mark`;
      const small = rest === "000" ? whole : `${whole},${rest.endsWith("0") ? rest.replace(/0+$/, "") : `${rest}0`}`;
      throw new Error(`${name} is ambiguous: ${cause}. Write ${whole}${rest} or ${small}.`);
    }
  }
  return /^-?\d*,\d*$/.test(text) ? text.replace(",", ".") : text;
}

/**
 * A decimal that a user has typed. The parameters are those of `withPoint`.
 * @param {string} text
 * @param {string} name
 * @param {bigint} [limit]
 */
export function parseTyped(text, name, limit) {
  const digits = withPoint(text, name, limit).replace(/^\./, "0.");
  if (!digits) throw new Error(`${name} is required.`);
  if (!/^-?\d+(\.\d*)?$/.test(digits)) {
    throw new Error(`${name} must be a number such as ${hasDecimalComma() ? "1500,25" : "1500.25"}.`);
  }
  if (/\.\d{8}0*[1-9]/.test(digits)) throw new Error(`${name} has more than ${PLACES} decimal places.`);
  return parse(digits);
}

/**
 * In a locale with a decimal comma, `1.500` becomes `1.5000`,
 * and `1,500` becomes `1,500.00`.
 * @param {string} text From `plain` or `format`.
 */
export function unambiguous(text) {
  if (!isAmbiguous(text)) return text;
  return text.includes(".") ? `${text}0` : `${text}.00`;
}

/**
 * For requests: at least `places` decimals, and more if the value needs them.
 * @param {bigint} value
 */
export function plain(value, places = 0) {
  const digits = String(abs(value)).padStart(PLACES + 1, "0");
  const fraction = digits.slice(-PLACES).replace(/0+$/, "").padEnd(places, "0");
  return `${value < 0n ? "-" : ""}${digits.slice(0, -PLACES)}${fraction && "."}${fraction}`;
}

/**
 * For input fields: `parseTyped` reads it back in every locale.
 * @param {bigint} value
 */
export const editable = (value, places = 0) => unambiguous(plain(value, places));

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
