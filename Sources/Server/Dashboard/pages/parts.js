// Small parts that several pages use.
import { h, s, part } from "./h.js";
import { feed } from "./feed.js";
import { stamp } from "./time.js";

const plain = new Intl.NumberFormat("en-US");
/** A number with separators; "unknown" if there is none. */
export const num = (number) => (number == null ? "unknown" : plain.format(number));

const units = ["B", "KiB", "MiB", "GiB", "TiB"];
/** A size of the API ("3272Ki", "20512") in bytes; null if there is none. */
export function size(text) {
  const parts = /^([\d.]+)([KMGT]?)i?$/.exec(text ?? "");
  return parts && Number(parts[1]) * 1024 ** " KMGT".indexOf(parts[2] || " ");
}
/** Bytes as people read them. */
export function bytes(number) {
  if (number == null) return "unknown";
  let unit = 0;
  while (number >= 1024 && unit < 4) [number, unit] = [number / 1024, unit + 1];
  return `${number >= 100 || unit === 0 ? Math.round(number) : number.toFixed(1)} ${units[unit]}`;
}
/** "MemberWithoutQuorum" as "Member without quorum". The API leaves out names that are not set yet. */
export const words = (name) => (name ?? "Unknown").replace(/([a-z])([A-Z])/g, (_, end, start) => `${end} ${start.toLowerCase()}`);
/** "1 cluster", "2 clusters" */
export const count = (number, noun) => `${num(number)} ${noun}${number === 1 ? "" : "s"}`;

/** The states, worst first. */
export const states = ["Critical", "Unknown", "Attention", "OK", "Hibernated", "Retired"];

/** Whether a cluster serves no clients on purpose, so that it needs no new backups. */
export const isAtRest = (cluster) => ["Hibernated", "Retired"].includes(cluster.phase);

/** The state to show: a good state is unknown while the controller is silent. */
export const stateOf = (report) => (feed.isSilent && report.state === "OK" ? "Unknown" : report.state);

/** The state for a verdict, a severity or a condition. */
const meanings = {
  Healthy: "OK", Consistent: "OK", Passed: "OK", Equal: "OK", Succeeded: "OK",
  Degraded: "Attention", Lagging: "Attention", Warning: "Attention", Info: "OK",
  QuorumLost: "Critical", Diverged: "Critical", Failed: "Critical", Different: "Critical", Critical: "Critical", Lost: "Critical",
};
export const meaning = (name) => meanings[name] ?? "Unknown";

/** Each state has a shape and a word, so that nothing depends on colour. */
const shapes = {
  Critical: () => [s("path", { d: "M1 1h10v10H1z" }), s("path.cut", { d: "M6 3v4M6 8.6v.4" })],
  Unknown: () => [s("circle.open", { cx: 6, cy: 6, r: 4.8 }), s("path.line", { d: "M4.4 4.9c0-2 3.2-2 3.2 0 0 1.2-1.6 1.1-1.6 2.3M6 8.7v.3" })],
  Attention: () => [s("path", { d: "M6 .8 11.6 11H.4z" }), s("path.cut", { d: "M6 4.4v3M6 9v.3" })],
  OK: () => [s("circle", { cx: 6, cy: 6, r: 2.6 })],
  Hibernated: () => [s("path.line", { d: "M4.4 3v6M7.6 3v6" })],
  Retired: () => [s("path.line", { d: "M2 6h8M7 3l3 3-3 3" })],
};
export const mark = (state) => s("svg.mark", { class: state.toLowerCase(), viewBox: "0 0 12 12", "aria-hidden": "true" }, shapes[state]());
export const badge = (state, text = state) => h("span.state", { class: state.toLowerCase() }, mark(state), text);

/** One bar for each voting member. */
export function pips(cluster) {
  const { votingMembers: all = 0, readyMembers: ready = 0 } = cluster;
  if (cluster.state === "Hibernated") return h("span.aside", `${all} stopped`);
  if (cluster.phase === "Retired") return h("span.aside", `${all} retired`);
  const isBlind = cluster.stale || cluster.phase === "Unknown" || feed.isSilent;
  const bars = Array.from({ length: Math.min(all, 9) }, (_, i) => s("rect", { class: isBlind ? "blind" : i < ready ? "up" : "down", x: i * 7 + 0.5, y: 1.5, width: 4, height: 9 }));
  return h("span.pips", { class: isBlind ? "unknown" : ready < all ? "short" : "", title: isBlind ? "Whether the members serve is not known." : `${ready} of ${count(all, "voting member")} ${all === 1 ? "serves" : "serve"}.` },
    s("svg", { width: bars.length * 7, height: 12, "aria-hidden": "true" }, bars), `${isBlind ? "?" : ready}/${all || "?"}`);
}

/** A remark about records that are old or missing because the last request for them failed: show(time, problem). */
export const oldRecords = () => part("p.problem", (time, problem) => problem && [time ? `Some records on this page are from ${stamp(time)}. ` : "Some records are missing. ", problem]);

/** How full a database is. */
export function gauge(used, quota) {
  if (used == null) return h("span.unknown", "unknown");
  if (!quota) return h("span", bytes(used));
  const share = used / quota;
  return h("span.gauge", { class: share >= 0.95 ? "critical" : share >= 0.8 ? "attention" : "", title: `${Math.round(share * 100)} % of the quota of ${bytes(quota)}` },
    s("svg", { width: 34, height: 6, "aria-hidden": "true" }, s("rect.all", { width: 34, height: 6 }), s("rect.used", { width: Math.max(1, Math.min(34, share * 34)), height: 6 })),
    h("span", bytes(used)));
}

