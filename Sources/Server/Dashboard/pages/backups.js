import { h, part } from "./h.js";
import { feed } from "./feed.js";
import { age, stamp } from "./time.js";
import { badge, brief, bytes, count, num, size } from "./parts.js";
import { isWanted } from "./fleet.js";
import { list, nameOf } from "./list.js";
import { isAtRisk, lossHelp, lossOf, lossRank } from "./recovery.js";
import { selfBackup } from "./selfbackup.js";
import { storageState } from "./storages.js";

/** All clusters by what would be lost, most first. */
export function backups(query) {
  let text = query.get("q") ?? "";
  const rows = list({
    label: "Clusters, greatest loss first", columns, rank: lossRank,
    isTall: (cluster) => isAtRisk(cluster) || cluster.backup?.copies?.length > 0 || Boolean(findingOf(cluster)),
    tone: (cluster) => (isAtRisk(cluster) ? "attention" : "ok"),
  });
  const search = h("input", { type: "search", placeholder: "Filter by name or finding", "aria-label": "Filter clusters", value: text, oninput: () => {
    text = search.value;
    history.replaceState(null, "", `#/backups${text ? `?${new URLSearchParams({ q: text })}` : ""}`);
    update(true);
  } });
  const summary = part("div.summary", (risk, never, isSilent) => [
    h("h1", isSilent ? "The present state is not known" : risk ? `${count(risk, "cluster")} without a current backup` : "All clusters have a current backup"),
    h("p.aside", never > 0 && `${num(never)} of them ${never === 1 ? "has" : "have"} no backup at all`)]);
  const saved = selfBackup();
  function update(isNew = false) {
    saved.show(feed.report?.selfBackup, feed.isSilent);
    // The order needs all clusters.
    const clusters = feed.isWhole ? [...feed.clusters.values()] : [];
    summary.show(clusters.filter(isAtRisk).length, clusters.filter((cluster) => isAtRisk(cluster) && !cluster.backup?.recoverableTo).length, feed.isSilent || !feed.isWhole);
    rows.show(clusters.filter((cluster) => isWanted(cluster, { text })), feed.isWhole ? "No cluster matches the filter." : feed.problem || "Loading", isNew);
  }
  return { title: "Backups", node: h("div.page.fleet.backups", h("div.head", summary, rows.again, search), saved, rows), update, follows: { detail: "brief" } };
}

const findingOf = ({ findings }) =>
  findings?.find((one) => /Backup|Drill|LogBehind|RestoreGap|StorageNotChecked/.test(one.code));

/** The first finding about backups, or the reason for the loss. */
function reason(cluster) {
  const finding = findingOf(cluster);
  if (finding) return h("span", { title: `${finding.message}\n${finding.remedy}` }, brief(finding));
  if (!isAtRisk(cluster)) return null;
  const { scheduled, recoverableTo } = cluster.backup ?? {};
  if (!scheduled) return h("span", recoverableTo ? "No schedule: spec.backup is missing or suspended." : "No backup and no schedule: spec.backup is missing or suspended.");
  return h("span", recoverableTo ? "The newest changes are not stored yet." : "The first backup is not complete.");
}

function drill({ drill: result }) {
  if (!result?.verdict) return h("span.aside", "none");
  if (result.verdict === "Passed") return age(result.time, { suffix: " ago" });
  return badge(result.verdict === "Failed" ? "Critical" : "Unknown", result.verdict);
}

/** The first storage, and below it the copies. */
function storages({ backup: { location, lock, copies = [] } = {} }) {
  const locked = (until) => until && h("span.aside", { title: `Locked until ${stamp(until)}` }, "(locked) ");
  const copy = ({ name, state, lockedUntil }) =>
    [badge(storageState(state, feed.isSilent), `${name}: ${state}`), " ", locked(lockedUntil)];
  return [h("div", { title: location }, locked(lock?.until), location?.replace(/^https?:\/\//, "")),
    h("div", copies.map(copy))];
}

const columns = [
  ["loss", "Would lose", lossOf, lossHelp],
  ["name", "Cluster", nameOf],
  ["wrong", "Problem", reason],
  ["where", "Stored in", storages],
  ["from", "Any point since", (cluster) => (cluster.backup?.logged && cluster.backup.loggedFrom ? h("span", { title: stamp(cluster.backup.loggedFrom) }, stamp(cluster.backup.loggedFrom).slice(5, 16)) : h("span.aside", cluster.backup?.recoverableTo ? "backups only" : "none")), "Since when every change is stored, in UTC."],
  ["kept", "Kept", (cluster) => num(cluster.backup?.kept ?? 0)],
  ["size", "Size", (cluster) => (cluster.backup?.size ? bytes(size(cluster.backup.size)) : "")],
  ["last", "Newest", (cluster) => age(cluster.backup?.time)],
  ["drill", "Trial restore", drill],
];
