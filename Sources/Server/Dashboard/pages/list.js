// A long list of clusters. Only visible rows exist, and rows never move while someone points at them.
import { h, fill } from "./h.js";
import { feed } from "./feed.js";

/** The list of the present page. */
let latest = null;
/** The position and the selected cluster of each list that the user has left, by its address. */
const places = new Map();
const address = () => location.hash || "#/";

// Paper has all rows.
for (const name of ["beforeprint", "afterprint"]) addEventListener(name, () => latest?.isConnected && latest.print(name === "beforeprint"));

/**
 * Creates a list.
 *
 * columns: [id, title, cell(cluster), explanation]; rank(cluster): a number, the lowest first; isTall(cluster): whether
 * the row has two lines. Tall rows come first, so the place of a row is a sum.
 */
export function list({ label, columns, rank, isTall, tone }) {
  let rows = [], tall = 0, current = 0, high = 46, low = 30;
  /** Whether the rows are only the most urgent clusters, or none yet. */
  let isPart = true;
  let former = places.get(address()), isMeasured = false;
  let shown = new Map(), waiting = null, selected = former?.selected ?? "";
  const body = h("div.body", { role: "rowgroup" });
  const again = h("button.again", { type: "button", hidden: true, onclick: () => settle() });
  const head = h("div.row.header", { role: "row" }, columns.map(([id, title, , help]) => h(`span.c-${id}`, { role: "columnheader", title: help }, title)));
  const empty = h("p.empty", { hidden: true });
  const box = h("div.list", { role: "table", "aria-label": label, tabindex: 0 }, head, body, empty);
  const place = (i) => Math.min(i, tall) * high + Math.max(0, i - tall) * low;
  const rowAt = (y) => Math.floor(y < tall * high ? y / high : tall + (y - tall * high) / low);
  const key = (cluster) => `${cluster.namespace}/${cluster.name}`;
  const remember = (name) => { if (box.isConnected) places.set(address(), { top: box.scrollTop, selected: name }); };
  const isHeld = () => box.matches(":hover") || (document.activeElement !== box && box.contains(document.activeElement));

  function make(i) {
    const cluster = rows[i];
    const row = h("div.row", { role: "row", "aria-rowindex": i + 2, class: `${tone(cluster)} ${i < tall ? "tall" : "low"}`, style: { top: `${place(i)}px` } },
      columns.map(([id, , cell]) => h(`span.c-${id}`, { role: "cell" }, cell(cluster))));
    row.classList.toggle("current", i === current);
    row.onclick = (event) => { remember(selected = key(cluster)); if (!event.target.closest("a") && getSelection().isCollapsed) location.hash = link(cluster); };
    return Object.assign(row, { cluster, silent: feed.isSilent });
  }

  function draw() {
    const first = Math.max(0, rowAt(box.scrollTop) - 8);
    const end = Math.min(rows.length, rowAt(box.scrollTop + (box.clientHeight || 900)) + 8);
    const focused = document.activeElement?.closest?.(".row")?.cluster;
    const next = new Map();
    for (let i = first; i < end; i += 1) {
      const old = shown.get(i);
      next.set(i, old?.cluster === rows[i] && old.silent === feed.isSilent ? old : make(i));
    }
    for (const [i, node] of shown) if (next.get(i) !== node) node.remove();
    let at = body.firstChild; // Elements stand in reading order.
    for (const node of next.values()) {
      if (node === at) at = at.nextSibling;
      else body.insertBefore(node, at);
    }
    shown = next;
    if (focused && !box.contains(document.activeElement)) {
      [...next.values()].find((row) => key(row.cluster) === key(focused))?.querySelector("a")?.focus({ preventScroll: true });
    }
  }

  function settle() {
    if (waiting) rows = waiting;
    waiting = null;
    again.hidden = true;
    const found = rows.findIndex((cluster) => key(cluster) === selected);
    current = found < 0 ? Math.min(current, Math.max(0, rows.length - 1)) : found;
    tall = rows.filter(isTall).length;
    shown.forEach((node) => node.remove());
    shown = new Map();
    body.style.setProperty("height", `${place(rows.length)}px`);
    if (former && isMeasured && !isPart) [box.scrollTop, former] = [former.top, null];
    draw();
  }

  /** Shows clusters; `hint` is the text for an empty list, `isNew` whether the user has asked for another selection. */
  box.show = (clusters, hint, isNew = false) => {
    // After a new connection the first line has only the most urgent clusters of a large fleet. The rows wait for the others.
    if (!feed.isWhole && !isPart && rows.length && !isNew) return draw();
    const isFirst = isNew || isPart;
    isPart = !feed.isWhole;
    // With thousands of clusters, each part of the order is computed once.
    const ranked = clusters.map((cluster) => ({ cluster, isLow: !isTall(cluster), rank: rank(cluster), key: key(cluster) }));
    const sorted = ranked.sort((a, b) => a.isLow - b.isLow || a.rank - b.rank || (a.key < b.key ? -1 : 1)).map((one) => one.cluster);
    box.setAttribute("aria-rowcount", sorted.length + 1);
    empty.hidden = sorted.length > 0;
    fill(empty, hint);
    const isSame = sorted.length === rows.length && sorted.every((cluster, i) => cluster === rows[i] || key(cluster) === key(rows[i])) && ranked.findLastIndex((one) => !one.isLow) + 1 === tall;
    if (isSame) {
      rows = sorted;
      waiting = null;
      again.hidden = true;
      return former ? settle() : draw();
    }
    waiting = sorted;
    if (isFirst || !rows.length || !isHeld()) return settle();
    const present = new Map(sorted.map((cluster) => [key(cluster), cluster]));
    rows = rows.map((cluster) => present.get(key(cluster)) ?? cluster);
    fill(again, "The order has changed. Sort again");
    again.hidden = false;
    draw();
  };
  box.again = again;

  box.addEventListener("scroll", () => {
    former = null; // The user has chosen another place.
    draw();
    remember(selected);
  }, { passive: true });
  box.addEventListener("pointerleave", () => waiting && !isHeld() && settle());
  new ResizeObserver(() => {
    const style = getComputedStyle(box), size = parseFloat(style.fontSize) || 13;
    low = Math.round(parseFloat(style.getPropertyValue("--low")) * size);
    high = Math.round(parseFloat(style.getPropertyValue("--high")) * size);
    isMeasured = true;
    settle();
  }).observe(box);
  box.print = (isPaper) => {
    body.replaceChildren(...(isPaper ? rows.map((_, i) => make(i)) : []));
    if (isPaper) return;
    shown = new Map();
    draw();
  };
  /** Moves the selection for a pressed key. */
  box.move = (event) => {
    const step = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: 15, PageUp: -15, End: Infinity, Home: -Infinity }[event.key];
    if (event.key === "Enter" && event.target === box && rows[current]) {
      remember(key(rows[current]));
      location.hash = link(rows[current]);
    }
    if (!step || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    const isFirst = !shown.get(current)?.contains(document.activeElement);
    shown.get(current)?.classList.remove("current");
    current = Math.max(0, Math.min(rows.length - 1, current + (isFirst && Math.abs(step) === 1 ? 0 : step)));
    selected = rows[current] ? key(rows[current]) : "";
    remember(selected);
    const room = box.clientHeight - head.offsetHeight;
    box.scrollTop = Math.min(place(current), Math.max(box.scrollTop, place(current + 1) - room));
    draw();
    shown.get(current)?.classList.add("current");
    shown.get(current)?.querySelector("a")?.focus({ preventScroll: true });
  };
  box.addEventListener("keydown", box.move);
  latest = box;
  return box;
}

/** The address of a cluster's page. */
export const link = (cluster) => `#/clusters/${encodeURIComponent(cluster.namespace)}/${encodeURIComponent(cluster.name)}`;
/** The link to a cluster's page, with its namespace unless that is "default". */
export const nameOf = (cluster) => h("a", { href: link(cluster), tabindex: -1 }, cluster.namespace !== "default" && h("span.ns", `${cluster.namespace}/`), cluster.name);
