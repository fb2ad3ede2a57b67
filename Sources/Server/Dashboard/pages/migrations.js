import { h, s, fill, part } from "./h.js";
import { ask, records } from "./api.js";
import { feed } from "./feed.js";
import { scopeOf } from "./places.js";
import { age, clock, now, stamp } from "./time.js";
import { setSpec } from "./actions.js";
import { act, propose } from "./propose.js";
import { loadRights, missingRight } from "./rights.js";
import { badge, command, count, drawing, mark, meaning, num, oldRecords, prose, words } from "./parts.js";
import { acceptsLostWrites, hasWayBack, isMigrationOver, isRollbackRefused, openRisks, shell } from "./rules.js";

/** The migrations that are in progress or need attention. */
export function migrationList() {
  const table = part("section", (migrations, problem) => {
    if (problem) return h("p.empty", problem);
    if (!migrations.length) return [h("p", "No migration is in progress or needs attention. To list all migrations, run:"), command("lodestone get em -A")];
    const row = (one) => h("tr", h("td", badge(one.state)), h("th", { scope: "row" }, h("a", { href: address(one) }, `${one.namespace}/${one.name}`)), h("td", `${one.source} → ${one.destination}`),
      h("td", one.method), h("td", words(one.phase)), h("td.n", one.lagRevisions == null ? "–" : num(one.lagRevisions)), h("td.long", prose(one.message)));
    return h("div.scroll", { tabindex: 0, role: "region", "aria-label": "Migrations" }, h("table",
      h("thead", h("tr", ["State", "Migration", "Clusters", "Method", "Phase", "Revisions behind", "Message"].map((title) => h("th", { scope: "col", class: title === "Revisions behind" ? "n" : "" }, title)))), h("tbody", migrations.map(row))));
  });
  return {
    title: "Migrations", node: h("div.page.one", h("h1", "Migrations"), h("div.column", table)), follows: { detail: "brief" },
    update: () => table.show((feed.report?.migrations ?? []).map((one) => ({ ...one, state: feed.isSilent && one.state === "OK" ? "Unknown" : one.state })), feed.report ? "" : feed.problem || "Loading"),
  };
}

const address = (one) => `#/migrations/${encodeURIComponent(one.namespace)}/${encodeURIComponent(one.name)}`;

/** What each phase does; "Opening" belongs to the method Exact. */
const phases = [
  ["Preflight", "checks both clusters"], ["Seeding", "copies the data"], ["Replaying", "copies later changes"], ["Ready", "both clusters are equal"],
  ["Opening", "restarts the destination"], ["CutOver", "freezes the source"], ["Completed", "the destination serves"],
];

