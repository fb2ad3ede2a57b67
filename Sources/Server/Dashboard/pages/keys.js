import { h, fill } from "./h.js";
import { ask, askKeys, problemOf, recordPath, records } from "./api.js";
import { shell } from "./rules.js";
import { age, now } from "./time.js";
import { num } from "./parts.js";
import { restoreButton } from "./keyrestore.js";
import { keyspace } from "./keyspace.js";
import { keyTree } from "./keytree.js";
import { keyValue } from "./keyvalue.js";
import { pinned, pointOf, pointText, timeField } from "./past.js";
import { addressOf, heading, pageLinks, scopeOf } from "./places.js";

/** The keys of one cluster, now or at a point in the past: what fills it, the tree of keys, and the value of one key. */
export function keysPage(query, namespace, name) {
  const path = recordPath("etcdclusters", namespace, name), point = pointOf(query);
  let prefix = query.get("prefix") ?? "", shown = query.get("key"), folder = "", inspections = null, source = null;
  const value = keyValue(path, namespace, name, () => (source ? pinned(source) : point)), tree = keyTree(read, choose);
  const outline = h("section.outline", { "aria-label": "Largest and most written keys" }), trail = h("p.path"), place = h("span.aside"), origin = h("span");
  const field = h("input", { type: "search", "aria-label": "Go to a prefix or key", placeholder: "Go to a prefix, such as /registry/pods/", onkeydown: (event) => event.key === "Enter" && open(field.value) });
  const address = (at) => addressOf(namespace, name, "keys", { prefix, key: shown, ...at });
  const node = h("div.page.browse",
    h("div.head", h("div.title", heading(namespace, name), place), h("div.tools", timeField("At (UTC)", point?.atTime, point ? pointText(point) : "now", (atTime) => { location.hash = address({ atTime }); }), field)),
    pageLinks(namespace, name, "keys"),
    point && h("div.past", h("p", h("b", `The keys ${pointText(point)}. `), origin), h("div.acts",
      restoreButton("Restore keys…", namespace, name, () => ({ point, preset: shown && !folder ? { by: "key", text: shown } : { text: folder || prefix } })),
      point.atTime && h("a", { href: addressOf(namespace, name, "changes", { since: point.atTime }) }, "Changes since then"),
      h("button.quiet", { type: "button", onclick: () => { location.hash = address({}); } }, "Show the present"))),
    h("div.panes", { class: point ? "two" : "" }, !point && outline,
      h("section.keys", { "aria-label": "Keys" }, h("h2.cols", h("span", "Keys"), h("span.n", "changed at"), h("span.n", "writes")), trail, tree.node), value.node));

  /** Reads a page of a folder. All pages of the past are of one state; in the present, those of one folder are. */
  async function read({ revision, ...selection }) {
    const page = await askKeys(`${path}/keys`, { ...selection, ...(point ? (source ? pinned(source) : point) : revision && { revision }) });
    if (page.source) source = page.source;
    if (source) fill(origin, `Revision ${num(source.revision)}, from the backup ${source.backup}. `, source.warnings && h("span.attention", source.warnings.join("; ")));
    else fill(place, "at revision ", h("b", num(page.revision)), ", read ", age(now(), { suffix: " ago" }), " ", again);
    return page;
  }

  const again = h("button.quiet", { type: "button", onclick: () => { open(prefix, shown); loadReport(); } }, "Read again");

  /** Shows the keys below a prefix. */
  function open(next, key = null) {
    [prefix, shown, folder] = [next, key, ""];
    field.value = prefix;
    remember();
    fill(trail, prefix && ["", ...parentsOf(prefix)].map((one) => h("button.quiet", { type: "button", onclick: () => open(one) }, one.slice(parentOf(one).length) || "all keys")));
    tree.open(prefix, shown);
    value.open(shown);
    drawOutline();
  }

  /** Every view is an address. */
  function remember() {
    if (address(point) !== location.hash) history.pushState(null, "", address(point));
  }

  function choose(text, isFolder) {
    if (isFolder) {
      folder = text;
      return;
    }
    [shown, folder] = [text, ""];
    remember();
    value.open(text);
  }

  function drawOutline() {
    const buttons = () => [...outline.querySelectorAll("li button")], focused = document.activeElement?.closest(".outline li button")?.textContent;
    if (inspections) fill(outline, keyspace(inspections, prefix, open, inspect));
    if (focused) buttons().find((one) => one.textContent === focused)?.focus();
  }

  const inspect = (check) => shell`lodestone inspect ${name} ${check}${scopeOf(namespace)}`;

  /** Loads what the last checkups found out about the data. */
  async function loadReport() {
    try {
      inspections = (await ask("GET", records("etcdinspections", namespace, { labelSelector: `lodestone.dev/cluster=${name}` }))).items ?? [];
      drawOutline();
    } catch (error) {
      fill(outline, h("p.problem", problemOf(error)));
    }
  }

  open(prefix, shown);
  if (!point) {
    fill(place, again);
    loadReport();
  }
  return { title: `Keys of ${name}`, node, update() {}, follows: { namespace, cluster: name, detail: "brief" } };
}

/** "/registry/pods/" begins with "/registry/". */
function parentOf(prefix) {
  const end = prefix.lastIndexOf("/", prefix.length - 2);
  return end > 0 ? prefix.slice(0, end + 1) : "";
}
const parentsOf = (prefix) => (prefix ? [...parentsOf(parentOf(prefix)), prefix] : []);
