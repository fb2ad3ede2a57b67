import { h, part } from "./h.js";
import { ask, recordPath } from "./api.js";
import { feed } from "./feed.js";
import { shell } from "./rules.js";
import { age, duration } from "./time.js";
import { act, propose } from "./propose.js";
import { loadRights, missingRight } from "./rights.js";
import { setSpec } from "./actions.js";
import { bytes, command, count, gauge, mark, num, size } from "./parts.js";

/** After this time without an answer the figures of a machine are no longer current; the controller asks every 10 s. */
const patience = 30e3;

/** The machines that run members. */
export function machines() {
  let hosts = null, problem = "", due = 0;
  const summary = part("div.title", (all, isSilent) => {
    const away = all.filter((host) => stateOf(host, isSilent) !== "OK").length;
    return [h("h1", count(all.length, "machine")), h("span.aside", isSilent ? "The present state is not known." : away ? `${num(away)} not ready` : all.length > 0 && "All are ready.")];
  });
  const table = part("section", draw);

  async function load() {
    if (Date.now() < due || feed.isSilent) return;
    due = Date.now() + 2000;
    try {
      await loadRights("");
      hosts = (await ask("GET", recordPath("etcdhosts"))).items.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
      problem = "";
    } catch (error) {
      problem = error.status ? error.message : "The controller does not answer.";
    }
    if (table.isConnected) show();
  }
  function show() {
    summary.show(hosts ?? [], feed.isSilent);
    table.show(hosts, problem, feed.isSilent, missingRight("", "patch", "etcdhosts"));
  }
  function reload() {
    due = 0;
    load();
  }

  function draw(all, trouble, isSilent, obstacle) {
    if (!all) return h("p.empty", trouble || "Loading");
    const titles = [["Machine"], ["Ready"], ["Answered"], ["Zone"], ["Members", "n"], ["Disk used"], ["Memory used"], ["Disk write", "n", "How long the disk takes to store a small write (fsync)"], ["etcd"], ["Lodestone"], ["Changes"]];
    return [trouble && h("p.problem", trouble), h("div.scroll", { tabindex: 0, role: "region", "aria-label": "Machines" }, h("table",
      h("thead", h("tr", titles.map(([title, kind, help]) => h("th", { scope: "col", class: kind, title: help }, title)))),
      h("tbody", all.map((host) => row(host, isSilent, obstacle))))),
    h("p.more", "To add a machine, run this where you use the controller:"), command("lodestone host invite NAME --zone ZONE")];
  }

  function row(host, isSilent, obstacle) {
    const { metadata, spec = {}, status = {} } = host, ready = conditionOf(host), state = stateOf(host, isSilent);
    return h("tr", h("th", { scope: "row" }, metadata.name, h("small", status.address)),
      h("td", h("span.state", { class: state === "OK" ? "" : state.toLowerCase(), title: ready.message }, mark(state), use(spec) || (state === "Unknown" ? "Unknown" : ready.status === "True" ? "Ready" : "Not ready")), !["Answers", "Drained"].includes(ready.reason) && h("p.long", ready.message)),
      h("td", age(status.observedTime, { limit: patience })), h("td", spec.zone || "–"), h("td.n", num(status.members ?? 0)), h("td", used(status.disk, status.fileSystem)), h("td", used(status.memory)),
      h("td.n", status.fsyncDuration ? `${duration(status.fsyncDuration).toPrecision(2)} ms` : "–"), h("td.versions", status.etcdVersions?.join(", ")), h("td", status.version),
      h("td", h("div.acts", buttons(host, obstacle))));
  }

  function buttons(host, obstacle) {
    const { metadata: { name }, spec = {}, status = {} } = host;
    const open = (action, fields, facts, more = {}) => act(`${action}…`, obstacle, () => propose({ title: `${action} ${name}`, action, facts: () => facts, text: () => shell`lodestone host ${action.toLowerCase()} ${name}`, steps: () => [setSpec("etcdhosts", host, fields)], done: reload, ...more }));
    if (spec.drained || spec.unschedulable) {
      return [open("Uncordon", { unschedulable: false, drained: false }, [`${name} gets members again.`, "Clusters whose members share a machine move one to it."]),
        !spec.drained && drain(open, name, status)];
    }
    return [open("Cordon", { unschedulable: true }, [`${name} gets no new members.`, `The ${count(status.members ?? 0, "member")} on it stay${status.members === 1 ? "s" : ""} there.`]), drain(open, name, status)];
  }
  return { title: "Machines", node: h("div.page.one", summary, h("div.column", table)), follows: { detail: "brief" }, update: () => { load(); show(); } };
}

const drain = (open, name, status) => open("Drain", { drained: true }, [`${count(status.members ?? 0, "member")} move${status.members === 1 ? "s" : ""} to other machines, one at a time in each cluster.`, `${name} gets no members until you uncordon it.`]);
const conditionOf = (host) => host.status?.conditions?.find((one) => one.type === "Ready") ?? { status: "Unknown", message: "The machine has not answered yet." };
const use = (spec) => (spec.drained ? "Drained" : spec.unschedulable ? "Cordoned" : "");
const stateOf = (host, isSilent) => {
  const { status, reason } = conditionOf(host);
  if (isSilent || status === "Unknown") return "Unknown";
  return status === "True" || ["Drained", "Draining"].includes(reason) ? (use(host.spec ?? {}) ? "Hibernated" : "OK") : "Attention";
};

/** How much of a disk or memory is in use, with the free part and the type of the file system as text. */
function used(capacity, fileSystem) {
  if (!capacity) return h("span.unknown", "unknown");
  const total = size(capacity.total), free = size(capacity.available);
  return [gauge(total - free, total), h("small", ` ${bytes(free)} free`, fileSystem && ` on ${fileSystem}`)];
}