/** One migration, live: progress, lag, and the comparison of both clusters. */
export function migrationPage(namespace, name) {
  const samples = [], reached = {};
  const head = part("div.head", (record, state) => h("div.title", badge(state), h("h1", h("a.ns", { href: "#/migrations" }, `${namespace}/`), record.spec.sourceRef.name, h("span.ns", " → "), record.spec.destinationRef.name),
    h("span.aside", `${record.spec.method}, ${words(record.status.phase)}`), record.status.startTime && h("span.aside", "started ", age(record.status.startTime, { suffix: " ago" }))));
  const steps = part("ol.steps", (phase, method, times) => {
    const all = phases.filter(([one]) => one !== "Opening" || method === "Exact"), at = all.findIndex(([one]) => one === phase);
    const list = all.map(([one, text], i) => h("li", { class: i < at || phase === "Completed" ? "done" : i === at ? "now" : "", "aria-current": i === at ? "step" : null }, h("b", words(one)), h("span", text), times[one] && h("small", { title: stamp(times[one]) }, clock(times[one]))));
    return at < 0 ? [h("li.now", { "aria-current": "step" }, h("b", words(phase)), h("span", "the source serves as before"))] : list;
  });
  const message = part("section", (status) => [h("h2", "Progress"), h("p", status.message ? prose(status.message) : words(status.phase)), h("div.figures", [
    ["Copied", status.progress != null && `${status.progress} %`], ["Revisions behind", status.lagRevisions != null && num(status.lagRevisions)], ["Oldest missing change", status.lag],
    ["Per second", status.rate != null && num(Math.round(status.rate))], ["Applied revision", status.applied != null && num(status.applied)], ["Source revision", status.sourceRevision != null && `${status.lagRevisions == null ? "at least " : ""}${num(status.sourceRevision)}`],
    ["Pause of writes", status.pause], ["Refills", status.seeding > 1 && num(status.seeding - 1)],
  ].filter(([, value]) => value).map(([title, value]) => h("div", h("span", title), h("b", value))))]);
  const chart = drawing(130, "Revisions behind the source since this page was opened", (width, height) => draw(samples, width, height));
  const lag = h("section", h("h2", "Revisions behind the source"), chart);
  const proof = part("section", (result, isSilent) => [h("h2", "Comparison of both clusters"), result
    ? [h("p.verdict", mark(isSilent ? "Unknown" : meaning(result.verdict)), h("b", result.verdict), ` ${result.message ?? ""} `, h("span.aside", age(result.time, { suffix: " ago" }))),
      result.differences?.length > 0 && h("ul.differences", result.differences.map((one) => h("li", h("b", words(one.code)), ` ${one.subject}: ${one.message}`)))]
    : h("p.verdict", mark("Unknown"), "The clusters have not been compared yet. No cut-over happens before they are equal.")]);
  const risks = part("section", (all, open) => all.length > 0 && [h("h2", "Risks"), all.map((risk) => {
    const isOpen = open.includes(risk.type);
    return [
      h("p.verdict", isOpen && mark("Attention"), h("b", words(risk.type)), isOpen ? ": " : " (accepted): ",
        prose(risk.message)),
      isOpen && h("p", "To remove it: ", prose(risk.remedy)),
    ];
  })]);
  const scope = scopeOf(namespace);
  const next = part("section.next.acts", ([first, ...others], obstacle) => {
    const step = ([verb, text, action]) => [h("p", text), action && h("div", act(`${action}…`, obstacle, () => open(verb, action)))];
    return first && [h("h2", "Next step"), step(first), others.length > 0 && [h("h2", "Other steps"), others.map(step)]];
  });

  /** Opens the dialog of a step, with what it does to both clusters. */
  function open(verb, action) {
    const { spec, status = {} } = record, [source, destination] = [spec.sourceRef.name, spec.destinationRef.name];
    const kept = Math.max(status.applied ?? 0, status.recorded ?? 0), seen = Math.max(kept, status.sourceRevision ?? 0);
    const waiting = openRisks(record);
    const accepting = (types) => ({ acceptedRisks: [...(spec.acceptedRisks ?? []), ...types] });
    const { facts, fields, typed, line } = {
      approve: { fields: { cutover: { ...spec.cutover, approved: true } }, typed: source, facts: [`${source} takes no writes while the last changes are copied and both clusters are compared. It takes them again if a step fails.`, `${destination} then serves clients. Gateways switch to it; connect other clients yourself.`, status.lagRevisions != null && `${destination} is ${num(status.lagRevisions)} revisions behind.`,
        waiting.length > 0 && `The cut-over waits until ${count(waiting.length, "risk")} ${waiting.length === 1 ? "is" : "are"} gone or accepted.`] },
      accept: {
        fields: accepting(waiting.map((risk) => risk.type)), typed: source, line: ["edit", "em", name],
        facts: [...waiting.map((risk) => `${words(risk.type)}: ${risk.message}`), "An approved cut-over then starts."],
      },
      cancel: { fields: { goal: "Cancelled" }, facts: [`${source} takes writes as before.`, `The members of ${destination} stop, if the migration created them. Their data is kept until the record of ${destination} is deleted.`] },
      rollback: {
        fields: { goal: "RolledBack" }, typed: source,
        facts: [`${source} serves again. Gateways return to it; connect other clients yourself.`, rollbackFact(record),
          `${destination} is then retired, unless it can hold other data.`],
      },
      lose: {
        fields: accepting(["LostWrites"]), typed: source, line: ["migrate", "rollback", name, "--lose-writes"],
        facts: [`${source} serves again without ${lossOf(record)}.`,
          `${destination} keeps these writes until it is deleted.`],
      },
      failover: { fields: { goal: "FailedOver" }, typed: destination, facts: [`Use this only if ${source} is lost. ${destination} serves clients without the missing changes.`, spec.method === "Exact" && spec.failoverRevisionBump !== 0 && "Its revision is raised, so that clients read everything again.", `${destination} will have revision ${num(kept)}. ${source} was last seen at revision ${num(seen)}${status.sourceTime ? ` at ${status.sourceTime}` : ""}. ${seen > kept ? `At least ${num(seen - kept)} revisions are` : "An unknown number of later writes is"} lost.`, status.recordedElsewhere != null && `A former leader has the changes up to revision ${num(status.recordedElsewhere)}. They are kept only if it answers.`] },
    }[verb];
    propose({ title: `${action}: ${source} → ${destination}`, action, name: typed, facts: () => facts, steps: () => [setSpec("etcdmigrations", record, fields)], text: () => shell`lodestone ${line ?? ["migrate", verb, name, ...(["rollback", "failover"].includes(verb) ? ["--yes"] : [])]}${scope}`, done: load });
  }
  const old = oldRecords(), events = part("section", (all) => all.length > 0 && [h("h2", "Events"), h("ol.events", all.map((event) => h("li", age(event.lastTimestamp), h("b", words(event.reason)), h("span.text", prose(event.message)))))]);
  const body = h("div.split", h("div.column", old, message, risks, lag, proof), h("aside.rail", { "aria-label": "Next step and events" }, next, events));
  const empty = h("p.empty", "Loading"), node = h("div.page.one", head, empty, steps, body);
  let record = null, problem = "", readAt = 0, isLoading = false, turn = 0;
  for (const one of [head, steps, body]) one.hidden = true;

  async function load() {
    if (isLoading || feed.isSilent) return;
    isLoading = true;
    try {
      await loadRights(namespace);
      const found = await ask("GET", records("etcdmigrations", namespace, { fieldSelector: `metadata.name=${name}` }));
      [record, problem, readAt] = [found.items[0] ?? null, "", now()];
      // A new record has no status until the controller has seen it.
      if (record) record.status = { phase: "Preflight", ...record.status };
      if (turn++ % 5 === 0) await loadEvents().catch(() => {}); // The former events stay.
      if (record?.status?.lagRevisions != null && !isMigrationOver(record.status.phase)) {
        samples.push({ time: now(), lag: record.status.lagRevisions });
      }
      samples.splice(0, samples.length - 600);
    } catch (error) {
      problem = error.status ? error.message : "The controller does not answer.";
    }
    isLoading = false;
    if (node.isConnected) show();
  }

  async function loadEvents() {
    const { items } = await ask("GET", records("events", namespace, { fieldSelector: `involvedObject.name=${name},involvedObject.kind=EtcdMigration` }));
    for (const one of items) if (one.reason === "Phase") reached[one.message] = one.lastTimestamp;
    events.show(items.filter((one) => one.reason !== "Phase").sort((a, b) => (a.lastTimestamp < b.lastTimestamp ? 1 : -1)).slice(0, 12));
  }

  function show() {
    for (const one of [head, steps, body]) one.hidden = !record;
    empty.hidden = Boolean(record);
    if (!record) return fill(empty, problem || [`Migration ${namespace}/${name} does not exist. `, h("a", { href: "#/migrations" }, "Show all migrations")]);
    old.show(readAt, problem);
    const { status = {}, spec } = record, phase = status.phase ?? "Preflight";
    const report = feed.report?.migrations?.find((one) => one.namespace === namespace && one.name === name);
    const state = report?.state ?? (phase === "Failed" ? "Attention" : isMigrationOver(phase) ? "OK" : "Unknown");
    head.show({ spec, status: { phase, startTime: status.startTime } }, feed.isSilent && state === "OK" ? "Unknown" : state);
    steps.show(phase, spec.method ?? "Exact", { Preflight: status.startTime, ...reached });
    message.show(status);
    lag.hidden = samples.length < 2;
    chart.redraw();
    proof.show(status.proof, feed.isSilent);
    risks.show(status.risks ?? [], openRisks(record).map((risk) => risk.type));
    next.show([...riskSteps(record), ...nextSteps(phase, spec, status)], missingRight(namespace, "patch", "etcdmigrations", name));
  }
  return { title: name, node, update: () => { load(); if (record) show(); }, follows: { detail: "brief" } };
}

