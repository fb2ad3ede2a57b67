// The figures of a cluster over time: charts with one cursor, and the changes that the controller made.
import { h, fill, part } from "./h.js";
import { ask, problemOf } from "./api.js";
import { feed } from "./feed.js";
import { duration, now, span, stamp } from "./time.js";
import { words } from "./parts.js";
import { chart, latest } from "./chart.js";
import { addressOf } from "./places.js";

/** The ranges by their names in addresses: [range, step] of the API. */
const ranges = { "1h": ["1h", "1m"], "6h": ["6h", "1m"], "24h": ["24h", "5m"], "7d": ["168h", "1h"], "30d": ["720h", "2h"] };

const panels = [
  { title: "Database", unit: "bytes", lines: [["size", "File", "first"], ["used", "In use", "second"]], help: "The largest database of a member. The quota limits the file." },
  { title: "Requests", unit: "rate", lines: [["requests", "Calls", "first"], ["writes", "Writes", "second"], ["failures", "Failed", "third"]], help: "Calls with one answer at all members, with the probes of the controller; writes are new revisions." },
  { title: "Read latency", unit: "time", lines: [["latency", "Typical", "first"], ["peakLatency", "Slowest", "second"]], help: "The linearizable reads with which the controller probes each voting member." },
  { title: "Keys", unit: "count", lines: [["keys", "Keys", "first"]], help: "The number of keys." },
  { title: "Watches", unit: "count", lines: [["watches", "Open", "first"]], help: "The open watches at all members." },
  { title: "Disk sync, 99 %", unit: "time", lines: [["fsync", "WAL", "first"], ["commit", "Database", "second"]], help: "The 99th percentile at the slowest voting member. It is unknown while nothing is written." },
  { title: "Memory", unit: "bytes", lines: [["memory", "Resident", "first"], ["heap", "Heap", "second"]], help: "The member that needs most. Resident memory includes the pages of the database that it has read." },
  { title: "CPU, in processors", unit: "cpu", lines: [["cpu", "Mean", "first"], ["peakCPU", "Peak", "second"]], help: "The busiest member. The peak is the highest mean between two checkups." },
  { title: "Members", unit: "count", lines: [["serving", "Serving", "first"], ["elections", "Elections", "bars"]], help: "The fewest voting members that served a probe, and the number of new raft terms." },
];

/** An answer of the API with its times in milliseconds. */
export function readTrends({ start, step, series = {}, marks = [], message = "" }) {
  return {
    start: Date.parse(start), step: duration(step), length: Object.values(series)[0]?.length ?? 0, series, message,
    marks: marks.map((mark) => ({ ...mark, time: Date.parse(mark.time), end: Date.parse(mark.end) })),
  };
}

/** The step to which a key moves the cursor; undefined for other keys. */
export function moved(index, length, { key, shiftKey }) {
  const by = { ArrowLeft: -1, ArrowRight: 1, PageUp: 10, PageDown: -10, Home: -Infinity, End: Infinity }[key];
  return by && Math.max(0, Math.min(length - 1, (index ?? length) + by * (shiftKey ? 10 : 1)));
}

