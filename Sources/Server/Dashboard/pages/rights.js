// The rights of the user, as the controller reports them.
import { ask } from "./api.js";

const patience = 60e3;
let known = new Map();

/** Forgets the rights of the former user. */
export const forgetRights = () => { known = new Map(); };

/** Loads the rights in a namespace, at most once a minute; "" is for records without a namespace. */
export async function loadRights(namespace) {
  const found = known.get(namespace);
  if (found && Date.now() - found.time < patience) return found.loading;
  const entry = { time: Date.now(), rules: found?.rules };
  known.set(namespace, entry);
  entry.loading = ask("POST", "apis/authorization.k8s.io/v1/selfsubjectrulesreviews", { spec: { namespace } })
    .then((review) => { entry.rules = review.status.resourceRules; })
    .catch(() => { entry.time = 0; }); // The controller decides about each change in any case.
  return entry.loading;
}

/** Names the right that the user lacks for a change; empty if there is none, or if the rights are not known. */
export function missingRight(namespace, verb, plural, name) {
  const rules = known.get(namespace)?.rules;
  const has = (list, value) => list?.includes(value) || list?.includes("*");
  if (!rules || rules.some((rule) => has(rule.verbs, verb) && has(rule.resources, plural) && (!rule.resourceNames?.length || rule.resourceNames.includes(name)))) return "";
  return `You need the right to ${verb} ${plural}${namespace ? ` in the namespace ${namespace}` : ""}.`;
}
