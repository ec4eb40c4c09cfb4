// overview.js - the first screen: whether the federation is well, whose fault it is if not, and what callers get.
import { get } from "./api.js";
import { spanOf, strip } from "./chart.js";
import { h, row, table } from "./dom.js";
import { gather, itemsOf } from "./federation.js";
import { banner, openFindings } from "./findings.js";
import { bitRate, count, duration, percent, some } from "./format.js";
import { functionTable, loadLedger } from "./ledger.js";
import { badge, bridgesOf, eventTable, linkTo, needsAttention, remarks, stateOf } from "./parts.js";
import { picture } from "./picture.js";
import { trafficCharts } from "./traffic.js";
import { isFailing, usesOf } from "./usage.js";

/** The hour of so many links is small enough to be fetched often. */
const FEW_LINKS = 32;

const FUNCTIONS_SHOWN = 10;
const MARKS_MAX = 40;

/** @type {{ at: number, range: string, link: string, prefix: string, answer: any }[]} */
let kept = [];

/**
 * The past, which is long and changes slowly: asked again after half a minute.
 * @param {string} range "hour", "day", "month", or empty: the day, or the hour if no more is known
 * @param {string} link empty: all
 * @param {string} prefix of a sibling's routes
 * @returns {Promise<any>}
 */
export async function history(range, link = "", prefix = "") {
  if (range === "") {
    const day = await history("day", link, prefix);
    return day.slots * day.step_seconds > 3600 ? day : history("hour", link, prefix);
  }
  const now = Date.now();
  kept = kept.filter((one) => now - one.at < (one.range === "hour" && (one.answer.links?.length ?? 0) <= FEW_LINKS ? 5000 : 30000));
  let found = kept.find((one) => one.range === range && one.link === link && one.prefix === prefix);
  if (found === undefined) {
    const answer = await get(`${prefix}/v1/history`, { range, link });
    found = { at: now, range, link, prefix, answer: { ...answer, known: answer.cluster.seconds } };
    kept.push(found);
  }
  return found.answer;
}

/** The past of each bridge that answers, this one first. A hub's hour would be too large, so it gets the range of `past`. @param {any[]} bridges @param {any} past */
async function pastsOf(bridges, past) {
  const range = past.links.length <= FEW_LINKS ? "hour" : past.range;
  const ofSiblings = bridges.slice(1).filter((one) => !one.error).map((one) => history(range, "", `/v1/siblings/${one.address}`).catch(() => null));
  return (await Promise.all([history(range), ...ofSiblings])).filter((one) => one !== null);
}

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [federation, past, events, findings, usage, ledger, reloads, linkEvents] = await Promise.all([
    gather("/v1/links", { view: "partners" }), history(""), get("/v1/events", { limit: 5, fold: 1 }), openFindings(),
    gather("/v1/usage/recent", { details: 0, view: "partners" }), loadLedger({ limit: FUNCTIONS_SHOWN }),
    get("/v1/events", { kind: "reload", limit: MARKS_MAX }), get("/v1/events", { kind: "link", limit: MARKS_MAX }),
  ]);
  const links = itemsOf(federation.bridges, "links").filter((link) => !link.spare);
  addRecentCalls(links, usage.bridges);
  return { links, federation, past, ledger, status, pasts: await pastsOf(federation.bridges, past), events: events.events,
    marks: [...reloads.events, ...linkEvents.events], findings: [...findings, ...findingsOfOlderSiblings(links, federation.bridges)] };
}

/** A sibling of 0.4.0 reports no findings, so its links speak for it. @param {any[]} links @param {any[]} bridges */
const findingsOfOlderSiblings = (links, bridges) => links
  .filter((link) => link.sibling && !bridges[link.from].findings && (needsAttention(link) || link.recent.isFailing))
  .map((link) => ({ bridge: link.sibling, remedy: "run mpregctl doctor there",
    cause: [`link ${link.name} is ${link.state}`, ...remarks(link), ...(link.recent.isFailing ? ["calls fail"] : [])].join("; ") }));

/** Give each link `recent`: its calls and errors of the last minutes. @param {any[]} links @param {any[]} bridges */
function addRecentCalls(links, bridges) {
  const byKey = new Map(links.map((link) => [`${link.sibling} ${link.name}`, link.recent = { calls: 0, errors: 0, isFailing: false }]));
  for (const use of usesOf(itemsOf(bridges, "functions"))) {
    const recent = byKey.get(`${use.sibling} ${use.link}`);
    if (recent !== undefined) {
      recent.calls += use.calls;
      recent.errors += use.failed + use.refused;
      recent.isFailing ||= isFailing(use);
    }
  }
}

