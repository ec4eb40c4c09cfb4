// stability.js - answers of /v1/stability: the federation's availability as bars, with outages, flaps and prunes.
import { strip, stripLegend } from "./chart.js";
import { h, row, table } from "./dom.js";
import { count, duration, percent, time } from "./format.js";
import { addressOfFunction, badge, choices, incomplete, PARTIES } from "./parts.js";
import { getKept } from "./past.js";

/** @typedef {{ since: string, until: string, links: any[], gaps?: { from: string, until: string }[] }} Report */

const BARS = "120";
const FUNCTIONS_SHOWN = "25";
const OUTAGES_SHOWN = 20;

const PERIODS = { "": "as the charts", this: "this month", last: "last month", all: "13 months" };

/** A key of PERIODS. */
let period = "";

/** The first day of the month that is `offset` months from now. @param {number} offset */
function monthStart(offset) {
  const now = new Date();
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + offset)).toISOString().slice(0, 10);
}

/**
 * The whole length of a range of the charts. Those begin at their first sample, which would hide a downtime of our bridges before it.
 * @param {string} range
 */
const lengthOf = (range) => ({ hour: "1h", day: "24h" }[range] ?? "30d");

/** All links, without their functions. @param {string} range @returns {Promise<Report>} */
export const loadLinks = (range) => getKept("/v1/stability", { since: lengthOf(range), bars: BARS, limit: "0", functions: "none" });

/**
 * One link or function in the chosen period.
 * @param {Record<string, string>} filter @param {string} range that of the charts @returns {Promise<Report>}
 */
export const loadDetails = (filter, range) => getKept("/v1/stability", {
  ...filter, bars: BARS, limit: String(OUTAGES_SHOWN), functions: "all", worst: FUNCTIONS_SHOWN,
  since: { this: monthStart(0), last: monthStart(-1), all: "397d" }[period] ?? lengthOf(range), until: period === "last" ? monthStart(0) : "",
});

/** The bar, with its percentage between its start and end. Any outage shows, however short. @param {Report} report @param {any} subject @param {string} name */
export function availabilityBar(report, subject, name) {
  /** @type {import("./chart.js").Values} */
  const bars = subject?.bars ?? [null];
  const range = { from: report.since, slots: bars.length, step_seconds: (Date.parse(report.until) - Date.parse(report.since)) / 1000 / bars.length };
  const share = percent(subject?.availability);
  const days = (range.step_seconds * range.slots) / 86400;
  /** The time of day, the day, or for a long period the whole date. @param {string} at */
  const end = (at) => h("span", {}, days < 2 ? at.slice(11, 16) : at.slice(days < 100 ? 5 : 0, 10));
  return [strip(range, bars, `${name} was up for ${share} of the time since ${time(report.since)} UTC`),
    h("div", { class: "axis ends" }, end(report.since), h("small", {}, share), end(report.until))];
}

/** What stands below a table of bars. @param {Report} report */
export const barNotes = (report) => [stripLegend(), incomplete(report)];

/** @param {any[]} own one link, as each bridge has it @param {any} recorded its item in the report */
export function flapsOf(own, recorded) {
  const left = own.filter((link) => link.damping.damped).map((link) => link.damping.seconds_left);
  return [count(recorded?.flaps), left.length > 0 && [" ", badge("damped", "part"), h("small", {}, `for ${duration(Math.max(...left))}`)],
    recorded?.stalls > 0 && h("small", {}, `stalled ${count(recorded.stalls)}×`)];
}

/** One line for each reason, the most frequent first. @param {any} recorded */
export function prunesOf(recorded) {
  const reasons = Object.entries(recorded?.prunes ?? {}).sort((a, b) => b[1] - a[1]);
  return reasons.length === 0 ? "0" : reasons.map(([reason, sum]) => h("div", {}, `${count(sum)} ${reason.replaceAll("_", " ")}`));
}

/** An export has an item for each name that it has had on the link, so that name tells them apart. @param {any} one */
const nameOf = (one) => [one.function, one.version, one.direction === "export" && one.link_function !== one.function && `as ${one.link_function}`].filter(Boolean).join(" ");

