// Restores some keys into the running cluster: the plan, the question, the result, and the way back.
import { h, fill } from "./h.js";
import { ask, problemOf, recordPath } from "./api.js";
import { command, count, num, words } from "./parts.js";
import { decodeBytes, encodeKey, keyArgument, keyBytes, keyName, keyText } from "./keytext.js";
import { pointOption, pointText } from "./past.js";
import { scopeOf } from "./places.js";
import { act, choice, entry, propose } from "./propose.js";
import { loadRights, missingRight } from "./rights.js";
import { shell } from "./rules.js";
import { yaml } from "./yaml.js";

/** Each list of a plan shows so many keys at a time. */
const mostRows = 200;

/** The right that the user lacks to restore keys; empty if there is none. */
export const restoreObstacle = (namespace, name) => missingRight(namespace, "create", "etcdclusters/restore", name) || missingRight(namespace, "get", "etcdclusters/keys", name);

/** A button that restores keys, or undoes a restore if `wish()` has `undo`. */
export function restoreButton(label, namespace, name, wish) {
  const place = h("span"), open = () => {
    const { undo, ...rest } = wish();
    undo ? undoRestore(namespace, name, undo, rest.done) : restoreKeys({ namespace, name, ...rest });
  };
  loadRights(namespace).then(() => fill(place, act(label, restoreObstacle(namespace, name), open)));
  return place;
}

/** The entries of a plan in groups that unfold; `titleOf` names the group of an entry. */
function groups(entries = [], titleOf) {
  const all = new Map();
  for (const one of entries) all.get(titleOf(one))?.push(one) ?? all.set(titleOf(one), [one]);
  const rows = (rest) => {
    const more = h("button", { type: "button", onclick: () => more.replaceWith(h("div", rows(rest.slice(mostRows)))) }, `Show more of the other ${num(rest.length - mostRows)}`);
    return [h("ol", rest.slice(0, mostRows).map((one) => h("li", keyName(keyText(decodeBytes(one.key))), one.detail && h("span.aside", ` ${one.detail}`)))), rest.length > mostRows && more];
  };
  const isLeft = ([, [first]]) => first.action === "Leave";
  return [...all].sort((a, b) => isLeft(a) - isLeft(b)).map((group) => h("details.plan", { open: !isLeft(group) && group[1].length <= 8 }, h("summary", h("b", group[0]), `: ${count(group[1].length, "key")}`), h("div", { tabindex: 0 }, rows(group[1]))));
}

const planned = ({ action, reason }) => (action === "Leave" ? `Leave (${words(reason).toLowerCase()})` : action);
const outcomes = { Conflict: "Not written, because the key changed meanwhile", NotWritten: "Not written", Unknown: "Unknown whether written" };
const achieved = (one) => (one.action === "Leave" ? `Left (${words(one.reason).toLowerCase()})` : one.outcome === "Written" ? `${one.action}d` : outcomes[one.outcome] ?? outcomes.Unknown);

/** The warnings about the source of a plan or a result, and its notes. */
function notes(answer) {
  const all = [...answer.source?.warnings ?? [], ...answer.notes ?? []];
  return all.length > 0 && h("ul", all.map((note) => h("li", note)));
}

/** The parts of a dialog that plan a request, and carry out exactly the plan that the user has seen. */
function planning(namespace, name, request, done) {
  const send = (body) => ask("POST", `${recordPath("etcdclusters", namespace, name)}/restore`, body);
  return {
    async tryOut(values) {
      const plan = await send(request(values)), hasWork = plan.entries?.some((one) => one.action !== "Leave");
      return { plan, isPossible: hasWork && !plan.obstacle, content: [groups(plan.entries, planned), notes(plan), plan.obstacle ? h("p.problem", plan.obstacle) : !hasWork && h("p", h("b", "Nothing is to be written."))] };
    },
    perform: (values, plan) => send({ ...request(values), confirm: plan.token }),
    done(result) {
      report(namespace, name, result, done);
      done?.();
    },
  };
}

/** Shows what was written. */
function report(namespace, name, result, done) {
  const { entries = [], failure, undo } = result;
  const wanted = entries.filter((one) => one.action !== "Leave"), written = wanted.filter((one) => one.outcome === "Written").length;
  const title = written === wanted.length && !failure ? `Wrote ${count(written, "key")} to ${name}` : `Wrote ${num(written)} of ${count(wanted.length, "key")} to ${name}`;
  const box = h("dialog", { "aria-label": title, onclose: () => box.remove() }, h("form", { method: "dialog" }, h("h2", title), failure && h("p.problem", { role: "alert" }, failure),
    h("div.answer", groups(entries, achieved), notes(result)), undo && h("div", h("p.aside", "To undo this later:"), command(undoText(namespace, name, undo))),
    h("div.buttons", undo && h("button", { type: "button", onclick: () => { box.close(); undoRestore(namespace, name, undo, done); } }, "Undo…"), h("button.primary", { autofocus: true }, "Close"))));
  document.body.append(box);
  box.showModal();
}

const undoText = (namespace, name, undo) => shell`lodestone restore keys ${name} --undo ${undo}${scopeOf(namespace)}`;

