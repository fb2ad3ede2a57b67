// The records for a new cluster, from the values of a form. Those of an import are the ones that `lodestone import`
// writes; DashboardRuleTests compares both.

import { duration } from "./time.js";

const label = "lodestone.dev/imported-for";
/** The entries of the Secret, by the name of their field. */
const entries = { ca: "ca.crt", certificate: "tls.crt", key: "tls.key", user: "username", password: "password" };
const declined = { enabled: false };
const listOf = (text) => text.split(/[\s,]+/).filter(Boolean);

function backupOf(values) {
  const s3 = { endpoint: values.s3Endpoint, bucket: values.s3Bucket, ...(values.s3Region && { region: values.s3Region }), ...(values.s3Secret && { credentialsSecretRef: { name: values.s3Secret } }) };
  const storage = { directory: { type: "Directory", path: values.path }, s3: { type: "S3", s3 } }[values.storage];
  const encryption = values.encryption ? { secretRef: { name: values.encryption } } : values.clear && declined;
  const retention = `${Math.max(168, Math.ceil((24 * duration(values.interval)) / 3600e3))}h`;
  return {
    interval: values.interval, ...(storage && { storage }), ...(encryption && { encryption }),
    retention: { keepLast: 24, daily: 7 }, log: values.log ? { interval: "5s", retention } : declined, drill: values.drill ? { interval: "24h" } : declined,
  };
}

const clusterOf = ({ name, namespace }, spec) => ({ apiVersion: "lodestone.dev/v1alpha1", kind: "EtcdCluster", metadata: { name, namespace }, spec });

/** The client URLs in a text; as in etcdctl, certificates decide about a missing scheme. */
const endpointsOf = ({ endpoints, ca, certificate }) => listOf(endpoints).map((one) => (one.includes("://") ? one : `${ca || certificate ? "https" : "http"}://${one}`).replace(/\/$/, ""));

/** Returns {secret, cluster} for a cluster that runs elsewhere; there is no Secret without a certificate or a user. */
export function imported(values) {
  const { name, namespace } = values, secretRef = { name: `${name}-import` }, given = Object.entries(entries).filter(([field]) => values[field]), metricsURLs = listOf(values.metrics);
  return {
    secret: given.length > 0 && { apiVersion: "v1", kind: "Secret", metadata: { ...secretRef, namespace, labels: { [label]: name } },
      stringData: Object.fromEntries(given.map(([field, entry]) => [entry, entry.includes(".") ? `${values[field]}\n` : values[field]])) },
    cluster: clusterOf(values, { provider: "Imported", endpoints: endpointsOf(values), ...(metricsURLs.length && { metricsURLs }),
      ...((values.ca || values.certificate) && { tls: { secretRef } }), ...(values.user && { auth: { secretRef } }), backup: backupOf(values) }),
  };
}

/** Returns {cluster} for a cluster that Lodestone runs. */
export const created = (values) => ({
  cluster: clusterOf(values, { version: values.version, size: Number(values.size), tls: values.tls ? { automatic: true } : declined,
    ...(values.users && { auth: { enabled: true, secretRef: { name: `${values.name}-root` } } }), ...(values.quota && { storage: { quota: values.quota } }), backup: backupOf(values) }),
});

/** A Secret without its values, for a screen that others may see. */
export const withoutValues = (secret) => ({ ...secret, stringData: Object.fromEntries(Object.keys(secret.stringData).map((entry) => [entry, "hidden"])) });

/** A patch that replaces the values of a Secret, unless something else than an import of this cluster has made it. */
export const replacement = ({ metadata, stringData }) => [{ op: "test", path: `/metadata/labels/${label.replace("/", "~1")}`, value: metadata.labels[label] },
  { op: "add", path: "/data", value: {} }, { op: "add", path: "/stringData", value: stringData }];

/** The problems that the controller would find only when it connects, as [field, message]. */
export function accessProblems(values) {
  const { ca, certificate, key, user, password } = values, has = (text, kind) => new RegExp(`-----BEGIN [A-Z ]*${kind}-----[^]+-----END [A-Z ]*${kind}-----`).test(text);
  const noCertificate = "This is not a whole certificate in PEM. It begins with -----BEGIN CERTIFICATE-----.";
  return [
    ca && !has(ca, "CERTIFICATE") && ["ca", noCertificate], certificate && !has(certificate, "CERTIFICATE") && ["certificate", noCertificate],
    key && !has(key, "PRIVATE KEY") && ["key", "This is not a whole private key in PEM. Its first line ends with PRIVATE KEY-----."],
    /BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(key) && ["key", "The key is protected by a password. Remove it with: openssl pkey -in FILE"],
    certificate && !key && ["key", "A client certificate needs its key."], key && !certificate && ["certificate", "A key needs its client certificate."],
    user && !password && ["password", "A user needs a password."], password && !user && ["user", "A password needs a user."],
    (ca || certificate) && endpointsOf(values).some((one) => one.startsWith("http://")) && ["endpoints", "Certificates are used only with https://. Change the URL, or remove the certificates."],
  ].filter(Boolean);
}
