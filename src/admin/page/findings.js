// findings.js - what is wrong in the federation, as /v1/findings orders it, and the alerts of its bridges.
import { get, post, token } from "./api.js";
import { h, row, table } from "./dom.js";
import { coverageOf, gather, itemsOf } from "./federation.js";
import { duration, some, time } from "./format.js";
import { sign } from "./icons.js";
import { isSomewhereBehind } from "./origins.js";
import { badge } from "./parts.js";

/**
 * @typedef {{ id: string, bridge: string, also_on?: string[], subject: string, link: string | null, severity: string, cause: string, remedy: string, alert?: string | null,
 *   runbook?: string, since?: string | null, party?: string, party_link?: string | null, party_federation?: string | null, function?: string | null, topic?: string | null, explained_by?: string | null }} Finding
 */

/** A banner names so many findings. */
const BANNER_MAX = 6;

/** @type {Record<string, string>} */
const tones = { failed: "bad", warning: "part", firing: "bad", pending: "part" };

/** @param {Finding} finding */
function partyOf({ party, party_federation, party_link, link }) {
  const partner = party_federation ?? party_link ?? link ?? "a partner";
  return { cluster: "our cluster", bridge: "our bridge", path: `path to ${partner}`, partner_bridge: `bridge of ${partner}`, partner_cluster: `cluster of ${partner}` }[party ?? ""];
}

/** With a capital and a full stop. A name or command at the start keeps its spelling. @param {string} text @param {Finding} finding */
function sentence(text, finding) {
  const [word = ""] = text.split(/[ :,]/);
  const isName = !/^[a-z]+$/.test(word) || ["mpregctl", "journalctl", "systemctl", finding.link, finding.function, finding.bridge, finding.subject].includes(word);
  return `${isName ? text : text.charAt(0).toUpperCase() + text.slice(1)}${/[.?]$/.test(text) ? "" : "."}`;
}

/** @param {Finding} finding */
function item(finding) {
  const { id, bridge, severity, since, runbook } = finding;
  const party = isSomewhereBehind(finding) ? `at or behind ${finding.link}` : partyOf(finding);
  const isKnown = severity === "acknowledged";
  return h("li", { "data-key": `${id} ${bridge} ${finding.subject} ${finding.topic ?? ""}` }, sign(tones[severity] ?? "off"),
    h("div", {}, h("p", {}, sentence(finding.cause, finding)), !isKnown && h("p", { class: "hint" }, sentence(finding.remedy, finding)),
      h("small", {}, [isKnown && finding.explained_by === "silence" ? "silenced" : severity, party, `seen by ${[...new Set([bridge, ...finding.also_on ?? []])].join(", ")}`, id].filter(Boolean).join(" · "))),
    h("div", { class: "aside" }, since && h("span", { class: "age", title: `since ${time(since)} UTC` }, `for ${duration(Math.max((Date.now() - Date.parse(since)) / 1000, 1))}`),
      runbook && h("a", { href: `#/runbook/${runbook.split("#")[1] ?? ""}` }, "Runbook"),
      finding.alert && !isKnown && h("a", { href: "#/findings/alerts" }, "Alert")));
}

/** The failures and warnings that nobody has acknowledged. @returns {Promise<Finding[]>} */
export const openFindings = async () => (await get("/v1/findings", { fresh: 1 })).findings
  .filter((/** @type {Finding} */ one) => one.severity === "failed" || one.severity === "warning");

/** Findings that read the same become the first of them, with all their bridges. @param {Finding[]} findings */
function joinAlike(findings) {
  /** @type {Map<string, Finding>} */
  const joined = new Map();
  for (const one of findings) {
    const first = joined.get(`${one.id} ${one.cause}`);
    joined.set(`${one.id} ${one.cause}`, first === undefined ? one : { ...first, also_on: [...first.also_on ?? [], one.bridge, ...one.also_on ?? []] });
  }
  return [...joined.values()];
}

/** @param {Finding[]} all */
export function banner(all) {
  const joined = joinAlike(all);
  const causes = new Set(joined.filter((one) => !one.explained_by).map((one) => one.id));
  const findings = joined.filter((one) => !causes.has(one.explained_by ?? "")).slice(0, BANNER_MAX);
  const more = joined.length - findings.length;
  return h("section", { class: "worries findings" },
    h("h2", {}, "Needs attention", h("a", { href: "#/findings" }, more > 0 ? some(more, "more finding") : "All findings")),
    h("ul", {}, findings.map(item)));
}

export async function load() {
  const [{ findings }, { bridges }, { silences }] = await Promise.all([get("/v1/findings", { fresh: 1 }), gather("/v1/alerts"), get("/v1/silences")]);
  return { findings, silences, coverage: coverageOf(bridges), alerts: itemsOf(bridges, "alerts").map((one) => ({ ...one, bridge: bridges[one.from].bridge })) };
}

/** An id has names that a partner chose, so it must stay one word when it is pasted into a shell. @param {string} text */
const quoted = (text) => (/^[\w.:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** A button where this page can acknowledge the alert, and otherwise the command. @param {any} alert @param {import("./main.js").Page} page */
function acknowledgement({ id, state, acknowledged_at, sibling }, page) {
  if (acknowledged_at || state !== "firing") {
    return h("small", {}, h("code", {}, id));
  }
  return !sibling && token.mayChange()
    ? [h("small", {}, h("code", {}, id)), h("button", { type: "button", onclick: () => page.act(() => post("/alerts/acknowledge", { alert_id: id })) }, "Acknowledge")]
    : h("small", {}, sibling ? `To acknowledge it, use the page of ${sibling}, or run there: ` : "To acknowledge it, sign in with the admin token, or run: ",
      h("code", {}, `mpregctl alerts --acknowledge ${quoted(id)}`));
}

/** @param {{ findings: Finding[], alerts: any[], silences: any[], coverage: string }} data @param {import("./main.js").Page} page */
export function draw({ findings, alerts, silences, coverage }, page) {
  const open = findings.filter((one) => one.severity in tones);
  const active = ["firing", "pending"].flatMap((state) => alerts.filter((one) => one.state === state));
  return [
    findings.length === 0 ? h("p", { class: "empty" }, "Nothing is wrong.")
      : h("section", { class: "worries findings" }, h("h2", {}, "Findings, causes before their symptoms"),
        h("ul", {}, [...open, ...findings.filter((one) => !open.includes(one))].map(item))),
    h("div", { "data-anchor": "alerts" }, table(["Alerts ", h("span", {}, coverage)], ["Rule", "State", "Severity", "Bridge", "Since (UTC)", "Message"],
      active.map((one) => row(`${one.bridge} ${one.id}`, [one.rule,
        one.acknowledged_at ? badge("acknowledged") : badge(one.state, tones[one.state]), one.severity, one.bridge, time(one.began_at),
        [h("div", {}, one.message), acknowledgement(one, page)]])), `No alert is pending or firing ${coverage}.`)),
    silences.length > 0 && table("Silences", ["For", "Until (UTC)", "Author", "Comment"],
      silences.map((one) => row(one.id, [[`${one.kind} ${one.name}`, h("small", {}, h("code", {}, one.id))], time(one.until), one.author, one.comment])), ""),
  ];
}
