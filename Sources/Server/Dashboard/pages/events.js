// The newest entries of a cluster's history.
import { h, part } from "./h.js";
import { age } from "./time.js";
import { mark } from "./parts.js";
import { addressOf } from "./places.js";

const states = { Critical: "Critical", Warning: "Attention", Unknown: "Unknown" };

/** The path of these entries. */
export const eventsPath = (namespace, cluster) =>
  `report?${new URLSearchParams({ since: "168h", newest: 12, namespace, cluster })}`;

function item({ time, label, lasted, message }) {
  const state = states[label];
  const title = [state && [mark(state), " "], label, lasted && h("span.aside", ` ${lasted}`)];
  return h("li", age(time), h("b", { class: state?.toLowerCase() }, title), h("span.text", message));
}

/** The list, newest first: show(entries). */
export const eventList = (namespace, name) => part("section", (entries) => [
  h("h2", "Latest incidents and changes"), h("ol.events", entries.map(item).reverse()),
  h("a", { href: addressOf(namespace, name, "history", { since: "168h" }) }, "Show the history"),
]);
