// picture.js - the way of a call: our cluster, our bridges, the path, each partner's bridge and its cluster. The faulty party is marked.
import { h } from "./dom.js";
import { duration, percent, some } from "./format.js";
import { icon, sign } from "./icons.js";
import { addressOfLink, bridgesOf, needsAttention, stateOf, toneOf } from "./parts.js";

/** So many partners get a row. Further ones are tiles. */
const ROWS_MAX = 4;

/** More tiles of healthy partners are folded away. */
const TILES_MAX = 24;

/** @typedef {Map<string, string>} Faults the tone of each marked party, by "PARTY NAME" */

/** @param {any[]} links */
function traffic(links) {
  const calls = links.reduce((sum, link) => sum + link.recent.calls, 0);
  const errors = links.reduce((sum, link) => sum + link.recent.errors, 0);
  return `${some(calls, "call")}${calls > 0 ? ` · ${percent(1 - errors / calls).replace(" ", "\u00a0")}\u00a0ok` : ""}`;
}

/** The bridges or the federation that a finding blames. @param {any} finding @param {any[]} links @returns {string[]} */
function blamedBy(finding, links) {
  if (finding.party === "cluster") {
    return [""];
  }
  if (finding.party === "bridge" || finding.party === undefined) {
    const sibling = finding.id === "sibling-unreachable" ? finding.subject : finding.id === "clock-differs" && finding.party_link;
    return sibling ? [sibling] : [finding.bridge, ...finding.also_on ?? []];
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

/**
 * @param {string} party @param {string | undefined} tone of its fault
 * @param {boolean} isReached if not, nothing is known of it
 * @param {import("./dom.js").Child} title @param {string} text
 */
const box = (party, tone, isReached, title, text) =>
  h("div", { class: `box ${tone ? `fault mark-${tone}` : isReached ? "" : "unknown"}`, "data-party": party }, flag(tone),
    h("span", { class: "symbol" }, icon(party.replace("partner_", "")), sign(tone ?? (isReached ? "good" : "off"))),
    h("div", {}, h("strong", {}, title), h("small", {}, text)));

/** @param {any} link */
const label = (link) => `${link.bridge}: ${stateOf(link)}`;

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
  const up = own.filter((link) => stateOf(link) === "up");
  const isReached = up.length > 0;
  const tone = faults.get(`path ${name}`);
  const bridgeTone = faults.get(`partner_bridge ${name}`);
  const trips = up.flatMap((link) => link.health.rtt_smoothed_seconds ?? []);
  const bridges = [...new Set(own.flatMap((link) => bridgesOf(link).split(", ")).filter(Boolean))].join(", ");
  return h("li", { "data-key": name },
    h("div", { class: `path ${tone ? `fault mark-${tone}` : ""} ${isReached ? "" : "broken"}`, "data-party": "path" },
      h("div", { class: "above" }, flag(tone), tone === undefined && trips.length > 0 && `${duration(Math.min(...trips))} round trip`),
      h("div", { class: "wire" }, sign(tone ?? (isReached ? "good" : "off"))),
      h("div", { class: "states" }, own.map((link) =>
        h("a", { class: stateOf(link) !== "up" && `mark-${toneOf(stateOf(link))}`, href: addressOfLink(link.name, link.sibling) }, label(link))))),
    box("partner_bridge", bridgeTone, isReached, ["Bridge of ", h("span", {}, name)], bridges || "not connected"),
    h("div", { class: "joint" }),
    box("partner_cluster", faults.get(`partner_cluster ${name}`), isReached && bridgeTone !== "bad", ["Cluster of ", h("span", {}, name)], isReached ? traffic(own) : "out of reach"));
}

/** @param {{ name: string, own: any[], tone: string | undefined, rank: number }} partner */
const tile = ({ name, own, tone, rank }) => h("li", { "data-key": name, class: tone && `fault mark-${tone}`, title: [...own.map(label), traffic(own)].join("\n") },
  h("a", { href: addressOfLink(own[0].name, own[0].sibling) }, sign(tone ?? ["good", "off"][rank] ?? "part"), name));

/** @param {ReturnType<typeof partnersOf>} partners */
function tiles(partners) {
  const well = partners.filter((one) => one.rank === 0);
  /** @param {typeof partners} chosen */
  const list = (chosen) => chosen.length > 0 && h("ul", { class: "tiles" }, chosen.map(tile));
  return well.length <= TILES_MAX ? list(partners) : [list(partners.filter((one) => one.rank > 0)),
    h("details", { "data-key": "well" }, h("summary", {}, `${well.length} more partners are well`), list(well))];
}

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
    h("figcaption", {}, `${some(bridges.length, "bridge")}, ${some(partners.length, "partner")} · calls of the last minutes`),
    h("div", { class: "flow" },
      box("cluster", faults.get("cluster "), status.cluster.nodes.some((/** @type {any} */ node) => !node.is_bridge && node.state === "up"), "Our cluster", membersOf(status.cluster)),
      h("div", { class: "joint" }),
      h("div", { class: "bridges" }, bridges.map((one, index) => box("bridge", faults.get(`bridge ${one.bridge}`), !one.error, ["Bridge ", h("span", {}, one.bridge)],
        one.error ? "cannot be asked" : some(links.filter((link) => link.from === index).reduce((sum, link) => sum + link.recent.calls, 0), "call")))),
      h("div", { class: "joint trunk" }),
      h("ul", { class: "partners" }, partners.slice(0, ROWS_MAX).map((one) => partnerRow(one, faults)))),
    tiles(partners.slice(ROWS_MAX)));
}
