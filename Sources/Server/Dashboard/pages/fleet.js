import { h, fill, part } from "./h.js";
import { feed } from "./feed.js";
import { age, now } from "./time.js";
import { badge, brief, count, gauge, headline, isAtRest, mark, num, pips, size, stateOf, states, words } from "./parts.js";
import { list, nameOf } from "./list.js";
import { causes, causesOf, fleetMap, work } from "./rail.js";
import { lossHelp, lossOf } from "./recovery.js";
import { visibleRollouts } from "./rollouts.js";
import { selfBackup } from "./selfbackup.js";
import { figures, sparklines } from "./sparklines.js";

/** The fleet, worst first: the page that answers "What needs me now?". */
export function fleet(query) {
  const view = { states: new Set(query.getAll("state")), cause: query.get("cause") ?? "", text: query.get("q") ?? "", trend: Object.hasOwn(figures, query.get("trend")) ? query.get("trend") : "used" };
  const sparks = sparklines(() => rows, view.trend);
  // The arrow keys of the choice do not move in the list.
  const figure = h("select.figure", { "aria-label": "Figure of the last 24 hours", onkeydown: (event) => event.key.startsWith("Arrow") && event.stopPropagation(), onchange: () => { sparks.choose(view.trend = figure.value); change(); } },
    Object.entries(figures).map(([value, [text]]) => h("option", { value, selected: value === view.trend }, `${text}, 1 d`)));
  const rows = list({
    label: "Clusters, worst first", columns: columnsWith(figure, sparks.cell), rank, isTall: (cluster) => !["OK", "Hibernated", "Retired"].includes(stateOf(cluster)),
    tone: (cluster) => stateOf(cluster).toLowerCase(),
  });
  const search = h("input", { type: "search", placeholder: "Filter by name, label, version or finding", "aria-label": "Filter clusters", value: view.text, oninput: () => { view.text = search.value; change(); } });
  const summary = part("div.summary", (counts, serving) => [
    h("h1", count(counts.total, "cluster")),
    h("div.counts", { role: "group", "aria-label": "Show only clusters in these states" }, states.filter((name) => !["Hibernated", "Retired"].includes(name) || counts[name]).map((name) =>
      h("button.count", { type: "button", class: `${name.toLowerCase()}${counts[name] ? "" : " none"}`, "aria-pressed": String(view.states.has(name)), onclick: () => { view.states.has(name) ? view.states.delete(name) : view.states.add(name); change(); } },
        mark(name), h("b", num(counts[name])), h("span", name)))),
    h("p.aside", serving),
  ]);
  const own = part("section.own", (findings) => findings?.length > 0 && [h("h2", "Controller"), h("ul", findings.map((finding) => h("li", { title: finding.remedy }, mark(finding.severity === "Critical" ? "Critical" : "Attention"), finding.message)))]);
  const saved = selfBackup();
  const why = causes((code) => { view.cause = view.cause === code ? "" : code; change(); });
  const [busy, map] = [work(), fleetMap()];
  const rollouts = visibleRollouts(() => node.isConnected && update());
  const node = h("div.page.fleet", h("div.head", summary, rows.again, h("div.acts", h("a.button", { href: "#/import" }, "Import…"), h("a.button", { href: "#/create" }, "Create…")), search), h("div.split", rows, h("aside.rail", { "aria-label": "Causes and work in progress" }, own, why, busy, saved, map)));

  function change() {
    const next = new URLSearchParams([...[...view.states].map((name) => ["state", name]), ...(view.cause ? [["cause", view.cause]] : []), ...(view.text ? [["q", view.text]] : []), ...(view.trend === "used" ? [] : [["trend", view.trend]])]);
    history.replaceState(null, "", `#/${next.size ? `?${next}` : ""}`);
    update(true);
  }

  function update(isNew = false) {
    const clusters = [...feed.clusters.values()];
    const { serving = 0, members = 0, ...all } = feed.report?.summary ?? {};
    const counts = Object.fromEntries(states.map((name) => [name, feed.isWhole ? clusters.filter((cluster) => stateOf(cluster) === name).length : all[name.toLowerCase()] ?? 0]));
    summary.show({ ...counts, total: feed.isWhole ? clusters.length : all.clusters ?? 0 }, feed.isSilent ? "The present state is not known." : members ? `${num(serving)} of ${count(members, "voting member")} ${members === 1 ? "serves" : "serve"}` : "", [...view.states]);
    rows.show(clusters.filter((cluster) => isWanted(cluster, view)), hint(clusters), isNew);
    sparks.update();
    saved.show(feed.report?.selfBackup, feed.isSilent);
    own.show(feed.report?.findings);
    if (!feed.isWhole) return;
    why.show(clusters, view.cause);
    rollouts.load();
    busy.show(clusters, feed.report?.migrations ?? [], rollouts.all() ?? []);
    map.show(clusters.map((cluster) => [cluster.namespace, cluster.name, stateOf(cluster)]));
  }
  return { title: "Fleet", node, update, follows: { detail: "brief" } };
}

