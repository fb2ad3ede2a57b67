// Who does what at the gateways of a cluster, as `lodestone top` shows it.
import { h, part } from "./h.js";
import { ask, askAll, problemOf, recordPath, records } from "./api.js";
import { feed } from "./feed.js";
import { shell } from "./rules.js";
import { age, clock, duration, stamp } from "./time.js";
import { bytes, command, count, mark, num, remedyList, table, words } from "./parts.js";
import { keyName } from "./keytext.js";
import { heading, pageLinks, scopeOf } from "./places.js";
import { gatewayList, noGateway, policyList, servedBy } from "./gateways.js";
import { loadRights, missingRight } from "./rights.js";

/** "0.4", "12", "1,254" */
const rate = (number = 0) => (number > 0 && number < 10 ? Math.max(0.1, number).toFixed(1) : num(Math.round(number)));
const time = (milliseconds) => (milliseconds >= 1000 ? `${(milliseconds / 1000).toFixed(1)} s` : `${rate(milliseconds)} ms`);
const volume = ({ requestBytes = 0, responseBytes = 0 } = {}) => requestBytes + responseBytes;
const latency = ({ answers, waitSeconds }) => (answers ? time((1000 * waitSeconds) / answers) : "–");

const rateTitles = [["Requests/s", "n"], ["Bytes/s", "n"], ["Keys/s", "n"], ["Errors/s", "n"], ["Latency", "n"]];
const rateCells = ({ perSecond: rates = {} }) => [rate(rates.requests), bytes(volume(rates)), rate(rates.scannedKeys), h("span", { class: rates.errors ? "attention" : "" }, rate(rates.errors)), latency(rates)];
const key = ({ key: text, isRange }) => (text ? [keyName(text), isRange && h("small", "range")] : h("span.aside", "–"));
const who = (name, address) => [h("span.name", name), name !== address && h("small", address)];

/** The tables that the user wants to see whole. */
const whole = new Set();

/** The traffic of one cluster, with its gateways and their policies. */
export function trafficPage(namespace, name) {
  const scope = scopeOf(namespace);
  let answer = null, problem = "", found = { gateways: [], policies: [] }, isPaused = false, isLoading = false, recordsDue = 0;
  const pause = part("div.acts", (paused) => h("button", { type: "button", onclick: () => { isPaused = !isPaused; show(); } }, paused ? "Continue" : "Pause"));
  const trouble = part("p.problem", (text, time) => text && [text, time && ` The figures are from ${stamp(time)}.`]);
  const findings = part("section.findings", findingList), totals = part("section", summary), none = part("section", noGateway);
  const gateways = part("section", gatewayList), policies = part("section", (...data) => policyList(...data, reload));
  const tables = Object.entries({ clients, prefixes, read, written, slow, large, members }).map(([id, draw]) => {
    const node = part("section", (report, isWhole) => {
      const [title, titles, rows, note] = (report && draw(report)) || [];
      const toggle = () => { whole.has(id) ? whole.delete(id) : whole.add(id); show(); };
      return rows?.length > 0 && [h("h2", title, rows.length > 8 && h("button.quiet", { type: "button", onclick: toggle }, isWhole ? "Show fewer" : `Show all ${rows.length}`)),
        table(title, titles, isWhole ? rows : rows.slice(0, 8)), note && h("p.aside", note)];
    });
    return { id, node };
  });
  const node = h("div.page.one.traffic", h("div.head", heading(namespace, name), pause), pageLinks(namespace, name, "traffic"), trouble,
    h("div.column", findings, none, totals, tables.map((one) => one.node), gateways, policies));

  function show() {
    const hasGateway = answer?.gateways?.length > 0;
    pause.show(isPaused);
    pause.hidden = !hasGateway;
    trouble.show(problem, answer?.traffic?.time);
    findings.show(feed.clusters.get(`${namespace}/${name}`)?.findings?.filter(({ code }) => answer?.findings?.some((one) => one.code === code)));
    none.show(answer && !hasGateway, namespace, name, missingRight(namespace, "create", "etcdgateways"));
    totals.show(hasGateway && answer, isPaused, shell`lodestone top ${name}${scope}`);
    for (const one of tables) {
      // A new table stays where the user has scrolled the old one.
      const old = one.node.querySelector(".scroll"), [left, hasFocus] = [old?.scrollLeft ?? 0, old === document.activeElement];
      one.node.show(answer?.traffic, whole.has(one.id));
      one.node.querySelector(".scroll")?.scrollTo(left, 0);
      if (hasFocus) one.node.querySelector(".scroll")?.focus({ preventScroll: true });
    }
    const own = found.gateways.filter(servedBy(name)), names = own.map((one) => one.metadata.name);
    gateways.show(own, feed.isSilent);
    policies.show(names, found.policies.filter((one) => names.includes(one.spec.gatewayRef?.name)), missingRight(namespace, "patch", "etcdtrafficpolicies"), shell`lodestone top ${name}${scope} --policy-for CLIENT`);
  }

  function load() {
    // Text that the user has selected would vanish with its table.
    if (isLoading || isPaused || document.hidden || (answer && !getSelection().isCollapsed)) return;
    isLoading = true;
    const needsRecords = Date.now() > recordsDue;
    if (needsRecords) recordsDue = Date.now() + 4000;
    Promise.all([ask("GET", `${recordPath("etcdclusters", namespace, name)}/traffic`), loadRights(namespace),
      needsRecords && askAll({ gateways: records("etcdgateways", namespace), policies: records("etcdtrafficpolicies", namespace) }, found)])
      .then(([next, , lists]) => { [answer, found, problem] = [next, lists.found ?? found, lists.problem ?? ""]; }, (error) => {
        problem = problemOf(error);
        if ([403, 404].includes(error.status)) [answer, found] = [null, { gateways: [], policies: [] }];
      }).finally(() => {
        isLoading = false;
        show();
      });
  }
  function reload() {
    [recordsDue, isPaused] = [0, false];
    load();
  }
  const timer = setInterval(load, 2000);
  load();
  return { title: `Traffic of ${name}`, node, update: show, close: () => clearInterval(timer), follows: { namespace, cluster: name } };
}

