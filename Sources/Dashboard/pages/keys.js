import { h, fill } from "./h.js";
import { ask, askKeys, records } from "./api.js";
import { age, duration, now } from "./time.js";
import { bytes, command, count, num, size } from "./parts.js";
import { decodeBytes, encodeKey, keyBytes, keyText } from "./keytext.js";
import { keyValue } from "./keyvalue.js";

const pageSize = 100;

/** The keys of one cluster: prefixes by size, keys by the page, and the value of one key. */
export function keysPage(query, namespace, name) {
  const path = `apis/lodestone.dev/v1alpha1/namespaces/${encodeURIComponent(namespace)}/etcdclusters/${encodeURIComponent(name)}`;
  const outline = h("section.outline", { "aria-label": "Prefixes" }), list = h("section.keys", { "aria-label": "Keys", onkeydown: move });
  const value = keyValue(path, namespace, name), place = h("span.aside");
  const field = h("input", { type: "search", "aria-label": "Go to a prefix or key", placeholder: "Go to a prefix, such as /registry/pods/default/", onkeydown: (event) => event.key === "Enter" && open(field.value) });
  const node = h("div.page.browse", h("div.head", h("div.title", h("h1", h("a.ns", { href: `#/clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}` }, `${namespace}/${name} `), "Keys"), place), field), h("div.panes", outline, list, value.node));
  let prefix = query.get("prefix") ?? "", shown = query.get("key"), found = [], revision = null, report = null, writes, turn = 0;

  /** Shows the keys below a prefix. */
  function open(next, key = null) {
    [prefix, shown, found, revision] = [next, key, [], null];
    field.value = prefix;
    remember();
    value.open(shown);
    drawOutline();
    load();
  }

  /** Every view is an address. */
  function remember() {
    const selection = new URLSearchParams(Object.entries({ prefix, key: shown }).filter(([, text]) => text));
    const address = `#/clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}/keys${selection.size ? `?${selection}` : ""}`;
    if (address !== location.hash) history.pushState(null, "", address);
  }

  /** Loads the next page at the revision of the first one. */
  async function load() {
    const own = ++turn, selection = { prefix: encodeKey(keyBytes(prefix)), limit: pageSize };
    if (revision) Object.assign(selection, { revision, after: found.at(-1).code });
    else fill(list, h("p.aside", "Loading"));
    let page;
    try {
      page = await askKeys(`${path}/keys`, selection);
    } catch (error) {
      if (own === turn) fill(list, h("p.problem", error.status ? error.message : "The controller does not answer."), again());
      return;
    }
    if (own !== turn) return;
    revision = page.revision;
    found.push(...(page.keys ?? []).map((entry) => ({ ...entry, code: entry.key, text: keyText(decodeBytes(entry.key)) })));
    fill(place, "at revision ", h("b", num(revision)), ", read ", age(now(), { suffix: " ago" }), " ", again());
    drawKeys(page.hasMore);
    if (!report) drawOutline();
  }

  const again = () => h("button.quiet", { type: "button", onclick: () => { open(prefix, shown); loadReport(); } }, "Read again");

  function drawKeys(hasMore) {
    const focus = document.activeElement?.closest(".keys") && found.length > pageSize;
    fill(list, h("h2.cols", h("span", "Keys ", h("span.aside", hasMore ? `the first ${num(found.length)}` : num(found.length))), found.length > 0 && [h("span.n", "changed at"), h("span.n", "writes")]),
      found.length ? h("ul", found.map((entry) => h("li", h("button", { type: "button", title: entry.text, "aria-current": entry.text === shown ? "true" : null, onclick: (event) => choose(entry.text, event.currentTarget) },
        h("span.name", entry.text.startsWith(prefix) ? entry.text.slice(prefix.length) || entry.text : entry.text), h("span.n", num(entry.modRevision)), h("span.n", `${num(entry.version)}×`)))))
        : h("p.aside", prefix ? "No key begins with this prefix." : "The cluster has no keys."),
      hasMore && h("p", h("button", { type: "button", onclick: load }, `Show ${pageSize} more`)));
    if (focus) list.querySelectorAll("li button")[found.length - pageSize]?.focus();
  }

  function choose(text, button) {
    shown = text;
    list.querySelector("[aria-current]")?.removeAttribute("aria-current");
    button.setAttribute("aria-current", "true");
    remember();
    value.open(text);
  }

  /** Prefixes with their sizes from the last checkup; without one, the names that follow in the loaded keys. */
  function drawOutline() {
    const parents = parentsOf(prefix);
    const up = h("p.path", ["", ...parents].map((one) => h("button.quiet", { type: "button", onclick: () => open(one) }, one.slice(parentOf(one).length) || "all keys")));
    if (!report) {
      const names = childrenOf(prefix, found);
      return fill(outline, h("h2", "Prefixes"), up, names.length > 0 && h("ul", names.map((one) => row({ prefix: one }, prefix))),
        h("p.aside", "These are the prefixes of the keys on this page. All prefixes, with their sizes, appear after the next checkup that analyses the keyspace."), mostWritten());
    }
    const all = (report.prefixes ?? []).filter((one) => one.prefix);
    // "/registry/" has the keys that no longer prefix has.
    const ownerOf = (text) => all.reduce((best, one) => (text.startsWith(one.prefix) && !(best?.prefix.length > one.prefix.length) ? one : best), null);
    const most = Math.max(...all.map((one) => size(one.bytes) ?? 0), 1);
    const figures = (one) => [(size(one.bytes) ?? 0) / most, num(one.keys ?? 0), bytes(size(one.bytes) ?? 0)];
    fill(outline, h("h2", "Prefixes by size"), up, h("ul", all.map((one) => {
      const isOpen = ownerOf(prefix) === one, parts = isOpen ? (report.namespaces ?? []).filter((part) => part.prefix !== one.prefix && ownerOf(part.prefix) === one) : [];
      return row(one, "", figures(one), parts.length > 0 && h("ul", parts.map((part) => row(part, one.prefix, figures(part)))));
    })), h("p.aside", count(report.keys ?? 0, "key"), `, ${bytes(size(report.bytes) ?? 0)}, from ${report.source || "a member"}, `, age(report.time, { suffix: " ago" })), mostWritten());
  }

  /** The prefixes with the most writes, as a checkup counted them last; without a count, the command that makes one. */
  function mostWritten() {
    if (writes === undefined) return null;
    const title = h("h2", "Most written");
    if (!writes) {
      return [title, h("p.aside", "No checkup has counted the writes yet. Run this command to count them for 10 seconds, then choose Read again."),
        h("p", command(`lodestone inspect ${name} requests${namespace === "default" ? "" : ` -n ${namespace}`}`))];
    }
    const all = writes.writes ?? 0, seconds = duration(writes.duration) / 1000, top = writes.prefixes ?? [];
    const rate = (number) => (seconds ? tenths(number / seconds) : "0");
    return [title, top.length > 0 && h("ul", top.map((one) => {
      const part = (one.writes ?? 0) / Math.max(all, 1);
      return row({ prefix: one.prefix ?? "" }, "", [part, `${rate(one.writes ?? 0)}/s`, `${Math.floor(100 * part)} %`]);
    })), h("p.aside", count(all, "write"), ` in ${tenths(seconds)} s, seen by ${writes.source || "a member"}, `, age(writes.time, { suffix: " ago" }))];
  }

  /** A prefix with its share of the whole, from 0 to 1, and its figures; without them, only its name. */
  const row = (one, parent, [part, ...texts] = [], inner) => h("li", h("button", { type: "button", title: one.prefix, "aria-current": one.prefix && one.prefix === prefix ? "true" : null, onclick: () => open(one.prefix) },
    h("span.name", one.prefix.slice(parent.length) || "(no prefix)"), texts.length > 0 && [h("meter", { min: 0, max: 1, value: part, "aria-hidden": "true" }), texts.map((text) => h("span.n", text))]), inner);

  /** Loads what the last checkups found out about the data. */
  async function loadReport() {
    const inspections = await ask("GET", records("etcdinspections", namespace, { labelSelector: `lodestone.dev/cluster=${name}` })).catch(() => null);
    if (!inspections) return;
    const all = inspections.items ?? [], last = (field) => all.find((one) => one.status?.[field])?.status[field];
    report = last("keyspace") ?? null;
    // Only a checkup counts writes, so the command fails without one.
    writes = last("writes") ?? (all.some(({ spec }) => spec?.type === "Checkup" && !spec.suspend) ? null : undefined);
    drawOutline();
  }

  open(prefix, shown);
  loadReport();
  return { title: `Keys of ${name}`, node, update() {}, follows: { namespace, cluster: name, detail: "brief" } };
}

/** "0.4", "12.5", "1,254" */
const tenths = (number) => num(number < 100 ? Math.round(number * 10) / 10 : Math.round(number));

/** "/registry/pods/" begins with "/registry/". */
function parentOf(prefix) {
  const end = prefix.lastIndexOf("/", prefix.length - 2);
  return end > 0 ? prefix.slice(0, end + 1) : "";
}
const parentsOf = (prefix) => (prefix ? [...parentsOf(parentOf(prefix)), prefix] : []);

/** The prefixes that the loaded keys have below another one. */
function childrenOf(prefix, keys) {
  const names = keys.map(({ text }) => text.slice(0, text.indexOf("/", Math.max(prefix.length, 1)) + 1));
  return [...new Set(names)].filter((one) => one.length > prefix.length);
}

/** The arrow keys move between the keys of the list. */
function move(event) {
  const step = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1 }[event.key];
  if (!step || !event.target.matches("li button")) return;
  const all = [...event.currentTarget.querySelectorAll("li button")];
  event.preventDefault();
  all[all.indexOf(event.target) + step]?.focus();
}
