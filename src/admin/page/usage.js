// usage.js - rate, failures and latency of each function that is called over a link, on all bridges.
import { h, row, table } from "./dom.js";
import { gather, itemsOf } from "./federation.js";
import { count, duration, percent, rate } from "./format.js";
import { addressOfFunction, choices, incomplete, linkTo } from "./parts.js";

/** @typedef {{ link: string, from: number, sibling?: string, direction: string, name: string, function?: string, calls: number, failed: number, refused: number, failing?: boolean, seconds: number, latency: any }} Use */

const ROWS_MAX = 200;

/** Stored usage and whole links have no verdict of the ledger. They are marked above this share of failures, unless there were only a few. */
const FAILING_SHARE = 0.05;
const FAILING_COUNT = 5;

/** Empty: the last minutes, which need no state_dir. */
let since = "";
let order = { head: "Calls", sign: -1 };

/** @param {Use} use */
const failureShare = (use) => (use.failed + use.refused) / use.calls;

/** @param {Use} use */
export const isFailing = (use) => use.failing ?? (use.failed + use.refused >= FAILING_COUNT && failureShare(use) > FAILING_SHARE);

/** What each column sorts by. @type {Record<string, (use: Use) => string | number>} */
const columns = {
  Function: (use) => use.name,
  Link: (use) => use.link,
  Direction: (use) => use.direction,
  Calls: (use) => use.calls,
  Rate: (use) => use.calls,
  Failures: failureShare,
  "p50 / p95 / p99": (use) => use.latency.total?.p99_seconds ?? 0,
  Path: (use) => use.latency.path?.p99_seconds ?? 0,
  "Partner": (use) => use.latency.far?.p99_seconds ?? 0,
};

/** @param {any[]} list "functions" or "links" of an answer @returns {Use[]} */
export const usesOf = (list) => list.map((one) =>
  ({ ...one, link: one.member ?? one.link ?? "", name: one.function === undefined ? "(all)" : one.function ?? "(other)" }));

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const is_stored = Boolean(status.state?.directory);
  const { bridges } = await (since !== "" && is_stored ? gather("/v1/usage", { since, view: "partners" }) : gather("/v1/usage/recent", { details: 0, view: "partners" }));
  return { is_stored, bridges, answer: { ...bridges[0].answer, functions: itemsOf(bridges, "functions"), links: itemsOf(bridges, "links") } };
}

/** @param {any} span */
const length = (span) => (Date.parse(span.until) - Date.parse(span.from)) / 1000;

/** The time for which an answer has records. @param {any} answer @returns {number} */
const secondsOf = (answer) => answer.seconds ?? [...answer.gaps ?? []].reduce((left, gap) => left - length(gap), length(answer));

/** @param {Use} use @param {any[]} bridges */
function useRow(use, bridges) {
  const seconds = secondsOf(bridges[use.from].answer);
  return row(`${use.sibling} ${use.link} ${use.direction} ${use.name}`, [
    use.function ? h("a", { href: addressOfFunction(use) }, use.name) : use.name, use.link === "" ? use.sibling || "–" : linkTo(use.link, use.sibling), use.direction, count(use.calls), rate(use.calls / Math.max(seconds, 1)),
    [h("span", { class: isFailing(use) && "mark-bad" }, percent(failureShare(use))),
      use.failed > 0 && h("small", {}, `${count(use.failed)} failed`),
      use.refused > 0 && h("small", {}, `${count(use.refused)} refused`)],
    ...["total", "path", "far"].map((part) => use.latency[part] === null ? "–"
      : ["p50", "p95", "p99"].map((key) => duration(use.latency[part][`${key}_seconds`])).join(" / "))]);
}

/** @param {HTMLElement} element a table @param {import("./main.js").Page} page */
function sortable(element, page) {
  for (const cell of element.querySelectorAll("thead th")) {
    const head = cell.textContent ?? "";
    if (head === order.head) {
      cell.setAttribute("aria-sort", order.sign > 0 ? "ascending" : "descending");
    }
    cell.replaceChildren(h("button", { type: "button", class: "text", onclick: () => {
      order = { head, sign: head === order.head ? -order.sign : ["Function", "Link", "Direction"].includes(head) ? 1 : -1 };
      page.refresh();
    } }, head));
  }
  element.classList.add("sortable");
  return element;
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ is_stored, bridges, answer }, page) {
  const value = columns[order.head] ?? failureShare;
  const uses = usesOf(answer.functions).sort((a, b) => order.sign * (Number(value(a) > value(b)) - Number(value(a) < value(b))));
  const more = uses.length > ROWS_MAX || bridges.some((/** @type {any} */ one) => one.answer?.more);
  const gaps = itemsOf(bridges, "gaps").sort((a, b) => a.until.localeCompare(b.until));
  return [
    h("h2", {}, "Usage"),
    is_stored ? choices({ "": "5 minutes", "24h": "24 hours", "7d": "7 days", "30d": "30 days" }, since, (one) => { since = one; page.refresh(); })
      : h("p", { class: "hint" }, "Longer times need state_dir in bridge.yaml."),
    [...bridges].map((one) => one.error && h("p", { class: "hint" }, `Incomplete: the calls of ${one.bridge} are missing: ${one.error}`)),
    incomplete({ gaps, more }, "more functions were called; mpregctl usage lists them"),
    sortable(table(`Calls in ${duration(secondsOf(answer))}`, Object.keys(columns), uses.slice(0, ROWS_MAX).map((use) => useRow(use, bridges)),
      "No function was called over a link in this time."), page),
    uses.length > 0 && table("Whole links", Object.keys(columns), usesOf(answer.links).map((use) => useRow(use, bridges)), ""),
  ];
}
