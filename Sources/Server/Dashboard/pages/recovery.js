// What can be restored: the figure for lists, and the timeline of one cluster.
import { h, fill, part } from "./h.js";
import { feed } from "./feed.js";
import { age, now, readTime, stamp } from "./time.js";
import { restore, restoreSource } from "./actions.js";
import { restoreKeys, restoreObstacle } from "./keyrestore.js";
import { instant, written } from "./past.js";
import { addressOf, scopeOf } from "./places.js";
import { act } from "./propose.js";
import { missingRight } from "./rights.js";
import { command, count, isAtRest, mark, num } from "./parts.js";
import { backupPolicy, shell } from "./rules.js";
import { stateAt, storagesOf } from "./storages.js";
import { timeline } from "./timeline.js";

export const lossHelp = "The most that is lost if all members fail now. A change log is stored more often than " +
  "it is reported, so the real loss is usually smaller.";

/** Whether a cluster has no backup, or no new ones as often as it should. */
export const isAtRisk = ({ loss }) => Boolean(loss?.atRisk);

const outages = ["ClusterQuorumLost", "QuorumLost", "ClusterUnreachable", "ClusterFailed", "ClusterReplaced",
  "RevisionWentBack"];

/** Whether the cluster does not serve its data, so that recovery comes before all figures. */
export const isInOutage = ({ findings = [] }) => findings.some((finding) => outages.includes(finding.code));

/** The command that repairs the cluster itself, with where it runs; the remedies know whether the members are Pods. */
function repairOf(cluster) {
  if (!isInOutage(cluster) || cluster.backup?.standbyOf) return [];
  const steps = cluster.findings.flatMap((finding) => finding.steps ?? []);
  const step = steps.find((one) => one.command?.[0] === "lodestone" && one.command[1] === "recover");
  if (!step) return [];
  const place = step.command.includes("--here") ? "as root on the machine that the remedy names" : "this";
  return [`If the members cannot start again, run ${place}:`, step.line];
}

/** The age of the latest point in time that can be restored, marked if the cluster is at risk. */
function reach(cluster, suffix = "") {
  const node = age(cluster.backup.recoverableTo, { suffix });
  node.classList.toggle("stale", isAtRisk(cluster));
  return node;
}

/** What would be lost if all members failed now, as the report has it. */
export function lossOf(cluster) {
  const { extent, keptUntil, stoppedTime, revisions } = cluster.loss ?? {};
  if (extent === "NotServing") {
    return cluster.successor ? h("span.aside", { title: `${cluster.successor} serves its clients.` }, "retired")
      : h("span.aside", { title: `${cluster.backup?.standbyOf} has its data.` }, "standby");
  }
  if (extent === "Everything") return h("span.stale", "everything");
  if (!keptUntil) return h("span.stale", "unknown");
  const title = `All writes up to ${stamp(keptUntil)} are kept.`;
  if (stoppedTime) return h("span.aside", { title }, revisions ? `≥ ${count(revisions, "revision")}` : "stopped");
  if (extent === "Nothing" && !feed.isSilent) return h("span.aside", { title }, "nothing");
  const node = age(keptUntil);
  node.classList.toggle("stale", isAtRisk(cluster));
  return node;
}

/** The place in a list by loss, the greatest first; clusters whose time advances with each report share a place. */
export function lossRank({ loss: { extent, keptUntil, stoppedTime, source, atRisk } = {} }) {
  if (extent === "NotServing") return 1e14;
  if (!keptUntil) return extent === "Everything" ? 0 : 1;
  const isFollowed = source === "Standby" || (source === "ChangeLog" && !atRisk);
  return extent === "Nothing" || stoppedTime || isFollowed ? 1e14 : Date.parse(keptUntil);
}