/** Creates the section. show(created, limits): when the record was made, and the enforced limits of {memory, cpu}. */
export function trendSection(namespace, name, asked) {
  let range = Object.hasOwn(ranges, asked ?? "") ? asked : null, trends = null, limits = {}, due = 0, turn = 0;
  /** The time of the cursor, which stays when new values arrive. */
  let pointed = null;
  const charts = panels.map(chart);
  const choices = part("div.ranges", (chosen) => Object.keys(ranges).map((one) => h("button", { type: "button", "aria-label": `Show the last ${one}`, "aria-pressed": String(one === chosen), onclick: () => choose(one) }, one.replace(/\D/, " $&"))));
  const problem = h("p.problem"), readout = h("p.readout.aside");
  const grid = h("div.charts", { role: "slider", tabindex: 0, "aria-label": "Time in the charts", "aria-valuemin": 0, hidden: true, onkeydown: press, onblur: () => point(null), onpointerleave: ({ pointerType }) => pointerType === "mouse" && point(null) }, charts);
  for (const one of charts) for (const type of ["pointermove", "pointerdown"]) one.addEventListener(type, ({ clientX }) => point(one.indexAt(clientX)));
  const changes = part("ul.marks", (marks) => marks.length > 0 && marks.map((mark) => {
    const go = () => point(Math.max(0, Math.floor((mark.time - trends.start) / trends.step)));
    return h("li", h("button.quiet", { type: "button", title: `${mark.message ?? ""}; ${span(mark.end - mark.time)}`, onclick: go, onfocus: go, onpointerenter: go }, words(mark.cause), h("span.aside", ` ${stamp(mark.time).slice(5, 16)}`)));
  }));
  const node = h("section.trends", h("div.head", h("h2", "Trends", h("span.aside", ", times in UTC")), choices), problem, grid, readout, changes);
  const index = () => (pointed == null || !trends ? null : Math.max(0, Math.min(trends.length - 1, Math.floor((pointed - trends.start) / trends.step))));

  function point(next) {
    if (!trends) return;
    pointed = next == null ? null : trends.start + next * trends.step;
    charts.forEach((one) => one.point(next));
    const marks = next == null ? [] : trends.marks.filter(({ time, end }) => time < pointed + trends.step && end >= pointed);
    const text = next == null ? `One value for each ${span(trends.step)}. Grey is unknown, and a flag is a change by the controller. Point at a chart, or use the arrow keys.`
      : [stamp(pointed).replace(":00 UTC", " UTC"), ...marks.map((mark) => `${words(mark.cause)}: ${mark.message ?? ""}`)].join(". ");
    fill(readout, text);
    grid.setAttribute("aria-valuemax", trends.length - 1);
    grid.setAttribute("aria-valuenow", next ?? trends.length - 1);
    grid.setAttribute("aria-valuetext", [next == null ? "Now" : text, ...charts.map((one) => one.spoken())].join(". "));
  }

  function press(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const next = event.key === "Escape" && pointed != null ? null : moved(index(), trends.length, event);
    if (next === undefined) return;
    event.preventDefault();
    event.stopPropagation(); // Escape would leave the page.
    point(next);
  }

  function choose(next) {
    [range, due, pointed] = [next, 0, null];
    history.replaceState(null, "", addressOf(namespace, name, "", { range }));
    load();
  }

  function draw() {
    if (!trends) return;
    const bounds = { Database: ["Quota", latest(trends.series.quota ?? [], trends)], Memory: ["Limit", limits.memory], "CPU, in processors": ["Limit", limits.cpu] };
    grid.hidden = false;
    charts.forEach((one, i) => one.show(trends, bounds[panels[i].title]));
    changes.show(trends.marks.slice(-12).reverse());
    point(index());
  }

  function load() {
    choices.show(range);
    if (Date.now() < due || feed.isSilent) return;
    const mine = turn += 1, [length, step] = ranges[range];
    due = Date.now() + (duration(step) > 300e3 ? 300e3 : 30e3);
    ask("GET", `trends?${new URLSearchParams({ clusters: `${namespace}/${name}`, range: length, step })}`).then(({ items }) => mine === turn && take(items[0]), (error) => {
      if (mine !== turn) return;
      fill(problem, trends && "The charts are not current. ", problemOf(error));
      due = Date.now() + 30e3;
    });
  }

  /** The answer leaves out a cluster whose trends the user may not read. */
  function take(answer) {
    trends = answer ? readTrends(answer) : null;
    fill(problem, trends?.message ? `Values are missing: ${trends.message}.` : null);
    if (trends) {
      // The first values of a new cluster come within seconds.
      if (trends.series.size.every((value) => value == null)) due = Date.now() + 10e3;
      return draw();
    }
    grid.hidden = true;
    changes.show([]);
    fill(readout, "You need the right to get etcdclusters/trends.");
  }

  node.show = (created, next) => {
    range ??= ["1h", "6h"].find((one) => now() - Date.parse(created) < duration(one)) ?? "24h";
    node.classList.toggle("silent", feed.isSilent);
    if (JSON.stringify(next) !== JSON.stringify(limits)) {
      limits = next;
      draw();
    }
    load();
  };
  return node;
}
