// ledger.js - what callers get: the rows of /v1/ledger, with their past.
import { h, row, table } from "./dom.js";
import { duration, percent, rate } from "./format.js";
import { addressOfFunction, badge } from "./parts.js";
import { sharedPast } from "./past.js";
import { pointsOf, slotsOf } from "./traffic.js";
import { sparkline } from "./trend.js";

const SPARK_POINTS = 24;

/** @param {any} one a row of the ledger */
export const nameOf = (one) => one.function ?? "(other)";

/** @param {any} one */
export const toneOfRow = (one) => (["failing", "gone", "cut off"].includes(one.state) ? "bad" : one.state === "slow" ? "part" : one.state ? "good" : "off");

/**
 * Calls of a function without a route fail at their callers, so its figures still look well. Such a row gets another state, and comes first.
 * @param {any[]} rows @param {any[]} links of all bridges
 */
export function markUnreachable(rows, links) {
  const marked = rows.map((one) => {
    const own = links.filter((link) => link.federation === one.federation);
    // As in the terminal, "failing" and "slow" stay in place of "gone".
    const state = own.length > 0 && own.every((link) => link.state !== "up") ? "cut off" : one.gone && (["failing", "slow"].includes(one.state) ? one.state : "gone");
    // The calls that still arrived have succeeded, but their share says nothing of what callers get now.
    return state ? { ...one, state, isUnreachable: true, success_ratio: state === one.state ? one.success_ratio : null } : one;
  });
  return marked.sort((a, b) => Number(b.isUnreachable === true) - Number(a.isUnreachable === true));
}

/** @param {any} one */
export const partnerOf = (one) => (one.federation ? `${one.direction === "import" ? "from" : "for"} ${one.federation}` : "no link");

/** The calls of one function on all bridges. @param {any[]} bridges @param {any} one @param {string} range */
export async function loadSlots(bridges, one, range) {
  const past = await sharedPast(bridges, { range, federation: one.federation, function: nameOf(one), limit: "0" }, (answer) => (answer.functions ?? [])
    .filter((/** @type {any} */ other) => other.direction === one.direction)
    .map((/** @type {any} */ other) => ["", other.series]));
  const series = past.series.get("");
  // A function's past is not stored, so the time before a restart is unknown, although the bridge has other records of it.
  const known = past.known.map((seconds, slot) => ((series?.ok?.[slot] ?? null) === null ? null : seconds));
  return series === undefined ? [] : slotsOf({ ...past, known }, [series]);
}

/** The last hour of each row, in the same order. @param {any[]} bridges @param {any[]} rows */
export const loadSparks = (bridges, rows) => Promise.all(rows.map((one) => loadSlots(bridges, one, "hour")));

/** @param {string} text @param {SVGElement | false} line */
export const withSpark = (text, line) => h("div", { class: "figure" }, h("span", {}, text), line);

/** @param {any} one @param {import("./traffic.js").Slot[]} slots */
function functionRow(one, slots) {
  const [error] = one.errors;
  /** @param {"success" | "rate" | "latency"} measure @param {string} tone @param {number} [top] */
  const spark = (measure, tone, top) => slots.length > 0 && sparkline(pointsOf(slots, measure, SPARK_POINTS), tone, `mean ${measure} in the last hour`, top);
  return row(addressOfFunction(one), [
    [h("a", { href: addressOfFunction(one) }, nameOf(one)), " ", h("span", { class: "hint" }, partnerOf(one))],
    badge(one.state ?? "unknown", toneOfRow(one)),
    withSpark(percent(one.success_ratio), spark("success", toneOfRow(one) === "bad" ? "bad" : "good", 1)),
    withSpark(rate(one.calls_per_second), spark("rate", "one")),
    duration(one.latency.total?.p50_seconds),
    withSpark(duration(one.latency.total?.p95_seconds), spark("latency", one.state === "slow" ? "part" : "one")),
    error ? [h("code", {}, error.type), error.message && h("small", {}, error.message)] : ""]);
}

/** @param {any} ledger @param {import("./traffic.js").Slot[][]} sparks @param {string} coverage @param {import("./dom.js").Child} more */
export function functionTable(ledger, sparks, coverage, more) {
  const element = table(["Functions ", h("span", {}, `that were called in the last minutes, ${coverage}, the worst first`), ledger.more && more],
    ["Function", "State", "Success", "Rate", "p50", "p95", "Last error"],
    ledger.functions.map((/** @type {any} */ one, /** @type {number} */ index) => functionRow(one, sparks[index] ?? [])),
    "No function was called over a link in the last minutes.");
  element.classList.add("ledger");
  return element;
}
