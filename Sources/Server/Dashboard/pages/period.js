import { h, fill } from "./h.js";
import { askKeys, problemOf, recordPath } from "./api.js";
import { feed } from "./feed.js";
import { command, count, num } from "./parts.js";
import { diffLines } from "./changes.js";
import { restoreButton } from "./keyrestore.js";
import { decodeBytes, encodeKey, keyArgument, keyBytes, keyName, keyText } from "./keytext.js";
import { masked } from "./keyvalue.js";
import { instant, timeField, written } from "./past.js";
import { addressOf, heading, pageLinks, scopeOf } from "./places.js";
import { shell } from "./rules.js";
import { now } from "./time.js";

const pageSize = 200;
const names = { Transient: "Created and deleted" };

/** What was created, changed and deleted in a period, from the change log. Chosen keys can be restored to its start. */
export function periodPage(query, namespace, name) {
  const path = `${recordPath("etcdclusters", namespace, name)}/changes`;
  const view = Object.fromEntries(["since", "until", "prefix", "kubernetesNamespace"].map((key) => [key, query.get(key) ?? ""]));
  const go = (change) => { location.hash = addressOf(namespace, name, "changes", { ...view, ...change }); };
  const tools = h("div.tools"), summary = h("p"), list = h("ul.changed"), end = h("div.empty", "Loading"), same = h("div"), buttons = h("span");
  const filter = h("input", { type: "search", "aria-label": "Filter the listed changes", placeholder: "Filter, such as: deleted shop", oninput: narrow });
  const all = h("input", { type: "checkbox", onchange: () => boxes().forEach((box) => { box.checked = all.checked; }) });
  const node = h("div.page.browse", h("div.head", h("div.title", heading(namespace, name)), tools), pageLinks(namespace, name, "changes"),
    h("div.head", summary, h("div.acts", buttons, restoreButton("Undo the last restore…", namespace, name, () => ({ undo: "latest" })))),
    h("div.sheet", h("div.choose", { hidden: true }, h("label", all, "Choose all listed"), filter), list, end), h("div.foot", same));
  const found = [];
  let period = null, hasMore = false, isStarted = false;

  const boxes = () => [...list.querySelectorAll("li:not([hidden]) input:enabled")];

  function narrow() {
    if (!period) return;
    const wanted = filter.value.toLowerCase().split(/\s+/);
    for (const item of list.children) item.hidden = !wanted.every((word) => item.text.includes(word));
    const counts = new Map(), listed = found.filter((_, i) => !list.children[i].hidden);
    for (const { change } of listed) counts.set(change, (counts.get(change) ?? 0) + 1);
    fill(summary, h("b", listed.length < found.length && `${num(listed.length)} of `, hasMore && "the first ", count(found.length, "key")),
      [...counts].map(([change, number], i) => `${i ? "," : ":"} ${num(number)} ${(names[change] ?? change).toLowerCase()}`), ". ",
      h("span.aside", `From revision ${num(period.since.revision)} to ${num(period.until.revision)}`, period.until.time && `, ${written(period.until.time)} UTC`, ". "),
      [...new Set([period.since, period.until].flatMap((state) => state.warnings ?? []))]
        .map((text) => h("span.attention", `${text}. `)), again);
  }

  const again = h("button.quiet", { type: "button", onclick: () => {
    [period, found.length, all.checked] = [null, 0, false];
    fill(list);
    load();
  } }, "Read again");

  /** All requests after the first one are about the same revisions. */
  const bounds = () => (period ? { sinceRevision: period.since.revision, untilRevision: period.until.revision, ...(period.since.incarnation && { incarnation: period.since.incarnation }) } : { since: view.since, ...(view.until && { until: view.until }) });

  async function load() {
    const start = found.length;
    again.disabled = true;
    fill(end, "Reading the change log");
    try {
      const page = await askKeys(path, { ...bounds(), prefix: encodeKey(keyBytes(view.prefix)), kubernetesNamespace: view.kubernetesNamespace, limit: pageSize, ...(start && { after: found.at(-1).key }) });
      period ??= page;
      found.push(...page.changes ?? []);
      hasMore = Boolean(page.hasMore);
      list.append(...found.slice(start).map(row));
      list.previousSibling.hidden = !found.length;
      fill(end, hasMore ? h("button", { type: "button", onclick: load }, `Show ${pageSize} more`) : !found.length && "No key was written in this period.");
      if (start) list.children[start]?.querySelector("button").focus();
      else fill(buttons, restoreButton("Restore to the start…", namespace, name, wish));
      narrow();
    } catch (error) {
      fill(end, h("span.problem", problemOf(error)), " ", error.status !== 403 && h("button", { type: "button", onclick: load }, "Try again"));
    }
    again.disabled = false;
  }

  /** The chosen keys; without any, the dialog asks for a selection. */
  function wish() {
    const keys = boxes().filter((box) => box.checked).map((box) => box.key);
    return { point: { atTime: view.since }, ...(keys.length ? { keys } : { preset: view.kubernetesNamespace ? { by: "kubernetes", text: view.kubernetesNamespace } : { text: view.prefix } }) };
  }

  function row(entry) {
    const key = keyText(decodeBytes(entry.key)), change = names[entry.change] ?? entry.change, isNew = ["Created", "Transient"].includes(entry.change), detail = h("div.detail", { hidden: true });
    const box = h("input", { type: "checkbox", "aria-label": `Choose ${key}`, disabled: isNew });
    box.key = key;
    const toggle = ({ currentTarget }) => {
      detail.hidden = !detail.hidden;
      currentTarget.setAttribute("aria-expanded", String(!detail.hidden));
      if (!detail.hidden) compare(false);
    };
    async function compare(isRevealed) {
      fill(detail, h("p.aside", "Loading"));
      const link = (text, at) => h("a", { href: addressOf(namespace, name, "keys", { key, ...at }) }, text);
      const answer = await askKeys(path, { ...bounds(), key: entry.key, diff: true, ...(isRevealed && { reveal: true }) }).catch((error) => error), one = answer.changes?.[0];
      fill(detail, entry.kind && h("p", h("code", key)), one?.masked && masked(namespace, name, () => compare(true)),
        answer instanceof Error ? h("p.problem", problemOf(answer)) : one?.diff ? diffLines(one.diff.replace(/\n$/, "").split("\n")) : h("p.aside", one?.masked ? "Only masked values changed." : "The values at the start and at the end do not differ."),
        h("p.links", !isNew && link("Value at the start", { atTime: view.since }), link("Present value and history", {})));
    }
    const item = h("li", box, h("button", { type: "button", "aria-expanded": "false", onclick: toggle }, h("span.change", { class: entry.change.toLowerCase() }, change),
      entry.kind ? h("span.name", h("span.aside", entry.kind, " "), entry.namespace && `${entry.namespace}/`, entry.name) : keyName(key),
      h("span.n", entry.writes > 1 && count(entry.writes, "write")), h("span.n", entry.time ? written(entry.time) : `revision ${num(entry.revision)}`)), detail);
    item.text = `${change} ${entry.kind ?? ""} ${key}`.toLowerCase();
    return item;
  }

  /** Without a start in the address, the period is the last hour, or as much of it as the log has. */
  function update() {
    if (isStarted) return;
    if (!view.since && !feed.report) return fill(end, feed.problem || "Loading");
    isStarted = true;
    const loggedFrom = Date.parse(feed.clusters.get(`${namespace}/${name}`)?.backup?.loggedFrom) || 0;
    view.since ||= instant(Math.max(now() - 3600e3, loggedFrom + 1000));
    fill(tools, timeField("Since (UTC)", view.since, "an hour ago", (since) => go({ since })), timeField("Until", view.until, "the end of the log", (until) => go({ until })),
      [["prefix", "Prefix"], ["kubernetesNamespace", "Kubernetes namespace"]].map(([key, title]) => h("label", h("span.aside", title),
        h("input", { value: view[key], size: 12, placeholder: "all", spellcheck: "false", onchange: ({ currentTarget }) => go({ [key]: currentTarget.value }) }))));
    const options = [["--since", view.since], ["--until", view.until], ["--kubernetes-namespace", view.kubernetesNamespace], [keyArgument(view.prefix ?? "")]].filter((words) => words.at(-1));
    fill(same, command(shell`lodestone changes ${name} ${options.flat()}${scopeOf(namespace)}`));
    load();
  }
  return { title: `Changes of ${name}`, node, update, follows: { namespace, cluster: name } };
}
