// What a user can do with a cluster: the same records, fields and annotations as the commands of `lodestone` write.
import { recordPath, records } from "./api.js";
import { now, span, stamp } from "./time.js";
import { bytes, count, isAtRest, num, size } from "./parts.js";
import { choice, entry, propose } from "./propose.js";
import { acceptedIncarnation, backupPolicy, shell } from "./rules.js";

const merge = "application/merge-patch+json", operations = "application/json-patch+json";
/** "2026-12-22T11:00:00.123000000Z": requests are ordered by their time. */
const moment = () => new Date(now()).toISOString().replace("Z", "000000Z");

/** A request that sets an annotation. */
const annotate = (plural, namespace, name, key, value) => ({ method: "PATCH", path: recordPath(plural, namespace, name), type: merge, body: { metadata: { annotations: { [`lodestone.dev/${key}`]: value } } } });

/** A request that sets fields of a spec, unless the spec has changed since the page read it. */
export const setSpec = (plural, record, fields) => ({
  method: "PATCH", path: recordPath(plural, record.metadata.namespace, record.metadata.name), type: operations,
  body: [{ op: "test", path: "/metadata/generation", value: record.metadata.generation }, ...Object.entries(fields).map(([name, value]) => ({ op: "add", path: `/spec/${name}`, value }))],
});

const verbs = { "backup drill": "Trial restore", backup: "Back up", inspect: "Inspect", restart: "Restart", "move-leader": "Move the leader", defrag: "Defragment", compact: "Compact", "alarm disarm": "Disarm alarms", scale: "Scale", upgrade: "Upgrade" };

/** What "lodestone edit" is for in the remedies of these findings. */
const edits = { Paused: "Resume", MembersDownWhilePaused: "Resume", AlarmNoSpace: "Change the quota", QuotaNearlyUsed: "Change the quota", QuotaFillsUp: "Change the quota" };