const hint = (clusters) => (!feed.report ? feed.problem || "Loading" : clusters.length ? "No cluster matches the filter." : ["No cluster exists yet. ", h("a", { href: "#/import" }, "Import the etcd that you have"), ", or ", h("a", { href: "#/create" }, "create a cluster"), "."]);

/** Whether a cluster matches the filter; every word must occur in its row. */
export function isWanted(cluster, { states: wanted = new Set(), cause = "", text = "" }) {
  if (wanted.size && !wanted.has(stateOf(cluster))) return false;
  const findings = cluster.findings ?? [];
  if (cause && !findings.some((finding) => finding.code === cause)) return false;
  if (!text) return true;
  const all = [
    `${cluster.namespace}/${cluster.name}`, cluster.version, cluster.phase, cluster.provider, stateOf(cluster),
    ...Object.entries(cluster.labels ?? {}).map((pair) => pair.join("=")),
    ...findings.flatMap((finding) => [finding.code, finding.message]),
  ].join(" ").toLowerCase();
  return text.toLowerCase().split(/\s+/).every((word) => all.includes(word));
}

/** Worst state first; within a state, clusters without quorum, then the oldest problem. */
function rank(cluster) {
  const state = stateOf(cluster), since = cluster.findings?.[0]?.since;
  return states.indexOf(state) * 1e14 + (cluster.phase === "QuorumLost" ? 0 : 1e13) + (state === "OK" ? 0 : since ? Date.parse(since) : 9e12);
}

/** A remark about the last minutes, such as a member that ended and was restarted. */
const news = (cluster) => cluster.findings?.find((finding) => finding.severity === "Info" && finding.since && now() - Date.parse(finding.since) < 600e3);

function problem(cluster) {
  const [worst, ...more] = causesOf(cluster);
  if (cluster.state === "Retired") return h("span", cluster.message);
  const { code, until, reason } = cluster.findings?.find((finding) => finding.accepted)?.accepted ?? {};
  if (!worst && code && stateOf(cluster) === "OK" && !news(cluster)) {
    return h("span.aside", { title: reason }, `${words(code)}: accepted until ${until}`);
  }
  if (!worst) return h("span", stateOf(cluster) === "OK" ? news(cluster)?.message : cluster.message || cluster.phase);
  return h("span", { title: cluster.findings.map((finding) => finding.message).join("\n") }, headline(brief(worst))[0], more.length > 0 && h("span.more", `; ${more.length} more`));
}

const columnsWith = (figure, trend) => [
  ["state", "State", (cluster) => badge(stateOf(cluster))],
  ["name", "Cluster", nameOf],
  ["wrong", "Problem", problem],
  ["for", "For", (cluster) => { const { since } = (stateOf(cluster) === "OK" ? news(cluster) : cluster.findings?.[0]) ?? {}; return since && age(since); }],
  ["members", "Members", pips],
  ["version", "etcd", (cluster) => cluster.version],
  ["size", "Database", (cluster) => (cluster.phase === "Unknown" ? h("span.unknown", "unknown") : gauge(size(cluster.dbSize), size(cluster.quota)))],
  ["trend", figure, trend, "The chosen figure in the last 24 hours, on a scale from 0 to its highest value."],
  ["loss", "Would lose", lossOf, lossHelp],
  ["seen", "Checked", (cluster) => (isAtRest(cluster) && !cluster.stale ? h("span.aside", cluster.phase === "Retired" ? "retired" : "stopped") : age(cluster.observedTime, { limit: cluster.stale ? 1 : 120e3 })), "When the members last answered."],
];

