// The size of a cluster's members: their limits, the advice of the controller, and what the autopilot has changed.
import { h } from "./h.js";
import { recordPath } from "./api.js";
import { age } from "./time.js";
import { bytes, command, count, mark, size, table } from "./parts.js";
import { act, propose } from "./propose.js";
import { scopeOf } from "./places.js";
import { appliedResources, shell } from "./rules.js";
import { yaml } from "./yaml.js";

/** "500m" or "2" in processors; null if there is none. */
const processors = (text) => (text == null ? null : parseFloat(text) / (String(text).endsWith("m") ? 1000 : 1));

/** The limits that each member is to get, in bytes and processors. */
function limitsOf(record) {
  const { memory, cpu } = appliedResources(record ?? {});
  return { memory: size(memory), cpu: processors(cpu) };
}

/** What the section on resources shows, without the fields that change all the time. */
export function resourcesOf(record) {
  const { spec = {}, status = {} } = record ?? {};
  return {
    ...limitsOf(record), declared: spec.resources, kills: status.memoryKills, isInMemory: spec.storage?.medium === "Memory", walPath: spec.storage?.walPath, tuning: spec.tuning,
    condition: status.conditions?.find((one) => one.type === "ResourcesEnforced"),
  };
}

/** The limits of each member, and whether its machine has confirmed them. */
export function resourceList({ memory, cpu, declared, kills, isInMemory, walPath, tuning = {}, condition }, isSilent) {
  const figure = (title, text, own) => text && h("div", h("span", title, own && ", from the autopilot"), h("b", text));
  const all = [figure("Memory limit", memory && bytes(memory), memory !== size(declared?.memory)), figure("CPU limit", cpu && String(cpu), cpu !== processors(declared?.cpu)),
    figure("Data", isInMemory && "in memory"), figure("WAL", walPath), ...Object.entries(tuning).map(([name, value]) => figure(name, String(value)))].filter(Boolean);
  const state = isSilent ? "Unknown" : { True: "OK", False: "Attention" }[condition?.status] ?? "Unknown";
  return (all.length > 0 || kills) && [h("h2", "Resources of each member"), h("div.figures", all),
    (memory || cpu) && h("p.verdict", mark(state), h("b", { OK: "Enforced. ", Attention: "Not enforced. ", Unknown: "Whether the limits are enforced is not known. " }[state]), !isSilent && condition?.message?.replaceAll("`", "")),
    kills && h("p.verdict", mark("Attention"), `${count(kills.count, "kill")} for memory. The last one hit ${kills.member} `, age(kills.time, { suffix: " ago" }), kills.limit ? ` at its limit of ${bytes(size(kills.limit))}.` : ", when its machine had no memory left.")];
}

/** Opens the dialog that follows a piece of advice. */
export function follow(record, advice, done) {
  const { namespace, name } = record.metadata, patch = JSON.parse(advice.patch);
  propose({
    title: `Follow the advice for ${name}`, action: "Apply", done, facts: () => [advice.message, h("pre", yaml(patch))],
    steps: () => [{ method: "PATCH", path: recordPath("etcdclusters", namespace, name), type: "application/merge-patch+json", body: patch }],
  });
}

/** The advice with its evidence, and the last decisions of the autopilot; `open` gets the advice that a user follows. */
export const adviceList = (namespace, name, open) => (mode, { advice = [], decisions = [], adviceTime, obstacle, message } = {}, missing) => ["Advise", "Apply"].includes(mode) && [
  h("h2", "Advice", h("span.aside", mode === "Apply" ? ", the autopilot applies quota, memory and CPU" : ", the autopilot changes nothing", adviceTime && [", renewed ", age(adviceTime, { suffix: " ago" })])),
  message && h("p.verdict", obstacle && mark("Attention"), message.replaceAll("`", "")),
  advice.length > 0 ? h("ul.advice", advice.map((one) => h("li", h("b", one.subject),
    h("div", h("p", one.message), h("p.aside", one.evidence), !one.patch && one.remedy && h("p", one.remedy.replaceAll("`", ""))),
    h("div.acts", one.patch && act("Apply…", missing, () => open(one)))))) : !message && h("p.aside", "There is no advice now."),
  decisions.length > 0 && h("div.decisions", table("Decisions of the autopilot", [["Decided"], ["Change"], ["Reason", "long"]],
    decisions.slice(0, 5).map((one) => [age(one.time, { suffix: " ago" }), `${one.subject} ${one.from ?? "none"} → ${one.to}`, one.message]))),
  command(shell`lodestone advise ${name}${scopeOf(namespace)}`)];
