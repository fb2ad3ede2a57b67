// Points in the past, as addresses, requests, commands and sentences name them: {atTime}, {atRevision} or {backup}.
import { h } from "./h.js";
import { num } from "./parts.js";
import { now, readTime, stamp } from "./time.js";

/** The point of an address; null for the present. */
export function pointOf(query) {
  const name = ["atTime", "atRevision", "backup"].find((one) => query.get(one));
  return name ? { [name]: query.get(name) } : null;
}

/** "2026-12-18T14:49:29Z" */
export const instant = (time) => `${new Date(time).toISOString().slice(0, 19)}Z`;

/** A time as a field shows it; a text that is no time stays as it is. */
export const written = (time) => (Number.isNaN(new Date(time).getTime()) ? time : stamp(time).slice(0, 19));

/** "at 2026-12-18 14:49:29 UTC", "at revision 1,204", "in the backup orders-1" */
export const pointText = ({ atTime, atRevision, backup }) => (atTime ? `at ${written(atTime)} UTC` : atRevision ? `at revision ${num(atRevision)}` : `in the backup ${backup}`);

/** The option of a command that names a point. */
export const pointOption = ({ atTime, atRevision, backup }) => [atTime ? "--at-time" : atRevision ? "--at-revision" : "--from-backup", atTime ?? atRevision ?? backup];

/** The parameters that name the state of an answer again, whatever is stored meanwhile. */
export const pinned = ({ revision, backup, incarnation }) => Object.fromEntries(Object.entries({ atRevision: revision, backup, incarnation }).filter(([, value]) => value));

/** A field for a time in UTC. `choose` gets the time, or "" for an empty field; the field itself rejects other texts. */
export function timeField(title, time, placeholder, choose) {
  const field = h("input", { size: 19, value: time && written(time), placeholder, spellcheck: "false", autocomplete: "off", oninput: () => field.setCustomValidity(""), onchange: () => {
    const found = readTime(field.value, Date.parse(time) || now());
    if (found != null || !field.value.trim()) return choose(found == null ? "" : instant(found));
    field.setCustomValidity(`Write a time in UTC, such as ${written(now())}.`);
    field.reportValidity();
  } });
  return h("label", h("span.aside", title), field);
}
