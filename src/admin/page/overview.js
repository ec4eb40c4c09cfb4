// overview.js - the first screen: whether the federation is well, whose fault it is if not, and what callers get.
import { get } from "./api.js";
import { h } from "./dom.js";
import { askEach, coverageOf, gather, itemsOf } from "./federation.js";
import { banner, openFindings } from "./findings.js";
import { some, time } from "./format.js";
import { sign } from "./icons.js";
import { functionTable, loadSparks, markUnreachable } from "./ledger.js";
import { linkTable } from "./links.js";
import { loadPaths } from "./origins.js";
import { choices, RANGES } from "./parts.js";
import { FEW_LINKS, sharedPast } from "./past.js";
import { picture } from "./picture.js";
import { loadLinks } from "./stability.js";
import { loadTopicLinks, sampleTopics, topicTable } from "./topics.js";
import { loadMarks, publicationCharts, slotsOf, trafficCharts } from "./traffic.js";
import { usesOf } from "./usage.js";
import { headline } from "./verdict.js";

const SILENCES_SHOWN = 3;
const FUNCTIONS_SHOWN = 8;

/** The key of the series that belong to no link. */
const TRAFFIC = "";

/** Empty: the hour, or the day on a hub, whose hour is too large to be fetched often. */
let range = "";

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [{ bridges }, findings, ledger, { silences }] = await Promise.all([
    gather("/v1/links", { view: "partners" }), openFindings(), get("/v1/ledger", { limit: FUNCTIONS_SHOWN }), get("/v1/silences")]);
  const links = itemsOf(bridges, "links").filter((link) => !link.spare);
  const [usage, past, marks, { links: topicLinks, more: hasMoreTopics }] = await Promise.all([
    askEach(bridges, "/v1/usage/recent", { details: 0, view: "partners" }),
    sharedPast(bridges, { range: range || (status.links.total <= FEW_LINKS ? "hour" : "day") },
      (answer) => [[TRAFFIC, answer.traffic ?? {}], ...answer.links.map((/** @type {any} */ one) => [one.link, one.series])]),
    loadMarks(bridges), links.some((link) => link.topics) ? loadTopicLinks(bridges) : { links: [], more: false }]);
  addRecentCalls(links, usage);
  ledger.functions = markUnreachable(ledger.functions, links);
  const [sparks, paths, report] = await Promise.all([loadSparks(bridges, ledger.functions), loadPaths(bridges, topicLinks), loadLinks(past.range)]);
  return { links, past, report, marks, ledger, status, silences, sparks, paths, topics: sampleTopics(topicLinks, findings), hasMoreTopics,
    bridges: [...bridges].map((one, index) => ({ ...one, transitCalls: usage[index].answer?.transit_calls })),
    findings };
}

/** Give each link `recent`: its calls and errors of the last minutes. @param {any[]} links @param {any[]} bridges */
function addRecentCalls(links, bridges) {
  const byKey = new Map(links.map((link) => [`${link.sibling} ${link.name}`, link.recent = { calls: 0, errors: 0 }]));
  for (const use of usesOf(itemsOf(bridges, "functions"))) {
    const recent = byKey.get(`${use.sibling} ${use.link}`);
    if (recent !== undefined) {
      recent.calls += use.calls;
      recent.errors += use.failed + use.refused;
    }
  }
}

/** The banner while there is no finding. The header has that of a problem. @param {any} data */
function summary({ links, status, silences }) {
  const up = links.filter((/** @type {any} */ link) => link.state === "up").length;
  const silent = links.filter((/** @type {any} */ link) => link.session.silent).length;
  const state = `${up} of ${some(links.length, "link")} up`;
  if (links.length === 0) {
    return headline("off", "No link is configured", h("p", {}, "Add a partner with ", h("code", {}, "mpregctl peer"), "."));
  }
  return silent > 0 ? headline("part", `${state} (${silent} silent)`)
    : headline("good", silences.length > 0 ? "All is well, apart from planned work" : "All is well", h("p", {}, `${state}. ${status.verdict?.text ?? ""}`));
}

/** @param {any[]} rows of the ledger */
const uncounted = (rows) => rows.some((one) => one.isUnreachable)
  && h("p", { class: "uncounted mark-bad" }, sign("bad"), "Calls of functions that are gone or cut off fail at their callers. These charts may not show them.");

/** @param {any[]} silences */
const plannedWork = (silences) => silences.length > 0 && h("p", { class: "hint" }, "Silenced: ",
  silences.slice(0, SILENCES_SHOWN).map((one) => `${one.kind} ${one.name} until ${time(one.until)} UTC${one.comment ? ` (${one.comment})` : ""}`).join("; "),
  silences.length > SILENCES_SHOWN && [", and ", h("a", { href: "#/findings" }, `${silences.length - SILENCES_SHOWN} more`)], ".");

/** A blocked federation behind a hub has no link, so the table would not show it. @param {any} status */
function blockedFederations(status) {
  const names = (status.blocked_partners ?? []).map((/** @type {any} */ block) => block.federation);
  return names.length > 0 && h("p", { class: "hint" }, `Blocked on all bridges, also in transit: ${names.join(", ")}.`);
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw(data, page) {
  const { status, links, findings, past, ledger } = data;
  const coverage = coverageOf(data.bridges);
  // Each part keeps its place, so that a finding that comes or goes leaves the focus where it is.
  return [
    findings.length === 0 && !(status.verdict?.count > 0) && summary(data),
    plannedWork(data.silences),
    blockedFederations(status),
    links.length > 0 && picture(status, data.bridges, links, findings, data.paths),
    links.length > 0 && [
      h("div", { class: "heading" }, h("h2", {}, "Traffic ", h("span", {}, coverage)), choices(RANGES, past.range, (one) => { range = one; page.refresh(); })),
      h("div", {}, uncounted(ledger.functions)),
      trafficCharts(slotsOf(past, [...past.series.values()]), ledger.functions.map((/** @type {any} */ one) => one.state), data.marks,
        publicationCharts(past, past.series.get(TRAFFIC) ?? {}, links, data.marks))],
    findings.length > 0 && banner(findings),
    links.length > 0 && (ledger.functions.length > 0 || data.topics.length === 0) && functionTable(ledger, data.sparks, coverage, h("a", { href: "#/calls" }, "All functions")),
    topicTable(data.topics, data.hasMoreTopics, coverage),
    links.length > 0 && linkTable(links, past, data.report, coverage, page),
  ].map((part) => h("div", {}, part));
}
