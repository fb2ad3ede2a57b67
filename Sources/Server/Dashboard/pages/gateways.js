// The gateways of a cluster and their traffic policies.
import { h } from "./h.js";
import { recordPath } from "./api.js";
import { now } from "./time.js";
import { setSpec } from "./actions.js";
import { act, propose } from "./propose.js";
import { badge, command, count, num, table, words } from "./parts.js";
import { scopeOf } from "./places.js";
import { isGatewayStale, servedCluster, shell } from "./rules.js";

/** Selects the gateways that serve a cluster. */
export const servedBy = (name) => (gateway) => servedCluster(gateway) === name;

const readiness = (record) => record.status?.conditions?.find((one) => one.type === "Ready") ?? { status: "Unknown" };
const phases = { Serving: "OK", NoLeader: "Critical", Failed: "Critical" };

/** How a cluster without a gateway gets one. */
export function noGateway(isShown, namespace, name, obstacle) {
  const body = { apiVersion: "lodestone.dev/v1alpha1", kind: "EtcdGateway", metadata: { name, namespace }, spec: { clusterRef: { name } } };
  const create = () => propose({
    title: `Create a gateway for ${name}`, action: "Create",
    facts: () => ["One instance starts at a free port, with the TLS and the users of the cluster.", "The client Secrets and lodestone endpoints then name the gateway. Clients that know the members keep using them."],
    text: () => shell`lodestone expose ${name}${scopeOf(namespace)}`, steps: () => [{ method: "POST", path: recordPath("etcdgateways", namespace), body }],
  });
  return isShown && [h("h2", "This cluster has no gateway"), h("p", "A gateway is one address in front of the members. It shows which clients read and write which keys, and it can limit them."),
    h("div.acts", act("Create a gateway…", obstacle, create))];
}

/** The instances of gateways. */
export function gatewayList(all, isSilent) {
  return all.length > 0 && all.map((gateway) => {
    const { metadata, spec, status = {} } = gateway;
    const isKnown = !isSilent && !isGatewayStale(gateway, now());
    const ready = readiness(gateway);
    const rows = (status.instances ?? []).map((one) => [one.name, badge((isKnown && phases[one.phase]) || "Unknown", isKnown ? words(one.phase) : "Unknown"), one.endpoint, one.host, one.version ?? "–",
      num(isKnown ? one.connections : null), num(isKnown ? one.watches : null), one.leaving || one.message]);
    return [h("h2", `Gateway ${metadata.name}`), h("p", `${isKnown ? num(status.readyInstances ?? 0) : "?"} of ${count(spec.replicas, "instance")} ready, routing ${spec.routing}. `, ready.status !== "True" && ready.message),
      rows.length > 0 && table(`Instances of ${metadata.name}`, [["Instance"], ["Phase"], ["Address"], ["Machine"], ["Lodestone"], ["Connections", "n"], ["Watches", "n"], ["Message", "long"]], rows)];
  });
}

/** What a rule applies to, in the words of its fields. */
function scopeOfRule({ verbs = [], prefix, clients = {}, when = {} }) {
  const names = Object.values(clients).flat(), conditions = Object.entries(when).map(([field, value]) => `${field} ${value}`);
  return [verbs.join(", "), prefix, names.length > 0 && `by ${names.join(", ")}`, conditions.length > 0 && `when ${conditions.join(", ")}`].filter(Boolean).join(" ") || "all keys";
}

const limitsOf = ({ rate, bytesPerSecond, maxInFlight } = {}) => [rate && `${rate} requests/s`, bytesPerSecond && `${bytesPerSecond}/s`, maxInFlight && `${maxInFlight} at once`].filter(Boolean).join(", ") || "none";

/** The rules of policies with their counts; `text` is the command that suggests a policy. */
export function policyList(gateways, all, obstacle, text, done) {
  if (!gateways.length) return null;
  if (!all.length) return [h("h2", "Traffic policies"), h("p", "No policy limits the clients. This command prints one for a client:"), command(text)];
  return all.map((policy) => {
    const { metadata, spec, status = {} } = policy, isEnforced = spec.mode === "Enforce", ready = readiness(policy), next = isEnforced ? "Observe" : "Enforce";
    const counts = (rule) => status.rules?.find((one) => one.name === rule.name) ?? {};
    const rows = (spec.rules ?? []).map((rule) => {
      const { matched, delayed, rejected, wouldDelay, wouldReject, lastClients = [] } = counts(rule);
      return [rule.name, h("span.name", scopeOfRule(rule)), limitsOf(spec.classes?.find((one) => one.name === rule.class)), num(matched),
        num(isEnforced ? delayed : wouldDelay), num(isEnforced ? rejected : wouldReject), h("span.name", lastClients.join(", ") || "–")];
    });
    const sum = (field) => (status.rules ?? []).reduce((total, one) => total + (one[field] ?? 0), 0);
    const change = () => propose({
      title: `${next} ${metadata.name}`, action: next, done, steps: () => [setSpec("etcdtrafficpolicies", policy, { mode: next })],
      facts: () => (isEnforced ? ["All requests pass. The policy only counts what it would limit."]
        : ["The gateway delays and rejects requests beyond the limits.", `So far it would have delayed ${count(sum("wouldDelay"), "request")} and rejected ${num(sum("wouldReject"))}.`]),
      text: () => shell`lodestone edit etp ${metadata.name}${scopeOf(metadata.namespace)}`,
    });
    return [h("h2", `Policy ${metadata.name}`), h("div.acts", h("p", isEnforced ? "Enforce: the gateway delays and rejects requests. " : "Observe: all requests pass. ", ready.status !== "True" && h("span.attention", ready.message ?? "The policy is not applied yet.")), act(`${next}…`, obstacle, change)),
      rows.length > 0 && table(`Rules of ${metadata.name}`, [["Rule"], ["Requests"], ["Limits"], ["Matched", "n"], [isEnforced ? "Delayed" : "Would delay", "n"], [isEnforced ? "Rejected" : "Would reject", "n"], ["Last limited"]], rows)];
  });
}
