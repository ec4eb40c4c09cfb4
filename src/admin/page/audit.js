// audit.js - who changed what, and who tried to.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { time } from "./format.js";

const PAGE = 100;

/** @param {string[]} names the number that the page ends before @param {any} status */
export async function load([before], status) {
  return status.state?.directory ? get("/v1/audit", { before, limit: PAGE }) : null;
}

/** @param {any} record */
function recordRow(record) {
  const who = [record.token && `token ${record.token}`, record.certificate, record.author].filter(Boolean).join(", ");
  return row(String(record.number), [
    time(record.at), [record.action, h("small", {}, record.subject)], record.outcome, [who || "–", h("small", {}, record.address)],
    record.difference.map((/** @type {string} */ line) => h("div", {}, h("code", {}, line)))]);
}

/** @param {any} answer */
export function draw(answer) {
  return [
    h("h2", {}, "Audit"),
    answer === null ? h("p", { class: "hint" }, "The audit needs state_dir in bridge.yaml.")
      : table("Changes, the newest first", ["Time (UTC)", "Action", "Outcome", "Who", "Difference"],
        answer.records.map(recordRow).reverse(), "Nothing was changed."),
    answer?.records.length === PAGE && h("p", {}, h("a", { href: `#/audit/${answer.records[0].number}` }, "Older changes")),
  ];
}
