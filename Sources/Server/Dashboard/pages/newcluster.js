import { h, fill } from "./h.js";
import { ask, change, problemOf, recordPath } from "./api.js";
import { feed } from "./feed.js";
import { formFields } from "./form.js";
import { coloured } from "./keyvalue.js";
import { accessProblems, created, imported, replacement, withoutValues } from "./manifests.js";
import { command, count } from "./parts.js";
import { addressOf } from "./places.js";
import { choice, propose } from "./propose.js";
import { loadRights, missingRight } from "./rights.js";
import { yaml } from "./yaml.js";

const group = (title, ...content) => h("section", h("h2", title), h("div.fields", content));

/** How the controller reaches a cluster that runs elsewhere. */
const accessFields = ({ text, pem }) => [
  group("Members", text("endpoints", "Client URLs", { path: "spec.endpoints", example: "https://10.0.0.5:2379", help: "Those of all members, with commas between them. The controller must reach them." }),
    text("metrics", "Metrics URLs (optional)", { path: "spec.metricsURLs", example: "http://10.0.0.5:2381", help: "Only if the client ports do not serve /metrics, as with k3s and RKE2." })),
  group("Certificates, if the members use TLS", pem("ca", "Certificate authority", "With kubeadm: /etc/kubernetes/pki/etcd/ca.crt"),
    pem("certificate", "Client certificate", "With kubeadm: healthcheck-client.crt beside it"), pem("key", "Client key", "With kubeadm: healthcheck-client.key")),
  group("User, if etcd's authentication is on", text("user", "User", { help: "Backups need the role root." }), text("password", "Password", { type: "password" })),
];

/** The members of a cluster that Lodestone runs. */
const memberFields = ({ add, text, box }) => [
  group("Members", text("version", "etcd version", { path: "spec.version", example: "3.5.30" }), add("size", "Members", choice("", ["1", "3", "5", "7"], "3"), { path: "spec.size", help: "3 members keep serving when one fails." }),
    text("quota", "Quota (optional)", { path: "spec.storage", example: "2Gi", help: "The size at which the cluster rejects writes." })),
  group("Protection", box("tls", "TLS", true, { path: "spec.tls", help: "Lodestone creates and renews the certificates." }), box("users", "etcd's authentication", false, { path: "spec.auth", help: "Lodestone creates the user root, with its password in a Secret." })),
];

function backupFields({ add, text, box }) {
  const at = (field) => `spec.backup.${field}`;
  const places = {
    directory: h("div.fields", text("path", "Directory", { path: at("storage.path"), example: "/srv/backups", help: "On the controller's machine." })),
    s3: h("div.fields", text("s3Endpoint", "S3 endpoint", { path: at("storage.s3.endpoint"), example: "https://s3.eu-central-1.amazonaws.com" }), text("s3Bucket", "Bucket", { path: at("storage.s3.bucket") }),
      text("s3Region", "Region (optional)", { path: at("storage.s3.region") }), text("s3Secret", "Secret with the credentials", { path: at("storage.s3.credentialsSecretRef"), help: "The name of a Secret in this namespace." })),
  };
  const storage = choice("", [["", "The controller's backup directory"], ["directory", "Another directory"], ["s3", "An S3 bucket"]], "");
  const show = () => Object.entries(places).forEach(([name, node]) => { node.hidden = name !== storage.value; });
  storage.addEventListener("input", show);
  show();
  return group("Backups", text("interval", "Interval", { path: at("interval"), value: "1h", help: "The last 24 backups are kept, and one for each of 7 days." }), add("storage", "Stored in", storage),
    text("encryption", "Secret for encryption", { path: at("encryption"), help: "Needed outside the controller's backup directory." }),
    box("clear", "Store in clear without a Secret", false, { help: "Everyone with access to the storage can read the data." }), Object.values(places),
    box("log", "Change log", true, { path: at("log"), help: "Any point in time can be restored." }), box("drill", "Trial restores", true, { path: at("drill"), help: "Once a day. The controller's machine needs an etcd that is as new as the cluster's." }));
}

const creation = (record) => ({ method: "POST", body: record, path: record.kind === "Secret" ? secretPath(record, "") : recordPath("etcdclusters", record.metadata.namespace) });
const secretPath = ({ metadata }, name = metadata.name) => `api/v1/namespaces/${encodeURIComponent(metadata.namespace)}/secrets${name && `/${encodeURIComponent(name)}`}`;

/** Writes the Secret of an import, over that of an earlier import of this name but over no other. Returns it if it is new. */
async function writeSecret(secret, isTrial) {
  try {
    return (await change(creation(secret), isTrial)).record;
  } catch (error) {
    if (error.status !== 409) throw error;
  }
  await change({ method: "PATCH", path: secretPath(secret), type: "application/json-patch+json", body: replacement(secret) }, isTrial).catch((error) => {
    if (![400, 409, 422].includes(error.status)) throw error;
    throw Object.assign(error, { status: 409, causes: [], message: `The Secret ${secret.metadata.name} exists, and no import has created it. Choose another name, or delete that Secret.` });
  });
  return null;
}

/** Writes the records. The cluster is tried first, so that the Secret of an existing cluster is never replaced. */
async function write({ secret, cluster }, isTrial) {
  const answer = await change(creation(cluster), true), added = secret && await writeSecret(secret, isTrial);
  if (isTrial) return answer;
  try {
    return await change(creation(cluster), false);
  } catch (error) {
    // Without an answer, the cluster may exist and need its Secret.
    if (added && error.status < 500 && error.status !== 409) await change({ method: "DELETE", path: secretPath(secret), body: { kind: "DeleteOptions", apiVersion: "v1", preconditions: { uid: added.metadata.uid } } }, false).catch(() => {});
    throw error;
  }
}

