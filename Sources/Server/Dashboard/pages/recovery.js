// What can be restored: the figure for lists, and the timeline of one cluster.
import { h, s, fill, part } from "./h.js";
import { age, clock, now, readTime, stamp } from "./time.js";
import { restore } from "./actions.js";
import { restoreKeys, restoreObstacle } from "./keyrestore.js";
import { instant, written } from "./past.js";
import { addressOf, scopeOf } from "./places.js";
import { act } from "./propose.js";
import { missingRight } from "./rights.js";
import { bytes, command, count, drawing, mark, num, size, ticks } from "./parts.js";

export const lossHelp = "The most that is lost if all members fail now. A change log is stored more often than " +
  "it is reported, so the real loss is usually smaller.";

const isLogBehind = ({ findings = [] }) => findings.some((finding) => finding.code === "LogBehind");

/** Whether a cluster has no backup, or no new ones as often as it should; a hibernated cluster and a standby need no new ones. */
export function isAtRisk(cluster) {
  const { recoverableTo, scheduled, overdue, standbyOf } = cluster.backup ?? {};
  if (standbyOf) return false;
  if (!recoverableTo || cluster.findings?.some((finding) => finding.code === "BackupStorageNotShared")) return true;
  if (cluster.backup.unchecked) return true;
  return cluster.state !== "Hibernated" && (!scheduled || Boolean(overdue) || isLogBehind(cluster));
}

/** The age of the latest point in time that can be restored, marked if the cluster is at risk. */
function reach(cluster, suffix = "") {
  const node = age(cluster.backup.recoverableTo, { suffix });
  node.classList.toggle("stale", isAtRisk(cluster));
  return node;
}

/** What would be lost if all members failed now. */
export function lossOf(cluster) {
  if (cluster.backup?.standbyOf) return h("span.aside", { title: `${cluster.backup.standbyOf} has its data.` }, "standby");
  if (!cluster.backup?.recoverableTo) return h("span.stale", "everything");
  return cluster.state === "Hibernated" ? h("span.aside", "stopped") : reach(cluster);
}

/** The place in a list by loss, the greatest first. The end of a change log advances all the time, so such clusters share a place. */
export function lossRank(cluster) {
  const { recoverableTo, logged, standbyOf } = cluster.backup ?? {};
  if (standbyOf) return 1e14;
  if (!recoverableTo) return 0;
  return cluster.state === "Hibernated" || (logged && !isLogBehind(cluster)) ? 1e14 : Date.parse(recoverableTo);
}

