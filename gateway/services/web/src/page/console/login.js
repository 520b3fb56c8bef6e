// The login form. Credentials are kept for this browser tab only.

import { field } from "../common/dialog.js";
import { read, synchronizeClock } from "../common/rest.js";
import { button, element, h, messageOf, setChildren, setText } from "../shared.js";
import { isRejection, query, session } from "./api.js";

/** @param {string} [reason] The login form shows it. */
export function logOut(reason = "") {
  sessionStorage.setItem("logout", reason);
  for (const name of ["console", "history", "partition", "partitions"]) sessionStorage.removeItem(name);
  location.reload();
}

/** @param {import("./api.js").Login} login */
async function logIn(login) {
  if (login.token && /[^!-~]/.test(login.token)) throw new Error("A token has only printable ASCII characters.");
  session.login = login;
  if (login.operatorKey) {
    await synchronizeClock();
    await read(login.operatorKey, "operator/status");
  } else {
    // Another partition can verify the token while partition 1 is down.
    await query("status").catch(async (error) => {
      if (isRejection(error)) throw error;
      await query("status", {}, 2).catch(() => Promise.reject(error));
      sessionStorage.setItem("partition", "2");
      sessionStorage.setItem("partitions", "2");
    });
  }
  sessionStorage.setItem("console", JSON.stringify(login));
  location.reload();
}

export async function showLogin() {
  const problem = h("p", { class: "problem", role: "alert" }, sessionStorage.getItem("logout"));
  sessionStorage.removeItem("logout");
  /** @param {import("./api.js").Login} login */
  const attempt = (login) => logIn(login).catch((error) => setText(problem, messageOf(error)));
  /** @type {(login: () => import("./api.js").Login, ...content: HTMLElement[]) => HTMLElement} */
  const form = (login, ...content) => {
    const created = h("form", {}, ...content);
    created.onsubmit = (event) => {
      event.preventDefault();
      attempt(login());
    };
    return created;
  };
  const [token, secret] = [0, 1].map(() =>
    h("input", { type: "password", autocomplete: "current-password", required: true }),
  );
  const key = h("input", { autocomplete: "username", required: true });
  const withToken = form(
    () => ({ token: token.value.trim() }),
    field("Admin token", token, "Create one with: portcullis operate create admin-key"),
    h("button", { class: "primary" }, "Log in"),
  );
  const withKey = form(
    () => ({ operatorKey: { key: key.value.trim(), secret: secret.value.trim() } }),
    field("Operator key", key),
    field("Secret", secret),
    h("button", {}, "Log in with the key"),
  );
  const other = h("details", {}, h("summary", {}, "Use an operator key"), withKey);
  setChildren(
    element("view"),
    h("section", { class: "panel login" }, h("h1", {}, "Log in"), withToken, other, problem),
  );

  const response = await fetch("/admin/demo-token");
  if (response.status === 404) {
    withToken.replaceWith(
      h("p", {}, "The admin API has a listener of its own (--admin-listen). Open the console there."),
    );
  }
  const demoToken = response.ok && (await response.json());
  if (demoToken) withToken.append(button("Try the demo as administrator", () => attempt({ token: demoToken })));
}
