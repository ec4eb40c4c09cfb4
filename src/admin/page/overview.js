// overview.js - how the federation and the links are, and what has happened lately.
import { get } from "./api.js";
import { spanOf, strip } from "./chart.js";
import { h, row, table } from "./dom.js";
import { gather, itemsOf, picture } from "./federation.js";
import { bitRate, count, duration, percent, some, time } from "./format.js";
import { badge, bridgesOf, eventTable, linkTo, needsAttention, policyDiffers, remarks, stateOf } from "./parts.js";
import { isFailing, usesOf } from "./usage.js";

/** Of the links that need attention, so many are named above the table. */
const NAMED_LINKS = 5;

/** The hour of so many links is small enough to be fetched often. */
const FEW_LINKS = 32;

/** What links, functions, siblings and certificates say by themselves needs no second line. */
const SHOWN_ANYWAY = ["link_down", "divergence", "certificate", "function_failing", "siblings"];

/** @type {{ at: number, range: string, link: string, answer: any }[]} */
let kept = [];

/**
 * The past, which is long and changes slowly: asked again after half a minute.
 * @param {string} range "hour", "day", "month", or empty: the day, or the hour if no more is known
 * @param {string} link empty: all
 * @returns {Promise<any>}
 */
export async function history(range, link = "") {
  if (range === "") {
    const day = await history("day", link);
    return day.slots * day.step_seconds > 3600 ? day : history("hour", link);
  }
  const now = Date.now();
  kept = kept.filter((one) => now - one.at < (one.range === "hour" && (one.answer.links?.length ?? 0) <= FEW_LINKS ? 5000 : 30000));
  let found = kept.find((one) => one.range === range && one.link === link);
  if (found === undefined) {
    const answer = await get("/v1/history", { range, link });
    found = { at: now, range, link, answer: { ...answer, known: answer.cluster.seconds } };
    kept.push(found);
  }
  return found.answer;
}

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [federation, past, events, certificates, alerts, usage] = await Promise.all([
    gather("/v1/links", { view: "partners" }), history(""), get("/v1/events", { limit: 12, fold: 1 }), get("/v1/certificates"), get("/v1/alerts"),
    gather("/v1/usage/recent", { details: 0, view: "partners" }),
  ]);
  return { links: itemsOf(federation.bridges, "links").filter((link) => !link.spare), federation,
    past, events: events.events, certificates, alerts, usage, status };
}

/** @param {any} certificates */
function certificateWorries(certificates) {
  return [
    ...certificates.refused.map((/** @type {any} */ one) => `New certificate files are refused: ${one.reason}`),
    ...certificates.ending.map((/** @type {any} */ one) => `${one.name}${one.link ? ` (link ${one.link})` : ""} ${
      Date.parse(one.not_after) < Date.now() ? "expired" : "expires"} at ${time(one.not_after)} UTC`),
  ];
}

/** Alerts that nobody has acknowledged. A lost function shows at once. @param {any} alerts */
function alertWorries({ alerts, webhook }) {
  return [
    ...alerts.filter((/** @type {any} */ one) =>
      (one.state === "firing" || (one.state === "pending" && one.condition === "function_lost")) &&
      one.acknowledged_at === null && !SHOWN_ANYWAY.includes(one.condition))
      .map((/** @type {any} */ one) => one.message),
    ...(webhook.fault === null ? [] : [`Alerts do not reach the webhook: ${webhook.fault}`]),
  ];
}

/** @param {any[]} links */
function linkWorries(links) {
  const list = links.filter(needsAttention).map((link) => {
    const told = remarks(link);
    return h("li", {}, linkTo(link.name, link.sibling), ` is ${link.state}${told.length > 0 ? `: ${told.join("; ")}` : ""}`);
  });
  const more = list.length - NAMED_LINKS;
  return more <= 1 ? list : [...list.slice(0, NAMED_LINKS), h("li", {}, `${more} more links, first in the table`)];
}

/** @param {{ bridges: any[], differences: any[] }} federation @returns {string[]} */
const siblingWorries = ({ bridges, differences }) => [
  ...bridges.filter((one) => one.error).map((one) => `${one.bridge} cannot be asked: ${one.error}`),
  ...differences.slice(0, NAMED_LINKS).map((one) => one.message),
  ...(differences.length > NAMED_LINKS ? [`${some(differences.length - NAMED_LINKS, "more difference")}: see mpregctl doctor`] : []),
];

/** @param {any} usage */
function functionWorries(usage) {
  const failing = usesOf(itemsOf(usage.bridges, "functions")).filter(isFailing).sort((a, b) => b.failed + b.refused - a.failed - a.refused);
  return failing.slice(0, NAMED_LINKS).map((use) => h("li", {}, h("a", { href: "#/usage" }, use.name),
    `: ${count(use.failed + use.refused)} of ${some(use.calls, "call")}${use.link && ` over link ${use.link}`}${
      use.sibling ? ` on ${use.sibling}` : ""} ${
      [use.failed > 0 && "failed", use.refused > 0 && "were refused"].filter(Boolean).join(" or ")} in the last ${duration(usage.bridges[0].answer.seconds)}`));
}

/** Why the bridge is not ready, apart from its links, which have lines of their own. @param {any} status @returns {string[]} */
const readinessWorries = (status) => status.reasons.filter((/** @type {string} */ reason) => !reason.startsWith("link '"));

/** @param {any} data */
function worries({ links, federation, certificates, alerts, usage, status }) {
  const list = [
    ...readinessWorries(status).map((reason) => h("li", {}, `Not ready: ${reason}`)),
    ...siblingWorries(federation).map((text) => h("li", {}, text)),
    ...linkWorries(links),
    ...functionWorries(usage),
    ...(policyDiffers(status) ? [h("li", {}, policyDiffers(status))] : []),
    ...certificateWorries(certificates).map((text) => h("li", {}, h("a", { href: "#/certificates" }, "Certificate"), `: ${text}`)),
    ...alertWorries(alerts).map((text) => h("li", {}, text)),
  ];
  const up = links.filter((/** @type {any} */ link) => link.state === "up").length;
  return list.length > 0 ? h("section", { class: "worries", role: "status" }, h("h2", {}, "Needs attention"), h("ul", {}, list))
    : h("p", { class: "fine", role: "status" }, links.length === 0 ? "No link is configured: see mpregctl peer."
      : `All is well: ${up} of ${some(links.length, "link")} up.`);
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
    worries(data),
    data.links.length > 0 && picture(data.federation.bridges, data.links),
    links.length > 0 && table(`Links of ${data.status.bridge}, ${spanOf(data.past)}`,
      ["Link", "State", "Availability", "Round trip", "Throughput", "Calls", "Exported", "Imported"],
      links.map((link) => linkRow(link, data.past)), ""),
    eventTable(data.events, "Nothing has happened since the start."),
    h("p", {}, h("a", { href: "#/events" }, "All events")),
  ];
}
