// function.js - one function of one partner: what its callers get, its errors, and its route and rule.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { gather, itemsOf } from "./federation.js";
import { banner, openFindings } from "./findings.js";
import { count, duration, percent, time } from "./format.js";
import { loadSlots, markUnreachable, nameOf, partnerOf, toneOfRow } from "./ledger.js";
import { badge, byRule, choices, isBesideChosen, linkTo, RANGES } from "./parts.js";
import { functionStability, loadDetails } from "./stability.js";
import { loadMarks, trafficCharts } from "./traffic.js";

let range = "hour";

/** @param {any} recorded a function of /v1/stability */
const isPruned = ({ outages }) => outages.some((/** @type {any} */ outage) => outage.pruned_at && !outage.until);

/** @param {string[]} names @param {any} status */
export async function load([federation = "", direction = "", name = ""], status) {
  const side = direction === "export" ? "exported" : "imported";
  const [ledger, found, { bridges }, findings] = await Promise.all([
    get("/v1/ledger", { federation, limit: 1000 }), name === "" ? { functions: [] } : get("/v1/functions", { search: name, side, limit: 1000 }),
    gather("/v1/links", { view: "partners" }), openFindings()]);
  const links = itemsOf(bridges, "links").filter((link) => !link.spare);
  const own = new Set(links.filter((link) => link.federation === federation).map((link) => link.name));
  const subject = { federation, direction, function: name || null };
  const [slots, marks, report] = await Promise.all([loadSlots(bridges, subject, range), loadMarks(bridges),
    name === "" ? { links: [] } : loadDetails({ function: name }, range)]);
  const one = ledger.functions.find((/** @type {any} */ other) => other.direction === direction && (other.function ?? "") === name);
  // A function that was not called in the last minutes has no row in the ledger.
  const recorded = report.links.filter((link) => own.has(link.link)).flatMap((link) => link.functions)
    .filter((other) => other.direction === direction && other.function === name && other.version === null);
  const [marked] = markUnreachable([one ?? { federation, gone: recorded.length > 0 && recorded.every(isPruned) }], links);
  return {
    subject, one: one && marked, state: marked.state, status, slots, marks, report, own, hasMessages: ledger.has_messages,
    // The ledger has the name in our cluster, which for an export is the one before renaming.
    routes: found.functions.flatMap(byRule).filter((/** @type {any} */ route) => own.has(route.link.split("~")[0]) &&
      (side === "exported" ? route.source_name : route.name) === name),
    findings: findings.filter((/** @type {any} */ finding) => finding.function === name && finding.direction === direction &&
      (finding.link === null || own.has(finding.link))),
  };
}

/** The last minutes, beside what is usual. @param {any} one */
function facts(one) {
  const { total } = one.latency;
  return h("dl", {}, [
    ["Calls in the last minutes", count(one.calls), `${count(one.failed)} failed, ${count(one.refused)} refused`],
    ["Success", percent(one.success_ratio), `usually ${percent(one.usual?.success_ratio)}`],
    ["p50 / p95", `${duration(total?.p50_seconds)} / ${duration(total?.p95_seconds)}`, `usually about ${duration(one.usual?.typical_seconds)}`],
    ...(typeof one.path_share === "number" ? [["Time at the provider", percent(one.provider_share), `${percent(one.path_share)} on the path`]] : []),
  ].map(([name, value, note]) => h("div", {}, h("dt", {}, name), h("dd", {}, h("b", {}, value), h("small", {}, note)))));
}

/** @param {any} error */
const errorRow = (error) => row(`${error.refused} ${error.type}`, [[h("code", {}, error.type), error.refused && h("small", {}, "refused by a bridge")],
  count(error.count), time(error.first_at), time(error.last_at), error.message ?? "–"]);

/** @param {any} route */
const routeRow = (route) => row(`${route.link} ${route.name} ${route.function_id} ${route.version}`, [
  linkTo(route.link), route.side === "exported" ? route.name : route.source_name, route.version,
  route.path.join(" → ") || "–", [h("code", {}, route.rule), route.offer && !isBesideChosen(route) && h("small", {}, route.offer.replaceAll("_", " "))]]);

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ subject, one, state, slots, marks, report, own, routes, findings, hasMessages, status }, page) {
  return [
    h("div", { class: "heading" },
      h("h2", { class: "title" }, `Function ${nameOf(subject)} `, h("span", {}, partnerOf(subject)), " ", state && badge(state, toneOfRow({ state }))),
      choices(RANGES, range, (chosen) => { range = chosen; page.refresh(); })),
    slots.length > 0 ? trafficCharts(slots, [state], marks) : h("p", { class: "empty" }, "No bridge has a history of this function."),
    findings.length > 0 && banner(findings),
    one === undefined ? h("p", { class: "empty" }, "It was not called in the last minutes.") : [
      facts(one),
      table("Errors of the last hour", ["Type", "Count", "First (UTC)", "Last (UTC)", "Last message"], one.errors.map(errorRow), "No error in the last hour."),
      one.errors.length > 0 && !hasMessages && h("p", { class: "hint" }, "Messages need a token, and error_messages: true in bridge.yaml.")],
    functionStability(report, own, subject.direction, page),
    table(`Links that have it on ${status.bridge}`, ["Link", "Name on the link", "Version", "Path", "Rule"], routes.map(routeRow), `No link of ${status.bridge} has it.`),
  ];
}
