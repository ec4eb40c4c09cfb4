// overview.js - how the federation and the links are, and what has happened lately.
import { get } from "./api.js";
import { spanOf, strip } from "./chart.js";
import { h, row, table } from "./dom.js";
import { gather, itemsOf, picture } from "./federation.js";
import { banner, openFindings } from "./findings.js";
import { bitRate, count, duration, percent, some } from "./format.js";
import { badge, bridgesOf, eventTable, linkTo, needsAttention, remarks, stateOf } from "./parts.js";
import { isFailing, usesOf } from "./usage.js";

/** The hour of so many links is small enough to be fetched often. */
const FEW_LINKS = 32;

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

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [federation, past, events, findings, usage] = await Promise.all([
    gather("/v1/links", { view: "partners" }), history(""), get("/v1/events", { limit: 12, fold: 1 }), openFindings(),
    gather("/v1/usage/recent", { details: 0, view: "partners" }),
  ]);
  const links = itemsOf(federation.bridges, "links").filter((link) => !link.spare);
  addRecentCalls(links, usage.bridges);
  return { links, federation, past, events: events.events, findings: [...findings, ...findingsOfOlderSiblings(links, federation.bridges)], status };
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
function summary({ links, findings, status }) {
  const up = links.filter((/** @type {any} */ link) => link.state === "up").length;
  const silent = links.filter((/** @type {any} */ link) => link.session.silent).length;
  if (findings.length === 0 && silent > 0) {
    return h("p", { class: "mark-part", role: "status" }, `${up} of ${some(links.length, "link")} up (${silent} silent).`);
  }
  return findings.length > 0 ? banner(findings, status.bridge)
    : h("p", { class: "fine", role: "status" }, links.length === 0 ? "No link is configured: see mpregctl peer."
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

/** @param {any} data */
export function draw(data) {
  const links = [...data.links].filter((link) => !link.sibling).sort((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)));
  return [
    summary(data),
    blockedFederations(data.status),
    data.links.length > 0 && picture(data.federation.bridges, data.links, data.findings),
    links.length > 0 && table(`Links of ${data.status.bridge}, ${spanOf(data.past)}`,
      ["Link", "State", "Availability", "Round trip", "Throughput", "Calls", "Exported", "Imported"],
      links.map((link) => linkRow(link, data.past)), ""),
    eventTable(data.events, "Nothing has happened since the start."),
    h("p", {}, h("a", { href: "#/events" }, "All events")),
  ];
}
