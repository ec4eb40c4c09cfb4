// function.js - one function of one partner: what its callers get, its errors, and its route and rule.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { banner, openFindings } from "./findings.js";
import { count, duration, percent, rate, time } from "./format.js";
import { loadLedger, nameOf, partnerOf, pointsOf, toneOfRow } from "./ledger.js";
import { badge, linkTo } from "./parts.js";
import { trend } from "./trend.js";

/** @param {string[]} names @param {any} status */
export async function load([federation = "", direction = "", name = ""], status) {
  const side = direction === "export" ? "exported" : "imported";
  const [ledger, found, { links }, findings] = await Promise.all([
    loadLedger({ federation, limit: 1000 }), name === "" ? { functions: [] } : get("/v1/functions", { search: name, side, limit: 1000 }),
    get("/v1/links", { view: "partners" }), openFindings()]);
  const own = new Set(links.filter((/** @type {any} */ link) => link.federation === federation).map((/** @type {any} */ link) => link.name));
  return {
    name, status, hasMessages: ledger.has_messages,
    one: ledger.functions.find((/** @type {any} */ one) => one.direction === direction && (one.function ?? "") === name),
    // The ledger has the name in our cluster, which for an export is the one before renaming.
    routes: found.functions.filter((/** @type {any} */ route) => own.has(route.link.split("~")[0]) &&
      (side === "exported" ? route.source_name : route.name) === name),
    findings: findings.filter((/** @type {any} */ finding) => finding.function === name && finding.direction === direction),
  };
}

/** @param {any} one */
function charts(one) {
  const usual = one.usual ?? {};
  const shares = typeof one.path_share === "number" ? `; ${percent(one.path_share)} of the time is on the path` : "";
  return h("div", { class: "charts" },
    trend({ title: "Calls", now: rate(one.calls_per_second), note: `${count(one.calls)} in the last minutes`, tone: "one",
      points: pointsOf(one, "rate"), format: rate }),
    trend({ title: "Success rate", now: percent(one.success_ratio), note: `usually ${percent(usual.success_ratio)}`,
      tone: one.state === "failing" ? "bad" : "good", points: pointsOf(one, "success"), format: percent, top: 1 }),
    trend({ title: "Latency, p95", now: duration(one.latency.total?.p95_seconds), note: `a typical call takes ${duration(usual.typical_seconds)}${shares}`,
      tone: one.state === "slow" ? "part" : "one", points: pointsOf(one, "p95"), format: duration }));
}

/** @param {any} error */
const errorRow = (error) => row(`${error.refused} ${error.type}`, [[h("code", {}, error.type), error.refused && h("small", {}, "refused by a bridge")],
  count(error.count), time(error.first_at), time(error.last_at), error.message ?? "–"]);

/** @param {any} route */
const routeRow = (route) => row(`${route.link} ${route.name} ${route.function_id} ${route.version}`, [
  linkTo(route.link), route.side === "exported" ? route.name : route.source_name, route.version,
  route.path.join(" → ") || "–", [h("code", {}, route.rule), route.offer && h("small", {}, route.offer.replaceAll("_", " "))]]);

/** @param {any} data */
export function draw({ name, one, routes, findings, hasMessages, status }) {
  return [
    h("h2", {}, `Function ${one ? nameOf(one) : name} `, one?.state && badge(one.state, toneOfRow(one)), one && h("small", {}, partnerOf(one))),
    findings.length > 0 && banner(findings, status.bridge),
    one === undefined ? h("p", { class: "empty" }, "It was not called in the last minutes.") : [
      charts(one),
      h("p", { class: "hint" }, "Each point sums up the last 2.5 to 5 minutes on all bridges. The lines begin when this page was opened."),
      table("Errors of the last hour", ["Type", "Count", "First (UTC)", "Last (UTC)", "Last message"], one.errors.map(errorRow), "No error in the last hour."),
      one.errors.length > 0 && !hasMessages && h("p", { class: "hint" }, "Messages need a token, and error_messages: true in bridge.yaml.")],
    table(`Routes of ${status.bridge}`, ["Link", "Name on the link", "Version", "Path", "Rule"], routes.map(routeRow), `${status.bridge} has no route for it.`),
  ];
}
