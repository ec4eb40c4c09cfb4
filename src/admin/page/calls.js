// calls.js - the view of all functions in use, the worst first.
import { get } from "./api.js";
import { h } from "./dom.js";
import { coverageOf, gather, itemsOf } from "./federation.js";
import { functionTable, loadSparks, markUnreachable } from "./ledger.js";
import { incomplete } from "./parts.js";

const ROWS_MAX = 200;

/** Each sparkline takes a request to each bridge. */
const SPARKS_MAX = 20;

export async function load() {
  const [ledger, { bridges }] = await Promise.all([get("/v1/ledger", { limit: ROWS_MAX }), gather("/v1/links", { view: "partners" })]);
  ledger.functions = markUnreachable(ledger.functions, itemsOf(bridges, "links").filter((link) => !link.spare));
  return { ledger, bridges, sparks: await loadSparks(bridges, ledger.functions.slice(0, SPARKS_MAX)) };
}

/** @param {any} data */
export const draw = ({ ledger, bridges, sparks }) => [
  functionTable(ledger, sparks, coverageOf(bridges), false),
  incomplete(ledger, `only the first ${ROWS_MAX} functions are listed`),
  h("p", { class: "hint" }, "The numbers are of the last 2.5 to 5 minutes, and the lines of the last hour. The line of latency shows the mean."),
];
