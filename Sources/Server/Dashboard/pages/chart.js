// One chart of figures over time. A value that is null is unknown: it is a gap, never a line at 0.
import { h, s, fill } from "./h.js";
import { now } from "./time.js";
import { bytes, drawing, num, ticks } from "./parts.js";

const height = 122, left = 58, top = 8, bottom = 22;
const short = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });
const digits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });

/** The text of a value, by its unit. */
export const units = {
  bytes: (value) => bytes(Math.round(value)),
  count: (value) => (value < 10000 ? num(value) : short.format(value)),
  rate: (value) => `${short.format(value)}/s`,
  time: (value) => (value >= 1 ? `${digits.format(value)} s` : `${digits.format(value * 1000)} ms`),
  cpu: (value) => digits.format(value),
};

/** The upper end of an axis: a round number of which the half is round too. */
export function ceiling(highest, unit) {
  const least = { bytes: 1024, count: 2, rate: 1, time: 0.001, cpu: 0.01 }[unit], value = Math.max(highest, least);
  const [base, factors] = unit === "bytes" ? [2, [1, 1.5, 2]] : [10, unit === "count" && value < 10 ? [2, 4, 6, 8, 10] : [1, 1.2, 1.6, 2, 3, 4, 6, 8, 10]];
  const power = base ** Math.floor(Math.log(value) / Math.log(base));
  return power * (factors.find((factor) => power * factor >= value) ?? base);
}

/** The path through the known values; a value between two gaps is a short dash. */
export const path = (values, x, y) => values.map((value, i) => (value == null ? "" : `${values[i - 1] == null ? "M" : "L"}${x(i).toFixed(1)} ${y(value).toFixed(1)}${values[i - 1] == null && values[i + 1] == null ? "m-1.5 0h3" : ""}`)).join("");

/** The runs of steps for which a test holds: [first, last + 1]. */
export function runs(length, holds) {
  const found = [];
  for (let i = 0; i < length; i += 1) {
    if (!holds(i)) continue;
    if (found.at(-1)?.[1] === i) found.at(-1)[1] = i + 1;
    else found.push([i, i + 1]);
  }
  return found;
}

/** The present value: the newest one of the last ten minutes, because checkups are some minutes apart. */
export const latest = (values, { start, step }) => values.findLast((value, i) => value != null && start + (i + 1) * step > now() - 600e3) ?? null;

/**
 * Creates a chart. lines: [metric, name, class]; the class "bars" counts events.
 *
 * show(trends, limit): trends are {start, step, length, series, marks} in milliseconds, a limit is [name, value].
 * point(index): puts the cursor at a step, or removes it for null. indexAt(clientX): the step below the pointer.
 */
export function chart({ title, help, unit, lines }) {
  let trends = null, limit = null, most = 1, across = 0, index = null;
  const cursor = s("g.cursor"), legend = h("ul.legend"), when = h("span.aside");
  const valuesOf = (metric) => trends?.series[metric] ?? [];
  const x = (i) => ((i + 0.5) / trends.length) * across, y = (value) => top + (1 - value / most) * (height - top - bottom);
  const picture = drawing(height, `${title} over time`, draw);
  const node = h("figure.trend", h("figcaption", h("b", { title: help }, title), when), legend, picture);

  function draw(width) {
    if (!trends) return s("svg");
    across = width - left - 4;
    const { start, step, length } = trends, end = start + step * length, floor = height - bottom;
    const at = (time) => Math.max(0, Math.min(1, (time - start) / (end - start))) * across;
    const highest = Math.max(0, ...lines.flatMap(([metric]) => valuesOf(metric).filter((value) => value != null)));
    // A limit far above the values would press them to the floor.
    const isNear = limit && limit[1] <= highest * 4;
    most = ceiling(isNear ? Math.max(highest, limit[1]) : highest, unit);
    const gaps = runs(length, (i) => lines.every(([metric]) => valuesOf(metric)[i] == null)), isEmpty = gaps[0]?.[1] - gaps[0]?.[0] === length;
    const line = ([metric, , kind]) => (kind === "bars"
      ? s("path.bars", { d: valuesOf(metric).map((value, i) => (value ? `M${x(i).toFixed(1)} ${floor}V${y(value).toFixed(1)}` : "")).join("") })
      : s("path.series", { class: kind, d: path(valuesOf(metric), x, y) }));
    point(index);
    return s("svg.chart", { width, height }, s("g", { transform: `translate(${left})` },
      gaps.map(([from, to]) => s("rect.gap", { x: (from / length) * across, width: ((to - from) / length) * across, y: top, height: floor - top })),
      trends.marks.map(({ time, end }) => [s("rect.change", { x: at(time), width: at(end) - at(time), y: top, height: floor - top }), s("path.flag", { d: `M${at(time)} ${floor}V${top}l-3 -6h6l-3 6` })]),
      [0, 0.5, 1].map((share) => [s("path.grid", { d: `M0 ${y(most * share)}H${across}` }), !isEmpty && s("text.end", { x: -6, y: y(most * share) + 4 }, share ? units[unit](most * share).replace(".0 ", " ") : "0")]),
      isEmpty && s("text.middle", { x: across / 2, y: (top + floor) / 2 - 6 }, "unknown in this time"),
      isNear && s("path.limit", { d: `M0 ${y(limit[1])}H${across}` }), [...lines].reverse().map(line), ticks(start, end, at, across, floor, 46), cursor));
  }

  /** The values at the cursor, or the present ones: [name, text, class]. Events are counted over the whole time. */
  const readings = () => lines.map(([metric, name, kind]) => {
    const values = valuesOf(metric), known = values.filter((one) => one != null);
    const value = index != null ? values[index] : kind === "bars" ? (known.length ? known.reduce((sum, one) => sum + one) : null) : latest(values, trends);
    return [name, value == null ? "unknown" : units[unit](value), kind];
  });

  function point(next) {
    index = next;
    if (!trends) return;
    fill(legend, [...readings(), ...(limit ? [[limit[0], units[unit](limit[1]), "limit"]] : [])].map(([name, text, kind]) =>
      h("li", h("i", { class: kind }), name, h("b", { class: text === "unknown" ? "unknown" : "" }, text))));
    fill(when, index != null && new Date(trends.start + index * trends.step).toISOString().slice(trends.step < 3600e3 ? 11 : 5, 16).replace("T", " "));
    fill(cursor, index != null && [s("path", { d: `M${x(index)} ${top}V${height - bottom}` }),
      lines.map(([metric, , kind]) => kind !== "bars" && valuesOf(metric)[index] != null && s("circle", { class: kind, cx: x(index), cy: y(valuesOf(metric)[index]), r: 3 }))]);
  }

  return Object.assign(node, {
    point,
    show(next, bound) {
      [trends, limit] = [next, bound?.[1] ? bound : null];
      point(index);
      picture.redraw();
    },
    indexAt(clientX) {
      const box = picture.getBoundingClientRect(), inside = ((clientX - box.left) / box.width) * (across + left + 4) - left;
      return Math.max(0, Math.min(trends.length - 1, Math.floor((inside / across) * trends.length)));
    },
    /** The values in words, for a screen reader. */
    spoken: () => `${title}: ${readings().map(([name, text]) => `${name} ${text}`).join(", ")}`,
  });
}
