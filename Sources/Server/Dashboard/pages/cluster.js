import { h, fill, part } from "./h.js";
import { ask, askAll, recordPath, records } from "./api.js";
import { feed } from "./feed.js";
import { age, clock, now, stamp } from "./time.js";
import { actions, changeOf, silencesOf } from "./actions.js";
import { badge, bytes, command, count, gauge, headline, isAtRest, mark, meaning, num, oldRecords, remedyList, size, stateOf, words } from "./parts.js";
import { checkList, connectionList, quotaOf, quotaUse } from "./checks.js";
import { eventList, eventsPath } from "./events.js";
import { addressOf, heading, pageLinks, scopeOf } from "./places.js";
import { changeButtons } from "./menu.js";
import { act } from "./propose.js";
import { isInOutage, recovery } from "./recovery.js";
import { inspectionList } from "./verdicts.js";
import { loadRights, missingRight } from "./rights.js";
import { link } from "./list.js";
import { backupPolicy, isHidden, shell } from "./rules.js";
import { adviceList, follow as followAdvice, resourceList, resourcesOf } from "./sizing.js";
import { locationOf } from "./storages.js";
import { trendSection } from "./trends.js";
import { workList, workOn } from "./work.js";

/** One cluster in depth: findings with remedies, members, trends, advice, recovery, quota, resources, inspections, checks, facts and events. */
export function clusterPage(query, namespace, name) {
  const more = { backups: [], inspections: [], events: [], notifiers: [], versions: [], cluster: null };
  ask("GET", "etcd-versions").then(({ versions }) => { more.versions = [...new Set(versions)]; }, () => {});
  const scope = scopeOf(namespace);
  const head = part("div.title", (cluster, state) => [badge(state), heading(namespace, name),
      h("span.aside", `${cluster.provider}, etcd ${cluster.version || "unknown"}, ${words(cluster.phase)}`),
      cluster.successor && h("span.aside", "its successor is ", h("a", { href: link({ namespace, name: cluster.successor }) }, cluster.successor)),
      cluster.observedTime && h("span.aside", "checked ", age(cluster.observedTime, { suffix: " ago", limit: isAtRest(cluster) && !cluster.stale ? 0 : 120e3 }))]);
  const article = (finding, offers, causes = []) => h("article", { class: finding.severity.toLowerCase() },
    h("h2", mark(finding.severity === "Critical" ? "Critical" : finding.severity === "Info" ? "OK" : "Attention"), h("span", headline(finding.message)[0])),
    headline(finding.message).slice(1).map((detail) => h("p", detail)),
    causes.map((cause) => h("p", h("b", "Cause: "), cause.message.split(". ")[0])),
    finding.acceptanceLapse && h("p", h("b", "Counts again: "), finding.acceptanceLapse),
    finding.remedy && remedyList(finding.steps, (step) => button(step, offers, finding.code)),
    h("p.aside", words(finding.code), finding.since && [", since ", clock(finding.since), " UTC, ", age(finding.since)]));
  let isOpen = false; // Symptoms stay unfolded when their figures change.
  const findings = part("section.findings", (all = [], offers) => {
    const [causes, symptoms] = [all.filter((one) => !one.cause), all.filter((one) => one.cause)];
    const shown = causes.filter((one) => !isNotice(one))
      .map((one) => article(one, offers, membersDown(one, symptoms)));
    return shown.length + symptoms.length > 0 && [shown, symptoms.length > 0 && h("details", { open: isOpen, ontoggle: ({ currentTarget }) => { isOpen = currentTarget.open; } },
      h("summary", `${count(symptoms.length, "finding")} with the same cause`), symptoms.map((one) => article(one, offers)))];
  });
  const unfolded = new Set();
  const notices = part("section.notices", (all, offers) => all.length > 0 && [h("h2", "Notices"), all.map((one) =>
    notice(one, unfolded, one.remedy && remedyList(one.steps, (step) => button(step, offers, one.code))))]);
  const start = (label, preset) => offered().find(([one]) => one === label)?.[3](preset);
  const acts = changeButtons(start);
  /** The button that makes the change of a command in a remedy. */
  const button = (step, offers, code) => {
    const change = changeOf(step, name, code), offer = offers.find(([label]) => label === change?.label);
    return offer && act("Run…", offer[1], () => start(change.label, change.preset));
  };
  const jobs = workList();
  const members = part("section.members", memberTable), window = recovery(), verdicts = part("section", inspectionList);
  const space = part("section", quotaUse), checks = part("section", checkList), connections = part("section", connectionList);
  const trends = trendSection(namespace, name, query.get("range")), resources = part("section", resourceList);
  const advice = part("section", adviceList(namespace, name, (one) => followAdvice(more.cluster, one, () => load(gist))));
  const old = oldRecords(), facts = part("section", factList), events = eventList(namespace, name);
  const body = h("div.split", h("div.column", old, findings, jobs, members, notices, trends, advice, window, space, resources, verdicts, checks, connections), h("aside.rail", { "aria-label": "Facts and events" }, facts, events));
  const empty = h("p.empty"), node = h("div.page.one", h("div.head", head, acts), pageLinks(namespace, name, ""), empty, body);
  let gist = "", due = 0, readAt = 0, isLoading = false, isBusy = false;
  const offered = () => actions({ ...more, report: feed.clusters.get(`${namespace}/${name}`), record: more.cluster, scope, done: () => load(gist) });

  function update() {
    const cluster = feed.clusters.get(`${namespace}/${name}`);
    body.hidden = head.hidden = acts.hidden = !cluster;
    empty.hidden = Boolean(cluster);
    if (!cluster) return fill(empty, feed.report ? [`Cluster ${namespace}/${name} does not exist, or you may not see it. `, h("a", { href: "#/" }, "Show the fleet")] : feed.problem || "Loading");
    const { observedTime, provider, version, phase } = cluster;
    head.show({ observedTime, provider, version, phase, successor: cluster.successor, stale: cluster.stale }, stateOf(cluster));
    const offers = offered().map(([label, verb, plural]) => [label, plural === "etcdnotifiers" ? missingRight("", verb, plural) : missingRight(namespace, verb, plural, name)]);
    acts.show(offers);
    const work = workOn(more.cluster, more.backups, more.inspections);
    jobs.show(work);
    findings.show(cluster.findings, offers);
    notices.show(cluster.findings?.filter((one) => isNotice(one) && !one.cause) ?? [], offers);
    const checkup = more.inspections.find((one) => one.spec.type === "Checkup"), quota = quotaOf(cluster, checkup?.status);
    const isCurrent = !feed.isSilent && !checkup?.spec.suspend && cluster.inspections?.some((one) => one.type === "Checkup" && !one.stale);
    members.show(cluster, comparison(more.inspections), quota, feed.isSilent);
    space.show({ phase, members: cluster.members?.map(({ name, dbSize, dbSizeInUse }) => ({ name, dbSize, dbSizeInUse })) }, quota, feed.isSilent);
    const sizes = resourcesOf(more.cluster), { memory, cpu } = sizes.condition?.status === "True" ? sizes : {};
    if (more.cluster) trends.show(more.cluster.metadata.creationTimestamp, { memory, cpu });
    trends.hidden = !more.cluster;
    resources.show(sizes, feed.isSilent);
    advice.show(more.cluster?.spec.autopilot?.mode, more.cluster?.status?.autopilot, missingRight(namespace, "patch", "etcdclusters", name));
    checks.show(checkup?.status, isCurrent, cluster.backup?.time);
    connections.show(checkup?.status?.connections, checkup?.status?.lastRunTime, isCurrent);
    const before = isInOutage(cluster) ? members : advice;
    if (before.nextSibling !== window) before.after(window);
    window.show(cluster, more.backups, more.cluster, missingRight(namespace, "create", "etcdclusters"));
    verdicts.show(cluster.inspections ?? [], more.inspections.map(({ metadata, status }) => [metadata.name, status?.history ?? []]), feed.isSilent);
    facts.show(cluster, more.cluster, quota, scope, silencesOf(cluster, more.notifiers));
    events.show(more.events);
    const next = JSON.stringify([cluster.state, cluster.members?.map((member) => member.restarts), cluster.phase, cluster.backup?.name, cluster.backup?.running, cluster.inspections?.map((one) => [one.verdict, one.type !== "Health" && one.time])]);
    isBusy = more.cluster && work.some((one) => !one.end);
    if (next !== gist || Date.now() > due) load(next);
    else if (isBusy) follow();
  }

  /** Loads the records that are being worked on; when one is finished, all are loaded. */
  async function follow() {
    if (isLoading || feed.isSilent) return;
    isLoading = true;
    const isRunning = { backups: (one) => !["Succeeded", "Failed"].includes(one.status?.phase), inspections: (one) => one.metadata.annotations?.["lodestone.dev/inspect"] };
    const fresh = (plural, one) => ask("GET", recordPath(plural, namespace, one.metadata.name)).catch(() => one);
    const before = workOn(more.cluster, more.backups, more.inspections).filter((one) => !one.end).length;
    more.cluster = await fresh("etcdclusters", more.cluster);
    for (const [kind, isOpen] of Object.entries(isRunning)) more[kind] = await Promise.all(more[kind].map((one) => (isOpen(one) ? fresh(`etcd${kind}`, one) : one)));
    if (workOn(more.cluster, more.backups, more.inspections).filter((one) => !one.end).length < before) due = 0;
    isLoading = false;
    if (node.isConnected) update();
  }

  /** Loads the records behind the report: after each change that matters, otherwise every ten seconds. */
  async function load(next) {
    if (isLoading || feed.isSilent) return;
    isLoading = true;
    [gist, due] = [next, Date.now() + 10e3];
    await Promise.all([loadRights(namespace), loadRights("")]);
    const selection = { labelSelector: `lodestone.dev/cluster=${name}` };
    const { found: { clusters, ...others }, problem } = await askAll({
      notifiers: missingRight("", "list", "etcdnotifiers") ? null : recordPath("etcdnotifiers"),
      backups: records("etcdbackups", namespace, selection), inspections: records("etcdinspections", namespace, selection),
      events: eventsPath(namespace, name),
      clusters: records("etcdclusters", namespace, { fieldSelector: `metadata.name=${name}` }),
    }, { ...more, clusters: [more.cluster] });
    Object.assign(more, others, { cluster: clusters[0] ?? null });
    if (!problem) readAt = now();
    old.show(readAt, problem);
    isLoading = false;
    if (node.isConnected) update();
  }
  return { title: name, node, update, follows: { namespace, cluster: name } };
}

