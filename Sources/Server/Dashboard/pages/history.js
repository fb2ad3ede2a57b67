// What happened in a period, in the fleet or in one cluster. The controller lays the page out (`PeriodPage`), so it is
// the page of `lodestone report --since 12h -o html`.
import { h, s, fill } from "./h.js";
import { ask, problemOf } from "./api.js";
import { command } from "./parts.js";
import { addressOf, heading, pageLinks } from "./places.js";
import { shell } from "./rules.js";

const periods = [["1h", "1 hour"], ["12h", "12 hours"], ["24h", "24 hours"], ["168h", "7 days"], ["720h", "30 days"],
  ["2160h", "90 days"]];
/** The elements and attributes of `MarkupNode`. None runs, loads or links anything. */
const htmlTags = /^(div|section|h2|p|ul|li|b|span|table|thead|tbody|tr|th|td)$/;
const svgTags = /^(svg|defs|pattern|rect|line|path|text|title)$/;
const attributeNames = /^(class|id|role|scope|aria-label|[xy][12]?|d|width|height|patternUnits)$/;

/** Creates the elements of a `MarkupNode`, which is a text or [tag, attributes, ...children]. */
function build(node) {
  if (!Array.isArray(node)) return String(node);
  const [tag, attributes, ...children] = node;
  const create = htmlTags.test(tag) ? h : svgTags.test(tag) && s;
  const known = Object.entries(attributes).filter(([name]) => attributeNames.test(name));
  return create && create(tag, Object.fromEntries(known), children.map(build));
}

/** The history of one cluster, also of a deleted one, or of the fleet if there is no name. */
export function historyPage(query, namespace, name) {
  const since = query.get("since") || "24h";
  const address = (period) =>
    (name ? addressOf(namespace, name, "history", { since: period }) : `#/history?since=${period}`);
  const choice = h("nav.periods", { "aria-label": "Period" }, periods.map(([period, text]) =>
    h("a.button", { href: address(period), "aria-current": period === since ? "true" : null }, text)));
  const problem = h("p.problem", { role: "alert" });
  const sheet = h("div.history", h("p.empty", "Loading"));
  const selection = name ? [name, "-n", namespace] : [];
  const node = h("div.page.one",
    h("div.head", h("div.title", name ? heading(namespace, name) : h("h1", "History")),
      h("div.acts", choice, h("button", { type: "button", onclick: load }, "Refresh"))),
    name && pageLinks(namespace, name, "history"), problem, sheet,
    h("div.acts.export", h("span.aside", "As a file:"),
      command(shell`lodestone report${selection} --since ${since} -o html > report.html`)));

  // The page names the end of its period, so it stays true without updates, and nothing moves under the reader.
  async function load() {
    try {
      const parameters = new URLSearchParams({ since, view: "page", ...(name && { namespace, cluster: name }) });
      fill(sheet, (await ask("GET", `report?${parameters}`)).items.map(build));
      fill(problem);
    } catch (error) {
      sheet.querySelector(".empty")?.remove();
      fill(problem, problemOf(error));
    }
  }
  load();
  const follows = name ? { namespace, cluster: name } : { detail: "brief" };
  return { title: name ? `History of ${name}` : "History", node, update() {}, follows };
}
