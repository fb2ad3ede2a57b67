// The report of the fleet, kept current by one stream while the page is visible.
import { lines, problemOf, send, session } from "./api.js";
import { setClock } from "./time.js";

/** After this time without a line the page no longer claims to know the state; the controller sends one each second. */
const patience = 10e3;
/** How many clusters the first line has: more than a screen shows. */
const first = "100";

export const feed = {
  /** Reports of clusters by "NAMESPACE/NAME"; a changed cluster has a new object. */
  clusters: new Map(),
  /** The last report without its clusters; null before the first one. */
  report: null,
  /** When the last line arrived, by the clock of the browser. */
  heard: 0,
  /** Whether the last line is too old to rely on. */
  isSilent: false,
  /** Whether `clusters` has all clusters; the first line of a large fleet has only the most urgent ones. */
  get isWhole() { return Boolean(feed.report) && feed.clusters.size >= (feed.report.summary?.clusters ?? 0); },
  /** Why there is no report; empty if there is one. */
  problem: "",
};

let selection = null;
/** The names of the clusters in the order in which the stream first named them; `times` counts by it. */
let order = [];
const nothing = () => ({ clusters: new Map(), report: null, heard: 0 });
/** The last report of the whole fleet. */
let fleet = nothing();
let stream = null;
let listener = () => {};
let onEnd = () => {};

/** Sets the functions that are called after each line, and when the session has ended. */
export function listen(changed, ended) {
  [listener, onEnd] = [changed, ended];
}

const isFleet = (part) => Boolean(part?.detail && !part.cluster);

/** Follows a part of the report: {detail: "brief"}, or {namespace, cluster}; null follows nothing and forgets the fleet. */
export function follow(part) {
  if (JSON.stringify(part) === JSON.stringify(selection)) return;
  if (isFleet(selection)) fleet = { clusters: feed.clusters, report: feed.report, heard: feed.heard };
  // The next user may have other rights.
  if (!part) [fleet, feed.heard, feed.isSilent] = [nothing(), 0, false];
  selection = part;
  // The way back to the fleet shows it at once, if it was current a moment ago.
  const isCurrent = isFleet(part) && Date.now() - fleet.heard < patience;
  Object.assign(feed, { problem: "" }, isCurrent ? fleet : { clusters: new Map(), report: null });
  restart();
}

function restart() {
  stream?.abort();
  stream = null;
  if (!selection || document.hidden) return;
  stream = new AbortController();
  run(stream.signal, selection);
}

async function run(signal, part) {
  for (let pause = 500; !signal.aborted; pause = Math.min(pause * 2, 5000)) {
    try {
      const response = await send("GET", `report?${new URLSearchParams({ ...part, watch: "true", first })}`, null, signal);
      for await (const line of lines(response.body)) {
        if (signal.aborted) return;
        take(JSON.parse(line));
        pause = 500;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (error.status === 401) return end(error.message);
      feed.problem = problemOf(error);
      listener();
    }
    await new Promise((done) => setTimeout(done, pause));
  }
}

function take({ type, report, removed, times, object }) {
  if (type === "ERROR") throw Object.assign(new Error(object.message), { status: object.code });
  if (type === "REPORT") [feed.clusters, order] = [new Map(), []];
  const { clusters = [], ...rest } = report;
  for (const cluster of clusters) {
    const name = `${cluster.namespace}/${cluster.name}`;
    if (!feed.clusters.has(name)) order.push(name);
    feed.clusters.set(name, cluster);
  }
  for (const name of removed ?? []) feed.clusters.delete(name);
  for (const [time, numbers] of Object.entries(times?.observedTime ?? {})) {
    for (const number of numbers) renew(order[number], () => ({ observedTime: time }));
  }
  for (const [time, numbers] of Object.entries(times?.recoverableTo ?? {})) {
    for (const number of numbers) renew(order[number], (cluster) => ({ backup: { ...cluster.backup, recoverableTo: time } }));
  }
  for (const [time, numbers] of Object.entries(times?.keptUntil ?? {})) {
    for (const number of numbers) renew(order[number], ({ loss }) => ({ loss: { ...loss, keptUntil: time } }));
  }
  Object.assign(feed, { report: rest, heard: Date.now(), isSilent: false, problem: "" });
  setClock(report.time);
  listener();
}

/** A changed cluster has a new object. */
function renew(name, change) {
  const cluster = feed.clusters.get(name);
  if (cluster) feed.clusters.set(name, { ...cluster, ...change(cluster) });
}

function end(message) {
  session.forget();
  follow(null);
  onEnd(message);
}

setInterval(() => {
  if (!selection || document.hidden || !feed.heard || feed.isSilent || Date.now() - feed.heard < patience) return;
  feed.isSilent = true;
  listener();
  // A connection can be lost without an error.
  restart();
}, 1000);

// A browser has few connections for all windows, so hidden ones have none.
document.addEventListener("visibilitychange", () => {
  if (document.hidden) feed.isSilent = Boolean(feed.heard);
  restart();
  listener();
});