/** Whether a finding leaves the state of its cluster as it is. */
const isNotice = (finding) => finding.severity === "Info" || Boolean(finding.accepted);

/** Such a finding in one line, which unfolds; `unfolded` has the codes of those that the user has opened. */
function notice({ code, severity, message, accepted }, unfolded, remedy) {
  const [first, ...details] = headline(message);
  const ontoggle = ({ currentTarget }) => (currentTarget.open ? unfolded.add(code) : unfolded.delete(code));
  return h("details", { open: unfolded.has(code), ontoggle },
    h("summary", first, accepted && h("span.accepted", h("b", `Accepted until ${accepted.until}: `), accepted.reason)),
    details.map((detail) => h("p", detail)), remedy,
    h("p.aside", `${words(code)}, ${severity.toLowerCase()}`));
}

/** The findings that say why the members of a finding are down (`Symptoms.isCause`). */
const membersDown = (finding, symptoms) => symptoms.filter(({ code, cause, message }) =>
  cause === finding.code && message !== finding.message &&
  ["MemberUnreachable", "MemberSilent", "MemberReadFails"].includes(code));

/** The figures of the last comparison of the members' data, by member. */
function comparison(inspections) {
  const status = inspections.find((one) => one.spec.type === "Consistency")?.status;
  const isOfOtherMembers = status?.subject?.outdatedVerdict && status.verdict !== "Diverged";
  return Object.fromEntries((isOfOtherMembers ? [] : status?.evidence ?? []).map((one) => [one.member, { verdict: one.verdict, ...one.figures }]));
}

