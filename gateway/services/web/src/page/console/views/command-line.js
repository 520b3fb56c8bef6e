// What an operator key of the `--accounts` file can do: send the market commands of `portcullis operate`.

import { field, openForm } from "../../common/dialog.js";
import { execute } from "../../common/rest.js";
import { createTable } from "../../common/table.js";
import { button, h, setText } from "../../shared.js";
import { session } from "../api.js";
import { monitor, updates } from "../monitor.js";
import { badge, card, columns, heading, numberColumn, textColumn } from "../widgets.js";

const ROWS_MAX = 200;

/** @param {HTMLElement} output */
function openCommand(output) {
  const words = h("input", { required: true, autocomplete: "off", placeholder: "phase BTC-USD halted" });
  openForm({
    title: "Send a command",
    content: [field("Command", words, "It is executed without a preview.")],
    label: "Send",
    async submit() {
      if (!session.login?.operatorKey) throw new Error("Log in first.");
      const response = await execute(session.login.operatorKey, "POST", "operator/command", { words: words.value });
      if (!response.ok) throw new Error(response.error ?? response.result);
      setText(output, `${words.value}\n${JSON.stringify(response, null, 2)}`);
    },
  });
}

/** @type {import("../router.js").View} */
export function commandLine({ signal }) {
  const tables = {
    instruments: createTable("Instruments", [
      textColumn("Instrument", "symbol"),
      { title: "Phase", cell: ({ phase }) => badge(phase) },
      numberColumn("Displayed orders", "shownOrders"),
    ]),
    sessions: createTable("Sessions", [
      textColumn("Session", "name"),
      {
        title: "State",
        cell: (one) => badge(one.isBlocked ? "blocked" : one.isConnected ? "connected" : "disconnected"),
      },
      numberColumn("Open orders", "openOrders"),
    ]),
  };
  const show = () => {
    for (const [name, table] of Object.entries(tables)) {
      const rows = monitor.status[name];
      table.show(rows.slice(0, ROWS_MAX), rows.length > ROWS_MAX ? `The first ${ROWS_MAX} of ${rows.length}` : "");
    }
  };
  updates.addEventListener("change", show, { signal });
  show();
  const output = h("pre", { role: "status" });
  return [
    heading(
      "Commands",
      [],
      session.role === "operator" && button("Send a command", () => openCommand(output), "primary"),
    ),
    h("p", { class: "muted" }, "Log in with an admin token for search, forms, previews and the audit trail."),
    output,
    columns(card("Instruments", tables.instruments.element), card("Sessions", tables.sessions.element)),
  ];
}
