// Light and dark colours. The system's setting applies until the user chooses.

import { element } from "../shared.js";

const system = matchMedia("(prefers-color-scheme: dark)");

/** Dispatches `change` when canvases must be redrawn. */
export const theme = new EventTarget();

function apply() {
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? (system.matches ? "dark" : "light");
  theme.dispatchEvent(new Event("change"));
}

export function startTheme() {
  element("theme").onclick = () => {
    localStorage.setItem("theme", document.documentElement.dataset.theme === "dark" ? "light" : "dark");
    apply();
  };
  system.onchange = apply;
  apply();
}
