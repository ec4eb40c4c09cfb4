// federation.js - all bridges of the federation: their answers, and a picture of them with their partners.
import { get } from "./api.js";
import { h, svg } from "./dom.js";
import { count, some } from "./format.js";
import { addressOfLink, bridgesOf, needsAttention, stateOf, toneOf } from "./parts.js";

/** Lines are drawn for about so many links; further partners are tiles. */
const LINES_MAX = 12;
const ROW = 24;

/** A sibling that has just got stuck must not hold up the view for longer. */
const WAIT_MS = 3000;

/**
 * /v1/siblings, where each bridge has its `answer` to this request, or an `error`. This bridge is the first.
 * @param {string} path @param {Record<string, string | number>} query
 * @returns {Promise<{ bridges: any[], differences: any[] }>}
 */
export async function gather(path, query = {}) {
  const all = await get("/v1/siblings");
  all.bridges = await Promise.all(all.bridges.map(async (/** @type {any} */ one, /** @type {number} */ index) =>
    index === 0 ? { ...one, answer: await get(path, query) } : one.error ? one
      : get(`/v1/siblings/${one.address}${path}`, query, AbortSignal.timeout(WAIT_MS))
        .then((answer) => ({ ...one, answer }), (error) => ({ ...one, error: error.status ? error.message : "it does not answer in time" }))));
  return all;
}

/** The items of one list of all answers. Those of siblings have `sibling`. @param {any[]} bridges @param {string} list @returns {any[]} */
export const itemsOf = (bridges, list) => bridges.flatMap((one, index) =>
  (one.answer?.[list] ?? []).map((/** @type {any} */ item) => ({ ...item, from: index, sibling: index > 0 && one.bridge })));

/** @param {any[]} links */
function traffic(links) {
  const errors = links.reduce((sum, link) => sum + link.recent.errors, 0);
  return `${some(links.reduce((sum, link) => sum + link.recent.calls, 0), "call")}${errors > 0 ? `, ${some(errors, "error")}` : ""}`;
}

/** @param {string} text @param {number} size */
const cut = (text, size) => (text.length > size ? `${text.slice(0, size - 1)}…` : text);

/** Partners with trouble come first, then those with a link that is not up. @param {any[]} links */
function partnersOf(links) {
  /** @param {any[]} own */
  const rank = (own) => (own.some((link) => needsAttention(link) || link.recent.isFailing) ? 2 : Number(own.some((link) => link.state !== "up")));
  return [...new Set(links.map((link) => link.federation))].map((name) => ({ name, own: links.filter((link) => link.federation === name) }))
    .sort((a, b) => rank(b.own) - rank(a.own) || a.name.localeCompare(b.name, "en", { numeric: true }));
}

/**
 * Bridges on the left, partners on the right, and a line with a label for each link. A narrow screen gets only tiles.
 * @param {any[]} bridges @param {any[]} links @param {any[]} findings
 */
export function picture(bridges, links, findings) {
  const failing = new Set(findings.filter((one) => one.severity === "failed" || one.id === "deferred").flatMap((one) => [one.bridge, ...one.also_on ?? []]));
  const failingLinks = new Set(findings.filter((one) => one.severity === "failed").map((one) => one.link));
  /** @param {any} link */
  const toneOfLink = (link) => (link.state === "up" && (link.recent.isFailing || failingLinks.has(link.name)) ? "bad" : toneOf(stateOf(link)));
  const partners = partnersOf(links);
  /** @param {any} link */
  const label = (link) => `${cut(bridges[link.from].bridge, 16)}${bridgesOf(link) && ` to ${cut(bridgesOf(link), 24)}`}: ${stateOf(link)}${
    link.state === "up" ? `, ${traffic([link])}` : ""}`;
  let [bottom, lines] = [0, 0];
  const drawn = partners.filter(({ own }, index) => (lines += own.length) <= LINES_MAX || index === 0)
    .map((one) => ({ ...one, top: (bottom += one.own.length * ROW + 20) - one.own.length * ROW - 16 }));
  const height = Math.max(bottom, bridges.length * 64);
  /** @param {number} index */
  const middle = (index) => ((index + 0.5) * height) / bridges.length;
  return h("figure", { class: "federation" },
    h("figcaption", {}, `${some(bridges.length, "bridge")}, ${some(partners.length, "partner")}; calls of the last 5 minutes`),
    h("div", { class: "scroll" }, svg("svg", { class: "map", viewBox: `0 0 1000 ${height}`, role: "group",
      "aria-label": drawn.map(({ name, own }) => `${name}: ${own.map(label).join("; ")}`).join(". ") },
    drawn.map(({ name, own, top }) => svg("g", {}, own.map((/** @type {any} */ link, /** @type {number} */ row) => {
      const [from, to] = [middle(link.from), top + (row + 1) * ROW];
      return svg("g", { class: `mark-${toneOfLink(link)}` },
        svg("path", { d: `M210 ${from}C320 ${from} 320 ${to} 430 ${to}H820`, "stroke-dasharray": stateOf(link) !== "up" && "5 4",
          "stroke-width": Math.max(1.5, Math.log10(link.recent.calls + 1)) }),
        svg("a", { href: addressOfLink(link.name, link.sibling) }, svg("text", { x: 435, y: to - 6 }, label(link))));
    }), svg("rect", { x: 820, y: top + 4, width: 178, height: own.length * ROW + 8, rx: 8 }),
    svg("text", { x: 832, y: top + (own.length * ROW) / 2 + 13 }, svg("title", {}, name), cut(name, 18)))),
    bridges.map((one, index) => svg("g", {}, svg("title", {}, one.bridge),
      svg("rect", { x: 2, y: middle(index) - 26, width: 208, height: 52, rx: 8, class: one.error || failing.has(one.bridge) ? "dead" : index === 0 && "own" }),
      svg("text", { x: 14, y: middle(index) - 4 }, cut(one.bridge, 22)),
      svg("text", { x: 14, y: middle(index) + 16, class: "faint" }, one.error ? "cannot be asked"
        : failing.has(one.bridge) ? "needs attention" : traffic(links.filter((link) => link.from === index))))))),
    h("ul", { class: "tiles" }, partners.map(({ name, own }, index) => h("li", { title: own.map(label).join("\n"), class: index < drawn.length && "drawn" }, name,
      index < drawn.length ? own.map((link) => h("small", {},
        h("a", { class: `mark-${toneOfLink(link)}`, href: addressOfLink(link.name, link.sibling) }, label(link))))
        : h("small", {}, own.map((link) => h("span", { class: `mark-${toneOfLink(link)}` }, `${stateOf(link)} `)), traffic(own))))));
}