/** The writes that a refused rollback would lose. */
const lossOf = ({ spec, status }) => `${status.rollbackLoss?.writes == null ? "an unknown number of writes"
  : count(status.rollbackLoss.writes, "write")} to ${spec.destinationRef.name}`;

/** What a rollback does with the writes to the destination. */
function rollbackFact(record) {
  const source = record.spec.sourceRef.name;
  const destination = record.spec.destinationRef.name;
  if (acceptsLostWrites(record)) return `The writes that only ${destination} has are lost; the spec accepts that.`;
  return hasWayBack(record.status) ? `The rollback waits until ${source} has all writes to ${destination}.`
    : `No way back exists, so the rollback is refused if it would lose writes to ${destination}.`;
}

/** The step that accepts what a cut-over or a rollback waits for: [command, explanation, action]. */
function riskSteps(record) {
  if (isRollbackRefused(record)) {
    return [["lose", `The rollback is refused, because it would lose ${lossOf(record)}.`, "Roll back with loss"]];
  }
  if (!openRisks(record).length) return [];
  return [["accept", "The cut-over waits until each risk is gone or accepted.", "Accept the risks"]];
}

/** What a user can do now: [command, explanation, action]. */
function nextSteps(phase, { cutover = {}, method, goal, rollbackWindow, reverses }, status) {
  if (reverses && !isMigrationOver(phase)) {
    return [["", `This is the way back of ${reverses.name}. To cut over, roll back ${reverses.name}.`]];
  }
  if (phase === "Completed" && goal === "RolledBack") {
    return hasWayBack(status) ? [["", `The rollback is under way: ${status.wayBack.message ?? ""}`]] : [];
  }
  if (phase === "Completed" && hasWayBack(status)) return [["rollback", `The way back is ${status.wayBack.state}: ${status.wayBack.message ?? ""}`, "Roll back"]];
  if (phase === "Completed") return cutover.source === "Removed" ? [] : [["rollback", `The source has its data up to the cut-over. You can return to it${rollbackWindow ? ` within ${rollbackWindow} after the cut-over` : ""}.`, "Roll back"]];
  if (isMigrationOver(phase) || (goal && goal !== "Migrated")) return [];
  const hasCopy = method !== "Snapshot" && (["Replaying", "Ready"].includes(phase) || (phase === "Seeding" && method === "Exact" && status.applied != null));
  return [
    cutover.mode === "Automatic" ? ["", "The cut-over starts by itself when both clusters are equal."]
      : cutover.mode === "Never" ? ["", "The destination follows the source. No cut-over is planned."]
      : cutover.approved ? ["", "The cut-over is approved. It starts when both clusters are equal."]
      : ["approve", phase === "Ready" ? "Both clusters are equal. Approve the cut-over:" : "The cut-over waits for approval. You can approve it now; it starts when both clusters are equal.", "Approve"],
    ["cancel", "To stop the migration and keep the source:", "Cancel the migration"],
    ...(hasCopy ? [["failover", "If the source is lost, the destination can serve without it:", "Fail over"]] : []),
  ];
}

/** The lag as a line, with its largest value and its times. */
function draw(samples, width, height) {
  const left = 60, bottom = 22, top = 8, end = samples.at(-1)?.time ?? now(), start = Math.min(samples[0]?.time ?? end, end - 60e3);
  const most = Math.max(10, ...samples.map((one) => one.lag));
  const x = (time) => left + ((time - start) / (end - start)) * (width - left - 8), y = (lag) => top + (1 - lag / most) * (height - top - bottom);
  const line = samples.map((one, i) => `${i ? "L" : "M"}${x(one.time).toFixed(1)} ${y(one.lag).toFixed(1)}`).join("");
  return s("svg.chart", { width, height }, [0, 0.5, 1].map((share) => [s("path.grid", { d: `M${left} ${y(most * share)}H${width - 8}` }), s("text.end", { x: left - 6, y: y(most * share) + 4 }, num(Math.round(most * share)))]),
    samples.length > 1 && s("path.line", { d: line }), s("text", { x: left, y: height - 6 }, clock(start)), s("text.end", { x: width - 8, y: height - 6 }, clock(end)));
}

