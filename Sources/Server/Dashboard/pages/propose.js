// Every change begins with a dialog: what it does, with figures, and what the controller says to it.
import { h, fill } from "./h.js";
import { change, problemOf } from "./api.js";
import { isLocked, unlock } from "./lock.js";
import { command } from "./parts.js";

/** A button for a change. Without the right for it the button says which right is missing. */
export const act = (label, obstacle, open) => h("button.act", {
  type: "button", "aria-disabled": obstacle ? "true" : null, title: obstacle,
  onclick: ({ currentTarget: button }) => (obstacle ? explain(button, obstacle) : open()),
}, label);

/** Shows why a button does nothing, also where there is no pointer. */
function explain(button, text) {
  const place = button.closest(".acts") ?? button.parentElement;
  place.querySelector(".obstacle")?.remove();
  place.append(h("p.obstacle", { role: "alert" }, text));
}

/**
 * Opens the dialog of a change.
 *
 * title, action: the texts of heading and button; facts(values): what will happen, with figures; inputs: fields by
 * title; name: what the user must type before a change that stops or removes something; steps(values): the requests,
 * of which the first is tried before; text(values): the same as a command; obstacle(values): why the values cannot be
 * chosen; preset: values of fields; titles(values): other titles of fields, "" hides one; done(record): called after
 * the change. The name can be a function of the values. A wide dialog has two columns of fields.
 *
 * A change that is no record has no steps. Its tryOut(values) returns {content, isPossible, plan}, and its
 * perform(values, plan) carries out that plan.
 */
export function propose({ title, action, facts, inputs = {}, name = "", steps, text, obstacle = () => "", preset = {}, titles = () => ({}), done = () => {}, isWide = false, tryOut = trial(steps), perform = writing(steps) }) {
  for (const [key, field] of Object.entries(inputs)) if (preset[key]) field.value = preset[key];
  const values = () => Object.fromEntries(Object.entries(inputs).map(([key, field]) => [key, field.value]));
  const list = h("ul.facts"), answer = h("div.answer", { "aria-live": "polite" }), same = h("div");
  const typed = h("input", { autocomplete: "off", spellcheck: "false", oninput: show }), question = h("span"), confirmation = h("label", question, typed);
  const submit = h("button", { type: "submit" }), word = () => (typeof name === "function" ? name(values()) : name);
  const box = h("dialog.propose", { class: isWide ? "wide" : "", "aria-label": title, onclose: () => box.remove() }, h("form", { onsubmit: carryOut }, h("h2", title), list,
    Object.values(inputs).map((field) => h("label", h("span"), field)), answer,
    name && confirmation, text && h("details", h("summary", "The same as a command"), same),
    h("div.buttons", h("button", { type: "button", onclick: () => box.close() }, "Cancel"), submit)));
  let isPossible = false, isBusy = false, turn = 0, plan = null;

  function show() {
    for (const [key, field] of Object.entries(inputs)) field.parentElement.hidden = !fill(field.previousSibling, titles(values())[key] ?? field.dataset.title ?? key).textContent;
    fill(submit, isLocked() ? "Unlock changes" : action);
    submit.className = word() ? "danger" : "primary";
    submit.disabled = isBusy || (!isLocked() && (!isPossible || (word() && typed.value !== word())));
  }

  /** Asks the controller what the change would do; nothing is changed. */
  async function examine() {
    const mine = turn += 1, chosen = values();
    confirmation.hidden = !word();
    fill(question, "To confirm, type ", h("b", word()));
    fill(list, !obstacle(chosen) && facts(chosen).filter(Boolean).map((fact) => h("li", fact)));
    if (text) fill(same, command(text(chosen)));
    isPossible = false;
    fill(answer, h("p", obstacle(chosen) || "The controller checks the change."));
    show();
    if (obstacle(chosen)) return;
    try {
      const result = await tryOut(chosen);
      if (mine !== turn) return;
      ({ isPossible, plan } = result);
      fill(answer, result.content);
    } catch (error) {
      if (mine === turn) refuse(error);
    }
    show();
  }

  const refuse = (error) => fill(answer, h("p.problem", { role: "alert" }, problemOf(error)));

  async function carryOut(event) {
    event.preventDefault();
    if (isLocked()) {
      unlock();
      return show();
    }
    isBusy = true;
    show();
    try {
      const record = await perform(values(), plan);
      box.close();
      done(record);
    } catch (error) {
      // The user must see the plan that holds now.
      if (plan) await examine();
      plan && isPossible ? answer.prepend(h("p.problem", { role: "alert" }, problemOf(error))) : refuse(error);
    }
    isBusy = false;
    show();
  }

  for (const field of Object.values(inputs)) field.addEventListener("change", examine);
  document.body.append(box);
  // Enter must not confirm by accident.
  (Object.values(inputs)[0] ?? (name ? typed : box.querySelector(".buttons button"))).setAttribute("autofocus", "");
  box.showModal();
  examine();
}

const trial = (steps) => async (values) => {
  const { warnings } = await change(steps(values)[0], true);
  return { isPossible: true, content: warnings.length > 0 && h("ul", warnings.map((one) => h("li", one))) };
};

const writing = (steps) => async (values) => {
  let record = null;
  for (const step of steps(values)) record = (await change(step, false)).record;
  return record;
};

/** A field with a choice: options are texts, or [value, text]. */
export const choice = (title, options, value) => {
  const field = h("select", { "data-title": title }, options.map((one) => {
    const [key, text] = Array.isArray(one) ? one : [one, one];
    return h("option", { value: key, selected: String(key) === String(value) }, text);
  }));
  return field;
};

/** A field for a text. */
export const entry = (title, value, more = {}) => h("input", { "data-title": title, value, autocomplete: "off", spellcheck: "false", ...more });