function findingList(all = []) {
  return all.length > 0 && all.map((finding) => h("article", { class: finding.severity.toLowerCase() },
    h("h2", mark({ Critical: "Critical", Info: "OK" }[finding.severity] ?? "Attention"), h("span", finding.message)),
    finding.remedy && remedyList(finding.steps),
    h("p.aside", words(finding.code), finding.since && [", since ", clock(finding.since), " UTC, ", age(finding.since)])));
}

function summary(answer, isPaused, text) {
  if (!answer) return null;
  const report = answer.traffic, rates = report?.perSecond;
  const figures = rates && [["Requests/s", rate(rates.requests)], ["Errors/s", rate(rates.errors)], ["Mean latency", latency(rates)], ["In", `${bytes(rates.requestBytes)}/s`], ["Out", `${bytes(rates.responseBytes)}/s`],
    ["Connections", num(answer.connections)], ["Watches", num(answer.watches)]];
  return [h("h2", "All clients of the gateway"), figures && h("div.figures", figures.map(([title, value]) => h("div", h("span", title), h("b", value)))),
    !answer.instances && h("p.unknown", "The gateway has no instance yet."),
    Object.entries(answer.silent ?? {}).map(([instance, reason]) => h("p.verdict.unknown", mark("Unknown"), `The traffic of ${instance} is unknown: ${reason}`)),
    report && h("p.aside", `Averages over ${count(Math.round(duration(report.window) / 1000), "second")} until ${clock(report.time)} UTC${isPaused ? ", paused" : ""}.`,
      answer.hidesKeys && " Keys are hidden: you need the right to get etcdclusters/keys."), command(text)];
}

/** The verb and prefix with at least half of what a client causes; a small request costs etcd as much as 15 kB. */
function activity(client, report) {
  const isHeavy = volume(client.perSecond) > 15e3 * (client.perSecond?.requests ?? 0), amount = isHeavy ? volume : (rates) => rates?.requests ?? 0;
  const [verb, prefix = ""] = isHeavy ? [client.heavyVerb, client.heavyPrefix] : [client.verb, client.prefix];
  const row = report.resources?.find((one) => one.verb === verb && (one.key ?? "") === prefix);
  return row && 2 * amount(row.perSecond) >= amount(client.perSecond) ? [verb, " ", keyName(prefix)] : "–";
}

function clients(report) {
  const active = (report.clients ?? []).filter((one) => one.perSecond?.requests || volume(one.perSecond) || one.calls || one.connections || one.streams);
  return ["Clients", [["Client"], ...rateTitles, ["Waiting", "n"], ["Connections", "n"], ["Streams", "n"], ["Mostly"]],
    active.map((one) => [who(one.name, one.address), ...rateCells(one), num(one.calls), num(one.connections), num(one.streams), activity(one, report)]),
    "Sorted by the work in etcd, estimated from requests, scanned keys and bytes."];
}

const keys = (title, first, all = []) => [title, [[first], ["Verb"], ...rateTitles, ["Mostly by"]], all.map((one) => [key(one), one.verb, ...rateCells(one), h("span.name", one.client || "–")])];
const prefixes = (report) => keys("Verbs by prefix", "Prefix", report.resources);
const read = (report) => keys("Most read keys", "Key", report.readKeys);
const written = (report) => keys("Most written keys", "Key", report.writtenKeys);

const requests = (title, all = []) => [title, [["Key"], ["Verb"], ["Ended", "n"], ["Took", "n"], ["Size", "n"], ["Keys", "n"], ["Status"], ["Member"], ["Client"]],
  all.map((one) => [key(one), one.verb, age(one.time, { suffix: " ago" }), time(duration(one.latency)), bytes(volume(one)), num(one.scannedKeys),
    one.code ? h("span.attention", `code ${one.code}`) : "OK", one.member || "–", who(one.client, one.address)])];
const slow = (report) => requests("Slow requests", report.slowRequests);
const large = (report) => requests("Large requests", report.largeRequests);

const members = (report) => ["Members", [["Member"], ...rateTitles, ["Open calls", "n"], ["Connections", "n"], ["Watches", "n"]],
  (report.members ?? []).map((one) => [one.member, ...rateCells(one), num(one.calls), num(one.connections), num(one.watches)])];
