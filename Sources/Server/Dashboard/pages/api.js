// Requests to the controller, with the session of this browser.
/* global TextDecoderStream */

/** Works behind a proxy that adds a path, too. */
const root = new URL("../", document.baseURI);
const place = "lodestone-session";

/** An answer with an error; the message is the controller's. */
export class Refusal extends Error {
  constructor(status, message, causes = []) {
    super(message);
    this.status = status;
    /** The problems of single fields: {field, message}. */
    this.causes = causes;
  }
}

/** The sentence for a failed request. */
export const problemOf = (error) => (error.status || error instanceof RangeError ? error.message : "The controller does not answer.");

export const session = {
  /** One half of the session's secret; the other half is a cookie that scripts cannot read. */
  get key() { return localStorage.getItem(place); },
  /** Begins a session with {token} or {code}. */
  async begin(proof) {
    const answer = await ask("POST", "session", proof);
    localStorage.setItem(place, answer.key);
    return answer;
  },
  /** Forgets a session that has ended. */
  forget() { localStorage.removeItem(place); },
  /** Ends the session. */
  async end() {
    try {
      await ask("DELETE", "session");
    } finally {
      session.forget();
    }
  },
};

/** Sends a request and returns the response; throws a Refusal for an error status. */
export async function send(method, path, body, signal, type = "application/json") {
  const headers = { Accept: "application/json" };
  if (session.key) headers["X-Lodestone-Session"] = session.key;
  if (body) headers["Content-Type"] = type;
  const response = await fetch(new URL(path, root), { method, headers, signal, cache: "no-store", body: body && JSON.stringify(body) });
  if (response.ok) return response;
  const status = await response.json().catch(() => ({}));
  throw new Refusal(response.status, status.message ?? `The controller responded with status ${response.status}.`, status.details?.causes);
}

/** Sends a request and returns the document of the answer. */
export const ask = async (method, path, body, signal) => (await send(method, path, body, signal)).json();

/** Reads keys or a value; the parameters are in the body if they do not fit into a URL, as a long key does not. */
export function askKeys(path, selection) {
  const query = String(new URLSearchParams(selection));
  return query.length > 1000 ? ask("POST", path, selection) : ask("GET", `${path}?${query}`);
}

/**
 * Loads lists of records, or of entries of the history: paths by name, null for none. Returns {found, problem}.
 *
 * A list that cannot be loaded keeps its former records, and `problem` says why. It is empty if the user may not read it.
 */
export async function askAll(paths, former) {
  let problem = "";
  const load = async ([name, path]) => {
    try {
      const answer = path && await ask("GET", path);
      return [name, answer?.items ?? answer?.entries ?? []];
    } catch (error) {
      if (error.status === 403) return [name, []];
      problem = problemOf(error);
      return [name, former[name]];
    }
  };
  const found = Object.fromEntries(await Promise.all(Object.entries(paths).map(load)));
  return { found, problem };
}

/**
 * Sends a change, {method, path, body, type}, and returns the record with the warnings of the controller.
 *
 * A trial is checked like the change, and changes nothing.
 */
export async function change({ method, path, body, type }, isTrial) {
  const options = method === "DELETE" ? {} : { fieldManager: "lodestone", fieldValidation: "Strict" };
  const response = await send(method, `${path}?${new URLSearchParams({ ...options, ...(isTrial && { dryRun: "All" }) })}`, body, undefined, type);
  // RFC 7234, 5.5: 299 - "text", 299 - "text"
  const headers = [...(response.headers.get("Warning") ?? "").matchAll(/299 (\S+) "((?:[^"\\]|\\.)*)"/g)];
  // A line of an outline repeats its agent as a label (`APIWarning`).
  const warnings = headers.map(([, agent, text]) =>
    text.slice(["plan", "now"].includes(agent) ? `${agent}: `.length : 0).replace(/\\(.)/g, "$1"));
  return { record: await response.json(), warnings };
}

/** The path of one record, or of all records if there is no name; some kinds have no namespace. */
export const recordPath = (plural, namespace, name) => ["apis/lodestone.dev/v1alpha1", ...(namespace ? ["namespaces", namespace] : []), plural, ...(name ? [name] : [])].map(encodeURIComponent).join("/").replaceAll("%2F", "/");

/** The path of records: records("etcdbackups", "default", {labelSelector: "…"}). */
export function records(plural, namespace, selection = {}) {
  const group = plural === "events" ? "api/v1" : "apis/lodestone.dev/v1alpha1";
  return `${group}/namespaces/${encodeURIComponent(namespace)}/${plural}?${new URLSearchParams(selection)}`;
}

/** The lines of a response that is a stream. */
export async function* lines(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  // The first line of a large fleet comes in hundreds of pieces, which are joined once.
  let pieces = [];
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const [end, ...more] = value.split("\n");
    pieces.push(end);
    for (const start of more) {
      const line = pieces.join("");
      pieces = [start];
      if (line) yield line;
    }
  }
}
