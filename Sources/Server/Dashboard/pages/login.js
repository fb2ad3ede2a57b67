import { h, fill } from "./h.js";
import { command } from "./parts.js";
import { session } from "./api.js";

/** The page for users without a session; `done` is called after a login. */
export function login(reason, done) {
  const problem = h("p.problem", { role: "alert" }, reason);
  const token = h("input", { id: "token", type: "password", autocomplete: "current-password", required: true, "aria-describedby": "where" });
  const button = h("button.primary", { type: "submit" }, "Log in");
  const submit = async (event) => {
    event.preventDefault();
    button.disabled = true;
    try {
      await session.begin({ token: token.value.trim() });
      done();
    } catch (error) {
      fill(problem, error.status ? error.message : "The controller does not answer.");
      button.disabled = false;
      token.select();
    }
  };
  return {
    title: "Log in",
    node: h("div.page.login", h("section", h("h1", "Log in"), problem,
      h("p", "On a machine with a kubeconfig of this controller, this command opens the dashboard and logs you in:"),
      command("lodestone ui"),
      // A password manager needs a name beside a password.
      h("form", { onsubmit: submit }, h("input", { type: "text", autocomplete: "username", value: "token", hidden: true, tabindex: -1 }), h("label", { for: "token" }, "Or enter a token"), token,
        h("p.aside", { id: "where" }, "The session ends after 12 hours, or when the token ends. This browser does not store the token."), button))),
    update() {},
  };
}
