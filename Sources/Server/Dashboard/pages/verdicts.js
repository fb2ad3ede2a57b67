// The inspections of a cluster: present verdicts, and those of the last day.
import { h, s } from "./h.js";
import { age, clock, duration, now, stamp } from "./time.js";
import { badge, drawing, meaning, ticks, words } from "./parts.js";

const day = 86400e3;

/** Each inspection with its verdict and its earlier ones; all strips share the scale below them. */
export function inspectionList(verdicts, histories, isSilent) {
  if (!verdicts.length) return null;
  const past = Object.fromEntries(histories.map(([name, runs]) => [name, [...runs].reverse()]));
  const oldest = Math.min(now() - 600e3, ...Object.values(past).flatMap((runs) => (runs.length ? Date.parse(runs[0].since) : [])));
  const start = Math.max(oldest, now() - day), hasPast = Object.values(past).some((runs) => runs.length);
  return [h("h2", "Inspections", hasPast && h("span.aside", start > oldest ? ", last 24 hours" : `, since ${stamp(start)}`)), h("div.strips", verdicts.flatMap((check) => {
    const runs = (past[check.name] ?? []).filter((run, i, all) => !all[i + 1] || Date.parse(all[i + 1].since) > start), state = isSilent ? "Unknown" : meaning(check.verdict);
    const text = runs.map((run) => `${words(run.verdict)} from ${clock(run.since)} to ${clock(run.until)}`).join(", ");
    return [h("b", check.type), badge(state, isSilent ? "Unknown" : words(check.verdict)), h("span", check.message), check.time ? age(check.time, { limit: check.stale ? 1 : 0 }) : h("span.aside", "never"),
      runs.length > 0 && drawing(14, `${check.type}: ${text}`, (width) => strip(runs, duration(check.interval), start, width))];
  }), hasPast && drawing(20, "", (width) => s("svg", { width, height: 20 }, ticks(start, now(), (time) => place(time, start, width), width, 0))))];
}

const place = (time, start, width) => (Math.max(0, time - start) / (now() - start)) * width;

/** Earlier verdicts; a verdict holds until the next one, but for three intervals at most. */
function strip(runs, interval, start, width) {
  return s("svg", { width, height: 14 }, runs.map((run, i) => {
    const from = Date.parse(run.since), to = Math.min(runs[i + 1] ? Date.parse(runs[i + 1].since) : now(), Date.parse(run.until) + 3 * interval), x = place(from, start, width);
    return s("rect", { class: `run ${meaning(run.verdict).toLowerCase()}`, x, y: 2, width: Math.max(2, place(to, start, width) - x), height: 10 }, s("title", `${words(run.verdict)}, ${stamp(run.since)} to ${clock(run.until)}: ${run.message}`));
  }));
}
