// Creates elements without markup: text from records stays text. The content security policy rejects innerHTML.

/** Addresses that an element may link to; anything else, such as "javascript:", is left out. */
const address = /^(#|[a-z]+\.(css|js|svg)$)/;
/** Control characters and marks that change the direction of text; they could make one name look like another. */
// eslint-disable-next-line no-control-regex
const invisible = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** Returns text with invisible characters escaped. */
export const visible = (text) => String(text).replace(invisible, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);

function build(node, classes, parts) {
  if (classes.length) node.setAttribute("class", classes.join(" "));
  add(node, parts);
  return node;
}

function add(node, part) {
  if (part == null || part === false || part === true) return;
  if (part instanceof Node) node.append(part);
  else if (Array.isArray(part)) part.forEach((one) => add(node, one));
  else if (typeof part !== "object") node.append(visible(part));
  else Object.entries(part).forEach(([name, value]) => set(node, name, value));
}

function set(node, name, value) {
  if (value == null || value === false) return;
  if (name.startsWith("on")) node.addEventListener(name.slice(2), value);
  else if (name === "style") Object.entries(value).forEach(([property, text]) => node.style.setProperty(property, text));
  else if (name === "class") node.classList.add(...String(value).split(" ").filter(Boolean));
  else if (name !== "href" || address.test(value)) node.setAttribute(name, value === true ? "" : visible(value));
}

/** Creates an HTML element: h("p.aside", {title: "…"}, "text", child). */
export function h(spec, ...parts) {
  const [tag, ...classes] = spec.split(".");
  return build(document.createElement(tag), classes, parts);
}

/** Creates an SVG element. */
export function s(spec, ...parts) {
  const [tag, ...classes] = spec.split(".");
  return build(document.createElementNS("http://www.w3.org/2000/svg", tag), classes, parts);
}

/** Replaces the content of an element. */
export function fill(node, ...parts) {
  node.replaceChildren();
  add(node, parts);
  return node;
}

/** Creates a part of a page that is drawn again only when its data has changed, so that selected text and focus stay. */
export function part(spec, draw) {
  const node = h(spec);
  let drawn;
  node.show = (...data) => {
    const text = JSON.stringify(data);
    if (text === drawn) return;
    drawn = text;
    const controls = () => [...node.querySelectorAll("a, button, input, select, summary")];
    const place = controls().indexOf(document.activeElement), label = document.activeElement?.getAttribute("aria-label");
    const content = draw(...data);
    node.hidden = !content;
    fill(node, content);
    if (place >= 0) (controls().find((one) => label && one.getAttribute("aria-label") === label) ?? controls()[place])?.focus();
  };
  return node;
}
