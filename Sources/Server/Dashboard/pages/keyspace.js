// What fills a cluster and what is written to it, as the last checkups found it.
import { h, fill } from "./h.js";
import { age, duration, span } from "./time.js";
import { bytes, command, count, num, size } from "./parts.js";
import { keyName } from "./keytext.js";

/** "0.4", "12.5", "1,254" */
const tenths = (number) => num(number < 100 ? Math.round(number * 10) / 10 : Math.round(number));

/** A name with its share of the whole, from 0 to 1, and its figures; without `choose` it is no button. */
const row = (name, choose, part, texts, inner) => h("li", h(choose ? "button" : "div", choose && { type: "button", onclick: choose },
  keyName(name), h("meter", { min: 0, max: 1, value: part, "aria-hidden": "true" }), texts.map((text) => h("span.n", text))), inner);

const weight = (one) => size(one.bytes) ?? 0;
const origin = (report) => [`from ${report.source || "a member"}, `, age(report.time, { suffix: " ago" })];

/** The prefixes by size; the one that has `prefix` also shows its namespaces. */
function prefixes(report, prefix, open) {
  const all = (report.prefixes ?? []).filter((one) => one.prefix), most = Math.max(...all.map(weight), 1);
  // "/registry/" has the keys that no longer prefix has.
  const ownerOf = (text) => all.reduce((best, one) => (text.startsWith(one.prefix) && !(best?.prefix.length > one.prefix.length) ? one : best), null);
  const line = (one, parent, inner) => row(one.prefix.slice(parent.length), () => open(one.prefix), weight(one) / most, [num(one.keys ?? 0), bytes(weight(one))], [uses[one.use] && h("p.aside", uses[one.use]), inner]);
  const uses = { Unread: `Neither read nor watched through the gateway for ${span(duration(report.reads?.coldAfter))}.`, OnlyWatched: "Only watched." };
  return [h("ul", all.map((one) => {
    const parts = ownerOf(prefix) === one ? (report.namespaces ?? []).filter((part) => part.prefix !== one.prefix && ownerOf(part.prefix) === one) : [];
    return line(one, "", parts.length > 0 && h("ul", parts.map((part) => line(part, one.prefix))));
  })), h("p.aside", count(report.keys ?? 0, "key"), `, ${bytes(weight(report))}, `, origin(report)),
  report.reads?.message && h("p.aside", `Unread prefixes are unknown: ${report.reads.message}.`)];
}

function namespaces(report) {
  const all = report.namespaceTotals, most = Math.max(...all.map(weight), 1);
  return [h("ul", all.map((one) => row(one.name || "(all others)", null, weight(one) / most, [num(one.keys ?? 0), bytes(weight(one))], one.name && one.listRequests
    && h("p.aside", `A list of everything takes ${count(one.listRequests, "request")}.`, one.largestList && ` The largest list has ${bytes(size(one.largestListBytes))}: ${one.largestList}`)))),
  h("p.aside", count(report.namespaceCount ?? all.length, "namespace"), ", ", origin(report))];
}

function keys(all, measure, report, open) {
  const most = Math.max(...all.map(measure), 1);
  return [h("ul", all.map((one) => row(one.key, () => open("", one.key), measure(one) / most, [`${num(one.writes)}×`, bytes(weight(one))]))), h("p.aside", "Writes and size, ", origin(report))];
}

/** The prefixes with the most writes; without a count, the command that makes one. */
function writtenPrefixes(writes, counting, open) {
  if (!writes) return [h("p.aside", "No checkup has counted the writes yet. Run this command to count them for 10 seconds, then choose Read again."), h("p", command(counting))];
  const all = writes.writes ?? 0, seconds = duration(writes.duration) / 1000;
  return [h("ul", (writes.prefixes ?? []).map((one) => {
    const part = (one.writes ?? 0) / Math.max(all, 1);
    return row(one.prefix || "(no prefix)", () => open(one.prefix ?? ""), part, [seconds ? `${tenths((one.writes ?? 0) / seconds)}/s` : "rate unknown", `${Math.floor(100 * part)} %`]);
  })), h("p.aside", count(all, "write"), ` in ${tenths(seconds)} s, seen by ${writes.source || "a member"}, `, age(writes.time, { suffix: " ago" }))];
}

/** The titles of the lists that the user wants to see whole. */
const whole = new Set();

/** A list with its first five rows, so that all lists are in sight. */
function section(title, content) {
  const node = h("div.top", { class: whole.has(title) ? "whole" : "" }, h("h2", title), content), length = node.querySelector(":scope > ul")?.children.length ?? 0;
  const label = () => (whole.has(title) ? "Show fewer" : `Show all ${length}`);
  if (length <= 5) return node;
  node.firstChild.append(h("button.quiet", { type: "button", onclick: ({ currentTarget }) => {
    node.classList.toggle("whole") ? whole.add(title) : whole.delete(title);
    fill(currentTarget, label());
  } }, label()));
  return node;
}

/** The lists for the inspections of a cluster. `open(prefix, key)` shows keys, and `inspect(check)` returns the command that runs a check. */
export function keyspace(inspections, prefix, open, inspect) {
  const last = (field) => inspections.find((one) => one.status?.[field])?.status[field], report = last("keyspace"), writes = last("writes");
  // The commands fail without a checkup.
  const hasCheckup = inspections.some(({ spec }) => spec?.type === "Checkup" && !spec.suspend);
  return [
    ["Largest keys", report?.largestKeys && keys(report.largestKeys, weight, report, open)],
    ["Most written keys", report?.mostWrittenKeys && keys(report.mostWrittenKeys, (one) => one.writes ?? 0, report, open)],
    ["Prefixes by size", report ? prefixes(report, prefix, open) : [h("p.aside", "Sizes appear after a checkup has analysed the keyspace."), hasCheckup && h("p", command(inspect("keyspace")))]],
    ["Kubernetes namespaces", report?.namespaceTotals && namespaces(report)],
    ["Most written prefixes", (writes || hasCheckup) && writtenPrefixes(writes, inspect("requests"), open)],
  ].map(([title, content]) => content && section(title, content));
}