/** The sign and the class for a member's data: equal only if the comparison found it equal. */
export const sameData = (verdict) => ({ Consistent: ["=", ""], Diverged: ["≠", "critical"] }[verdict] ?? ["?", "unknown"]);

/** The state of a member; the members of a hibernated or retired cluster are stopped on request. */
export function memberState(phase, clusterPhase) {
  // A member that is still starting has no problem, but does not serve either.
  if (["Pending", "Starting"].includes(phase)) return "Unknown";
  if (phase === "Stopped" && isAtRest({ phase: clusterPhase })) return clusterPhase;
  return phase === "Running" ? "OK" : "Critical";
}

/** The cell of a revision or a key count; `oldSince` is the time of a figure that is not current. */
function figureCell(text, { differs, oldSince, title }) {
  return h("td.n", { title }, differs ? h("b.critical", "≠ ", text) : h("span", { class: oldSince ? "unknown" : "" }, text),
    oldSince && h("small", age(oldSince, { suffix: " ago" })));
}

function revisionCell({ revision, revisionDiffers, figuresTime }) {
  if (revision == null) return h("td.n.unknown", "unknown");
  const title = revisionDiffers ? "The revision differs from that of other members" : null;
  return figureCell(`${figuresTime ? "≥ " : ""}${num(revision)}`, { differs: revisionDiffers, oldSince: figuresTime, title });
}

