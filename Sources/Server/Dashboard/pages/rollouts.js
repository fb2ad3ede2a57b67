// Changes of many clusters in waves: the list, and one rollout with its waves and buttons.
import { h, fill, part } from "./h.js";
import { ask, askAll, problemOf, recordPath, records } from "./api.js";
import { feed } from "./feed.js";
import { age, duration, now, span } from "./time.js";
import { setSpec } from "./actions.js";
import { act, propose } from "./propose.js";
import { loadRights, missingRight } from "./rights.js";
import { badge, command, count, mark, num, oldRecords, table, words } from "./parts.js";
import { link } from "./list.js";
import { scopeOf } from "./places.js";
import { isRolloutOver, shell } from "./rules.js";
import { yaml } from "./yaml.js";

/** The states of clusters in a rollout, those first that need a look. */
const order = ["Failed", "Changing", "Reverting", "Edited", "Skipped", "Changed", "Unchanged", "Reverted", "Pending"];
/** The rows of a wave that the page shows. */
const shown = 30;

export const address = ({ namespace, name }) => `#/rollouts/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;
const clusterLink = (key) => h("a", { href: link({ namespace: key.split("/")[0], name: key.split("/")[1] }) }, key.replace(/^default\//, ""));
const gist = ({ version, patch = {} } = {}) => [version && `etcd ${version}`, ...Object.keys(patch).map((field) => `spec.${field}`)].filter(Boolean).join(", ") || "from manifests";
/** The end of an entry in spec.approved; a rollout without a change of its own needs the ID of the present changes. */
const approvalEnd = (spec, status) => (spec.change ? "" : `@${status.changeID}`);
/** The names of the waves whose approval counts. */
function approvedWaves(spec, status) {
  const end = approvalEnd(spec, status);
  return (spec.approved ?? []).filter((one) => one.endsWith(end)).map((one) => one.split("@")[0]);
}
const pairs = (labels = {}) => Object.entries(labels).map((pair) => pair.join("=")).join(", ");
const clustersOf = (status) => (status.waves ?? []).flatMap((wave) => wave.clusters ?? []);
const tally = (clusters) => order.map((state) => [state, clusters.filter((one) => (one.state ?? "Pending") === state).length]).filter(([, number]) => number);

/** The state of a rollout: it needs attention if it waits for a person, or has made no progress for a quarter of an hour. */
export function rolloutState({ phase = "Pending", reason, stalledTime, counts = {} } = {}, isSilent = false) {
  if (phase === "Stopped") return "Critical";
  if (["ApprovalNeeded", "PartlyReverted", "TooManyClusters"].includes(reason) || counts.failed > 0 || now() - Date.parse(stalledTime) > 900e3) return "Attention";
  if (["Completed", "Reverted"].includes(phase)) return "OK";
  if (["Paused", "Aborted"].includes(phase)) return "Hibernated";
  return isSilent || phase === "Pending" ? "Unknown" : "OK";
}

/** The clusters by state, as a bar and in words. */
function progress(clusters) {
  const all = tally(clusters), isLate = ([state]) => ["Failed", "Changing", "Reverting", "Pending"].includes(state);
  return h("div.progress", h("div.shares", { "aria-hidden": "true" }, [...all.filter((one) => !isLate(one)).reverse(), ...all.filter(isLate)].map(([state, number]) => h("i", { class: state.toLowerCase(), style: { "flex-grow": number } }))),
    h("small", all.map(([state, number]) => `${num(number)} ${state.toLowerCase()}`).join(", ") || "no clusters"));
}

/** The rollouts that the user may see, the newest first. `load` reads them at most every five seconds. */
export function visibleRollouts(loaded) {
  const last = { found: null, problem: "" };
  let due = 0;
  async function load() {
    if (Date.now() < due || feed.isSilent || !feed.report) return;
    due = Date.now() + 5000;
    await loadRights("");
    // A user of some namespaces may not list the rollouts of all.
    let namespaces = [""];
    if (missingRight("", "list", "etcdrollouts")) {
      namespaces = [...new Set([...feed.clusters.values()].map((one) => one.namespace))];
      await Promise.all(namespaces.map((one) => loadRights(one)));
      namespaces = namespaces.filter((one) => !missingRight(one, "list", "etcdrollouts"));
    }
    const paths = Object.fromEntries(namespaces.map((one) => [one, recordPath("etcdrollouts", one)]));
    Object.assign(last, await askAll(paths, last.found ?? {}));
    loaded();
  }
  const newestFirst = (a, b) => (a.metadata.creationTimestamp < b.metadata.creationTimestamp ? 1 : -1);
  const all = () => last.found && Object.values(last.found).flatMap((items) => items ?? []).sort(newestFirst);
  return { load, all, problem: () => last.problem };
}

/** The page with these rollouts. */
export function rolloutList() {
  const rollouts = visibleRollouts(() => content.isConnected && show());
  const content = part("section", (all, trouble, isSilent) => {
    if (!all) return h("p.empty", trouble || "Loading");
    return [trouble && h("p.problem", trouble), all.length ? table("Rollouts", [["Rollout"], ["Phase"], ["Change"], ["Wave"], ["Clusters"], ["Started"], ["Message", "long"]], all.map(({ metadata, spec, status = {} }) => [
      h("a", { href: address(metadata) }, metadata.namespace !== "default" && h("span.ns", `${metadata.namespace}/`), metadata.name), badge(rolloutState(status, isSilent), words(status.phase ?? "Pending")), gist(spec.change),
      status.wave || "–", progress(clustersOf(status)), age(metadata.creationTimestamp, { suffix: " ago" }), status.message?.replaceAll("`", "")]))
      : h("p", "There is no rollout that you may see."), h("p.more", "A rollout changes many clusters in waves, and stops when they get worse. To start one:"), command("lodestone rollout start --help")];
  });

  const show = () => content.show(rollouts.all(), rollouts.problem() || feed.problem, feed.isSilent);
  const node = h("div.page.one", h("h1", "Rollouts"), h("div.column", content));
  return { title: "Rollouts", node, follows: { detail: "brief" }, update: () => { rollouts.load(); show(); } };
}

