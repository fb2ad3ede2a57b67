// Small trends in the rows of the fleet. One request gets those of all rows that exist, which are about a screenful.
import { h, s, fill } from "./h.js";
import { ask } from "./api.js";
import { feed } from "./feed.js";
import { latest, path, units } from "./chart.js";
import { readTrends } from "./trends.js";

/** The figures that a user can choose: [name, unit] by metric. */
export const figures = { used: ["Data", "bytes"], writes: ["Writes", "rate"], requests: ["Calls", "rate"], latency: ["Latency", "time"], memory: ["Memory", "bytes"], cpu: ["CPU", "cpu"] };

const patience = 120e3, width = 84, height = 18;

/** Creates the cells of a list: cell(cluster). choose(metric) changes the figure, and update() renews old values. */
export function sparklines(place, metric) {
  /** {time, trends} by "NAMESPACE/NAME"; without trends if the controller sent none. */
  let known = new Map(), isAsking = false;
  const cells = () => [...place().querySelectorAll(".spark")];

  function draw(node) {
    const entry = known.get(node.key), values = entry?.trends?.series[metric] ?? [], [name, unit] = figures[metric];
    const highest = Math.max(...values.filter((value) => value != null));
    if (highest < 0) return fill(node, entry && h("span.aside", { title: `${name}: unknown for the last 24 hours` }, "–"));
    const last = latest(values, entry.trends), text = `${name} in the last 24 hours: ${last == null ? "unknown" : units[unit](last)} now, ${units[unit](highest)} at most`;
    const d = path(values, (i) => 1 + (i / (values.length - 1)) * (width - 2), (value) => height - 2 - (highest ? value / highest : 0) * (height - 4));
    return fill(node, s("svg", { width, height, role: "img", "aria-label": text }, s("title", text), s("path.base", { d: `M0 ${height - 1.5}H${width}` }), s("path.series", { d })));
  }

  async function load() {
    // A narrow screen has no such column.
    const names = cells().filter((node) => node.offsetParent && !(Date.now() - known.get(node.key)?.time < patience)).map((node) => node.key).slice(0, 200);
    const present = known;
    if (names.length && !feed.isSilent) {
      const { items = [] } = await ask("POST", "trends", { clusters: names.join(), range: "24h", step: "30m", metrics: metric }).catch(() => ({}));
      if (present.size > 2000) present.clear();
      for (const name of names) present.set(name, { time: Date.now() });
      for (const item of items) present.set(`${item.namespace}/${item.cluster}`, { time: Date.now(), trends: readTrends(item) });
      cells().forEach(draw);
    }
  }

  /** Rows that pass while the user scrolls are not asked for. */
  function update() {
    if (isAsking) return;
    isAsking = true;
    setTimeout(() => load().finally(() => { isAsking = false; }), 250);
  }
  return {
    update,
    cell(cluster) {
      update();
      return draw(Object.assign(h("span.spark"), { key: `${cluster.namespace}/${cluster.name}` }));
    },
    choose(next) {
      [metric, known] = [next, new Map()];
      cells().forEach(draw);
      update();
    },
  };
}