function keysCell({ keys, keysDiffer, keysRevision, keysStale, keysTime }, isSilent) {
  if (keys == null) return h("td.n.unknown", "unknown");
  const title = keysRevision == null ? "From the member's metrics" : `Counted at revision ${num(keysRevision)}`;
  return figureCell(num(keys), { differs: keysDiffer, oldSince: (keysStale || isSilent) && keysTime, title });
}

const evidenceWords = { keptHashes: "hashes of a compaction", backups: "backups of all members" };

/** When the keys were counted and the values compared. */
function agesOfData(members, last) {
  const counted = members.filter((one) => one.keysStale === false);
  const revisions = new Set(counted.map((one) => one.keysRevision));
  const [revision] = revisions;
  const oldest = counted.map((one) => one.keysTime).sort()[0];
  const apart = counted.length > 1 ? ", not at one revision: the numbers can differ. " : ". ";
  const place = revisions.size === 1 && revision != null ? ` at revision ${num(revision)}. ` : apart;
  return h("p.aside", oldest && ["Keys counted ", age(oldest, { suffix: " ago" }), place],
    last && ["Values compared ", age(last.time, { suffix: " ago" }),
      ` at revision ${num(last.revision)}, by ${evidenceWords[last.evidence] ?? last.evidence}.`]);
}

