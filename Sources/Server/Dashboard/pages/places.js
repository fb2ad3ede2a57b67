// The pages of one cluster: their addresses, and the heading that leads from one to another.
import { h } from "./h.js";

const pages = [["", "Overview"], ["history", "History"], ["traffic", "Traffic"], ["keys", "Keys"], ["changes", "Changes"], ["logs", "Logs"]];

/** The address of a page of a cluster; empty parameters are left out. */
export function addressOf(namespace, name, page = "", parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, text]) => text));
  return `#/clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}${page && `/${page}`}${query.size ? `?${query}` : ""}`;
}

/** The arguments that select a namespace in a command. */
export const scopeOf = (namespace) => (namespace === "default" ? [] : ["-n", namespace]);

/** The name of a cluster as the heading of a page. */
export const heading = (namespace, name) => h("h1", h("a.ns", { href: "#/" }, `${namespace}/`), name);

/** The links to the pages of a cluster. */
export const pageLinks = (namespace, name, current) => h("nav.pages", { "aria-label": `Pages of ${name}` },
  pages.map(([page, text]) => h("a", { href: addressOf(namespace, name, page), "aria-current": page === current ? "page" : null }, text)));
