// The frame around the pages: navigation, the state of the connection, and the session.
import { h, fill, part } from "./h.js";
import { ask, problemOf, session } from "./api.js";
import { feed, follow, listen } from "./feed.js";
import { clock } from "./time.js";
import { backups } from "./backups.js";
import { clusterPage } from "./cluster.js";
import { lock, relock } from "./lock.js";
import { machines } from "./machines.js";
import { forgetRights } from "./rights.js";
import { fleet } from "./fleet.js";
import { historyPage } from "./history.js";
import { keysPage } from "./keys.js";
import { logsPage } from "./logs.js";
import { newClusterPage } from "./newcluster.js";
import { periodPage } from "./period.js";
import { trafficPage } from "./traffic.js";
import { login } from "./login.js";
import { migrationList, migrationPage } from "./migrations.js";
import { rolloutList, rolloutPage } from "./rollouts.js";
import { versionsPage } from "./versions.js";

const routes = [
  [/^\/?$/, (query) => fleet(query)],
  [/^\/backups$/, (query) => backups(query)],
  [/^\/clusters\/([^/]+)\/([^/]+)$/, (query, namespace, name) => clusterPage(query, namespace, name)],
  [/^\/(import|create)$/, (_, verb) => newClusterPage(verb === "import")],
  [/^\/machines$/, () => machines()],
  [/^\/clusters\/([^/]+)\/([^/]+)\/keys$/, (query, namespace, name) => keysPage(query, namespace, name)],
  [/^\/clusters\/([^/]+)\/([^/]+)\/changes$/, (query, namespace, name) => periodPage(query, namespace, name)],
  [/^\/clusters\/([^/]+)\/([^/]+)\/logs$/, (query, namespace, name) => logsPage(query, namespace, name)],
  [/^\/clusters\/([^/]+)\/([^/]+)\/traffic$/, (_, namespace, name) => trafficPage(namespace, name)],
  [/^\/clusters\/([^/]+)\/([^/]+)\/history$/, (query, namespace, name) => historyPage(query, namespace, name)],
  [/^\/history$/, (query) => historyPage(query)],
  [/^\/migrations$/, () => migrationList()],
  [/^\/migrations\/([^/]+)\/([^/]+)$/, (_, namespace, name) => migrationPage(namespace, name)],
  [/^\/rollouts$/, () => rolloutList()],
  [/^\/rollouts\/([^/]+)\/([^/]+)$/, (_, namespace, name) => rolloutPage(namespace, name)],
  [/^\/versions$/, () => versionsPage()],
];
const [top, main, notice] = ["top", "main", "notice"].map((id) => document.getElementById(id));
const critical = new Set();
let page = null, user = null, isStarted = false;
/** The address of the list that the user left last, with its filter. */
let lastList = "#/";
const isList = (hash) => /^(#\/?|#\/(backups|migrations|rollouts|versions|machines))?(\?|$)/.test(hash);

const live = part("span.live", (text, isSilent) => [h("i", { class: isSilent ? "silent" : "" }), text]);
const links = [["#/", "Fleet"], ["#/history", "History"], ["#/backups", "Backups"], ["#/migrations", "Migrations"], ["#/rollouts", "Rollouts"], ["#/versions", "Versions"], ["#/machines", "Machines"]].map(([href, text]) => h("a", { href }, text));
const who = part("span.who", (name) => name && [h("span", name), h("button.quiet", { type: "button", onclick: logout }, "Log out")]);
fill(top, h("a.brand", { href: "#/" }, h("img", { src: "icon.svg", alt: "", width: 20, height: 20 }), "Lodestone"), h("nav", { "aria-label": "Pages" }, links), live, lock, who,
  h("button.quiet.theme", { type: "button", "aria-label": "Switch between light and dark", title: "Light or dark", onclick: switchTheme }, "◐"));
document.documentElement.dataset.theme = localStorage.getItem("lodestone-theme") ?? "";

function switchTheme() {
  const { dataset } = document.documentElement;
  const isDark = (dataset.theme || (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light")) === "dark";
  dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem("lodestone-theme", dataset.theme);
}

function show(next) {
  page?.close?.();
  page = next;
  document.body.classList.toggle("open", Boolean(session.key));
  fill(main, page.node);
  document.title = `${page.title} – Lodestone`;
  follow(page.follows ?? null);
  page.update();
}

function go() {
  const address = location.hash.slice(1), [path, query] = address.split("?");
  const code = new URLSearchParams(address).get("code");
  if (code) return redeem(code);
  if (!session.key) return show(login("", enter));
  if (!user) greet();
  for (const link of links) {
    const isHere = link.hash === "#/" ? /^(\/?|\/clusters.*|\/import|\/create)$/.test(path) : path.startsWith(link.hash.slice(1));
    isHere ? link.setAttribute("aria-current", "page") : link.removeAttribute("aria-current");
  }
  for (const [pattern, make] of routes) {
    const match = pattern.exec(path);
    if (match) return show(make(new URLSearchParams(query), ...match.slice(1).map(decodeURIComponent)));
  }
  show({ title: "Not found", node: h("div.page", h("h1", "This page does not exist"), h("p", h("a", { href: "#/" }, "Show the fleet"))), update() {}, follows: { detail: "brief" } });
}

/** Logs in with the one-time code of `lodestone ui`, and removes it from the address. */
async function redeem(code) {
  history.replaceState(null, "", "#/");
  let problem = "";
  try {
    await session.begin({ code });
  } catch (error) {
    problem = problemOf(error);
  }
  problem ? show(login(problem, enter)) : enter();
}

function enter() {
  user = null;
  forgetRights();
  follow(null);
  go();
}

async function greet() {
  try {
    user = await ask("GET", "session");
    who.show(user.user);
  } catch (error) {
    if (error.status === 401) ended(error.message);
  }
}

async function logout() {
  follow(null);
  await session.end().catch(() => {});
  ended("");
}

function ended(message) {
  session.forget();
  relock();
  [user, lastList] = [null, "#/"];
  who.show("");
  live.show("");
  show(login(message, enter));
}

/** Announces clusters that became critical; everything else changes silently. */
function announce() {
  const added = [];
  for (const [name, cluster] of feed.clusters) {
    if (cluster.state !== "Critical") critical.delete(name);
    else if (!critical.has(name)) added.push(name) && critical.add(name);
  }
  if (isStarted && added.length) fill(notice, `Critical: ${added.slice(0, 3).join(", ")}${added.length > 3 ? ` and ${added.length - 3} more` : ""}`);
  isStarted ||= feed.isWhole;
}

listen(() => {
  const isKnown = feed.report && !feed.problem && !feed.isSilent;
  live.show(isKnown ? "Live" : feed.heard ? `No data since ${clock(feed.heard)} UTC` : feed.problem || "Connecting", !isKnown);
  announce();
  lock.update();
  page?.update();
}, ended);
addEventListener("hashchange", ({ oldURL }) => {
  const { hash } = new URL(oldURL);
  if (isList(hash)) lastList = hash || "#/";
  go();
  main.scrollTo(0, 0);
  main.focus({ preventScroll: true });
});
addEventListener("keydown", (event) => {
  // A dialog and a menu have their own keys.
  if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open], :popover-open")) return;
  const isTyping = event.target.matches("input, textarea, select");
  if (event.key === "/" && !isTyping) {
    event.preventDefault();
    document.querySelector("input[type=search]")?.focus();
  }
  // Escape does not leave a form, whose entries would be lost.
  if (event.key === "Escape") isTyping ? event.target.blur() : !page?.isForm && location.hash.length > 2 && (location.hash = isList(location.hash) ? "#/" : lastList);
  if (["j", "k", "ArrowDown", "ArrowUp"].includes(event.key) && [document.body, main].includes(event.target)) main.querySelector(".list")?.move(event);
});
// The address of a link within the page would name another page.
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  main.focus();
});
go();
