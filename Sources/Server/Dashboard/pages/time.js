// Times and ages by the clock of the controller, because the clock of the browser may be wrong.
import { h } from "./h.js";

let offset = null;

/** The present time of the controller, in milliseconds. */
export const now = () => Date.now() + (offset ?? 0);

/** Takes the time of an answer; it has whole seconds, so the largest difference is the best. */
export function setClock(text) {
  const difference = Date.parse(text) - Date.now();
  offset = offset === null || Math.abs(difference - offset) > 2000 ? difference : Math.max(offset, difference);
}

/** A period in its largest unit: "4 s", "12 min", "3 h", "5 d". */
export function span(milliseconds) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 48 * 3600 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

/** A duration of the API, such as "1m30s", in milliseconds. */
export function duration(text) {
  const units = { ns: 1e-6, us: 1e-3, ms: 1, s: 1e3, m: 60e3, h: 3600e3 };
  return [...(text ?? "").matchAll(/([\d.]+)(ns|us|ms|s|m|h)/g)].reduce((sum, [, number, unit]) => sum + number * units[unit], 0);
}

/** "2026-12-18 14:49:29 UTC" */
export const stamp = (time) => `${new Date(time).toISOString().slice(0, 19).replace("T", " ")} UTC`;
/** "14:49:29" */
export const clock = (time) => new Date(time).toISOString().slice(11, 19);

const times = /^(?:(\d{4}-\d\d-\d\d)(?:[T\s]+|$))?(?:(\d\d:\d\d(?::\d\d)?)(?:\.\d+)?\s*(?:Z|UTC|([+-]\d\d):?(\d\d)?)?)?$/i;

/** Reads a time, in UTC unless it has an offset; one without a date is on the day of `near`. Returns null for other texts. */
export function readTime(text, near) {
  const [all, day = new Date(near).toISOString().slice(0, 10), clock = "00:00", hours = "+00", minutes = "00"] = times.exec(text.trim()) ?? [];
  return all ? Date.parse(`${day}T${clock}${hours}:${minutes}`) || null : null;
}

/** The age of a time, which counts on by itself; marked as stale when it is older than the limit. */
export function age(time, { suffix = "", limit = 0 } = {}) {
  if (!time) return h("span.never", "never");
  const start = typeof time === "number" ? time : Date.parse(time);
  const local = new Date(start).toLocaleString();
  const node = h("time", { datetime: new Date(start).toISOString(), title: `${stamp(start)}; local time ${local}` });
  node.age = { start, suffix, limit };
  tick(node);
  return node;
}

function tick(node) {
  const { start, suffix, limit } = node.age;
  const old = now() - start;
  const text = span(old) + suffix;
  if (node.textContent !== text) node.textContent = text;
  if (limit) node.classList.toggle("stale", old > limit);
}

setInterval(() => {
  if (!document.hidden) document.querySelectorAll("time").forEach((node) => node.age && tick(node));
}, 1000);
