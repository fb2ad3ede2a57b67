import { h, fill } from "./h.js";
import { num } from "./parts.js";
import { stamp } from "./time.js";

/** Values with more lines are shown without a comparison. */
const mostLines = 3000;

/** The versions of a key; each shows on request what it changed, and the button that `restorer(revision)` returns. */
export function changes(content, read, restorer = () => null) {
  const versions = content.history ?? [];
  const list = h("ol.versions", versions.map(({ version, modRevision, time, deleted }, i) => {
    const when = time && `, ${stamp(time)}`;
    if (deleted) return h("li", h("span.plain", `Revision ${num(modRevision)}`), h("span.aside", h("span.critical", "deleted"), when));
    // Just before the write and just before the next one: the revisions of old writes may be compacted, although their values are stored.
    const detail = h("div"), revisions = [version > 1 ? modRevision - 1 : null, i ? versions[i - 1].modRevision - 1 : content.revision];
    const button = h("button.quiet", { type: "button", "aria-expanded": "false", onclick: async () => {
      const isOpen = button.getAttribute("aria-expanded") === "true";
      button.setAttribute("aria-expanded", String(!isOpen));
      if (isOpen) return fill(detail);
      const found = await Promise.all(revisions.map((revision) => revision && read({ revision }))).catch((error) => error);
      fill(detail, found.status === 410 && version > 1 ? h("p.aside", "The version before it is no longer stored.") : found instanceof Error ? h("p.problem", found.message) : difference(...found),
        h("p.acts", (i > 0 || content.source) && restorer(revisions[1])));
    } }, `Revision ${num(modRevision)}`);
    return h("li", button, h("span.aside", version === 1 ? "created" : `write ${num(version)}`, when), detail);
  }));
  return [list, content.historyEnd && h("p.aside", `${content.historyEnd[0].toUpperCase()}${content.historyEnd.slice(1)}.`)];
}

function difference(before, after) {
  if (after.text == null || before && before.text == null) return h("p.aside", after.masked ? "The values are masked." : "The value is not text; see Bytes.");
  const [old, now] = [before?.text ?? "", after.text].map((text) => text.replace(/\n$/, "").split("\n"));
  if (before?.next || after.next || Math.max(old.length, now.length) > mostLines) return h("p.aside", "The value is too long to be compared here.");
  const lines = compare(before ? old : [], now);
  if (!lines.some(([sign]) => sign !== " ")) return h("p.aside", after.masked ? "Only masked values changed." : "The value did not change.");
  return diffLines(lines.map(([sign, line]) => `${sign} ${line}`));
}

/** Lines that begin with "+", "-" or another sign. */
export const diffLines = (lines) => h("pre.difference", { tabindex: 0 }, lines.map((line) => h("span", { class: { "+": "added", "-": "removed" }[line[0]] ?? "" }, `${line}\n`)));

/** The changed lines with two lines around them, by the longest common subsequence. */
export function compare(old, now) {
  let start = 0, end = 0;
  while (start < Math.min(old.length, now.length) && old[start] === now[start]) start += 1;
  while (end < Math.min(old.length, now.length) - start && old.at(-1 - end) === now.at(-1 - end)) end += 1;
  const a = old.slice(start, old.length - end), b = now.slice(start, now.length - end);
  const width = b.length + 1, common = new Uint16Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i -= 1) {
    for (let j = b.length - 1; j >= 0; j -= 1) common[i * width + j] = a[i] === b[j] ? common[(i + 1) * width + j + 1] + 1 : Math.max(common[(i + 1) * width + j], common[i * width + j + 1]);
  }
  const lines = old.slice(0, start).map((line) => [" ", line]);
  let i = 0, j = 0;
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) lines.push([" ", a[i++]]) && (j += 1);
    else if (i < a.length && (j === b.length || common[(i + 1) * width + j] >= common[i * width + j + 1])) lines.push(["-", a[i++]]);
    else lines.push(["+", b[j++]]);
  }
  lines.push(...old.slice(old.length - end).map((line) => [" ", line]));
  return lines.filter((_, at) => lines.slice(Math.max(0, at - 2), at + 3).some(([sign]) => sign !== " "));
}
