// certificates.js - certificates in use, and how long they last.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { duration, some, time } from "./format.js";
import { badge } from "./parts.js";

export const load = () => get("/v1/certificates");

/** Judged by its share of the lifetime, so that a short-lived one is healthy. @param {any} one */
function left(one) {
  const seconds = (Date.parse(one.not_after) - Date.now()) / 1000;
  const is_ending = seconds < Math.min((Date.parse(one.not_after) - Date.parse(one.not_before)) / 10000, 30 * 86400);
  return one.days_left === null ? "no expiry" : one.days_left < 0 ? badge("expired", "bad")
    : badge(one.days_left < 2 ? duration(Math.max(seconds, 0)) : some(one.days_left, "day"), is_ending ? "part" : "good");
}

/** @param {any} data */
export function draw({ certificates, refused }) {
  return [
    h("h2", {}, "Certificates"),
    refused.length > 0 && h("section", { class: "worries" }, h("h3", {}, "Newer files that are refused"),
      h("ul", {}, refused.map((/** @type {any} */ one) => h("li", {}, `${one.link ?? one.use}: ${one.reason}`)))),
    table("In use", ["Subject", "For", "Kind", "Left", "Expires (UTC)", "Issuer", "Names"], certificates.map((/** @type {any} */ one) =>
      row(`${one.use} ${one.link} ${one.fingerprint}`, [one.subject, one.link ? `link ${one.link}` : one.use, one.kind, left(one), time(one.not_after), one.issuer,
        one.names])), "No certificate is in use."),
  ];
}
