// findings.js - what is wrong in the federation, as /v1/findings orders it, and the alerts of its bridges.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { gather, itemsOf } from "./federation.js";
import { duration, time } from "./format.js";
import { badge } from "./parts.js";

/** @typedef {{ id: string, bridge: string, subject: string, link: string | null, severity: string, cause: string, remedy: string, runbook: string, since?: string | null, party?: string }} Finding */

/** A banner names so many findings. */
const BANNER_MAX = 6;

/** @type {Record<string, string>} */
const tones = { failed: "bad", warning: "part", firing: "bad", pending: "part" };

/** @type {Record<string, string>} */
const parties = { cluster: "our cluster", bridge: "our bridge", path: "the path", partner_bridge: "the partner's bridge", partner_cluster: "the partner's cluster" };

/** The findings of an older sibling have no start. @param {Finding} finding */
const ageOf = ({ since }) => (since ? duration(Math.max((Date.now() - Date.parse(since)) / 1000, 1)) : "");

/** The failures and warnings that nobody has acknowledged. @returns {Promise<Finding[]>} */
export const openFindings = async () => (await get("/v1/findings", { fresh: 1 })).findings
  .filter((/** @type {Finding} */ one) => one.severity === "failed" || one.severity === "warning");

/** @param {Finding[]} findings @param {string} bridge the one that serves the page */
export const banner = (findings, bridge) => h("section", { class: "worries", role: "status" },
  h("h2", {}, "Needs attention"),
  h("ul", {}, findings.slice(0, BANNER_MAX).map((one) =>
    h("li", { class: `mark-${tones[one.severity] ?? "part"}` },
      h("div", {}, one.bridge !== bridge && `on ${one.bridge}: `, one.cause, h("small", {}, one.remedy)), h("span", { class: "age" }, ageOf(one))))),
  h("a", { href: "#/findings" }, findings.length > BANNER_MAX ? `${findings.length - BANNER_MAX} more findings` : "Findings and alerts"));

export async function load() {
  const [{ findings }, { bridges }] = await Promise.all([get("/v1/findings"), gather("/v1/alerts")]);
  return { findings, alerts: itemsOf(bridges, "alerts").map((one) => ({ ...one, bridge: bridges[one.from].bridge })) };
}

/** @param {{ findings: Finding[], alerts: any[] }} data */
export function draw({ findings, alerts }) {
  return [
    table("Findings, causes before their symptoms", ["Finding", "Severity", "Fault of", "Subject", "Cause and remedy"],
      findings.map((one, index) => row(String(index), [[one.id, h("small", {}, `on ${one.bridge}`)],
        [badge(one.severity, tones[one.severity]), one.since && h("small", {}, `for ${ageOf(one)}`)], parties[one.party ?? ""] ?? "–", one.subject,
        [one.cause, h("small", {}, one.remedy), h("small", {}, h("code", {}, one.runbook))]])), "Nothing is wrong."),
    table("Alerts", ["Rule", "State", "Bridge", "Since (UTC)", "Message"],
      alerts.filter((one) => one.state !== "resolved").map((one) => row(`${one.bridge} ${one.id}`, [one.rule,
        one.acknowledged_at ? badge("acknowledged") : badge(one.state, tones[one.state]), one.bridge, time(one.began_at),
        [one.message, h("small", {}, h("code", {}, one.id))]])), "No alert is pending or firing."),
  ];
}