/** What a user can do with a rollout now: {verb, label, fields, facts, typed}. */
export function rolloutActions({ spec, status = {} }) {
  const { phase = "Pending", reason, wave, stop, counts = {} } = status, isStopped = phase === "Stopped";
  const isOver = isRolloutOver(phase);
  const approved = approvedWaves(spec, status);
  const changed = (counts.changed ?? 0) + (counts.changing ?? 0) + (counts.failed ?? 0);
  const underWay = counts.changing > 0 && `The change of ${count(counts.changing, "cluster")} has begun, and continues.`;
  const waiting = status.waves?.find((one) => one.name === wave)?.clusters?.filter((one) => (one.state ?? "Pending") === "Pending").length ?? 0;
  return [
    reason === "ApprovalNeeded" && !approved.includes(wave) && { verb: "approve", label: "Approve", fields: { approved: [...approved, wave].map((one) => one + approvalEnd(spec, status)) }, facts: [`The wave ${wave} begins. It changes ${count(waiting, "cluster")}: ${gist(spec.change)}.`] },
    !isOver && (isStopped || spec.paused) && { verb: "resume", label: "Resume", fields: { paused: false, ...(isStopped && { acceptedStop: stop?.number }) },
      facts: [isStopped && `You accept the reason for the stop: ${stop?.cluster}: ${stop?.message}`, spec.revert ? "The way back continues." : `The rollout continues with ${count(counts.pending ?? 0, "pending cluster")}.`] },
    !isOver && !isStopped && !spec.paused && { verb: "pause", label: "Pause", fields: { paused: true }, facts: ["No further cluster is changed until you resume the rollout.", underWay] },
    !isOver && spec.change && !spec.aborted && !spec.revert && { verb: "abort", label: "Abort", fields: { aborted: true }, typed: true, facts: ["No further cluster is changed. An aborted rollout cannot continue.", underWay, "The clusters that have the change keep it."] },
    spec.change && !spec.revert && changed > 0 && { verb: "revert", label: "Revert", fields: { revert: true, paused: false }, typed: true,
      facts: [`Up to ${count(changed, "cluster")} get their former values back, the last wave first, without soak, approval or windows.`, "A cluster whose former etcd version cannot read its data keeps the change."] },
  ].filter(Boolean);
}

