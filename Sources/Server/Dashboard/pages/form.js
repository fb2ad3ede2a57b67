// The fields of a form, each with its help and a place for its problem.
import { h, fill } from "./h.js";

/** A bundle of all public authorities has a fifth of this size. */
const largestFile = 1 << 20;

/** Creates the fields of one form. A field's `path` is the field of the record, by which the controller names problems. */
export function formFields() {
  const all = new Map();

  function add(key, title, control, { path, help, more } = {}) {
    const id = `field-${key}`, problem = h("p.problem", { id: `${id}-problem` }), label = h("label", { for: id }, title), isBox = control.type === "checkbox";
    for (const [name, value] of Object.entries({ id, "aria-describedby": `${id}-help ${id}-problem`, spellcheck: "false", autocomplete: control.type === "password" ? "new-password" : "off" })) control.setAttribute(name, value);
    control.addEventListener("input", () => mark(key, ""));
    const node = h("div.field", isBox ? h("div.switch", control, label) : [h("div.caption", label, more), control], h("p.aside", { id: `${id}-help` }, help), problem);
    all.set(key, { control, problem, path });
    return node;
  }

  function mark(key, message) {
    const { control, problem } = all.get(key);
    fill(problem, message);
    control.setAttribute("aria-invalid", String(Boolean(message)));
  }

  /** A field for PEM, which is pasted or read from a file. The file stays in the browser until the form is sent. */
  function pem(key, title, help) {
    const area = h("textarea", { rows: 3, wrap: "off", placeholder: "Paste it, or choose a file" });
    const picker = h("input", { type: "file", hidden: true, onchange: async () => {
      const [file] = picker.files;
      picker.value = "";
      if (!file) return;
      if (file.size > largestFile) return mark(key, `${file.name} is larger than 1 MiB, so it is no certificate or key.`);
      const text = await file.text().catch(() => null);
      if (text === null) return mark(key, `${file.name} cannot be read.`);
      if (!text.includes("-----BEGIN ")) return mark(key, `${file.name} is not in the format PEM. Convert it with openssl, or save it as UTF-8.`);
      area.value = text;
      area.dispatchEvent(new Event("input", { bubbles: true }));
    } });
    return add(key, title, area, { help, more: [picker, h("button.quiet", { type: "button", "aria-label": `Choose a file: ${title}`, onclick: () => picker.click() }, "Choose a file…")] });
  }

  const isShown = ({ control }) => !control.closest("[hidden]");
  return {
    add, pem,
    text: (key, title, options = {}) => add(key, title, h("input", { value: options.value, placeholder: options.example, type: options.type }), options),
    box: (key, title, isOn, options) => add(key, title, h("input", { type: "checkbox", checked: isOn }), options),
    control: (key) => all.get(key).control,
    /** The values by key; only a password keeps the spaces around it. */
    values: () => Object.fromEntries([...all].map(([key, { control }]) => [key, control.type === "checkbox" ? control.checked : control.type === "password" ? control.value : control.value.trim()])),
    /** The key of the visible field for a path such as "spec.endpoints[1]". */
    keyOf: (path) => [...all].find(([, field]) => isShown(field) && field.path && `${path}.`.replaceAll("[", ".").startsWith(`${field.path}.`))?.[0],
    /** Shows problems, [key, message], instead of the former ones, and moves to the first. */
    show(problems) {
      for (const key of all.keys()) mark(key, problems.filter(([one]) => one === key).map(([, message]) => message).join(" "));
      [...all.values()].find(({ problem }) => problem.textContent)?.control.focus();
    },
  };
}
