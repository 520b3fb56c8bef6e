// A group of buttons of which one is pressed. Each has a `value`.

/**
 * Calls `choose` with the value of a clicked button. Returns a function that marks one as pressed.
 * @param {HTMLElement} group
 * @param {(value: string) => void} choose
 */
export function tabs(group, choose) {
  const buttons = [...group.querySelectorAll("button")];
  /** @param {string} value */
  const mark = (value) => buttons.forEach((one) => one.setAttribute("aria-pressed", String(one.value === value)));
  for (const one of buttons) {
    one.onclick = () => {
      mark(one.value);
      choose(one.value);
    };
  }
  return mark;
}