/** One rollout, live: why it stopped or waits, its waves, and their clusters. */
export function rolloutPage(namespace, name) {
  let record = null, seen = [], problem = "", readAt = 0, due = 0, isLoading = false;
  const title = part("div.title", (state, phase, change, startTime) => [badge(state, words(phase)), h("h1", h("a.ns", { href: "#/rollouts" }, `${namespace}/`), name), h("span.aside", change), startTime && h("span.aside", "started ", age(startTime, { suffix: " ago" }))]);
  const acts = part("div.acts", (labels, obstacle) => labels.map((label) => act(`${label}…`, obstacle, () => open(label))));
  const stopped = part("section.findings", (stop) => stop && h("article.critical", h("h2", mark("Critical"), h("span", stop.cluster && `${stop.cluster}: `, stop.message?.replaceAll("`", ""))),
    h("p", "The rollout changes no further cluster. ", stop.cluster && ["Check ", clusterLink(stop.cluster), ", then"], stop.cluster ? " resume" : "Resume", ", revert or abort the rollout."),
    h("p.aside", words(stop.reason), ", ", age(stop.time, { suffix: " ago" }))));
  const state = part("section", (message, clusters) => [h("h2", "Progress"), message && h("p", message.replaceAll("`", "")), progress(clusters)]);
  const steps = part("ol.steps", waveSteps), waves = part("div.column", waveTables), facts = part("section", factList), old = oldRecords();
  const events = part("section", (all) => all.length > 0 && [h("h2", "Events"), h("ol.events", all.map((event) => h("li", age(event.lastTimestamp), h("b", words(event.reason)), h("span.text", event.message?.replaceAll("`", "")))))]);
  const head = h("div.head", title, acts), empty = h("p.empty", "Loading");
  const body = h("div.split", h("div.column", old, stopped, state, waves), h("aside.rail", { "aria-label": "Facts and events" }, facts, events));
  const node = h("div.page.one.rollout", head, empty, steps, body);
  for (const one of [head, steps, body]) one.hidden = true;

  function open(label) {
    const present = record, action = rolloutActions(present).find((one) => one.label === label);
    if (!action) return;
    propose({ title: `${label} ${name}`, action: label, name: action.typed ? name : "", facts: () => action.facts, steps: () => [setSpec("etcdrollouts", present, action.fields)],
      text: () => shell`lodestone rollout ${action.verb} ${name}${action.verb === "approve" ? [present.status.wave] : []}${scopeOf(namespace)}`, done: () => { due = 0; load(); } });
  }

  function load() {
    if (isLoading || Date.now() < due || feed.isSilent) return;
    [isLoading, due] = [true, Date.now() + 1900];
    read().finally(() => { isLoading = false; });
  }

  async function read() {
    try {
      await loadRights(namespace);
      const { items } = await ask("GET", records("etcdrollouts", namespace, { fieldSelector: `metadata.name=${name}` }));
      [record, problem, readAt] = [items[0] ?? null, "", now()];
      // The former events stay after a failure.
      if (record) await ask("GET", records("events", namespace, { fieldSelector: `involvedObject.uid=${record.metadata.uid}` })).then((list) => { seen = list.items; }, () => {});
    } catch (error) {
      problem = problemOf(error);
    }
    if (node.isConnected) show();
  }

  function show() {
    for (const one of [head, body]) one.hidden = !record;
    empty.hidden = Boolean(record);
    if (!record) {
      steps.show([], [], "");
      return fill(empty, problem || [`Rollout ${namespace}/${name} does not exist. `, h("a", { href: "#/rollouts" }, "Show all rollouts")]);
    }
    const { metadata, spec, status = {} } = record, isStopped = status.phase === "Stopped";
    old.show(readAt, problem);
    title.show(rolloutState(status, feed.isSilent), status.phase ?? "Pending", gist(spec.change), status.startTime);
    acts.show(rolloutActions(record).map((one) => one.label), missingRight(namespace, "patch", "etcdrollouts", name));
    stopped.show(isStopped && status.stop);
    state.show(!isStopped && status.message, clustersOf(status).map((one) => ({ state: one.state })));
    steps.show(spec.waves ?? [], status.waves ?? [], status.wave, approvedWaves(spec, status));
    waves.show((status.waves ?? []).map((one) => ({ name: one.name, clusters: one.clusters })), isStopped && status.stop?.cluster);
    facts.show(metadata, spec);
    events.show([...seen].sort((a, b) => (a.lastTimestamp < b.lastTimestamp ? 1 : -1)).slice(0, 12));
  }
  return { title: name, node, update: () => { load(); if (record) show(); }, follows: { detail: "brief" } };
}

