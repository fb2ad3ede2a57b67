// What each storage of a cluster restores, from its report and the maps in its record. Times are milliseconds.

/** The server and the path of a storage. */
export const locationOf = ({ path, s3, rclone } = {}) =>
  [path, s3?.endpoint, s3?.bucket, s3?.prefix, rclone && `rclone:${rclone.remote}`, rclone?.path]
    .filter(Boolean).join("/");

/** The state to show for that of a copy, or of the controller's backup. */
export function storageState(state, isSilent) {
  if (["Copied", "Stored"].includes(state)) return isSilent ? "Unknown" : "OK";
  return ["Behind", "Failing", "Damaged", "Overdue"].includes(state) ? "Attention" : "Unknown";
}

const withTimes = (part) => ({ ...part, from: Date.parse(part.from) || 0, to: Date.parse(part.to) || Infinity });
const byTime = (a, b) => a.time - b.time;
const isSamePlace = (a, b) => new Set([a, b].map((one) => locationOf(one).split("/").filter(Boolean).join())).size < 2;

/** The spans and gaps of a map. Retention may have removed what was before `start` since its check. */
function partsOf(map, start) {
  const spans = (map?.spans ?? []).map(withTimes).map((span) => ({ ...span, from: Math.max(span.from, start) }))
    .filter((span) => span.from < span.to);
  // Without a change log, the time between two backups is no news.
  const isNews = (gap) => !["NotRecorded", "Withdrawn"].includes(gap.cause)
    || spans.some((span) => span.to <= gap.from);
  return { spans, gaps: (map?.gaps ?? []).map(withTimes).filter(isNews) };
}

function firstStorage(backup, marks) {
  const logged = backup.logged && backup.loggedFrom ? [{ from: backup.loggedFrom, to: backup.recoverableTo }] : [];
  const spans = [...(backup.earlierSpans ?? []), ...logged].map(withTimes).filter((span) => span.from < span.to);
  return {
    role: "First", title: "First storage", location: backup.location, isUnchecked: Boolean(backup.unchecked), marks,
    spans, gaps: (backup.gaps ?? []).map(withTimes), isLogged: logged.length > 0 && spans.length > 0,
    lock: backup.lock && { from: Date.parse(backup.lock.from), until: backup.lock.until },
  };
}

/** The backups of a copy have no records, so its marks are the revisions that its map and its status name. */
function copyStorage(copy, status, map, first) {
  const start = Date.parse(copy.recoverableFrom);
  const end = Date.parse(copy.recoverableTo);
  const isUnchecked = copy.state === "Unknown" || map?.failures > 0;
  const { spans, gaps } = partsOf(isUnchecked ? null : map, start);
  const newest = map?.spans?.at(-1);
  const isOpen = map?.gaps?.some((gap) => !gap.to);
  if (newest && !isUnchecked && !isOpen) {
    // Since its check, the copy has got changes whose times the first storage knows.
    const { from, to } = withTimes(newest);
    const joint = Math.max(from, to);
    const source = first.spans.find((span) => span.from <= joint && joint < span.to);
    if (source && end > joint) spans.push({ from: joint, to: Math.min(end, source.to) });
  }
  const known = [
    ...(map?.spans ?? []).filter((span) => Date.parse(span.from) >= start)
      .map((span) => [span.from, span.firstRevision]),
    ...(map?.gaps ?? []).filter((gap) => gap.from).map((gap) => [gap.from, gap.afterRevision]),
    [copy.recoverableTo, copy.revision],
  ];
  const marks = known.map(([time, revision]) => ({ time: Date.parse(time), revision }))
    .filter(({ time, revision }) => revision && time && !spans.some((span) => span.from <= time && time <= span.to))
    .sort(byTime).filter((one, index, all) => one.revision !== all[index - 1]?.revision);
  return {
    role: "Copy", title: `Copy ${copy.name}`, location: locationOf(status?.storage), state: copy.state, isUnchecked,
    kept: copy.kept, spans, gaps, marks,
    lock: copy.lockedUntil && status && { from: Date.parse(status.lastBackupTime), until: copy.lockedUntil },
  };
}

/** A former storage, or that of a backup on request. */
function otherStorage(map, marks, now) {
  const isUnchecked = map.failures > 0;
  const { completionTime, lockedUntil } = marks.at(-1)?.backup.status ?? {};
  return {
    role: "Other", title: "Other storage", location: locationOf(map.storage), isUnchecked, marks,
    ...partsOf(isUnchecked ? null : map, Date.parse(marks[0]?.backup.status.completionTime)),
    lock: Date.parse(lockedUntil) > now && { from: Date.parse(completionTime), until: lockedUntil },
  };
}

/**
 * The storages of a cluster. In `spans` any time can be restored, and `marks` are single states. `first` and `last` are
 * infinite if a storage restores nothing.
 */
export function storagesOf({ backup = {} }, record, backups, now) {
  const { maps = [], copies = [] } = record?.status?.backup ?? {};
  const others = maps.filter((map) => map.role === "Other");
  const unusable = maps.filter((map) => map.role !== "Copy").flatMap((map) => map.faults ?? []);
  const marksIn = (map) => backups.filter(({ status }) => status?.phase === "Succeeded")
    .filter(({ status }) => maps.every(({ incarnation }) => incarnation === status.incarnation))
    .filter(({ status }) => !unusable.some((fault) => status.location?.endsWith(`/${fault.backup}`)))
    .filter(({ status }) => others.find((other) => isSamePlace(other.storage, status.storage)) === map)
    .map((one) => ({
      backup: one, revision: one.status.revision, time: Date.parse(one.status.startTime ?? one.status.completionTime),
    })).sort(byTime);
  const first = firstStorage(backup, marksIn(undefined));
  const ofCopy = (copy) => copyStorage(copy, copies.find((one) => one.name === copy.name),
    maps.find((map) => map.role === "Copy" && map.copy === copy.name), first);
  const all = [
    first, ...(backup.copies ?? []).map(ofCopy), ...others.map((map) => otherStorage(map, marksIn(map), now)),
  ];
  return all.map((storage) => {
    const times = [...storage.spans.flatMap((span) => [span.from, span.to]), ...storage.marks.map((one) => one.time)];
    return { ...storage, first: Math.min(...times), last: Math.max(...times) };
  });
}

/** The state of a storage at a time, or its nearest earlier one: a mark, or only a `time`; null if it has none. */
export function stateAt({ spans, marks }, time) {
  const ends = spans.filter((span) => span.from <= time).map((span) => ({ time: Math.min(time, span.to) }));
  return [...marks.filter((one) => one.time <= time), ...ends].sort(byTime).at(-1) ?? null;
}