function memberTable(cluster, compared, quota, isSilent) {
  const learners = cluster.learners ?? [], all = [...(cluster.members ?? []), ...learners];
  if (!all.length) return [h("h2", "Members"), h("p.aside", cluster.phase === "Retired" ? "The members of a retired cluster are not inspected." : "No member is known yet.")];
  const check = cluster.inspections?.find((one) => one.type === "Consistency");
  const isCurrent = !isSilent && cluster.phase !== "Unknown";
  const row = (member) => {
    const { hash, verdict, comparedAt, comparedRevision, evidence } = compared[member.name] ?? {};
    // The cluster serves without its learners.
    const isLearner = learners.includes(member), own = isCurrent && !isHidden(member) ? memberState(member.phase, cluster.phase) : "Unknown";
    const state = isLearner && own === "Critical" ? "Attention" : own, [sign, kind] = sameData(verdict);
    const data = isLearner || evidence === "none" ? "–" : !hash && evidence !== "backups" ? h("span.unknown", "not compared")
      : h("span.hash", { class: kind, title: `${hash ? `HashKV ${hash}` : "Backups"} at revision ${num(comparedRevision)}, ${comparedAt ? stamp(comparedAt) : ""}` }, sign, " ", hash ?? "backups");
    return h("tr", { class: isLearner ? "learner" : "" }, h("th", { scope: "row" }, member.name, h("small", member.endpoint?.replace(/^https?:\/\//, ""))), h("td", member.role === "Leader" ? h("b", "Leader") : isLearner ? "Learner" : member.role),
      h("td", { title: member.message }, h("span.state", { class: state === "OK" ? "" : state.toLowerCase() }, mark(state), isCurrent && !isHidden(member) ? words(member.phase) : "Unknown")),
      revisionCell(member), keysCell(member, isSilent),
      h("td.n", member.lag == null ? (isLearner ? h("span.unknown", "unknown") : "–") : num(member.lag)), h("td", data),
      h("td", member.version), h("td", gauge(size(member.dbSize), !isLearner && quota)), h("td.n", bytes(size(member.dbSizeInUse))), h("td.n", cluster.provider === "Local" ? num(member.restarts ?? 0) : "–"));
  };
  const titles = [["Member"], ["Role"], ["Phase"], ["Revision", "n"], ["Keys", "n"], ["Lag", "n", "Raft entries behind the most advanced member"], ["Same data", "", "HashKV of each member at one revision"], ["Version"], ["Database"], ["In use", "n"], ["Restarts", "n"]];
  return [h("h2", "Members"), h("div.scroll", { tabindex: 0, role: "region", "aria-label": "Members" }, h("table",
    h("thead", h("tr", titles.map(([title, kind, help]) => h("th", { scope: "col", class: kind, title: help }, title)))), h("tbody", all.map(row)))),
  check && h("p.verdict", mark(isSilent ? "Unknown" : meaning(check.verdict)), check.message, " ", check.time && h("span.aside", age(check.time, { suffix: " ago" }))),
  agesOfData(all, check?.comparison)];
}

function factList(cluster, record, quota, scope, silences) {
  const { spec = {}, status = {} } = record ?? {};
  const backup = backupPolicy(spec), place = backup?.storage;
  const rows = [
    ["Provider", cluster.provider], ["etcd", cluster.version], ["Cluster ID", status.clusterID], ["Leader", cluster.leader], ["Revision", num(cluster.revision)],
    ["Quota", quota && bytes(quota)], ["Gateway", cluster.gateways?.map(({ name, state, endpoints = [] }) => h("div", h("a", { href: addressOf(cluster.namespace, cluster.name, "traffic") }, name), `: ${words(state)}`, endpoints.map((url) => h("div", url))))],
    ["Backups", record && (backup ? [backup.interval ? `every ${backup.interval}` : backup.schedule, backup.log && `, change log every ${backup.log.interval ?? "5s"}`] : "not scheduled")],
    ["Stored in", cluster.backup?.location ?? locationOf(place)], ["Encrypted", backup && (backup.encryption ? "yes" : "no")],
    ["Autopilot", record && cluster.provider === "Local" && (spec.autopilot?.mode ?? "Off")],
    ["Paused", cluster.paused && "yes: the controller makes no changes"],
    ["Silenced", silences.length > 0 && silences.map(({ notifier, until, reason }) => h("div", notifier, until && ` until ${stamp(until)}`, reason && `: ${reason}`))],
  ];
  return [h("h2", "Facts"), h("dl", rows.filter(([, value]) => value).flatMap(([title, value]) => [h("dt", title), h("dd", value)])), command(shell`lodestone describe ec ${cluster.name}${scope}`)];
}