/** The timeline of a cluster: choose a point in time, then read its keys, or restore some or all of them. */
export function recovery() {
  let cluster = null, record = null, obstacle = "", chosen = null, refused = "";
  let storages = [];
  let chosenIndex = null;
  let first = 0;
  let end = 0;
  const sentence = h("p"), answer = part("output", (lead, text) => [lead && h("b", lead), text]), how = part("div.acts", (text, isKnown, missing) => text && [command(text), isKnown && act("Restore into a new cluster…", missing, () => how.open())]);
  const field = h("input", { id: "moment", size: 20, spellcheck: "false", autocomplete: "off", "aria-label": "Point in time to restore, in UTC, such as 2026-12-18 14:49:29", onchange: read });
  const picture = timeline(choose);
  answer.setAttribute("for", "moment");
  const choice = h("div.moment", field, h("span.aside", "UTC"), answer);
  const link = (label, missing, ...page) => (missing ? act(label, missing) : h("a.button", { href: addressOf(cluster.namespace, cluster.name, ...page) }, label));
  const some = part("div.acts.some", (point, unreadable, missing) => point && [
    link("Show the keys", unreadable, "keys", point), point.atTime && link("Show the changes since", unreadable, "changes", { since: point.atTime }),
    act("Restore keys…", missing, () => restoreKeys({ namespace: cluster.namespace, name: cluster.name, point }))]);
  const repair = part("div.acts", (text, line) => line && [h("span", text), command(line)]);
  const box = h("section.recovery", h("h2", "Recovery"), repair, sentence, picture, choice, some, how);

  /** The chosen storage; before a choice, the first one that restores something. */
  const index = () => (storages[chosenIndex] ? chosenIndex : storages.findIndex((one) => one.last > 0));
  const moment = () => Math.max(first, chosen ?? storages[index()].last);

  /** Takes the typed time, or says that it is none and keeps the choice. */
  function read() {
    const time = readTime(field.value, moment());
    if (time != null && time > first - 1000 && time < end + 1000) {
      choose(index(), time);
      field.value = written(chosen);
    } else {
      refused = `"${field.value}" is not a time from ${stamp(first)} to ${stamp(end)}. The choice is unchanged.`;
      explain();
    }
  }

  function choose(storage, time) {
    [refused, chosenIndex] = ["", storage];
    if (time != null) chosen = Math.floor(Math.max(first, Math.min(end, time)) / 1000) * 1000;
    explain();
  }

  /** Says whether the chosen time can be restored, and shows the command. */
  function explain() {
    const time = moment();
    const storage = storages[index()];
    const state = stateAt(storage, time);
    const proved = cluster.drill?.verdict === "Passed" ? cluster.drill.backup : "";
    picture.show({ storages, index: index(), time, start: first, end, proved, isAtRisk: isAtRisk(cluster) });
    if (!refused && document.activeElement !== field) field.value = written(time);
    answer.show(...(refused ? ["", refused] : verdict(storage, time, state)));
    const { namespace, name } = cluster;
    some.show(state && pointIn(state), missingRight(namespace, "get", "etcdclusters/keys", name),
      restoreObstacle(namespace, name));
    const source = state && sourceOf(storage, time, state);
    how.show(source && shell`lodestone restore ${name}-restored${scope(cluster)} ${restoreSource(name, source)}`,
      Boolean(record), obstacle);
    how.open = () => restore({ report: cluster, record, scope: scope(cluster), namespace, ...source });
  }

  /** What a restore must name to get a state; nothing for the latest one. */
  function sourceOf(storage, time, { backup, revision, time: stored }) {
    if (backup) return { backup };
    if (revision) return { revision };
    if (storage.isLogged && time > storage.last) return {};
    if (storage.role !== "Other" && (!record || backupPolicy(record.spec))) return { point: instant(stored) };
    // The spec does not name this storage, but the record of a backup does.
    const base = storage.marks.findLast((one) => Date.parse(one.backup.status.completionTime) < stored);
    return { point: instant(stored), backup: (base ?? storage.marks[0])?.backup };
  }

  box.show = (report, backups, stored, missing) => {
    [cluster, record, obstacle] = [report, stored, missing];
    storages = storagesOf(cluster, record, backups, now());
    const last = Math.max(...storages.map((one) => one.last));
    first = Math.min(...storages.map((one) => one.first));
    end = isAtRest(cluster) ? last : Math.max(now(), last);
    repair.show(...repairOf(cluster));
    fill(sentence, summary(cluster, last > 0, storages[0]?.spans ?? []));
    for (const node of [picture, choice]) node.hidden = last < 0;
    if (last > 0) return explain();
    some.show(null);
    how.show(!cluster.backup?.recoverableTo && shell`lodestone backup ${cluster.name}${scope(cluster)}`, false);
  };
  return box;
}

const scope = (cluster) => scopeOf(cluster.namespace);

function pointIn({ backup, revision, time }) {
  if (backup) return { backup: backup.metadata.name };
  return revision ? { atRevision: revision } : { atTime: instant(time) };
}

/** What stands in the way of a time, and what a restore gets. */
function verdict(storage, time, state) {
  const gap = storage.gaps.find((one) => one.from < time && time < one.to);
  let lead = "";
  if (storage.isUnchecked) lead = "The storage cannot be checked, so a restore may fail. ";
  else if (gap && state?.time !== time) lead = `This time is in a gap: ${gap.message}. `;
  else if (state && time > storage.last && storage.role !== "Other") lead = "Not stored yet. ";
  if (!state) return [lead, storage.last > 0 ? "This storage has nothing that old." : "This storage restores nothing."];
  const what = state.backup ? "the backup of" : state.revision ? `revision ${num(state.revision)} of` : "that of";
  let text = `The nearest earlier state on the timeline is ${what} ${stamp(state.time)}.`;
  if (state.time === time) {
    text = state.revision ? `This is ${what} ${stamp(time)}.` : "This point in time can be restored.";
  }
  return [lead, storage.role === "Copy" ? `${text} A restore reads a copy if the first storage cannot give it.` : text];
}

/** What the first storage restores. */
function summary(cluster, hasStates, spans) {
  const { recoverableTo: to, unchecked, kept = 0, gaps = [] } = cluster.backup ?? {};
  if (!to) {
    if (!gaps.length && !hasStates) return [mark("Unknown"), " No backup exists, so nothing can be restored."];
    const cause = gaps.length ? `: ${gaps.at(-1).message}` : "";
    return [mark("Unknown"), ` Nothing can be restored from the first storage${cause}.`];
  }
  if (unchecked) return [mark("Unknown"), " The first storage cannot be checked."];
  const times = spans.map((span, index) =>
    [index ? ", and from " : "from ", h("b", stamp(span.from)), " to ", h("b", stamp(span.to))]);
  const backups = ["The state of each backup. The newest is from ", h("b", stamp(to))];
  const reachesEnd = spans.at(-1)?.to >= Date.parse(to);
  const extent = spans.length ? ["Any point in time ", times, !reachesEnd && [". ", backups]] : backups;
  return [extent, ", ", reach(cluster, " ago"), `. ${count(kept, "backup")}. `, cluster.drill && tested(cluster.drill)];
}

function tested(drill) {
  if (!drill.verdict) return h("span.aside", "No trial restore has run yet.");
  if (drill.verdict === "Passed") return h("span.aside", "The last trial restore passed ", age(drill.time, { suffix: " ago" }), ".");
  return h("span", { class: drill.verdict === "Failed" ? "critical" : "unknown" }, `Trial restore: ${drill.message}`);
}
