import { h, fill } from "./h.js";
import { askKeys, problemOf } from "./api.js";
import { bytes, num } from "./parts.js";
import { decodeBytes, encodeKey, hexLines, keyBytes } from "./keytext.js";
import { changes } from "./changes.js";
import { restoreButton } from "./keyrestore.js";
import { loadRights, missingRight } from "./rights.js";

const tabs = [["value", "Value"], ["changes", "Changes"], ["bytes", "Bytes"]];

/** The value of one key: decoded, its earlier versions, and its bytes. `state()` returns the parameters of a point in the past, or null. */
export function keyValue(path, namespace, name, state) {
  const node = h("article.value", { "aria-label": "Value", "aria-live": "polite" }), body = h("div.content");
  let key = null, tab = "value", first = null, isRevealed = false, turn = 0;

  /** Reads from the cluster, or from backups and change log: in the past, and for a revision that the cluster no longer has. */
  async function read({ revision, ...rest }) {
    const selection = { key: encodeKey(keyBytes(key)), ...(isRevealed && { reveal: true }), ...rest }, past = state(), get = (more) => askKeys(`${path}/value`, { ...selection, ...more });
    if (!revision) return get(past);
    const stored = { atRevision: revision, ...(past?.incarnation && { incarnation: past.incarnation }) };
    if (past) return get(revision === past.atRevision ? past : stored);
    try {
      return await get({ revision });
    } catch (error) {
      if (![410, 503].includes(error.status)) throw error;
      return get(stored).catch(() => Promise.reject(error));
    }
  }

  /** Shows a key; nothing if there is none. */
  async function open(next) {
    [key, isRevealed] = [next, false];
    turn += 1;
    fill(node, h("p.empty", key ? "Loading" : "Choose a key."));
    if (key) await load();
  }

  async function load() {
    const own = ++turn;
    try {
      const content = await read({ deleted: true }).catch((error) => (
        // The change log knows keys whose deletion the cluster has compacted.
        error.status === 404 && !state() ? read({ deleted: true, log: true, history: 1 }).catch(() => Promise.reject(error)) : Promise.reject(error)));
      if (own !== turn) return;
      first = content;
    } catch (error) {
      if (own === turn) fill(node, h("h2", key), h("p.problem", problemOf(error)));
      return;
    }
    draw();
  }

  function draw() {
    const { entry, revision } = first;
    const facts = [["Changed at", num(entry.modRevision)], ["Writes", num(entry.version)], ["Created at", num(entry.createRevision)], ["Lease", entry.lease || "none"], ["Size", bytes(first.size ?? 0)]];
    fill(node, h("h2", key), h("dl.entry", facts.map(([title, text]) => h("div", h("dt", title), h("dd", text)))), first.masked && masked(namespace, name, () => { isRevealed = true; load(); }),
      first.deleteRevision && h("p.problem", `This key was deleted at revision ${num(first.deleteRevision)}. The page shows its last value.`),
      h("div.tabs", { role: "tablist", onkeydown: turnTab }, tabs.map(([id, text]) => h("button", { type: "button", role: "tab", "aria-selected": String(id === tab), tabindex: id === tab ? 0 : -1, onclick: () => select(id) }, text))),
      body, h("p.aside", `${first.type}, at revision ${num(revision)}`));
    show();
  }

  function select(id) {
    tab = id;
    draw();
    node.querySelector("[aria-selected=true]")?.focus();
  }

  function turnTab(event) {
    const step = { ArrowRight: 1, ArrowLeft: 2 }[event.key];
    if (step) select(tabs[(tabs.findIndex(([id]) => id === tab) + step) % tabs.length][0]);
  }

  async function show() {
    const own = turn += 1;
    if (tab === "changes") return versions();
    if (!first.size) return fill(body, h("p.aside", "The value is empty."));
    if (tab === "value" && (first.text != null || first.masked)) return fill(body, text(first));
    if (first.masked) return fill(body, h("p.aside", "The bytes of a Secret are masked."));
    fill(body, h("p.aside", "Loading"));
    const raw = first.format === "raw" ? first : await read({ format: "raw", revision: first.revision }).catch((error) => error);
    if (own !== turn) return;
    raw instanceof Error ? fill(body, h("p.problem", raw.message)) : fill(body, hex(raw));
  }

  /** The versions that the cluster has, and those in the change log. */
  async function versions() {
    const own = turn, restorer = (atRevision) => restoreButton("Restore this version…", namespace, name, () => ({ point: { atRevision, incarnation: state()?.incarnation }, keys: [key], done: load }));
    fill(body, h("p.aside", "Loading"));
    const content = await read({ history: 50, deleted: true, log: true }).catch((error) => error);
    if (own === turn) fill(body, content instanceof Error ? h("p.problem", problemOf(content)) : changes(content, read, restorer));
  }

  /** A part of the text, and a button for the next one. */
  function text(content) {
    const lines = h("pre", { tabindex: 0 });
    lines.append(...coloured(content.text ?? "", content.format));
    return [lines, more(content, { format: content.format }, text)];
  }

  function hex(content, start = 0) {
    const part = content.text != null ? new TextEncoder().encode(content.text) : decodeBytes(content.bytes ?? "");
    return [h("pre", { tabindex: 0 }, hexLines(part, start)), more(content, { format: "raw" }, (next) => hex(next, start + part.length))];
  }

  function more(content, selection, draw) {
    if (!content.next) return null;
    const button = h("button", { type: "button", onclick: async () => {
      button.disabled = true;
      const next = await read({ ...selection, revision: first.revision, offset: content.next }).catch((error) => error);
      const place = h("div");
      button.replaceWith(fill(place, next instanceof Error ? h("p.problem", next.message) : draw(next)));
    } }, "Show the next 64 KiB");
    return button;
  }
  return { node, open };
}

/** Says that values are missing, and offers `reveal` to those who may see them. */
export function masked(namespace, name, reveal) {
  const button = h("button", { type: "button", disabled: true, onclick: reveal }, "Show the values");
  loadRights(namespace).then(() => {
    const missing = missingRight(namespace, "reveal", "etcdclusters/values", name);
    missing ? button.replaceWith(h("span", missing)) : button.disabled = false;
  });
  return h("p.masked", h("span", "This is a Secret: its values are masked and were not sent to this browser."), button);
}

/** The lines of YAML, with the names of fields and masked values marked. */
export function coloured(text, format) {
  if (format !== "yaml") return [h("span", text)];
  return text.split("\n").map((line) => {
    const [, indent, field, rest] = /^((?:\s|- )*)([^\s"'|>-][^:"']*):(?=\s|$)(.*)$/.exec(line) ?? [];
    const value = field == null ? line : rest;
    const parts = value.endsWith("(masked)") ? [value.slice(0, -8), h("span.mask", "masked")] : [value];
    return h("span", field != null && [indent, h("span.k", field), ":"], parts, "\n");
  });
}
