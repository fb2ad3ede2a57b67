import { h, fill } from "./h.js";
import { lines, problemOf, recordPath, send } from "./api.js";
import { feed } from "./feed.js";
import { command, count, num } from "./parts.js";
import { addressOf, heading, pageLinks, scopeOf } from "./places.js";
import { shell } from "./rules.js";
import { stamp } from "./time.js";

/** The page keeps so many lines, and so many characters of each. */
const mostLines = 2000, longest = 4000;
const tones = { warn: "attention", error: "critical", dpanic: "critical", panic: "critical", fatal: "critical" };

/** Reads a line of the log; it begins with the name of its member unless one member was chosen. Other lines than etcd's JSON stay whole. */
export function readLine(line, chosen) {
  const start = chosen ? 0 : line.indexOf(" ") + 1, member = chosen || line.slice(0, Math.max(0, start - 1)), text = line.slice(start);
  try {
    const { ts, level, msg, ...rest } = JSON.parse(text);
    const fields = Object.entries(rest).filter(([name]) => name !== "caller").map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`).join(" ");
    if (typeof msg === "string") return { member, time: Date.parse(ts) || null, level: String(level ?? ""), message: msg, fields };
  } catch { /* A stack, or a line of a library. */ }
  return { member, time: null, level: /^(panic|fatal)/.exec(text)?.[1] ?? "", message: text, fields: "" };
}

/** The logs of the members of a Local cluster, merged by time and followed while the page is visible. */
export function logsPage(query, namespace, name) {
  const view = { member: query.get("member") ?? "", level: query.get("level") ?? "", q: query.get("q") ?? "" };
  const change = (key, then) => ({ currentTarget }) => {
    view[key] = currentTarget.value;
    history.replaceState(null, "", addressOf(namespace, name, "logs", view));
    then();
  };
  const members = h("select", { "aria-label": "Member", onchange: change("member", restart) });
  const levels = h("select", { "aria-label": "Level", onchange: change("level", filter) }, h("option", { value: "" }, "All levels"), h("option", { value: "warn", selected: view.level === "warn" }, "Warnings and errors"));
  const search = h("input", { type: "search", "aria-label": "Filter lines", placeholder: "Filter lines", value: view.q, oninput: change("q", filter) });
  const list = h("ol.log", { tabindex: 0, "aria-label": "Lines of the log" }), state = h("p.aside"), problem = h("p.problem", { role: "alert" });
  const tools = h("div.tools", members, levels, search), body = h("div.sheet", list), analysis = h("div");
  const node = h("div.page.browse", h("div.head", h("div.title", heading(namespace, name)), tools), pageLinks(namespace, name, "logs"), problem, body, h("div.foot", state, analysis));
  let stream = null, isStarted = false, arrived = [], names = "";

  const isWanted = ({ level, text }) => (!view.level || Object.hasOwn(tones, level)) && view.q.toLowerCase().split(/\s+/).every((word) => text.includes(word));

  function row({ member, time, level, message, fields }) {
    const item = h("li", h("span.aside", time && stamp(time).slice(0, 19)), h("span.aside", member), h("span", { class: Object.hasOwn(tones, level) ? tones[level] : "aside" }, level),
      h("span.text", message.slice(0, longest), " ", h("span.aside", fields.slice(0, longest)), Math.max(message.length, fields.length) > longest && "…"));
    item.line = { level, text: `${member} ${message} ${fields}`.toLowerCase() };
    item.hidden = !isWanted(item.line);
    return item;
  }

  function filter() {
    for (const item of list.children) item.hidden = !isWanted(item.line);
    list.scrollTop = list.scrollHeight;
    sum();
  }

  function sum() {
    const all = list.children.length, wanted = list.querySelectorAll("li:not([hidden])").length;
    fill(state, wanted < all && `${num(wanted)} of `, all < mostLines ? count(all, "line") : `the last ${count(all, "line")}`, ", times in UTC. ", stream && !problem.textContent && "New lines appear at the end.");
  }

  /** Adds the lines that have arrived; the list follows them only if it shows its end. */
  function flush() {
    const isAtEnd = list.scrollTop + list.clientHeight > list.scrollHeight - 30;
    list.append(...arrived.splice(0).slice(-mostLines).map((line) => row(readLine(line, view.member))));
    while (list.children.length > mostLines) list.firstChild.remove();
    if (isAtEnd) list.scrollTop = list.scrollHeight;
    sum();
  }

  /** A browser has few connections for all windows, so a hidden page has none. */
  async function restart() {
    stream?.abort();
    stream = null;
    if (document.hidden || !isStarted) return;
    const { signal } = stream = new AbortController();
    try {
      const response = await send("GET", `${recordPath("etcdclusters", namespace, name)}/log?${new URLSearchParams({ member: view.member, tailLines: mostLines, follow: true })}`, null, signal);
      arrived = [];
      fill(list);
      fill(problem);
      sum();
      for await (const line of lines(response.body)) if (!signal.aborted && arrived.push(line) === 1) setTimeout(flush, 50);
      throw new Error("ended");
    } catch (error) {
      if (signal.aborted) return;
      fill(problem, problemOf(error), " ", h("button.quiet", { type: "button", onclick: restart }, "Read again"));
      sum();
    }
  }

  function update() {
    const cluster = feed.clusters.get(`${namespace}/${name}`);
    if (isStarted && !cluster) return;
    tools.hidden = cluster?.provider !== "Local";
    if (!cluster) return fill(state, feed.report ? `Cluster ${namespace}/${name} does not exist, or you may not see it.` : feed.problem || "Loading");
    const all = [...new Set([...(cluster.members ?? []).map((member) => member.name), view.member])].filter(Boolean);
    if (names !== `${all}.`) fill(members, h("option", { value: "" }, "All members"), all.map((one) => h("option", { value: one, selected: one === view.member }, one)));
    if (!names && tools.hidden) {
      fill(state);
      fill(body, h("div.empty", h("p", "Lodestone does not run the members of an Imported cluster, so it does not have their logs. To find slow requests in them, run on a member's machine:"),
        command("journalctl -u etcd | lodestone logs analyze -")));
    } else if (!names) {
      fill(analysis, command(shell`lodestone logs analyze ${name}${scopeOf(namespace)}`));
      isStarted = true;
      restart();
    }
    names = `${all}.`;
  }

  document.addEventListener("visibilitychange", restart);
  const close = () => {
    document.removeEventListener("visibilitychange", restart);
    stream?.abort();
  };
  return { title: `Logs of ${name}`, node, update, close, follows: { namespace, cluster: name } };
}