function waveSteps(planned, begun, present, approved) {
  return planned.length > 0 && planned.map((wave) => {
    const { clusters = [], soaked, completionTime } = begun.find((one) => one.name === wave.name) ?? {}, soak = duration(wave.soak);
    const rules = [`${wave.atOnce ?? 1} at once`, soak > 0 && (soaked && !completionTime ? `soaked ${span(Math.min(soak, duration(soaked)))} of ${span(soak)}` : `soak ${span(soak)}`),
      wave.approval && (approved.includes(wave.name) ? "approved" : "needs approval"), wave.windows?.length > 0 && count(wave.windows.length, "window")];
    return h("li", { class: completionTime ? "done" : wave.name === present ? "now" : "", "aria-current": wave.name === present ? "step" : null },
      h("b", wave.name, h("span.aside", `, ${pairs(wave.selector) || `up to ${wave.percent ?? 100} %`}`)), h("span", rules.filter(Boolean).join(", ")), progress(clusters));
  });
}

function waveTables(waves, culprit) {
  const rank = (one) => (one.name === culprit ? -1 : order.indexOf(one.state ?? "Pending"));
  const sign = { Failed: "Critical", Edited: "Attention", Skipped: "Hibernated", Changed: "OK", Unchanged: "OK", Reverted: "OK" };
  const row = ({ name, state = "Pending", reason, message, changedTime }) => [clusterLink(name), sign[state] ? badge(name === culprit ? "Critical" : sign[state], state) : h("span.state", { class: state === "Pending" ? "aside" : "" }, state !== "Pending" && h("span.turning", { "aria-hidden": "true" }), state),
    changedTime ? age(changedTime, { suffix: " ago" }) : "–", [name === culprit && h("b", "Caused the stop. "), message?.replaceAll("`", "") ?? (reason && words(reason))]];
  return waves.filter((wave) => wave.clusters?.length).map(({ name, clusters }) => h("section", h("h2", name.startsWith("wave") ? name : `Wave ${name}`, h("span.aside", `, ${count(clusters.length, "cluster")}`)),
    table(`Clusters of the wave ${name}`, [["Cluster"], ["State"], ["Changed"], ["Message", "long"]], [...clusters].sort((a, b) => rank(a) - rank(b)).slice(0, shown).map(row)),
    clusters.length > shown && h("p.more", `${num(clusters.length - shown)} more are not shown.`)));
}

function authorOf(metadata) {
  try {
    return JSON.parse(metadata.annotations["lodestone.dev/author"]).user;
  } catch {
    return "";
  }
}

function factList(metadata, { change = {}, selector, namespaces = [metadata.namespace], stopWhen = {} }) {
  const rows = [["Version", change.version], ["Patch", change.patch && h("pre", yaml(change.patch))], ["Clusters", pairs(selector) || "all"], ["Namespaces", namespaces.includes("*") ? "all" : namespaces.join(", ")], ["Author", authorOf(metadata)],
    ["Stops after", stopWhen.lasting && `${span(duration(stopWhen.lasting))} with new findings, or with reads that are ${stopWhen.slowerPercent} % and ${stopWhen.slowerBy} slower`], ["Ignores", stopWhen.ignoredFindings?.join(", ")]];
  return [h("h2", "Facts"), h("dl", rows.filter(([, value]) => value).flatMap(([title, value]) => [h("dt", title), h("dd", value)])), command(shell`lodestone rollout status ${metadata.name}${scopeOf(metadata.namespace)}`)];
}
