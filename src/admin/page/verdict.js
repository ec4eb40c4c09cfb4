// verdict.js - whether the federation is well: as a banner, as a badge in the header, and in the browser's tab.
import { h } from "./dom.js";
import { some } from "./format.js";
import { sign, tabIcon } from "./icons.js";

/** @typedef {{ tone: string, label: string, mark: string }} Condition `label` is for the badge, and `mark` begins the tab's title */

/** The harm, its start, the party, and the cause or last error. A line of another form is shown whole. */
const PARTS = /^(.*?)(?:, (since [^.]*))?\. (.*?)(?:: |\. (?=Last error))(.*)$/s;

const tabLink = /** @type {HTMLElement} */ (document.querySelector("link[rel=icon]"));

/** @param {any} status @param {string} failure why the status is old; empty if it is not @returns {Condition} */
export function conditionOf(status, failure) {
  const verdict = status?.verdict;
  if (failure !== "") {
    return { tone: "bad", label: failure, mark: "! " };
  }
  if (verdict === undefined && status?.program === "mpreg-bridge") { // it has lacked the memory to judge
    return { tone: "part", label: "no verdict", mark: "! " };
  }
  if (verdict === undefined) { // a node
    return status?.ready ? { tone: "good", label: "ready", mark: "" } : { tone: "bad", label: "not ready", mark: "! " };
  }
  if (verdict.state === "ok") {
    return { tone: "good", label: "all is well", mark: "" };
  }
  const hasFailed = verdict.state === "failed";
  return { tone: hasFailed ? "bad" : "part", label: some(verdict.count, hasFailed ? "problem" : "warning"), mark: `(${verdict.count}) ` };
}

/** @param {string} name @param {Condition} condition */
export function drawTab(name, { tone, mark }) {
  const address = tabIcon(tone);
  document.title = `${mark}${name}`;
  if (tabLink.getAttribute("href") !== address) {
    tabLink.setAttribute("href", address);
  }
}

/** @param {string} tone @param {import("./dom.js").Child} title @param {...import("./dom.js").Child} lines */
export const headline = (tone, title, ...lines) => h("div", { class: `verdict mark-${tone}` }, sign(tone), h("div", {}, h("strong", {}, title), lines));

/** @param {any} verdict of /v1/status @param {string} tone */
export function verdictBanner({ text }, tone) {
  const [, harm = text, since, party, detail] = PARTS.exec(text) ?? [];
  return headline(tone, [harm, since && [" ", h("span", {}, since)]], party && [h("p", {}, `${party}.`), h("p", { class: "detail" }, detail)]);
}