/** The label and the values of the change that a command in the remedy of a finding makes; null if this page does not have it. */
export function changeOf(command, name, code) {
  const startsWith = (words) => ["lodestone", ...words].every((word, i) => command[i] === word);
  if (startsWith(["edit", "ec", name])) return { label: edits[code] };
  const verb = Object.keys(verbs).find((one) => startsWith(one.split(" ")));
  const [first, ...rest] = verb ? command.slice(1 + verb.split(" ").length) : [];
  if (first?.replace(/^ec\//, "") !== name) return null;
  const option = (flag) => rest[rest.indexOf(flag) + 1 || rest.length];
  return { label: verbs[verb], preset: { member: rest[0]?.startsWith("-") ? "" : rest[0], size: option("--size"), version: option("--to"), keep: rest.includes("--all") ? "none" : option("--keep") } };
}

/**
 * The changes of a cluster that make sense now: [label, verb, plural, open(preset)].
 *
 * The context has the report and the records of the cluster, the installed etcd versions, its scope for commands, and
 * `done`.
 */
export function actions({ report, record, backups, inspections, notifiers, versions, scope, done }) {
  if (!record) return [];
  const { namespace, name } = report, { spec, status = {} } = record, members = report.members ?? [];
  const isLocal = report.provider === "Local", isFormed = Boolean(status.clusterID), rests = spec.hibernated || isAtRest(report);
  const runs = isFormed && !rests && !spec.paused;
  const isWithdrawn = ({ status }) => status.conditions?.some((one) => one.reason === "Withdrawn");
  const good = backups.filter((backup) => backup.status?.phase === "Succeeded" && !isWithdrawn(backup))
    .sort((a, b) => (a.status.completionTime < b.status.completionTime ? 1 : -1));
  const largest = Math.max(0, ...members.map((member) => size(member.dbSize) ?? 0));
  const request = (type, more) => annotate("etcdclusters", namespace, name, "operation", JSON.stringify({ id: `${moment()}-ui`, type, ...more }));
  const which = (first, all = members) => choice("Members", [["", first], ...all.map((member) => [member.name, `${member.name}, ${member.role}`])], "");
  const chosen = ({ member }) => members.filter((one) => !member || one.name === member);
  const one = ({ member }) => (member ? [member] : []);
  const open = (proposal) => (preset) => propose({ ...proposal, preset, done: proposal.done ?? done });
  const changing = (title, action, fields, facts, text, more = {}) => open({ title, action, facts, text, steps: (values) => [setSpec("etcdclusters", record, fields(values))], ...more });

  return [
    ["Back up", "create", "etcdbackups", open({
      title: `Back up ${name} now`, action: "Back up", text: () => shell`lodestone backup ${name}${scope}`,
      facts: () => [`The controller takes a snapshot of about ${bytes(largest)} from the healthiest member, verifies it and stores it.`, "The members keep serving.",
        good[0] ? `The newest backup is ${span(now() - Date.parse(good[0].status.completionTime))} old.` : "The cluster has no backup yet."],
      steps: () => [{ method: "POST", path: recordPath("etcdbackups", namespace), body: { apiVersion: "lodestone.dev/v1alpha1", kind: "EtcdBackup", metadata: { name: `${name}-${moment().replace(/\D/g, "").slice(0, 14).replace(/^.{8}/, "$&-")}`, namespace }, spec: { clusterRef: { name } } } }],
    })],
    inspections.some((one) => !one.spec.suspend) && ["Inspect", "patch", "etcdinspections", open({
      title: `Run the inspections of ${name} now`, action: "Inspect", text: () => shell`lodestone inspect ${name}${scope}`,
      facts: () => [`The inspections compare the hashes of ${count(members.length, "member")}.`, `Each member takes no writes while it computes its hash: for ${bytes(largest)} about ${Math.max(0.1, largest / 2 ** 31).toFixed(1)} s.`],
      steps: () => inspections.filter((one) => !one.spec.suspend).map((one) => annotate("etcdinspections", namespace, one.metadata.name, "inspect", "now")),
    })],
    good.length > 0 && ["Trial restore", "patch", "etcdclusters", open({
      title: `Run a trial restore of ${name}`, action: "Start", text: () => shell`lodestone backup drill ${name}${scope}`,
      facts: () => [`The controller restores the backup of ${stamp(good[0].status.completionTime)} (${bytes(size(good[0].status.size))}) into a temporary cluster, verifies the data, and removes that cluster.`, `${name} is not used and not changed.`,
        report.drill?.recoveryTime && `The last one took ${report.drill.recoveryTime}.`],
      steps: () => [annotate("etcdclusters", namespace, name, "drill", moment())],
    })],
    isLocal && runs && ["Restart", "patch", "etcdclusters", open({
      title: `Restart members of ${name}`, action: "Restart", inputs: { member: which("All members, one after the other") }, text: (values) => shell`lodestone restart ${name}${one(values)}${scope}`,
      facts: (values) => [members.length === 1 ? "The cluster does not serve until its only member is back." : `${num(chosen(values).length)} of ${count(members.length, "member")} restart${chosen(values).length === 1 ? "s" : ""}, one at a time. The others keep serving.`,
        members.length > 1 && chosen(values).some((member) => member.role === "Leader") && "The leader hands over the leadership first."],
      steps: ({ member }) => [request("Restart", member ? { members: [member] } : {})],
    })],
    runs && members.length > 1 && ["Move the leader", "patch", "etcdclusters", open({
      title: `Move the leadership of ${name}`, action: "Move", inputs: { member: which("The member with the newest data", members.filter((member) => member.role === "Follower")) }, text: (values) => shell`lodestone move-leader ${name}${one(values)}${scope}`,
      facts: () => [`${report.leader || "No member"} leads now.`, "Clients stay connected. Their requests wait for a moment."],
      steps: ({ member }) => [request("MoveLeader", member ? { members: [member] } : {})],
    })],
    runs && ["Defragment", "patch", "etcdclusters", open({
      title: `Defragment ${name}`, action: "Defragment", inputs: { member: which("All members, one after the other") }, text: (values) => shell`lodestone defrag ${name}${one(values)}${scope}`,
      facts: (values) => [...chosen(values).map((member) => `${member.name}: ${bytes(size(member.dbSize))}, of which ${bytes(Math.max(0, size(member.dbSize) - size(member.dbSizeInUse)))} are free.`),
        `A member answers no requests meanwhile: for ${bytes(largest)} about ${Math.max(0.1, (largest / 2 ** 30) * 4).toFixed(1)} s.`],
      steps: ({ member }) => [request("Defragment", member ? { members: [member] } : {})],
    })],
    runs && ["Compact", "patch", "etcdclusters", open({
      title: `Remove old revisions of ${name}`, action: "Compact", inputs: { keep: entry("Keep the revisions of the last (a time, or none)", spec.maintenance?.compaction?.keep ?? "1h") }, text: ({ keep }) => shell`lodestone compact ${name} ${keep === "none" ? ["--all"] : ["--keep", keep]}${scope}`,
      facts: ({ keep }) => [`${keep === "none" ? "All old revisions" : `Revisions that are older than ${keep}`} are removed. The newest value of every key stays.`, "Watches and reads that need a removed revision fail."],
      steps: ({ keep }) => [request("Compact", keep === "none" ? { all: true } : { keep })],
    })],
    runs && status.alarms?.some((alarm) => alarm.type === "NOSPACE") && ["Disarm alarms", "patch", "etcdclusters", open({
      title: `Disarm the alarms NOSPACE of ${name}`, action: "Disarm", text: () => shell`lodestone alarm disarm ${name}${scope}`,
      facts: () => ["The cluster accepts writes again.", "A member whose database is still full raises the alarm again. Compact and defragment first."],
      steps: () => [request("Disarm")],
    })],
    isLocal && runs && ["Scale", "patch", "etcdclusters", changing(`Scale ${name}`, "Scale", ({ size: number }) => ({ size: Number(number) }),
      ({ size: number }) => [`The cluster changes from ${spec.size ?? 3} to ${count(Number(number), "member")}.`, "Members join or leave one at a time. The cluster keeps serving.", Number(number) < 3 && "Without each of its members the cluster does not serve."],
      ({ size: number }) => shell`lodestone scale ec/${name} --size ${number}${scope}`, { inputs: { size: choice("Members", ["1", "3", "5", "7"], spec.size ?? 3) }, obstacle: ({ size: number }) => (Number(number) === (spec.size ?? 3) ? "Choose another number of members." : "") })],
    isLocal && runs && ["Upgrade", "patch", "etcdclusters", (preset) => upgrade(changing, report, spec, versions, scope, preset)],
    isLocal && runs && ["Change the quota", "patch", "etcdclusters", changing(`Change the quota of ${name}`, "Change", ({ quota }) => ({ storage: { ...spec.storage, quota } }),
      ({ quota }) => [`The databases have ${bytes(largest)}. They can grow to ${bytes(size(quota)) ?? quota} instead of ${bytes(size(report.quota))}.`, members.length === 1 ? "The cluster does not serve while its only member restarts." : "The members restart one at a time. The cluster keeps serving."],
      () => shell`lodestone edit ec ${name}${scope}`, { inputs: { quota: entry("Size at which the cluster rejects writes", `${Math.ceil((2 * Math.max(size(report.quota), largest)) / 2 ** 20)}Mi`.replace(/^(\d+)Mi$/, (text, number) => (number % 1024 ? text : `${number / 1024}Gi`))) } })],
    ["Schedule backups", "patch", "etcdclusters", changing(`Schedule the backups of ${name}`, "Change",
      ({ interval }) => ({ backup: { ...spec.backup, enabled: true, interval } }),
      ({ interval }) => [`The controller makes a backup every ${interval}.`, "Storage and retention stay as they are."],
      () => shell`lodestone edit ec ${name}${scope}`,
      { inputs: { interval: entry("Time between two backups", spec.backup?.interval ?? "1h") } })],
    !isLocal && ["Change the endpoints", "patch", "etcdclusters", changing(`Change the endpoints of ${name}`, "Change",
      ({ endpoints }) => ({ endpoints: endpoints.split(/[\s,]+/).filter(Boolean) }),
      () => ["The controller connects to these client URLs. The members are not changed."],
      () => shell`lodestone edit ec ${name}${scope}`,
      { inputs: { endpoints: entry("Client URLs, separated by commas", (spec.endpoints ?? []).join(", ")) } })],
    runs && ["Migrate", "create", "etcdmigrations", () => migrate({ report, spec, versions, namespace, scope })],
    notifiers.length > 0 && ["Silence", "patch", "etcdnotifiers", open(silence(report, notifiers))],
    silencesOf(report, notifiers).some((one) => one.isOwn) && ["End the silence", "patch", "etcdnotifiers", open(unsilence(report, notifiers))],
    ["Pause", "Resume"].map((label) => [label, "patch", "etcdclusters", changing(`${label} the work of the controller on ${name}`, label, () => ({ paused: !spec.paused }),
      () => [spec.paused ? "The controller restarts members that are down, and makes scheduled backups again." : "The members keep serving. The controller does not restart, change or back them up until you resume."],
      () => shell`lodestone edit ec ${name}${scope}`)])[spec.paused ? 1 : 0],
    isLocal && isFormed && !spec.paused && !report.successor && (spec.hibernated
      ? ["Wake", "patch", "etcdclusters", changing(`Start the members of ${name}`, "Wake", () => ({ hibernated: false }), () => ["The members start with the same addresses and data."], () => shell`lodestone edit ec ${name}${scope}`)]
      : ["Hibernate", "patch", "etcdclusters", changing(`Stop the members of ${name}`, "Hibernate", () => ({ hibernated: true }),
        () => [`The controller makes a backup, verifies it, and stops ${count(members.length, "member")}.`, "The cluster does not serve until you wake it."], () => shell`lodestone edit ec ${name}${scope}`, { name })]),
    ["Delete", "delete", "etcdclusters", open({
      title: `Delete ${name}`, action: "Delete", name, text: () => shell`lodestone delete ec ${name} --unprotect${scope}`,
      facts: () => (isLocal ? [`${count(members.length, "member")} with ${bytes(largest)} of data stop${members.length === 1 ? "s" : ""} serving.`,
        spec.deletionPolicy === "Delete" ? "The data is deleted at once." : `The data is quarantined for some days. Until then, "${shell`lodestone undelete ${name}${scope}`}" restores the cluster.`,
        report.backup?.recoverableTo ? `Backups stay. The latest state in them is from ${stamp(report.backup.recoverableTo)}.` : "There is no backup."]
        : ["Only the record is deleted. The members keep serving, but are no longer inspected or backed up."]),
      steps: () => [setSpec("etcdclusters", record, { deletionProtection: false }),
        { method: "DELETE", path: recordPath("etcdclusters", namespace, name), body: { kind: "DeleteOptions", apiVersion: "v1", preconditions: { uid: record.metadata.uid } } }],
      done: () => { location.hash = "#/"; },
    })],
  ].filter(Boolean);
}

/** The name of a cluster in the silences of a notifier. */
const longName = ({ namespace, name }) => (namespace === "default" ? name : `${namespace}/${name}`);

/** The present silences of messages about a cluster; `isOwn` means that they are about no other one. */
export const silencesOf = (report, notifiers) => notifiers.flatMap(({ metadata, spec }) => (spec.silences ?? [])
  .filter(({ clusters, until, window }) => !window && (!until || Date.parse(until) > now()) && (!clusters?.length || clusters.includes(longName(report))))
  .map((one) => ({ notifier: metadata.name, ...one, isOwn: one.clusters?.length === 1 })));

/** Ends the silences that are only about this cluster. */
function unsilence(report, notifiers) {
  const own = silencesOf(report, notifiers).filter((one) => one.isOwn), names = new Set(own.map((one) => one.notifier));
  return {
    title: `End the silence of ${report.name}`, action: "End", facts: () => [`${[...names].join(", ")} ${names.size === 1 ? "gets" : "get"} messages about ${report.name} again.`, "Open problems are sent at once."],
    steps: () => notifiers.filter((one) => names.has(one.metadata.name)).map((record) =>
      setSpec("etcdnotifiers", record, { silences: record.spec.silences.filter(({ clusters, window }) => window || clusters?.length !== 1 || clusters[0] !== longName(report)) })),
  };
}

/** Stops the messages about a cluster for some time. */
function silence(report, notifiers) {
  const { name } = report, cluster = longName(report);
  const inputs = { notifier: choice("Receiver", notifiers.map((one) => one.metadata.name)), hours: choice("Time", [["1", "1 hour"], ["4", "4 hours"], ["24", "1 day"], ["168", "1 week"]]), reason: entry("Reason, for other users", "") };
  return {
    title: `Silence messages about ${name}`, action: "Silence", inputs, text: ({ notifier, hours, reason }) => shell`lodestone notifier silence ${notifier} ${cluster} --for ${hours}h${reason ? ["--reason", reason] : []}`,
    facts: ({ notifier, hours }) => [`${notifier} gets no messages about ${name} until ${stamp(now() + hours * 3600e3)}.`, "Problems that are still open afterwards are sent then."],
    steps: ({ notifier, hours, reason }) => {
      const record = notifiers.find((one) => one.metadata.name === notifier), end = new Date(now() + hours * 3600e3).toISOString().replace(/\.\d+/, "");
      return [setSpec("etcdnotifiers", record, { silences: [...(record.spec.silences ?? []).filter((one) => !one.until || Date.parse(one.until) > now()), { clusters: [cluster], until: end, reason }] })];
    },
  };
}

/** Proposes another etcd version; the controller answers with its plan. */
function upgrade(changing, report, spec, versions, scope, preset) {
  const others = versions.filter((version) => version !== spec.version);
  const isSame = ({ version }) => version === spec.version;
  changing(`Change the etcd version of ${report.name}`, "Upgrade", ({ version }) => ({ version }),
    (values) => [`All members change from etcd ${report.version} to ${isSame(values) ? "another version" : values.version}, one after the other, the leader last.`, "The controller makes a backup before, and stops if something is worse than before."],
    ({ version }) => shell`lodestone upgrade ${report.name} --to ${version}${scope}`,
    { inputs: { version: others.length ? choice("Version", others, others.at(-1)) : entry("Version", spec.version ?? "") }, obstacle: (values) => (isSame(values) ? `No machine has another version than ${versions.join(", ")}. Install one, or enter it if another machine has it.` : "") })(preset);
}

/** Proposes a migration to a new cluster; its page shows the progress, and nothing is cut over without approval. */
function migrate({ report, spec, versions, namespace, scope }) {
  const { name } = report, all = [...new Set([...versions, spec.version ?? report.version])], number = String(Math.max(1, report.votingMembers));
  const members = [...new Set(["1", "3", "5", "7", number])].sort(), target = (values) => `${name}-to-${values.destination}`;
  propose({
    title: `Migrate ${name} to a new cluster`, action: "Migrate", inputs: { destination: entry("Name of the new cluster", `${name}-2`), version: choice("etcd version", all, spec.version ?? report.version), size: choice("Members", members, number) },
    text: (values) => shell`lodestone migrate ${name} ${values.destination} --etcd-version ${values.version} --size ${values.size}${scope}`,
    facts: (values) => [`${values.destination} gets ${bytes(size(report.dbSize))} of data with the same revisions, leases and users, and follows all changes.`, `It inherits the settings of ${name}: TLS, users, quota, flags and backups.`, `${name} keeps serving. Its clients move only after you approve the cut-over.`],
    steps: (values) => [{ method: "POST", path: recordPath("etcdmigrations", namespace), body: {
      apiVersion: "lodestone.dev/v1alpha1", kind: "EtcdMigration", metadata: { name: target(values), namespace },
      spec: { sourceRef: { name }, destinationRef: { name: values.destination }, destination: { version: values.version, size: Number(values.size) }, method: "Exact" },
    } }],
    done: (created) => { location.hash = `#/migrations/${encodeURIComponent(namespace)}/${encodeURIComponent(created.metadata.name)}`; },
  });
}

/** Proposes a new cluster with the state of another one at a time, or of one backup. */
export function restore({ report, record, scope, namespace, point, revision, backup }) {
  const { spec, status } = record, name = entry("Name of the new cluster", `${report.name}-restored`), members = choice("Members", ["1", "3", "5", "7"], Math.max(3, spec.size ?? 3));
  const version = backup?.status.etcdVersion ?? spec.version ?? status.version, policy = backupPolicy(spec);
  const source = backup ? { backupRef: { name: backup.metadata.name }, time: point }
    : {
      cluster: { name: report.name, incarnation: acceptedIncarnation(record) },
      storage: policy?.storage,
      encryption: policy?.encryption,
      ...(point ? { time: point } : revision ? { revision } : { latest: true }),
    };
  const from = restoreSource(report.name, { point, revision, backup });
  let when = revision ? `at revision ${num(revision)}` : "at the latest stored time";
  if (point) when = `at ${stamp(point)}`;
  else if (backup) {
    const { startTime, completionTime, size: length } = backup.status;
    when = `in the backup of ${stamp(startTime ?? completionTime)}, ${bytes(size(length))}`;
  }
  propose({
    title: `Restore ${report.name} into a new cluster`, action: "Restore", inputs: { name, members },
    text: (values) => shell`lodestone restore ${values.name} ${from} --size ${values.members}${scope}`,
    facts: (values) => [`${values.name} gets the state of ${report.name} ${when}.`,
      `It inherits the settings of ${report.name}: TLS, users, quota, flags and backups.`, "If the data is that of Kubernetes, its revision is raised, so that clients read everything again.",
      `${report.name} is not changed.`, "Clients can connect after the data of every member was verified."],
    steps: (values) => [{ method: "POST", path: records("etcdclusters", namespace).split("?")[0], body: {
      apiVersion: "lodestone.dev/v1alpha1", kind: "EtcdCluster",
      metadata: { name: values.name, namespace },
      spec: { version, size: Number(values.members), restore: { ...source, inherit: true } },
    } }],
    done: (created) => { location.hash = `#/clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(created.metadata.name)}`; },
  });
}

/** The options of `lodestone restore` that name a state of a cluster. */
export function restoreSource(name, { point, revision, backup }) {
  const at = point ? ["--at-time", point] : revision ? ["--at-revision", revision] : null;
  return backup ? ["--from-backup", backup.metadata.name, ...(at ?? [])] : ["--source-cluster", name, ...(at ?? ["--latest"])];
}
