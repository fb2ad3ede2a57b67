// The parts beside the list of the fleet.
import { h, s, part } from "./h.js";
import { age } from "./time.js";
import { link } from "./list.js";
import { address as rolloutAddress } from "./rollouts.js";
import { mark, meaning, num, states, stateOf, words } from "./parts.js";
import { isMigrationOver, isRolloutOver } from "./rules.js";

/** The findings of a cluster that need attention and that no other finding explains. */
export const causesOf = ({ findings = [] }) => findings.filter((finding) => finding.severity !== "Info" && !finding.cause && !finding.accepted);

/** The findings of all clusters by code: one cause or many? */
export function causes(choose) {
  const box = part("details.causes", (groups, chosen) => groups.length > 0 && [h("summary", h("h2", "By cause"), h("span.aside", ` ${groups.length}`)),
    h("ul", groups.map(([code, group]) => h("li", h("button", { type: "button", "aria-pressed": String(code === chosen), "aria-label": `Show only ${words(code)}`, onclick: () => choose(code) },
      mark(group.state), h("span", words(code)), h("b", num(group.clusters)), group.since ? age(group.since) : h("span")))))]);
  box.open = matchMedia("(min-width: 641px)").matches;
  const show = box.show;
  box.show = (clusters, chosen) => {
    const groups = new Map();
    for (const cluster of clusters) {
      const codes = new Set();
      for (const { code, severity, since } of causesOf(cluster)) {
        const group = groups.get(code) ?? { clusters: 0, state: "OK", since };
        if (!codes.has(code)) group.clusters += 1;
        codes.add(code);
        const state = stateOf(cluster) === "Unknown" ? "Unknown" : meaning(severity);
        if (states.indexOf(state) < states.indexOf(group.state)) group.state = state;
        if (since && (!group.since || since < group.since)) group.since = since;
        groups.set(code, group);
      }
    }
    show([...groups].sort(([, a], [, b]) => states.indexOf(a.state) - states.indexOf(b.state) || b.clusters - a.clusters), chosen);
  };
  return box;
}

/** What the controller works on: new clusters, backups, trial restores, migrations and rollouts. */
export function work() {
  const box = part("section.work", (jobs) => jobs.length > 0 && [h("h2", "In progress"), h("ul", jobs.map(([name, address, text]) => h("li", h("a", { href: address }, name), h("span", text))))]);
  const show = box.show;
  box.show = (clusters, migrations, rollouts) => {
    const jobs = migrations.filter((migration) => !isMigrationOver(migration.phase))
      .map((migration) => [`${migration.source} → ${migration.destination}`, `#/migrations/${migration.namespace}/${migration.name}`, `Migration: ${words(migration.phase)}`]);
    for (const { metadata, status: { phase = "Pending" } = {} } of rollouts) {
      if (isRolloutOver(phase)) continue;
      jobs.push([metadata.name, rolloutAddress(metadata), `Rollout: ${words(phase)}`]);
    }
    for (const cluster of clusters) {
      if (["Creating", "Restoring", "Deleting"].includes(cluster.phase)) jobs.push([cluster.name, link(cluster), cluster.phase]);
      if (cluster.backup?.running) jobs.push([cluster.name, link(cluster), "Backup"]);
      if (cluster.drill?.running) jobs.push([cluster.name, link(cluster), "Trial restore"]);
    }
    show(jobs.slice(0, 12));
  };
  return box;
}

/** Every cluster at a fixed place, so that clusters that fail together are seen together. */
export function fleetMap() {
  const box = part("section.map", (clusters) => {
    if (clusters.length < 13) return null;
    const sorted = clusters.map(([namespace, name, state]) => ({ namespace, name, state, key: `${namespace}/${name}` })).sort((a, b) => (a.key < b.key ? -1 : 1));
    const step = sorted.length > 2000 ? 4 : sorted.length > 600 ? 7 : 13, across = Math.floor(276 / step);
    const at = (i) => [(i % across) * step, Math.floor(i / across) * step];
    const cells = sorted.length > 2000
      ? states.map((state) => s("path", { class: state.toLowerCase(), d: sorted.map((one, i) => (one.state === state ? `M${at(i).join(" ")}h3v3h-3z` : "")).join("") }))
      : sorted.map((one, i) => s("a", { href: link(one), tabindex: -1 }, s("rect", { class: one.state.toLowerCase(), x: at(i)[0] + 0.5, y: at(i)[1] + 0.5, width: step - 3, height: step - 3 }, s("title", `${one.key}: ${one.state}`))));
    return [h("h2", "All clusters by name"), s("svg", { viewBox: `0 0 ${across * step} ${Math.ceil(sorted.length / across) * step}`, "aria-hidden": "true" }, cells)];
  });
  return box;
}