/** The last prune of a function, for each link, direction and version, as `mpregctl explain` finds it. @param {string} name before or after renaming @returns {Promise<any[]>} */
export async function loadPrunes(name) {
  /** @type {Report} */
  const { links } = await getKept("/v1/stability", { function: name, since: "397d" });
  return links.flatMap(({ link, functions }) => functions.flatMap((/** @type {any} */ one) =>
    one.outages.filter((/** @type {any} */ outage) => outage.pruned_at).slice(-1).map((/** @type {any} */ outage) => ({ ...one, link, outage }))));
}

/** @param {any} prune an item of loadPrunes() */
export function describePrune({ outage, ...one }) {
  const end = !outage.until ? "has been missing for" : outage.retired ? "was retired after" : "was missing for";
  return h("p", { class: "prune" }, `${nameOf(one)} went at ${time(outage.since)} UTC: ${outage.reason.replaceAll("_", " ")}`,
    outage.party && `, caused by ${PARTIES[outage.party]}`, `. It ${end} ${duration(outage.seconds)}.`);
}

/** @param {[string, any][]} subjects each with its name */
function outageTable(subjects) {
  const total = subjects.reduce((sum, [, one]) => sum + one.outage_count, 0);
  const rows = subjects.flatMap(([name, one]) => one.outages.map((/** @type {any} */ outage) => ({ ...outage, name, direction: one.direction })))
    .sort((a, b) => b.since.localeCompare(a.since)).slice(0, OUTAGES_SHOWN)
    .map((one) => row(`${one.since} ${one.direction} ${one.name}`, [time(one.since), one.until ? time(one.until) : badge("open", "bad"), duration(one.seconds), one.name,
      [one.reason.replaceAll("_", " "), one.pruned_at && h("small", {}, "pruned")], PARTIES[one.party] ?? "–"]));
  return table(total > rows.length ? `The last ${rows.length} of ${count(total)} outages` : "Outages, the newest first",
    ["Since (UTC)", "Until (UTC)", "Length", "Of", "Reason", "Party"], rows, "No outage in this period.");
}

/** @param {Report} report @param {import("./main.js").Page} page */
const heading = (report, page) => h("div", { class: "heading" },
  h("h2", {}, "Availability ", h("span", {}, `on all bridges, ${time(report.since)} to ${time(report.until)} UTC`)),
  choices(PERIODS, period, (chosen) => { period = chosen; page.refresh(); }));

/** @param {Report} report @param {any} subject @param {string} name @param {import("./dom.js").Child} label */
const barRow = (report, subject, name, label) => row(`${subject.direction} ${name}`,
  [label, availabilityBar(report, subject, name), subject.down_seconds > 0 ? duration(subject.down_seconds) : "–"], { class: "availability" });

/** A link and its functions. @param {Report} report @param {string} federation @param {import("./main.js").Page} page */
export function linkStability(report, federation, page) {
  const [link] = report.links;
  /** @type {any[]} */
  const functions = link?.functions ?? [];
  return link !== undefined && [
    heading(report, page),
    table(functions.length < link.function_count ? `The link and ${functions.length} of ${count(link.function_count)} functions: those in use first, then by downtime`
      : "The link and its functions", ["Of", "Availability", "Down"], [
      barRow(report, link, link.link, ["the link", link.functions_in_use > 0 && h("small", {}, `functions in use: ${percent(link.functions_availability)}`)]),
      ...functions.map((one) => barRow(report, one, nameOf(one),
        [h("a", { href: addressOfFunction({ ...one, federation }) }, nameOf(one)), h("small", {}, `${one.direction}${one.in_use ? ", in use" : ""}`)]))], ""),
    barNotes(report),
    outageTable([["the link", link], ...functions.map((one) => /** @type {[string, any]} */ ([nameOf(one), one]))]),
  ];
}

/** One function on these links. @param {Report} report @param {Set<string>} links @param {string} direction @param {import("./main.js").Page} page */
export function functionStability(report, links, direction, page) {
  /** @type {[string, any][]} */
  const subjects = report.links.filter((link) => links.has(link.link)).flatMap((link) => link.functions
    .filter((/** @type {any} */ one) => one.direction === direction).map((/** @type {any} */ one) => [`${nameOf(one)} over ${link.link}`, one]));
  return subjects.length > 0 && [heading(report, page),
    table("On each link", ["Of", "Availability", "Down"], subjects.map(([name, one]) => barRow(report, one, name, name)), ""), barNotes(report), outageTable(subjects)];
}
