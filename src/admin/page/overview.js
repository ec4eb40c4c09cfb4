// overview.js - how the links are, and what has happened lately.
import { get } from "./api.js";
import { strip } from "./chart.js";
import { h, row, table } from "./dom.js";
import { count, duration, percent, some } from "./format.js";
import { badge, eventTable, linkTo, remarks } from "./parts.js";

/** Certificates that end sooner are a concern. */
const DAYS_LEFT = 30;

/** Of the links that need attention, so many are named above the table. */
const NAMED_LINKS = 5;

/** Calls wait while the bridge writes an answer. */
const LINKS_A_REQUEST = 32;

/** What links and certificates say by themselves needs no second line. */
const SHOWN_ANYWAY = ["link_down", "divergence", "certificate"];

/** @type {{ at: number, range: string, link: string, answer: any }[]} */
let kept = [];

/**
 * The answer begins with the program; drawings always show the whole time, and what is not known of it is empty.
 * @param {any} answer
 */
function widen(answer) {
  const missing = Math.max(0, (answer.range === "hour" ? 3600 : 86400) / answer.step_seconds - answer.slots);
  /** @param {any} series @returns {any} */
  const pad = (series) => Array.isArray(series) ? [...Array(missing).fill(null), ...series]
    : Object.fromEntries(Object.entries(series).map(([name, one]) => [name, pad(one)]));
  return {
    ...answer,
    from: new Date(Date.parse(answer.from) - missing * answer.step_seconds * 1000).toISOString(),
    slots: answer.slots + missing,
    cluster: pad(answer.cluster),
    links: (answer.links ?? []).map((/** @type {any} */ one) => ({ ...one, series: pad(one.series) })),
  };
}

/**
 * The past, which is long and changes slowly: asked again after half a minute.
 * @param {string} range "hour" or "day" @param {string} link empty: all
 */
export async function history(range, link = "") {
  const now = Date.now();
  kept = kept.filter((one) => now - one.at < (one.range === "hour" ? 5000 : 30000));
  let found = kept.find((one) => one.range === range && one.link === link);
  if (found === undefined) {
    const ask = async (/** @type {number} */ offset) =>
      widen(await get("/v1/history", { range: range === "hour" ? range : null, link, offset, limit: LINKS_A_REQUEST }));
    const answer = await ask(0);
    for (let offset = LINKS_A_REQUEST; answer.links.length === offset; offset += LINKS_A_REQUEST) {
      answer.links.push(...(await ask(offset)).links);
    }
    found = { at: now, range, link, answer };
    kept.push(found);
  }
  return found.answer;
}

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [links, past, events, certificates, alerts] = await Promise.all([
    get("/v1/links"), history("day"), get("/v1/events", { limit: 12 }), get("/v1/certificates"), get("/v1/alerts"),
  ]);
  return { links: links.links, past, events: events.events, certificates, alerts, status };
}

/** @param {any} certificates */
function certificateWorries(certificates) {
  return [
    ...certificates.refused.map((/** @type {any} */ one) => `New certificate files are refused: ${one.reason}`),
    ...certificates.certificates.filter((/** @type {any} */ one) => one.days_left !== null && one.days_left < DAYS_LEFT)
      .map((/** @type {any} */ one) => one.days_left < 0 ? `${one.subject} has expired`
        : `${one.subject} expires in ${some(one.days_left, "day")}`),
  ];
}

/** Alerts that fire and that nobody has acknowledged. @param {any} alerts */
function alertWorries({ alerts, webhook }) {
  return [
    ...alerts.filter((/** @type {any} */ one) =>
      one.state === "firing" && one.acknowledged_at === null && !SHOWN_ANYWAY.includes(one.condition))
      .map((/** @type {any} */ one) => one.message),
    ...(webhook.fault === null ? [] : [`Alerts do not reach the webhook: ${webhook.fault}`]),
  ];
}

/** @param {any} link */
const needsAttention = (link) => !["up", "disabled", "drained"].includes(link.state) || remarks(link).length > 0;

/** @param {any[]} links */
function linkWorries(links) {
  const list = links.filter(needsAttention).map((link) => {
    const told = remarks(link);
    return h("li", {}, linkTo(link.name), ` is ${link.state}${told.length > 0 ? `: ${told.join("; ")}` : ""}`);
  });
  const more = list.length - NAMED_LINKS;
  return more <= 1 ? list : [...list.slice(0, NAMED_LINKS), h("li", {}, `${more} more links, first in the table`)];
}

/** Why the bridge is not ready, apart from its links, which have lines of their own. @param {any} status @returns {string[]} */
const readinessWorries = (status) => status.reasons.filter((/** @type {string} */ reason) => !reason.startsWith("link '"));

/** @param {any} data */
function worries({ links, certificates, alerts, status }) {
  const list = [
    ...readinessWorries(status).map((reason) => h("li", {}, `Not ready: ${reason}`)),
    ...linkWorries(links),
    ...certificateWorries(certificates).map((text) => h("li", {}, h("a", { href: "#/certificates" }, "Certificate"), `: ${text}`)),
    ...alertWorries(alerts).map((text) => h("li", {}, text)),
  ];
  const up = links.filter((/** @type {any} */ link) => link.state === "up").length;
  return list.length > 0 ? h("section", { class: "worries", role: "status" }, h("h2", {}, "Needs attention"), h("ul", {}, list))
    : h("p", { class: "fine", role: "status" }, links.length === 0 ? "No link is configured: add one to bridge.yaml."
      : `All is well: ${up} of ${some(links.length, "link")} up.`);
}

/** @param {(number | null)[] | undefined} values */
const sum = (values) => (values ?? []).reduce((/** @type {number} */ total, value) => total + (value ?? 0), 0);

/** @param {any} link @param {any} past */
function linkRow(link, past) {
  const series = past.links.find((/** @type {any} */ one) => one.link === link.name)?.series ?? {};
  const calls = sum(series.to_link_ok) + sum(series.to_link_failed) + sum(series.from_link_ok) + sum(series.from_link_failed);
  const refused = sum(series.to_link_refused) + sum(series.from_link_refused);
  const up = percent(link.health.availability["24h"]);
  const { exported, denied, imported, rejected } = link.functions;
  return row(link.name, [
    [linkTo(link.name), h("small", {}, `${link.federation}${link.far_bridge === null ? "" : `, ${link.far_bridge}`}`)],
    badge(link.state),
    [strip(past, series, `${link.name} was up for ${up} of the last 24 h`), h("small", {}, up)],
    duration(link.health.rtt_smoothed_seconds),
    [count(calls + refused), refused > 0 && h("small", { class: "mark-bad" }, `${count(refused)} not delivered`)],
    [count(exported), denied > 0 && h("small", {}, `${count(denied)} held back`)],
    [count(imported), rejected > 0 && h("small", {}, `${count(rejected)} rejected`)],
  ]);
}

/** @param {any} data */
export function draw(data) {
  const links = [...data.links.filter(needsAttention), ...data.links.filter((/** @type {any} */ link) => !needsAttention(link))];
  return [
    worries(data),
    data.links.length > 0 && table("Links", ["Link", "State", "Last 24 h", "Round trip", "Calls in 24 h", "Exported", "Imported"],
      links.map((link) => linkRow(link, data.past)), ""),
    eventTable(data.events, "Nothing has happened since the start."),
    h("p", {}, h("a", { href: "#/events" }, "All events")),
  ];
}
