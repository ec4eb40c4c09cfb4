// picture.js - the way of a call: our cluster, our bridges, the path, each partner's bridge and its cluster, and the origins behind hubs. The faulty party is marked.
import { h } from "./dom.js";
import { duration, percent, some } from "./format.js";
import { icon, sign } from "./icons.js";
import { federationOf, isSomewhereBehind, originsOf } from "./origins.js";
import { addressOfLink, bridgesOf, needsAttention, stateOf, toneOf } from "./parts.js";

/** So many partners, and so many origins, get a row. Further ones are tiles. */
const ROWS_MAX = 4;

/** More tiles of healthy partners are folded away. */
const TILES_MAX = 24;

/** @typedef {Map<string, string>} Faults the tone of each marked party, by "PARTY NAME"; "somewhere" is the whole way from a hub to an origin */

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
    const sibling = ["sibling-unreachable", "bridge-crashing"].includes(finding.id) ? finding.party_link ?? finding.subject : ["clock-differs", "still-shared"].includes(finding.id) && finding.party_link;
    return sibling ? [sibling] : [finding.bridge, ...finding.also_on ?? []];
  }
  return [finding.party_federation ?? federationOf(finding.party_link ?? finding.link, finding, links)];
}

/** A symptom marks nothing, since its outage marks the true party. @param {any[]} findings @param {any[]} links @returns {Faults} */
function faultsOf(findings, links) {
  const ids = new Set(findings.map((one) => one.id));
  /** @type {Faults} */
  const faults = new Map();
  for (const finding of findings.filter((one) => !ids.has(one.explained_by))) {
    const keys = isSomewhereBehind(finding) ? [`somewhere ${finding.origin}`] : blamedBy(finding, links).map((name) => `${finding.party ?? "bridge"} ${name}`);
    for (const key of keys) {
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
  const tones = ["somewhere", "path", "partner_bridge", "partner_cluster"].map((party) => faults.get(`${party} ${name}`));
  return tones.includes("bad") ? "bad" : tones.find((tone) => tone !== undefined);
}

/** @param {{ name: string, rank: number }} a @param {{ name: string, rank: number }} b */
const byRank = (a, b) => b.rank - a.rank || a.name.localeCompare(b.name, "en", { numeric: true });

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
  }).sort(byRank);
}

/**
 * The path to a federation, its bridge and its cluster.
 * @param {string} name @param {Faults} faults @param {boolean} isReached
 * @param {{ above: string, below: import("./dom.js").Child, bridge: string, cluster: string }} texts `above` and `below` the path
 */
function federationRow(name, faults, isReached, texts) {
  const tone = faults.get(`path ${name}`) ?? faults.get(`somewhere ${name}`);
  const isVague = tone !== undefined && !faults.has(`path ${name}`);
  const bridgeTone = faults.get(`partner_bridge ${name}`);
  return h("li", { "data-key": name },
    h("div", { class: `path ${tone ? `fault mark-${tone}` : ""} ${isReached ? "" : "broken"}`, "data-party": "path" },
      h("div", { class: "above" }, flag(tone), isVague ? " somewhere on this path" : tone === undefined && texts.above),
      h("div", { class: "wire" }, sign(tone ?? (isReached ? "good" : "off"))),
      h("div", { class: "states" }, texts.below)),
    box("partner_bridge", bridgeTone, isReached && !isVague, ["Bridge of ", h("span", {}, name)], texts.bridge),
    h("div", { class: "joint" }),
    box("partner_cluster", faults.get(`partner_cluster ${name}`), isReached && !isVague && bridgeTone !== "bad", ["Cluster of ", h("span", {}, name)], isReached ? texts.cluster : "out of reach"));
}

/** @param {any} link */
const isUp = (link) => stateOf(link) === "up";

/** The calls over a hub's link say nothing of its own cluster. @param {{ name: string, own: any[] }} partner @param {Faults} faults @param {boolean} isHub */
function partnerRow({ name, own }, faults, isHub) {
  const up = own.filter(isUp);
  const trips = up.flatMap((link) => link.health.rtt_smoothed_seconds ?? []);
  const bridges = [...new Set(own.flatMap((link) => bridgesOf(link).split(", ")).filter(Boolean))].join(", ");
  return federationRow(name, faults, up.length > 0, {
    above: trips.length > 0 ? `${duration(Math.min(...trips))} round trip` : "", bridge: bridges || "not connected", cluster: isHub ? "hub" : traffic(own),
    below: own.map((link) => h("a", { class: !isUp(link) && `mark-${toneOf(stateOf(link))}`, href: addressOfLink(link.name, link.sibling) }, label(link))),
  });
}

/** @param {{ name: string, own: any[], tone: string | undefined, rank: number }} partner */
const tile = ({ name, own, tone, rank }) => h("li", { "data-key": name, class: tone && `fault mark-${tone}`, title: [...own.map(label), traffic(own)].join("\n") },
  h("a", { href: addressOfLink(own[0].name, own[0].sibling) }, sign(tone ?? ["good", "off"][rank] ?? "part"), name));

