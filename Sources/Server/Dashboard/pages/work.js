// The work on one cluster: what users requested, what the controller does by itself, and how it ended.
import { h, fill, part } from "./h.js";
import { age, now } from "./time.js";
import { mark, size, words } from "./parts.js";

/** How long finished work stays on the page. */
const patience = 10 * 60e3;

/** Returns the work on a cluster as {title, text, progress, start, end, state}; work without an end is in progress. */
export function workOn(record, backups, inspections) {
  if (!record) return [];
  const { metadata, spec, status = {} } = record, { annotations = {} } = metadata, all = [];
  const { operation, restore, rollout, drill, conditions = [] } = status;
  const progressing = conditions.find((one) => one.type === "Progressing" && one.status === "True");
  const asked = annotations["lodestone.dev/operation"];
  const paused = spec.paused ? "Waits until the work of the controller is resumed." : "";
  if (asked) all.push({ title: words(typeOf(asked)), text: paused || (operation?.state === "Running" ? `Waits for the end of ${words(operation.type)}.` : "Requested") });
  if (operation) {
    const done = operation.done?.length ?? 0, total = done + (operation.members?.length ?? 0), isRunning = operation.state === "Running";
    all.push({ title: words(operation.type), text: isRunning ? paused || [total > 1 && `${done} of ${total} members done:`, progressing?.message ?? operation.message].filter(Boolean).join(" ") : operation.message,
      progress: isRunning && total > 1 ? (100 * done) / total : null, start: operation.startTime, end: operation.completionTime, state: operation.state === "Failed" ? "Attention" : "OK" });
  }
  if (rollout) all.push({ title: rollout.from === rollout.to ? "Change of settings" : `Upgrade to etcd ${rollout.to}`, text: rollout.message, start: rollout.startTime, end: rollout.completionTime, state: rollout.stopReason ? "Attention" : "OK" });
  else if (operation?.state !== "Running" && (progressing || (spec.provider === "Local" && status.clusterID && !paused && metadata.generation > (status.observedGeneration ?? 0)))) {
    all.push({ title: "Change of members", text: progressing?.message ?? "The members do not match the spec yet.", start: progressing?.lastTransitionTime });
  }
  if (status.disruption?.state === "Waiting") all.push({ title: "Budget of disruption", text: status.disruption.message, start: status.disruption.requestTime });
  if (restore) all.push({ title: "Restore", text: restore.message, progress: restore.completionTime ? null : restore.progress, start: restore.startTime, end: restore.completionTime, state: restore.phase === "Failed" ? "Attention" : "OK" });
  const last = drill?.history?.[0], wish = annotations["lodestone.dev/drill"] ?? "";
  if (drill?.running) all.push({ title: "Trial restore", text: drill.running.message, progress: drill.running.progress, start: drill.running.startTime });
  else if (wish > (drill?.request ?? "")) all.push({ title: "Trial restore", text: "Requested" });
  if (last) all.push({ title: "Trial restore", text: last.message, start: last.startTime, end: last.completionTime, state: { Passed: last.lapse ? "Unknown" : "OK", Failed: "Critical" }[last.verdict] ?? "Unknown" });
  for (const { metadata: { name, labels, creationTimestamp }, status: backup = {} } of backups) {
    const isOver = ["Succeeded", "Failed"].includes(backup.phase);
    if (isOver && labels?.["lodestone.dev/scheduled"] === "true") continue;
    all.push({ title: "Backup", text: isOver && backup.phase === "Succeeded" ? `${name} is stored and verified.` : backup.message || words(backup.phase ?? "Pending"), progress: isOver || !size(backup.expected) ? null : (100 * (size(backup.transferred) ?? 0)) / size(backup.expected), start: backup.startTime, end: isOver ? backup.completionTime ?? creationTimestamp : null, state: backup.phase === "Failed" ? "Attention" : "OK" });
  }
  if (inspections.some((one) => one.metadata.annotations?.["lodestone.dev/inspect"])) all.push({ title: "Inspections", text: "Running" });
  return all.filter((one) => !one.end || now() - Date.parse(one.end) < patience);
}

function typeOf(request) {
  try {
    return JSON.parse(request).type ?? "Operation";
  } catch {
    return "Operation";
  }
}

/** The list of this work; empty if there is none. The end of work is announced. */
export function workList() {
  let running = [];
  const box = part("section.jobs", draw), show = box.show;
  box.show = (all) => {
    const finished = all.find((one) => one.end && running.includes(one.title));
    if (finished) fill(document.getElementById("notice"), `${finished.title}: ${finished.text}`);
    running = all.filter((one) => !one.end).map((one) => one.title);
    show(all);
  };
  return box;
}

const draw = (all) => all.length > 0 && [h("h2", "Work"), h("ul", all.map((one) => h("li",
  one.end ? mark(one.state) : h("span.turning", { "aria-hidden": "true" }), h("b", one.title), h("span.text", one.text),
  one.progress != null && h("progress", { max: 100, value: one.progress, "aria-label": one.title }),
  one.end ? age(one.end, { suffix: " ago" }) : one.start && age(one.start))))];