function undoRestore(namespace, name, undo, done) {
  propose({
    title: `Undo ${undo === "latest" ? "the last" : "the"} restore of keys in ${name}`, action: "Undo", name: ({ existing }) => (existing ? name : ""),
    inputs: { existing: choice("Keys that were written since the restore", [["", "Leave them"], ["overwrite", "Set them back too (--overwrite)"]]) },
    text: ({ existing }) => `${undoText(namespace, name, undo)}${existing && " --overwrite"}`,
    facts: () => ["Keys that the restore created are deleted, and keys that it changed get their former values."],
    ...planning(namespace, name, ({ existing }) => ({ undo, overwrite: Boolean(existing) }), done),
  });
}

const listOf = (text) => text.split(/[\s,]+/).filter(Boolean);

/** The keys that the fields select, as a request has them and as a command does. */
export function selectionOf({ by, text, kinds, names }, keys) {
  const encoded = (all) => all.map((one) => encodeKey(keyBytes(one))), options = (flag, all) => all.flatMap((one) => [flag, one]);
  if (keys || by === "key") return [{ keys: encoded(keys ?? [text]) }, options("--key", (keys ?? [text]).map(keyArgument))];
  if (by === "prefix") return [{ prefixes: encoded([text]) }, [keyArgument(text)]];
  const kubernetes = { namespaces: listOf(text), kinds: listOf(kinds), names: listOf(names) };
  return [{ kubernetes }, [...options("--kubernetes-namespace", kubernetes.namespaces), ...options("--kind", kubernetes.kinds), ...options("--name", kubernetes.names)]];
}

/** Saves the selected Kubernetes objects as a file for `kubectl apply`, and says which ones it lacks. */
async function saveManifests(namespace, name, request, place) {
  try {
    const answer = await ask("POST", `${recordPath("etcdclusters", namespace, name)}/manifests`, request);
    const { objects = [], omitted } = answer;
    const link = h("a", { download: `${name}-manifests.yaml` });
    link.href = URL.createObjectURL(new Blob([objects.map(yaml).join("---\n")], { type: "application/yaml" }));
    if (objects.length) link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60e3);
    fill(place, h("p", objects.length ? `${link.download} has ${count(objects.length, "object")}.` : "No object can be saved."), groups(omitted, ({ reason }) => `Not in the file (${words(reason).toLowerCase()})`), notes(answer));
  } catch (error) {
    fill(place, h("p.problem", problemOf(error)));
  }
}

/** Proposes to restore `keys`, or those that the user selects, to their state at a point. */
export function restoreKeys({ namespace, name, point, keys, preset, done }) {
  const inputs = {
    ...(!keys && {
      by: choice("Restore", [["prefix", "The keys with a prefix"], ["key", "One key"], ["kubernetes", "Kubernetes objects"]]), text: entry("Prefix", ""),
      kinds: entry("Kinds, such as deployments, configmaps (empty: all)", ""), names: entry("Names (empty: all)", ""),
    }),
    existing: choice("Keys that exist with another value", [["leave", "Leave them"], ["overwrite", "Overwrite them (--overwrite)"]]),
    leases: choice("Keys that had a lease", [["skip", "Leave them out"], ["keep", "Keep a lease that still exists (--leases keep)"], ["drop", "Drop the lease (--leases drop)"]]),
    encrypted: choice("Objects with an old encryption key", [["", "Leave them out"], ["allow", "Restore them (--allow-old-encryption)"]]),
  };
  const at = point.atRevision ? { ...point, atRevision: Number(point.atRevision) } : point, saved = h("div.answer");
  const selected = (values) => ({ ...at, ...selectionOf(values, keys)[0] });
  const steps = planning(namespace, name, (values) => ({ ...selected(values), overwrite: values.existing === "overwrite", leases: values.leases, allowOldEncryption: Boolean(values.encrypted) }), done);
  let hasOldEncryption = false;
  propose({
    title: `Restore keys of ${name}`, action: "Restore", isWide: true, inputs, preset, name: ({ existing }) => (existing === "overwrite" ? name : ""),
    titles: ({ by, encrypted }) => ({ ...(by === "kubernetes" ? { text: "Kubernetes namespaces (empty: all)" } : { text: by === "key" ? "Key" : "Prefix", kinds: "", names: "" }),
      ...(!encrypted && !hasOldEncryption && { encrypted: "" }) }),
    obstacle: ({ by, text, kinds, names }) => (keys || (by === "kubernetes" ? listOf(`${text} ${kinds} ${names}`).length : text) ? "" : `Enter a ${by === "kubernetes" ? "namespace, a kind or a name" : by}.`),
    facts: () => [`${keys ? `The ${count(keys.length, "chosen key")} ${keys.length === 1 ? "gets its value" : "get their values"}` : "The keys get their values"} ${pointText(point).replace(/^(at|in)/, "from")}. Clients of ${name} see new writes.`, "No key is deleted, and you can undo the restore."],
    text: (values) => shell`lodestone restore keys ${name} ${selectionOf(values, keys)[1]} ${pointOption(point)} ${[values.existing === "overwrite" && "--overwrite",
      values.leases !== "skip" && ["--leases", values.leases], values.encrypted && "--allow-old-encryption"].filter(Boolean).flat()}${scopeOf(namespace)}`,
    ...steps,
    async tryOut(values) {
      const answer = await steps.tryOut(values), save = () => saveManifests(namespace, name, selected(values), saved);
      if (answer.plan.entries?.some((one) => one.reason === "OldEncryption")) hasOldEncryption = true;
      const offer = answer.plan.entries?.some((one) => one.resource) && h("p.acts", act("Save as manifests instead", missingRight(namespace, "get", "etcdclusters/values", name), save));
      return { ...answer, content: [answer.content, offer, fill(saved)] };
    },
  });
}
