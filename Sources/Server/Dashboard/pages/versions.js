import { h, part } from "./h.js";
import { ask, problemOf } from "./api.js";
import { feed } from "./feed.js";
import { badge, command, count, num, table } from "./parts.js";
import { link } from "./list.js";

/** The clusters that a release names; the fleet lists the others. */
const named = 24;
const isSerious = (defect) => /^(critical|high)$/i.test(defect.severity);

/** The state of a release; one that is newer than the list of defects is unknown, and so is a defect that may apply. */
export function releaseState({ defects = [], unsupported, unlisted }) {
  const serious = defects.filter(isSerious);
  if (unsupported || serious.some((defect) => defect.clusters > 0)) return "Attention";
  return unlisted || serious.length ? "Unknown" : "OK";
}

/** Which releases of etcd run where, with their known defects and the upgrade that ends most of them. */
export function versionsPage() {
  let due = 0, answer = null, problem = "";
  const unfolded = new Set();
  const summary = part("div.title", (releases) => [h("h1", "etcd versions"), releases && h("span.aside", `${count(releases.length, "release")} in ${count(releases.reduce((sum, one) => sum + one.members, 0), "member")}`)]);
  const content = part("div.column", (found, trouble, isSilent) => {
    if (!found) return h("p.empty", trouble || "Loading");
    const { releases = [], unknown = [], best, available = [] } = found, members = Math.max(...releases.map((one) => one.members));
    return [(trouble || isSilent) && h("p.problem", "This page is not current. ", trouble), !releases.length && !unknown.length && h("p.empty", "No cluster runs."),
      releases.map((one) => release(one, one.version === best, members, isSilent)),
      unknown.length > 0 && h("section", h("div.title", badge("Unknown", "Version unknown"), h("span.aside", count(unknown.length, "cluster"))), clusterLinks(unknown, "")),
      h("section", h("h2", "Versions for Local clusters"), h("p", available.join(", ") || "No machine has etcd."), h("p.more", "An administrator adds another one from its release archive:"), command("lodestone etcd add --help"))];
  });

  function release(one, isBest, most, isSilent) {
    const { version, members, clusters = [], defects = [], upgrade } = one, serious = defects.filter(isSerious).length, state = releaseState(one);
    const notes = [one.unsupported && "gets no fixes any more", one.unlisted && "is newer than the list of defects", one.newest && one.newest !== version && !one.unlisted && `newest of its line: ${one.newest}`];
    const where = ({ clusters: certain = 0, possibleClusters: possible = 0 }) => [certain > 0 && num(certain), possible > 0 && `${num(possible)} possible`].filter(Boolean).join(", ");
    return h("section.release",
      h("div.title", badge(isSilent && state === "OK" ? "Unknown" : state, `etcd ${version}`), h("span", `${count(clusters.length, "cluster")}, ${count(members, "member")}`), h("span.aside", notes.filter(Boolean).join("; "))),
      h("div.bar", { "aria-hidden": "true" }, h("i", { style: { width: `${(100 * members) / most}%` } })), clusterLinks(clusters, version),
      defects.length ? h("details", { open: unfolded.has(version), ontoggle: ({ currentTarget }) => (currentTarget.open ? unfolded.add(version) : unfolded.delete(version)) },
        h("summary", count(defects.length, "known defect"), serious > 0 && h("span.attention", `, ${num(serious)} serious`)),
        table(`Defects of etcd ${version}`, [["Defect"], ["Severity"], ["What happens", "long"], ["Clusters", "n"], ["Fixed in"]],
          defects.map((defect) => [defect.id, h("span", { class: isSerious(defect) ? "attention" : "" }, defect.severity), [defect.summary, defect.remedy && h("p.aside", defect.remedy)], where(defect), defect.fixedIn ?? "a later line"])))
        : h("p.aside", "No defect is known for these clusters."),
      upgrade && h("div", h("p", isBest && h("b", "Do this first. "), `An upgrade to ${upgrade.to} ends ${count(upgrade.ends ?? 0, "defect")}, ${num(upgrade.endsSerious ?? 0)} of them serious; ${num(upgrade.remaining ?? 0)} remain${upgrade.remaining === 1 ? "s" : ""}.`), (upgrade.commands ?? []).map(command)));
  }

  async function load() {
    if (Date.now() < due || feed.isSilent) return;
    due = Date.now() + 10e3;
    try {
      [answer, problem] = [await ask("GET", "versions"), ""];
    } catch (error) {
      problem = problemOf(error);
    }
    if (content.isConnected) show();
  }
  function show() {
    summary.show(answer?.releases);
    content.show(answer, problem, feed.isSilent);
  }
  return { title: "Versions", node: h("div.page.one", summary, content), follows: { detail: "brief" }, update: () => { load(); show(); } };
}

const clusterLinks = (clusters, version) => h("ul.clients", clusters.slice(0, named).map((one) => h("li", h("a", { href: link(one) }, one.namespace !== "default" && h("span.ns", `${one.namespace}/`), one.name))),
  clusters.length > named && h("li", h(version ? "a" : "span", { href: version && `#/?q=${encodeURIComponent(version)}` || null }, `and ${num(clusters.length - named)} more`)));
