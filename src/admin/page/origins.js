// origins.js - the federations behind hubs, from the routes of functions and topics, and from the findings.
import { askEach } from "./federation.js";
import { getKept } from "./past.js";

/** @typedef {{ name: string, ways: string[][], hasRoute: boolean }} Origin a way lists the hubs before it, our partner first */

/**
 * The paths of the imports of all bridges, each from its origin to our partner.
 * @param {any[]} bridges @param {any[]} topicLinks of /v1/topics @returns {Promise<string[][]>}
 */
export async function loadPaths(bridges, topicLinks) {
  const ofFunctions = (await askEach(bridges, "/v1/paths", {}, getKept)).flatMap((one) => one.answer?.paths ?? []);
  const ways = topicLinks.flatMap((link) => link.import.ways ?? []).filter((way) => ["taken", "standby", "open"].includes(way.state));
  return [...ofFunctions, ...ways.map((way) => way.path)];
}

/** Siblings may name their links differently. A name that is no link is a federation's. @param {string} name @param {any} finding @param {any[]} links @returns {string} */
export const federationOf = (name, finding, links) => links.find((link) => link.name === name && link.bridge === finding.bridge)?.federation ?? name;

/** Whether the bridge knows only that the fault is somewhere from the hub to the origin. @param {any} finding */
export const isSomewhereBehind = (finding) => finding.party === "partner_cluster" && Boolean(finding.origin) && !finding.party_federation;

/**
 * A failed origin has no route any more, so only its findings keep it in the picture.
 * @param {string} own our federation @param {string[][]} paths @param {any[]} findings @param {any[]} links @returns {Origin[]}
 */
export function originsOf(own, paths, findings, links) {
  const partners = new Set(links.map((link) => link.federation));
  /** @type {Map<string, Origin>} */
  const origins = new Map();
  /** @param {string} name @param {string[]} way @param {boolean} hasRoute */
  const add = (name, way, hasRoute) => {
    const origin = origins.get(name) ?? { name, ways: [], hasRoute };
    if (name !== own && !partners.has(name) && partners.has(way[0]) && !origin.ways.some((known) => known[0] === way[0])) {
      origins.set(name, { ...origin, ways: [...origin.ways, way].sort() });
    }
  };
  for (const path of paths) {
    path.forEach((name, index) => add(name, path.slice(index + 1).reverse(), true));
  }
  for (const finding of findings) {
    for (const name of [finding.origin, finding.party_federation ?? (finding.party !== "bridge" && federationOf(finding.party_link, finding, links))].filter(Boolean)) {
      add(name, [federationOf(finding.link, finding, links)], false);
    }
  }
  return [...origins.values()];
}