/** The timeline of a cluster: choose a point in time, then read its keys, or restore some or all of them. */
export function recovery() {
  let cluster = null, record = null, obstacle = "", good = [], chosen = null, proved = "", refused = "";
  let first = 0, last = 0, any = Infinity, end = 0;
  let earlier = [];
  let gaps = [];
  const sentence = h("p"), answer = part("output", (lead, text) => [lead && h("b", lead), text]), how = part("div.acts", (text, isKnown, missing) => text && [command(text), isKnown && act("Restore into a new cluster…", missing, () => how.open())]);
  const field = h("input", { id: "moment", size: 20, spellcheck: "false", autocomplete: "off", "aria-label": "Point in time to restore, in UTC, such as 2026-12-18 14:49:29", onchange: read });
  const picture = drawing(70, "", draw);
  for (const [name, value] of Object.entries({ role: "slider", tabindex: 0, "aria-label": "Point in time to restore" })) picture.setAttribute(name, value);
  picture.addEventListener("keydown", move);
  answer.setAttribute("for", "moment");
  const choice = h("div.moment", field, h("span.aside", "UTC"), answer);
  const link = (label, missing, ...page) => (missing ? act(label, missing) : h("a.button", { href: addressOf(cluster.namespace, cluster.name, ...page) }, label));
  const some = part("div.acts.some", (point, unreadable, missing) => point && [
    link("Show the keys", unreadable, "keys", point), point.atTime && link("Show the changes since", unreadable, "changes", { since: point.atTime }),
    act("Restore keys…", missing, () => restoreKeys({ namespace: cluster.namespace, name: cluster.name, point }))]);
  const box = h("section.recovery", h("h2", "Recovery"), sentence, picture, choice, some, how);

  function draw(across) {
    const width = Math.max(end - first, 1000), x = (time) => 1 + ((time - first) / width) * (across - 2);
    const band = (a, b, name) => b > a && s("rect", { class: name, x: x(a), y: 24, width: Math.max(1.5, x(b) - x(a)), height: 20 });
    const point = (event) => choose(first + ((event.clientX - picture.getBoundingClientRect().left - 1) / (across - 2)) * width);
    return s("svg.window", { width: across, height: 70, onpointerdown: point, onpointermove: (event) => event.buttons && point(event) },
      band(first, Math.min(any, last), "some"), band(any, last, "any"),
      earlier.map((span) => band(span.from, span.to, "any")),
      gaps.map((gap) => band(Math.max(first, gap.from), Math.min(last, gap.to), "lost")),
      band(last, end, isAtRisk(cluster) ? "lost" : "rest"), ticks(first, end, x, across, 44),
      good.map((backup) => s("path.backup", { class: isInDoubt(backup) ? "doubt" : "", d: `M${x(backup.time)} 18v26` }, s("title", `${backup.name}: revision ${num(backup.status.revision)}, ${bytes(size(backup.status.size))}, ${stamp(backup.time)}`))),
      good.filter((backup) => backup.name === proved).map((backup) => s("path.tested", { d: `M${x(backup.time) - 4} 10l3 3 6-7` }, s("title", "A trial restore of this backup passed."))),
      s("path.cursor", { d: `M${x(chosen ?? last)} 12v36` }));
  }

  /** Takes the typed time, or says that it is none and keeps the choice. */
  function read() {
    const time = readTime(field.value, chosen ?? last);
    if (time != null && time > first - 1000 && time < end + 1000) {
      choose(time);
      field.value = written(chosen);
    } else {
      refused = `"${field.value}" is not a time from ${stamp(first)} to ${stamp(end)}. The choice is unchanged.`;
      explain();
    }
  }

  function choose(time) {
    refused = "";
    chosen = Math.floor(Math.max(first, Math.min(end, time)) / 1000) * 1000;
    explain();
    picture.redraw();
  }

  /** The arrows move by a hundredth of the timeline, with Shift by a second; Page Up and Page Down go from backup to backup. */
  function move(event) {
    const time = chosen ?? last, step = event.shiftKey ? 1000 : Math.max(1000, (end - first) / 100);
    const next = { ArrowLeft: time - step, ArrowRight: time + step, Home: first, End: last, PageUp: good.findLast((one) => one.time < time - 1000)?.time, PageDown: good.find((one) => one.time > time + 1000)?.time }[event.key];
    if (next == null) return;
    event.preventDefault();
    choose(next);
  }

  /** Says whether the chosen time can be restored, and shows the command. */
  function explain() {
    const time = chosen ?? last, before = good.findLast((backup) => backup.time <= time);
    if (!refused && document.activeElement !== field) field.value = written(time);
    const say = (lead, text) => (refused ? answer.show("", refused) : answer.show(lead, text));
    const target = `lodestone restore ${cluster.name}-restored${scope(cluster)}`;
    const isEarlier = earlier.some((span) => span.from <= time && time <= span.to);
    const gap = gaps.find((one) => one.from < time && time < one.to);
    const point = instant(time), isLogged = isEarlier || (any < last && time >= any);
    const nearest = earlier.findLast((span) => span.to < time && span.to > (before?.time ?? 0));
    const fallback = nearest ? { atTime: instant(nearest.to) } : before && { backup: before.name };
    const cause = gap ? `This time cannot be restored: ${gap.message}. ` : "";
    some.show(isLogged ? { atTime: instant(Math.min(time, last)) } : fallback,
      missingRight(cluster.namespace, "get", "etcdclusters/keys", cluster.name), restoreObstacle(cluster.namespace, cluster.name));
    for (const [name, value] of Object.entries({ valuemin: first / 1000, valuemax: end / 1000, valuenow: time / 1000, valuetext: stamp(time) })) picture.setAttribute(`aria-${name}`, typeof value === "number" ? Math.round(value) : value);
    if (time > last) {
      say("Not stored yet.", ` The latest point in time is ${clock(last)}.`);
      any < last ? offer(`${target} --source-cluster ${cluster.name} --latest`, {}) : offer(before && `${target} --from-backup ${before.name}`, { backup: before });
    } else if (time >= any || isEarlier) {
      say("", "This point in time can be restored.");
      offer(`${target} --source-cluster ${cluster.name} --at-time ${point}`, { point });
    } else if (nearest) {
      say(cause, `The nearest earlier point in time is ${stamp(nearest.to)}.`);
      offer(`${target} --source-cluster ${cluster.name} --at-time ${fallback.atTime}`, { point: fallback.atTime });
    } else {
      say(cause, before ? `The nearest earlier state is the backup of ${stamp(before.time)}.` : "No backup is that old.");
      offer(before && `${target} --from-backup ${before.name}`, { backup: before });
    }
  }

  /** Shows a command, and the button that does the same. */
  function offer(text, choice) {
    how.show(text, Boolean(record), obstacle);
    how.open = () => restore({ report: cluster, record, scope: scope(cluster), namespace: cluster.namespace, ...choice, backup: choice.backup?.record });
  }

  box.show = (report, backups, stored, missing) => {
    [cluster, record, obstacle] = [report, stored, missing];
    const { recoverableFrom, recoverableTo, loggedFrom, logged } = cluster.backup ?? {};
    for (const node of [picture, choice]) node.hidden = !recoverableTo;
    if (!recoverableTo) {
      some.show(null);
      const gap = cluster.backup?.gaps?.at(-1);
      fill(sentence, mark("Unknown"), gap ? ` Nothing can be restored from the first storage: ${gap.message}.`
        : " No backup exists, so nothing can be restored.");
      how.show(`lodestone backup ${cluster.name}${scope(cluster)}`, false);
      return;
    }
    const maps = (record?.status?.backup?.maps ?? []).filter((map) => map.role !== "Copy");
    const unusable = maps.flatMap((map) => map.faults ?? []).map((fault) => fault.backup);
    good = backups.filter((backup) => backup.status?.phase === "Succeeded")
      .filter((backup) => !unusable.includes(backup.status.location?.split("/").at(-1) ?? null))
      .map((backup) => ({ record: backup, name: backup.metadata.name, time: Date.parse(backup.status.startTime ?? backup.status.completionTime), status: backup.status })).sort((a, b) => a.time - b.time);
    last = Date.parse(recoverableTo);
    first = Math.min(Date.parse(recoverableFrom ?? recoverableTo), good[0]?.time ?? Infinity);
    any = logged && loggedFrom ? Date.parse(loggedFrom) : Infinity;
    const withTimes = (part) => ({ ...part, from: Date.parse(part.from) || 0, to: Date.parse(part.to) || Infinity });
    earlier = (cluster.backup.earlierSpans ?? []).map(withTimes);
    gaps = (cluster.backup.gaps ?? []).map(withTimes);
    end = cluster.state === "Hibernated" ? last : Math.max(now(), last);
    proved = cluster.drill?.verdict === "Passed" ? cluster.drill.backup : "";
    fill(sentence, any < last ? ["Any point in time from ", h("b", stamp(any)), " to ", h("b", clock(last)), ", ", reach(cluster, " ago")]
      : ["The state of each backup. The newest is from ", h("b", stamp(last)), ", ", reach(cluster, " ago")], `. ${count(cluster.backup.kept ?? good.length, "backup")}. `, cluster.drill && tested(cluster.drill));
    if (gaps.length) sentence.append(` ${count(gaps.length, "gap")} before that.`);
    if (cluster.backup.unchecked) fill(sentence, mark("Unknown"), " The storage cannot be checked.");
    explain();
    picture.redraw();
  };
  return box;
}

const scope = (cluster) => scopeOf(cluster.namespace);
const isInDoubt = (backup) => backup.status.conditions?.some((condition) => condition.type === "Consistent" && condition.status === "False");

function tested(drill) {
  if (!drill.verdict) return h("span.aside", "No trial restore has run yet.");
  if (drill.verdict === "Passed") return h("span.aside", "The last trial restore passed ", age(drill.time, { suffix: " ago" }), ".");
  return h("span", { class: drill.verdict === "Failed" ? "critical" : "unknown" }, `Trial restore: ${drill.message}`);
}
