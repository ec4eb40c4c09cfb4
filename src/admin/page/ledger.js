// ledger.js - what callers get, from /v1/ledger. A bridge keeps no past for single functions, so the page collects it while it is open.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { duration, percent, rate } from "./format.js";
import { badge } from "./parts.js";
import { sparkline } from "./trend.js";

/** The samples of one function: an hour of polls. Those of a function that is no longer listed are dropped after the same time. */
const SAMPLES_MAX = 1800;
const KEPT_MS = 3600000;

/** A longer time between two samples, as in a hidden tab, breaks the line. */
const GAP_MS = 30000;

/** @typedef {{ at: number, rate: number | null, success: number | null, p95: number | null }} Sample */
/** @type {Map<string, Sample[]>} */
const past = new Map();

/** @param {any} one a row of the ledger */
const keyOf = (one) => [one.federation ?? "", one.direction, one.function ?? ""].map(encodeURIComponent).join("/");

/** @param {any} one */
export const nameOf = (one) => one.function ?? "(other)";

/** @param {any} one */
export const toneOfRow = (one) => (one.state === "failing" ? "bad" : one.state === "slow" ? "part" : "good");

/** @param {Record<string, string | number>} query */
export async function loadLedger(query) {
  const ledger = await get("/v1/ledger", query);
  const at = Date.now();
  for (const one of ledger.functions) {
    const samples = past.get(keyOf(one)) ?? [];
    if (at - (samples.at(-1)?.at ?? at) > GAP_MS) {
      samples.push({ at, rate: null, success: null, p95: null });
    }
    samples.push({ at, rate: one.calls_per_second, success: one.success_ratio, p95: one.latency.total?.p95_seconds ?? null });
    past.set(keyOf(one), samples.slice(-SAMPLES_MAX));
  }
  for (const [key, samples] of past) {
    if (at - (samples.at(-1)?.at ?? 0) > KEPT_MS) {
      past.delete(key);
    }
  }
  return ledger;
}

/** @param {any} one @param {"rate" | "success" | "p95"} what @returns {import("./trend.js").Point[]} */
export const pointsOf = (one, what) => (past.get(keyOf(one)) ?? []).map((sample) => ({ at: sample.at, value: sample[what] }));

/** @param {any} one */
export const addressOfFunction = (one) => `#/function/${keyOf(one)}`;

/** @param {any} one */
export const partnerOf = (one) => (one.federation ? `${one.direction === "import" ? "from" : "for"} ${one.federation}` : "no link");

/** @param {any} one */
function functionRow(one) {
  const [error] = one.errors;
  return row(keyOf(one), [
    [h("a", { href: addressOfFunction(one) }, nameOf(one)), h("small", {}, partnerOf(one))],
    badge(one.state ?? "unknown", one.state ? toneOfRow(one) : "off"),
    [percent(one.success_ratio), sparkline(pointsOf(one, "success"), toneOfRow(one), "Success rate since the page was opened", 1)],
    [rate(one.calls_per_second), sparkline(pointsOf(one, "rate"), "one", "Rate since the page was opened")],
    duration(one.latency.total?.p50_seconds), duration(one.latency.total?.p95_seconds),
    error ? [h("code", {}, error.type), error.message && h("small", {}, error.message)] : ""]);
}

/** @param {any} ledger */
export const functionTable = (ledger) => [
  table("Functions on all bridges, the worst first", ["Function", "State", "Success", "Rate", "p50", "p95", "Last error"],
    ledger.functions.map(functionRow), "No function was called over a link in the last minutes."),
  ledger.more && h("p", {}, h("a", { href: "#/usage" }, "All functions in use")),
];
