// What happened to a cluster: the events of its record, with the findings and verdicts of its inspections among them.
import { h, part } from "./h.js";
import { age } from "./time.js";
import { mark, meaning, num, words } from "./parts.js";

const shown = 12;

/** Returns {time, title, text, state, note}, newest first. A problem that has ended stays as the verdict that it caused. */
export function happenings(events, findings, inspections) {
  const open = findings.filter((finding) => finding.since).map((finding) => (
    { time: finding.since, title: words(finding.code), text: finding.message, state: meaning(finding.severity), note: "open finding" }));
  const verdicts = inspections.flatMap(({ type, history = [] }) => history.flatMap((run, i) => {
    const state = meaning(run.verdict), isBad = (one) => one && ["Attention", "Critical"].includes(meaning(one.verdict));
    // The open findings explain the present verdict.
    const isNews = isBad(run) ? i > 0 : isBad(history[i + 1]);
    return isNews ? [{ time: run.since, title: `${type}: ${words(run.verdict).toLowerCase()}`, text: run.message, state, note: state === "OK" || i === 0 ? "" : "ended" }] : [];
  }));
  const recorded = events.map((event) => (
    { time: event.lastTimestamp, title: words(event.reason), text: event.message, state: event.type === "Warning" ? "Attention" : "OK", note: event.count > 1 ? `× ${num(event.count)}` : "" }));
  return [...open, ...verdicts, ...recorded].sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
}

/** The list of these; the older ones unfold on request. */
export function eventList() {
  let isOpen = false;
  const list = (all) => h("ol.events", all.map(({ time, title, text = "", state, note }) => h("li", age(time),
    h("b", { class: state === "OK" ? "" : state.toLowerCase() }, state !== "OK" && [mark(state), " "], title, note && h("span.aside", ` ${note}`)), h("span.text", text.replaceAll("`", "")))));
  return part("section", (all) => all.length > 0 && [h("h2", "Events and findings"), list(all.slice(0, shown)),
    all.length > shown && h("details", { open: isOpen, ontoggle: ({ currentTarget }) => { isOpen = currentTarget.open; } }, h("summary.aside", `${num(all.length - shown)} earlier`), list(all.slice(shown)))]);
}