/** The form that imports a cluster that runs elsewhere, or creates one, beside the manifests that it will write. */
export function newClusterPage(isImport) {
  const fields = formFields(), verb = isImport ? "Import" : "Create", recordsOf = isImport ? imported : created;
  const manifest = h("pre", { tabindex: 0, "aria-label": "Manifests" }), problem = h("p.problem", { role: "alert" }), submit = h("button.primary", { type: "submit" }, `${verb}…`);
  const offers = { namespace: h("datalist", { id: "namespaces" }), version: h("datalist", { id: "versions" }) };
  const form = h("form.column", { novalidate: true, onsubmit: examine, oninput: draw },
    group("Cluster", fields.text("name", "Name", { path: "metadata.name", example: "orders" }), fields.text("namespace", "Namespace in Lodestone", { path: "metadata.namespace", value: "default" })),
    isImport ? accessFields(fields) : memberFields(fields), backupFields(fields), problem, h("div.acts", submit, h("a.button", { href: "#/" }, "Cancel")), Object.values(offers));
  const node = h("div.page.one.new", h("div.title", h("h1", `${verb} a cluster`), h("span.aside", isImport ? "Lodestone inspects and backs up an etcd that runs elsewhere." : "Lodestone runs the members on its machines.")),
    h("div.split", form, h("aside.rail", isImport && h("section", h("h2", "With kubeadm, k3s or RKE2"), h("p.aside", "On a member's machine, one command finds the URLs and certificates:"), command("lodestone import NAME --kubeadm")),
      h("section", h("h2", "Manifests"), manifest))));
  let isSuggested = false;

  function draw() {
    const values = fields.values(), { secret, cluster } = recordsOf({ ...values, name: values.name || "NAME" });
    fill(manifest, coloured([secret && withoutValues(secret), cluster].filter(Boolean).map(yaml).join("---\n").trimEnd(), "yaml"));
  }

  /** Offers values for a field, and enters one unless the user has changed the field. */
  function suggest(key, all, value) {
    const control = fields.control(key);
    control.setAttribute("list", offers[key].id);
    fill(offers[key], all.map((one) => h("option", { value: one })));
    if (value && control.value === control.defaultValue) control.value = value;
    draw();
  }

  /** The problems that need no request, and the missing rights. */
  async function problemsOf(values, { secret }) {
    const empty = ["name", "namespace", isImport ? "endpoints" : "version", "interval", ...(values.storage === "directory" ? ["path"] : [])].filter((key) => !values[key]);
    if (values.namespace) await loadRights(values.namespace);
    const right = values.namespace && (missingRight(values.namespace, "create", "etcdclusters") || (secret && missingRight(values.namespace, "create", "secrets")));
    return [...empty.map((key) => [key, "This field needs a value."]), ...(right ? [["namespace", right]] : []), ...(isImport ? accessProblems(values) : [])];
  }

  /** Shows each problem of a refusal at its field, and the others below the form. */
  function refuse(error) {
    const causes = error.causes?.length ? error.causes.map(({ field, message }) => [fields.keyOf(field), message, field]) : [[{ 404: "namespace", 409: "name" }[error.status] ?? fields.keyOf(/\bspec\.[\w.]*\w/.exec(error.message)?.[0]), problemOf(error)]];
    fields.show(causes);
    fill(problem, causes.filter(([key]) => !key).map(([, message, field]) => h("span", field && `${field}: `, message, " ")));
  }

  /** Lets the controller check the records; only then the dialog asks. */
  async function examine(event) {
    event.preventDefault();
    const values = fields.values(), records = recordsOf(values), { name, namespace } = values;
    submit.disabled = true;
    fill(problem);
    const problems = await problemsOf(values, records);
    fields.show(problems);
    const answer = !problems.length && await write(records, true).catch(refuse);
    submit.disabled = false;
    if (!answer || !node.isConnected) return;
    submit.focus();
    // The Secret is written before the cluster.
    const warnings = answer.warnings.filter((one) => !records.secret || !one.includes(`"${records.secret.metadata.name}"`));
    propose({
      title: `${verb} ${name}`, action: verb,
      facts: () => [isImport ? `The controller connects to ${records.cluster.spec.endpoints.join(", ")} and inspects the cluster. The next page shows the result.` : `The controller starts ${count(Number(values.size), "member")} with etcd ${values.version}.`,
        `It makes a backup now and every ${values.interval}${values.log ? ", and stores every change between them" : ""}.`, records.secret && `The credentials are stored encrypted, in the Secret ${records.secret.metadata.name}.`],
      tryOut: () => ({ isPossible: true, content: warnings.length > 0 && h("ul", warnings.map((one) => h("li", one))) }),
      perform: () => write(records, false), done: () => { location.hash = addressOf(namespace, name); },
    });
  }

  /** A user who sees only one namespace most likely wants that one. */
  function update() {
    if (isSuggested || !feed.isWhole) return;
    isSuggested = true;
    const all = [...new Set([...feed.clusters.values()].map((cluster) => cluster.namespace))].sort();
    suggest("namespace", all, all.length === 1 && all[0]);
  }

  if (!isImport) ask("GET", "etcd-versions").then(({ versions = [] }) => suggest("version", [...new Set(versions)], versions.at(-1)), () => {});
  draw();
  return { title: `${verb} a cluster`, node, update, isForm: true, follows: { detail: "brief" } };
}