/** A table that scrolls sideways. Titles are [text, class]; the first cell of a row is its heading. */
export const table = (label, titles, rows) => h("div.scroll", { tabindex: 0, role: "region", "aria-label": label }, h("table",
  h("thead", h("tr", titles.map(([title, kind]) => h("th", { scope: "col", class: kind }, title)))),
  h("tbody", rows.map((cells) => h("tr", cells.map((cell, i) => (i ? h("td", { class: titles[i][1] }, cell) : h("th", { scope: "row" }, cell))))))));

/** Copies a text; where the browser does not allow that, it selects the text, so that it can be copied by hand. */
async function copy(text, node, button) {
  try {
    await navigator.clipboard.writeText(text);
    button.classList.add("copied");
    setTimeout(() => button.classList.remove("copied"), 1500);
  } catch {
    getSelection().selectAllChildren(node);
  }
}

/** A command with a button that copies it. */
export function command(text) {
  const code = h("code", text), button = h("button.quiet.copy", { type: "button", "aria-label": `Copy: ${text}`, onclick: () => copy(text, code, button) });
  return h("span.command", code, button);
}

/** A finding for a row. A row would cut off a chain of errors before its cause, so it gets only both ends. */
export function brief({ message }) {
  const links = message.replaceAll("`", "").split("; ")[0].split(": ");
  const cause = links.at(-1);
  // Lists of figures have colons too.
  const isChain = links.length > 2 && /^[^(]*(fail|cannot)[^(]*$/.test(links[0]) && links[1].includes("/") &&
    /^[^()"]+$/.test(cause);
  return isChain ? `${links[0].split(", so ")[0]}: ${cause}` : message.replaceAll("`", "");
}

/** A message of the controller, whose parts between backticks are code. */
export const prose = (text = "") => text.split("`").map((piece, index) => (index % 2 ? h("code", piece) : piece));

/** The steps of a remedy. Only their commands can be copied, and `more` adds to each; no text becomes a command. */
export const remedy = (steps = [], more = () => null) => steps.map(({ text = "", command, line }) => {
  if (!command) return text;
  const code = h("code", line);
  const button = h("button.quiet.copy", { type: "button", "aria-label": `Copy: ${line}`, onclick: () => copy(line, code, button) });
  return [text, h("span.inline", code, button, more(command))];
});

/** The steps of a remedy by sentence; each command of a list in a sentence begins a new one. */
export function sentences(steps = []) {
  const all = [[]];
  for (const step of steps) {
    const pieces = (step.text ?? "").split(/(?<=\.)(?<!(?:^|\. )\d+\.) /);
    let text = pieces.pop();
    for (const piece of pieces) {
      all.at(-1).push({ text: piece });
      all.push([]);
    }
    const link = step.command && all.at(-1).some((one) => one.command) && /, (then )?$/.exec(text);
    if (link) {
      all.at(-1).push({ text: `${text.slice(0, link.index)}.` });
      all.push([]);
      text = "Then run ";
    }
    if (text || step.command) all.at(-1).push({ ...step, text });
  }
  return all.filter((sentence) => sentence.length > 0);
}

/** A remedy with a line for each step. */
export const remedyList = (steps, more) => h("div.remedy", h("b", "Remedy:"), h("ul", sentences(steps).map((sentence) =>
  h("li", { class: /^\d+\. /.test(sentence[0].text) ? "numbered" : "" }, remedy(sentence, more)))));

/** A message as its first fact and the details that follow it; other first words than these can be names. */
export function headline(message) {
  const parts = message.split(/[;.] (?![^(]*\))(?=(?:[^"]*"[^"]*")*[^"]*$)/);
  const links = parts[0].split(": ");
  const place = links.findIndex((link, index) => index > 0 && index < links.length - 1 && /^\S*\/\S*$/.test(link));
  const location = place < 0 ? [] : [`Location: ${links.splice(place, 1)}`];
  return [links.join(": "), ...location, ...parts.slice(1)].map((part) =>
    part.replace(/^(no|none|only|the|all|new|one|many|much|check) /, (word) => word[0].toUpperCase() + word.slice(1)));
}

/** A drawing in real pixels, drawn again when its width changes, with its content as text. */
export function drawing(height, label, draw) {
  const box = h("div.drawing", { role: "img", "aria-label": label, style: { height: `${height}px` } });
  let width = 0;
  box.redraw = () => {
    if (!width) return;
    const picture = draw(width, height);
    picture.setAttribute("viewBox", `0 0 ${width} ${height}`); // Paper may be narrower.
    box.replaceChildren(picture);
  };
  new ResizeObserver(([entry]) => {
    const next = Math.floor(entry.contentRect.width);
    if (!next || next === width) return;
    width = next;
    box.redraw();
  }).observe(box);
  return box;
}

/** Marks at whole minutes, hours or days, with at least `gap` pixels between them. */
export function ticks(start, end, x, across, y, gap = 90) {
  const steps = [60e3, 300e3, 900e3, 1800e3, 3600e3, 2 * 3600e3, 6 * 3600e3, 12 * 3600e3, 86400e3, 2 * 86400e3, 7 * 86400e3, 28 * 86400e3];
  const step = steps.find((one) => ((end - start) / one) * gap < across) ?? steps.at(-1), found = [];
  for (let time = Math.ceil(start / step) * step; time < end; time += step) {
    const text = new Date(time).toISOString();
    found.push(s("path.tick", { d: `M${x(time)} ${y}v6` }), x(time) < across - 34 && s("text", { x: x(time) + 3, y: y + 18 }, step < 86400e3 ? text.slice(11, 16) : text.slice(5, 10)));
  }
  return found;
}