/** @param {ReturnType<typeof partnersOf>} partners @param {string} noun */
function tiles(partners, noun) {
  const well = partners.filter((one) => one.rank === 0);
  /** @param {typeof partners} chosen */
  const list = (chosen) => chosen.length > 0 && h("ul", { class: "tiles" }, chosen.map(tile));
  return well.length <= TILES_MAX ? list(partners) : [list(partners.filter((one) => one.rank > 0)),
    h("details", { "data-key": "well" }, h("summary", {}, `${well.length} more ${noun} are well`), list(well))];
}

/**
 * The picture goes on from the hubs, so that an origin behind two of them is drawn once.
 * @param {import("./origins.js").Origin[]} origins @param {ReturnType<typeof partnersOf>} hubs @param {Faults} faults
 */
function behindHubs(origins, hubs, faults) {
  const ranked = origins.map((origin) => {
    const own = hubs.filter((hub) => origin.ways.some((way) => way[0] === hub.name)).flatMap((hub) => hub.own);
    const tone = worstOf(origin.name, faults);
    // A hub keeps the routes of a lost origin for a while, and an origin that has withdrawn its last route is still connected.
    const isHeardOf = origin.hasRoute || faults.has(`partner_bridge ${origin.name}`) || faults.has(`partner_cluster ${origin.name}`);
    const isReached = isHeardOf && own.some(isUp) && faults.get(`path ${origin.name}`) !== "bad";
    return { ...origin, own, tone, isReached, rank: tone === "bad" ? 3 : tone ? 2 : Number(!isReached) };
  }).sort(byRank);
  return [
    h("div", { class: "flow behind" },
      h("div", { class: "lead" }, h("strong", {}, hubs.length === 1 ? "Behind the hub" : "Behind the hubs"), h("small", {}, some(origins.length, "federation"))),
      h("div", { class: "bridges" }, hubs.slice(0, ROWS_MAX).map(({ name, own }) =>
        box("partner_bridge", faults.get(`partner_bridge ${name}`), own.some(isUp), ["Bridge of ", h("span", {}, name)], traffic(own)))),
      h("div", { class: "joint trunk" }),
      h("ul", { class: "partners" }, ranked.slice(0, ROWS_MAX).map(({ name, ways, isReached }) => federationRow(name, faults, isReached, {
        above: "", below: h("span", { class: "hint" }, `through ${ways.map((way) => way.join(" → ")).join(" or ")}`), bridge: isReached ? "reachable" : "out of reach", cluster: "origin",
      })))),
    tiles(ranked.slice(ROWS_MAX), "federations")];
}

/** A call in transit is counted on two links. @param {any} bridge @param {any[]} links its own */
const callsOf = (bridge, links) => Math.max(links.reduce((sum, link) => sum + link.recent.calls, 0) - (bridge.transitCalls ?? 0), 0);

/** @param {any} cluster of /v1/status */
function membersOf(cluster) {
  const members = cluster.nodes.filter((/** @type {any} */ node) => !node.is_bridge);
  const up = members.filter((/** @type {any} */ node) => node.state === "up" && !node.silent).length;
  return `${up} of ${some(members.length + cluster.missing_seeds.length, cluster.has_servers ? "server" : "member")} up`;
}

/** @param {any} status @param {any[]} bridges @param {any[]} items their links, with `recent` @param {any[]} findings @param {string[][]} paths of imports */
export function picture(status, bridges, items, findings, paths = []) {
  const links = items.map((link) => ({ ...link, bridge: bridges[link.from].bridge }));
  const faults = faultsOf(findings, links);
  const partners = partnersOf(links, faults);
  const origins = originsOf(status.federation, paths, findings, links);
  const hubs = new Set(origins.flatMap((origin) => origin.ways.map((way) => way[0])));
  return h("figure", { class: "federation" },
    h("figcaption", {}, `${some(bridges.length, "bridge")}, ${some(partners.length, "partner")} · calls of the last minutes`),
    h("div", { class: "flow" },
      box("cluster", faults.get("cluster "), status.cluster.nodes.some((/** @type {any} */ node) => !node.is_bridge && node.state === "up"), "Our cluster", membersOf(status.cluster)),
      h("div", { class: "joint" }),
      h("div", { class: "bridges" }, bridges.map((one, index) => box("bridge", faults.get(`bridge ${one.bridge}`), !one.error, ["Bridge ", h("span", {}, one.bridge)],
        one.error ? "cannot be asked" : some(callsOf(one, links.filter((link) => link.from === index)), "call")))),
      h("div", { class: "joint trunk" }),
      h("ul", { class: "partners" }, partners.slice(0, ROWS_MAX).map((one) => partnerRow(one, faults, hubs.has(one.name))))),
    tiles(partners.slice(ROWS_MAX), "partners"),
    origins.length > 0 && behindHubs(origins, partners.filter((one) => hubs.has(one.name)), faults));
}