/** @param {any} data */
function summary({ links }) {
  const up = links.filter((/** @type {any} */ link) => link.state === "up").length;
  const silent = links.filter((/** @type {any} */ link) => link.session.silent).length;
  if (silent > 0) {
    return h("p", { class: "mark-part", role: "status" }, `${up} of ${some(links.length, "link")} up (${silent} silent).`);
  }
  return h("p", { class: "fine", role: "status" }, links.length === 0 ? "No link is configured: see mpregctl peer."
    : `All is well: ${up} of ${some(links.length, "link")} up.`);
}

/** A blocked federation behind a hub has no link, so the table would not show it. @param {any} status */
function blockedFederations(status) {
  const names = (status.blocked_partners ?? []).map((/** @type {any} */ block) => block.federation);
  const gaps = (status.block_gaps ?? []).map((/** @type {any} */ gap) => ` ${gap.cause}; ${gap.remedy}.`);
  const extent = gaps.length > 0 ? "Blocked, but with gaps in transit" : "Blocked on all bridges, also in transit";
  return names.length > 0 && h("p", { class: "hint" }, `${extent}: ${names.join(", ")}.${gaps.join("")}`);
}

/** @param {(number | null)[] | undefined} values */
const sum = (values) => (values ?? []).reduce((/** @type {number} */ total, value) => total + (value ?? 0), 0);

/** @param {any} link @param {any} past */
function linkRow(link, past) {
  const series = past.links.find((/** @type {any} */ one) => one.link === link.name)?.series ?? {};
  const calls = sum(series.to_link_ok) + sum(series.to_link_failed) + sum(series.from_link_ok) + sum(series.from_link_failed);
  const failed = sum(series.to_link_failed) + sum(series.from_link_failed);
  const refused = sum(series.to_link_refused) + sum(series.from_link_refused);
  const up = percent(link.health.availability["24h"]);
  const { exported, denied, imported, rejected } = link.functions;
  const withheld = link.link_closed ? exported : 0;
  const bridges = bridgesOf(link);
  return row(link.name, [
    [linkTo(link.name), link.federation !== link.name && ` (${link.federation})`, h("small", {}, bridges)],
    badge(stateOf(link)),
    [strip(past, series, `${link.name} was up for ${up} of the ${spanOf(past)}`), h("small", {}, up)],
    duration(bridges ? link.health.rtt_smoothed_seconds : null),
    [`${bitRate(link.traffic.send_bytes_per_second)} out`, h("small", {}, `${bitRate(link.traffic.receive_bytes_per_second)} in`)],
    [count(calls + refused), failed > 0 && h("small", { class: "mark-part" }, `${count(failed)} failed`),
      refused > 0 && h("small", { class: "mark-bad" }, `${count(refused)} refused`)],
    [count(exported - withheld), withheld > 0 && h("small", {}, `${count(withheld)} withheld`), denied > 0 && h("small", {}, `${count(denied)} denied`)],
    [count(imported), rejected > 0 && h("small", {}, `${count(rejected)} rejected`)],
  ]);
}

/** One row for each direction that has passed or lost publications, those with present losses first. @param {any[]} links */
function topicRows(links) {
  return links.flatMap((link) => ["import", "export"].map((direction) => ({ link, direction, side: link.topics?.[direction] })))
    .filter(({ side }) => side?.results.passed > 0 || side?.lost > 0)
    .sort((a, b) => b.side.losses.length - a.side.losses.length).slice(0, FUNCTIONS_SHOWN)
    .map(({ link, direction, side }) => row(`${link.sibling} ${link.name} ${direction}`, [linkTo(link.name, link.sibling), direction,
      count(side.results.passed ?? 0), h("span", { class: side.losses.length > 0 && "mark-bad" }, count(side.lost)),
      side.losses[0]?.reason ?? side.obstacle?.reason ?? "passing"]));
}

/** @param {any} data */
export function draw(data) {
  const links = [...data.links].filter((link) => !link.sibling).sort((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)));
  const topics = topicRows(data.links);
  return [
    data.findings.length === 0 && summary(data),
    blockedFederations(data.status),
    data.links.length > 0 && picture(data.status, data.federation.bridges, data.links, data.findings),
    data.findings.length > 0 && banner(data.findings, data.status.bridge),
    data.links.length > 0 && [trafficCharts(data.pasts, data.ledger, data.marks), functionTable(data.ledger)],
    topics.length > 0 && table("Publications since the start", ["Link", "Direction", "Passed", "Lost", "State"], topics, ""),
    links.length > 0 && table(`Links of ${data.status.bridge}, ${spanOf(data.past)}`,
      ["Link", "State", "Availability", "Round trip", "Throughput", "Calls", "Exported", "Imported"],
      links.map((link) => linkRow(link, data.past)), ""),
    eventTable(data.events, "Nothing has happened since the start."),
    h("p", {}, h("a", { href: "#/events" }, "All events")),
  ];
}
