// certificates.js - certificates in use, and how long they last.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { some, time } from "./format.js";
import { badge } from "./parts.js";

export const load = () => get("/v1/certificates");

/** @param {number | null} days */
function left(days) {
  return days === null ? "no expiry" : badge(days < 0 ? "expired" : some(days, "day"), days < 7 ? "bad" : days < 30 ? "part" : "good");
}

/** @param {any} data */
export function draw({ certificates, refused }) {
  return [
    h("h2", {}, "Certificates"),
    refused.length > 0 && h("section", { class: "worries" }, h("h3", {}, "Newer files that are refused"),
      h("ul", {}, refused.map((/** @type {any} */ one) => h("li", {}, `${one.use}: ${one.reason}`)))),
    table("In use", ["Subject", "For", "Kind", "Left", "Expires (UTC)", "Issuer", "Names"], certificates.map((/** @type {any} */ one) =>
      row(`${one.use} ${one.fingerprint}`, [one.subject, one.use, one.kind, left(one.days_left), time(one.not_after), one.issuer,
        one.names])), "No certificate is in use."),
  ];
}
