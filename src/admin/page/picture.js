// picture.js - the way of a call: our cluster, our bridges, the path, each partner's bridge and its cluster. The faulty party is marked.
import { h } from "./dom.js";
import { some } from "./format.js";
import { addressOfLink, bridgesOf, needsAttention, stateOf, toneOf } from "./parts.js";

/** So many partners get a row. Further ones are tiles. */
const ROWS_MAX = 5;

/** @typedef {Map<string, string>} Faults the tone of each marked party, by "PARTY NAME" */

/** @param {any[]} links */
function traffic(links) {
  const errors = links.reduce((sum, link) => sum + link.recent.errors, 0);
  return `${some(links.reduce((sum, link) => sum + link.recent.calls, 0), "call")}${errors > 0 ? `, ${some(errors, "error")}` : ""}`;
}

/** The bridges or the federation that a finding blames. @param {any} finding @param {any[]} links @returns {string[]} */
function blamedBy(finding, links) {
  if (finding.party === "cluster") {
    return [""];
  }
  if (finding.party === "bridge" || finding.party === undefined) {
    return finding.id === "sibling-unreachable" ? [finding.subject] : [finding.bridge, ...finding.also_on ?? []];
  }
  const name = finding.party_link ?? finding.link;
  return [links.find((link) => link.name === name && link.bridge === finding.bridge)?.federation ?? name];
}

/** A symptom marks nothing, since its outage marks the true party. @param {any[]} findings @param {any[]} links @returns {Faults} */
function faultsOf(findings, links) {
  const ids = new Set(findings.map((one) => one.id));
  /** @type {Faults} */
  const faults = new Map();
  for (const finding of findings.filter((one) => !ids.has(one.explained_by))) {
    for (const key of blamedBy(finding, links).map((name) => `${finding.party ?? "bridge"} ${name}`)) {
      faults.set(key, finding.severity === "failed" || faults.get(key) === "bad" ? "bad" : "part");
    }
  }
  return faults;
}

/** @param {string | undefined} tone */
const flag = (tone) => tone !== undefined && h("span", { class: "flag" }, tone === "bad" ? "fault" : "warning");

/** @param {string} party @param {string | undefined} tone @param {string} title @param {string} text */
const box = (party, tone, title, text) => h("div", { class: `box ${tone ? `fault mark-${tone}` : ""}`, "data-party": party },
  flag(tone), h("strong", {}, title), h("small", {}, text));

/** @param {any} link */
const label = (link) => `${link.bridge}${bridgesOf(link) && ` to ${bridgesOf(link)}`}: ${stateOf(link)}${link.state === "up" ? `, ${traffic([link])}` : ""}`;

/** @param {string} name @param {Faults} faults @returns {string | undefined} the worst tone of the partner's three parties */
function worstOf(name, faults) {
  const tones = ["path", "partner_bridge", "partner_cluster"].map((party) => faults.get(`${party} ${name}`));
  return tones.includes("bad") ? "bad" : tones.find((tone) => tone !== undefined);
}

/** Partners with a fault come first, then those with a link that is not up. @param {any[]} links @param {Faults} faults */
function partnersOf(links, faults) {
  /** @type {Map<string, any[]>} */
  const byName = new Map();
  for (const link of links) {
    byName.set(link.federation, [...byName.get(link.federation) ?? [], link]);
  }
  return [...byName].map(([name, own]) => {
    const tone = worstOf(name, faults);
    const rank = tone === "bad" ? 3 : tone || own.some(needsAttention) ? 2 : Number(own.some((link) => link.state !== "up"));
    return { name, own, tone, rank };
  }).sort((a, b) => b.rank - a.rank || a.name.localeCompare(b.name, "en", { numeric: true }));
}

/** @param {{ name: string, own: any[] }} partner @param {Faults} faults */
function partnerRow({ name, own }, faults) {
  const connected = new Set(own.flatMap((link) => link.bridges ?? [link]).map((one) => one.far_bridge).filter(Boolean));
  const tone = faults.get(`path ${name}`);
  return h("li", { "data-key": name },
    h("div", { class: `path ${tone ? `fault mark-${tone}` : ""}`, "data-party": "path" }, flag(tone), own.map((link) =>
      h("a", { class: `wire mark-${toneOf(stateOf(link))} ${stateOf(link) === "up" ? "" : "broken"}`, href: addressOfLink(link.name, link.sibling) }, label(link)))),
    box("partner_bridge", faults.get(`partner_bridge ${name}`), `Bridge of ${name}`, [...connected].join(", ") || "not connected"),
    h("div", { class: "joint" }),
    box("partner_cluster", faults.get(`partner_cluster ${name}`), `Cluster of ${name}`, traffic(own)));
}

/** @param {{ name: string, own: any[], tone: string | undefined }} partner */
const tile = ({ name, own, tone }) => h("li", { "data-key": name, class: tone && `fault mark-${tone}`, title: own.map(label).join("\n") },
  h("a", { href: addressOfLink(own[0].name, own[0].sibling) }, name),
  h("small", {}, own.map((link) => h("span", { class: `mark-${toneOf(stateOf(link))}` }, `${stateOf(link)} `)), traffic(own)));

/** @param {any} cluster of /v1/status */
function membersOf(cluster) {
  const members = cluster.nodes.filter((/** @type {any} */ node) => !node.is_bridge);
  const up = members.filter((/** @type {any} */ node) => node.state === "up" && !node.silent).length;
  return `${up} of ${some(members.length + cluster.missing_seeds.length, cluster.has_servers ? "server" : "member")} up`;
}

/** @param {any} status @param {any[]} bridges @param {any[]} items their links, with `recent` @param {any[]} findings */
export function picture(status, bridges, items, findings) {
  const links = items.map((link) => ({ ...link, bridge: bridges[link.from].bridge }));
  const faults = faultsOf(findings, links);
  const partners = partnersOf(links, faults);
  return h("figure", { class: "federation" },
    h("figcaption", {}, `${some(bridges.length, "bridge")}, ${some(partners.length, "partner")}`, h("span", {}, "calls of the last 5 minutes")),
    h("div", { class: "flow" },
      box("cluster", faults.get("cluster "), "Our cluster", membersOf(status.cluster)),
      h("div", { class: "joint" }),
      h("div", { class: "bridges" }, bridges.map((one, index) => box("bridge", faults.get(`bridge ${one.bridge}`), one.bridge,
        one.error ? "cannot be asked" : traffic(links.filter((link) => link.from === index))))),
      h("ul", { class: "partners" }, partners.slice(0, ROWS_MAX).map((one) => partnerRow(one, faults)))),
    partners.length > ROWS_MAX && h("ul", { class: "tiles" }, partners.slice(ROWS_MAX).map(tile)));
}
