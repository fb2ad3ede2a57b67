// What the last checkup found: each check with its figures, and the use of the quota.
import { h } from "./h.js";
import { age, stamp } from "./time.js";
import { badge, bytes, meaning, num, size, table } from "./parts.js";

/** The quota in bytes: that of the spec, or the smallest one that the members report; null if it is not known. */
export function quotaOf(cluster, checkup) {
  const reported = (checkup?.evidence ?? []).map((member) => size(member.figures?.quota)).filter(Boolean);
  return size(cluster.quota) ?? (reported.length ? Math.min(...reported) : null);
}

/** How much of the quota the largest database uses. Free space in the file counts, because etcd counts it. */
export function quotaUse(cluster, quota, isSilent) {
  const members = isSilent || cluster.phase === "Unknown" ? [] : (cluster.members ?? []).filter((member) => member.dbSize);
  const largest = members.reduce((most, member) => (size(member.dbSize) > size(most.dbSize) ? member : most), members[0]);
  const file = size(largest?.dbSize), used = size(largest?.dbSizeInUse), share = file != null && quota ? file / quota : null;
  const width = (number) => ({ style: { width: `${Math.min(100, (100 * number) / quota)}%` } });
  const figure = (title, text) => h("div", h("span", title), h("b", { class: text === "unknown" ? "unknown" : "" }, text));
  return [h("h2", "Quota"),
    share != null && h("div.bar", { class: share >= 0.95 ? "critical" : share >= 0.8 ? "attention" : "", "aria-hidden": "true" }, h("i.file", width(file)), h("i.used", width(used ?? 0))),
    h("div.figures", figure("Used", share == null ? "unknown" : share < 0.01 ? "under 1 %" : `${Math.floor(100 * share)} %`), figure("Quota", bytes(quota)),
      figure(largest ? `Database of ${largest.name}` : "Database", bytes(file)), figure("Data in it", bytes(used)), figure("Defragmenting frees", bytes(used == null ? null : Math.max(0, file - used))))];
}

/** The state of a check; an old result is unknown. */
export function checkState(check, findings, isCurrent) {
  if (!isCurrent) return "Unknown";
  return findings.some((finding) => finding.check === check.name && finding.severity === "Critical") ? "Critical" : meaning(check.verdict);
}

/** Each check with its figures and findings, and the figures of each member. */
export function checkList(status, isCurrent, backupTime) {
  if (!status?.checks?.length) return status && [h("h2", "Checks"), h("p.aside", status.message || "No checkup has run yet.")];
  const findings = status.findings ?? [], members = (status.evidence ?? []).filter((member) => member.figures);
  // A checkup from before the first backup has nothing to say about backups.
  const checks = status.checks.filter(({ name, verdict }) =>
    name !== "backup" || meaning(verdict) !== "Unknown" || !backupTime || backupTime < status.lastRunTime);
  const known = (text) => text ?? h("span.unknown", "unknown");
  return [h("h2", "Checks", h("span.aside", ", from the checkup ", age(status.lastRunTime, { suffix: " ago", limit: isCurrent ? 0 : 1 }))),
    h("ul.checks", checks.map((check) => h("li", h("b", check.name), badge(checkState(check, findings, isCurrent)),
      h("div", h("p", check.message?.replaceAll("`", "")), findings.filter((finding) => finding.check === check.name && finding.message !== check.message).map((finding) => h("p.aside", finding.message)))))),
    members.length > 0 && table("Figures of the members", [["Member"], ["WAL fsync, 99 %", "n"], ["Commit, 99 %", "n"], ["Open files", "n"], ["Certificate expires"]],
      members.map(({ member, figures }) => [member, known(figures.fsync), known(figures.commit), known(figures.openFiles && num(figures.openFiles)), figures.certificateExpires ? stamp(figures.certificateExpires) : "–"]))];
}

/** The connections of each member by client address; only members on Lodestone's machines have them. */
export function connectionList(members, time, isCurrent) {
  const clients = ({ connections = 0, clients: top = [] }) => {
    const rest = connections - top.reduce((sum, one) => sum + one.connections, 0);
    return h("ul.clients", top.map((one) => h("li", one.address, h("span.aside", ` (${num(one.connections)})`))), rest > 0 && h("li", "others", h("span.aside", ` (${num(rest)})`)));
  };
  return members?.length > 0 && [h("h2", "Connections", h("span.aside", ", with those of the controller, ", age(time, { suffix: " ago", limit: isCurrent ? 0 : 1 }))),
    table("Connections", [["Member"], ["Connections", "n"], ["By client address", "long"]],
      members.map((one) => (one.connections == null ? [one.member, h("span.unknown", "unknown"), one.message] : [one.member, num(one.connections), clients(one)])))];
}
