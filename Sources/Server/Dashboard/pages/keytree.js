// Keys as a tree. etcd has no folders: a folder is a prefix that ends with a slash.
import { h, fill } from "./h.js";
import { problemOf } from "./api.js";
import { count, num } from "./parts.js";
import { decodeBytes, encodeKey, keyBytes, keyName, keyText } from "./keytext.js";

const pageSize = 200;

// A path is a key with one character for each byte, so that paths sort as keys do.
const pathOf = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
const bytesOf = (path) => Uint8Array.from(path, (c) => c.charCodeAt(0));
const textOf = (path) => keyText(bytesOf(path));

/** Reads the next page of a folder: its keys, and its folders without their keys. */
async function readFolder(folder, read) {
  const page = await read({ prefix: encodeKey(bytesOf(folder.path)), delimiter: encodeKey(bytesOf("/")), limit: pageSize, ...(folder.next && { after: folder.next, revision: folder.revision }) });
  const keys = (page.keys ?? []).map((entry) => ({ ...entry, path: pathOf(decodeBytes(entry.key)) }));
  const folders = (page.directories ?? []).map((entry) => ({ count: entry.count, path: pathOf(decodeBytes(entry.prefix)), children: [] }));
  folder.children.push(...[...keys, ...folders].sort((a, b) => (a.path < b.path ? -1 : 1)));
  [folder.revision, folder.next] = [page.revision, page.hasMore && page.next];
}

/** A very long name without the parts that do not distinguish it from its neighbours. */
export function shorten(name, ...neighbours) {
  if (name.length <= 300) return name;
  const differences = neighbours.filter(Boolean).map((other) => name.split("").findIndex((c, i) => c !== other[i])).map((at) => (at < 0 ? name.length : at));
  const places = [30, name.length - 10, ...differences], isKept = (i) => places.some((at) => Math.abs(i - at) <= 30);
  return `${name.split("").map((c, i) => (isKept(i) ? c : isKept(i - 1) ? "…" : "")).join("")} (${num(name.length)} characters)`;
}

/** The tree. `read(selection)` returns a page of keys, and `choose(text, isFolder)` gets the name of what the user has chosen. */
export function keyTree(read, choose) {
  const node = h("div.tree", { onkeydown: move });
  let chosen = "";

  /** Lists more of a folder in `place`, and opens the folders on the way to the chosen key, or a single one. */
  async function extend(folder, place) {
    const list = place.querySelector(":scope > ul") ?? place.appendChild(h("ul")), end = h("p.aside", "Loading"), start = list.children.length;
    const hadFocus = place.querySelector(":scope > p")?.contains(document.activeElement);
    place.querySelector(":scope > p")?.remove();
    place.append(end);
    const more = (text) => h("button", { type: "button", onclick: () => extend(folder, place) }, text);
    try {
      await readFolder(folder, read);
      list.append(...folder.children.slice(start).map((_, i) => row(folder, start + i)));
      folder.next ? fill(end, more("Show more")) : folder.children.length ? end.remove() : fill(end, folder.path ? "No key begins with this prefix." : "The cluster has no keys.");
    } catch (error) {
      fill(end, h("span.problem", problemOf(error)), " ", error.status !== 403 && error.status !== 410 && more("Try again"));
    }
    if (!place.isConnected) return;
    const isSingle = folder.children.length === 1 && !folder.next;
    folder.children.forEach((child, i) => i >= start && child.children && (isSingle || chosen.startsWith(child.path)) && list.children[i].querySelector("[aria-expanded=false]")?.click());
    if (hadFocus) list.children[start]?.firstChild.focus();
    else if (!start) list.querySelector(":scope > li > [aria-current]")?.scrollIntoView({ block: "nearest" });
  }

  function row(folder, index) {
    const child = folder.children[index], label = (one) => one && (textOf(one.path.slice(folder.path.lastIndexOf("/") + 1)) || textOf(one.path));
    const name = keyName(shorten(label(child), label(folder.children[index - 1]), label(folder.children[index + 1])));
    if (!child.children) {
      return h("li", h("button", { type: "button", "aria-current": child.path === chosen ? "true" : null, onclick: ({ currentTarget }) => {
        chosen = child.path;
        node.querySelector("[aria-current]")?.removeAttribute("aria-current");
        currentTarget.setAttribute("aria-current", "true");
        choose(textOf(child.path));
      } }, name, h("span.n", num(child.modRevision)), h("span.n", `${num(child.version)}×`)));
    }
    const inner = h("div", { hidden: true });
    return h("li", h("button.folder", { type: "button", "aria-expanded": "false", onclick: ({ currentTarget }) => {
      inner.hidden = !inner.hidden;
      currentTarget.setAttribute("aria-expanded", String(!inner.hidden));
      if (!inner.firstChild) extend(child, inner);
      if (document.activeElement === currentTarget) choose(textOf(child.path), true);
    } }, name, h("span.n", child.count && count(child.count, "key"))), inner);
  }

  /** Shows the keys below a prefix, with one of them chosen. */
  function open(prefix, key) {
    const place = h("div");
    chosen = pathOf(keyBytes(key ?? ""));
    fill(node, place);
    extend({ path: pathOf(keyBytes(prefix)), children: [] }, place);
  }
  return { node, open };
}

/** Up and down move between the rows; right opens a folder, and left closes it or goes to the one above. */
function move(event) {
  const { target, key } = event, state = target.getAttribute("aria-expanded");
  if (!target.matches("li > button") || !["ArrowDown", "j", "ArrowUp", "k", "ArrowRight", "ArrowLeft"].includes(key)) return;
  event.preventDefault();
  if (state === { ArrowRight: "false", ArrowLeft: "true" }[key]) return target.click();
  if (key === "ArrowLeft") return target.parentElement.parentElement.closest("li")?.firstChild.focus();
  const all = [...event.currentTarget.querySelectorAll("li > button")].filter((button) => !button.closest("[hidden]"));
  all[all.indexOf(target) + (["ArrowUp", "k"].includes(key) ? -1 : 1)]?.focus();
}
