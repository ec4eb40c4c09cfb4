// rules.js - a partner's policy: its rules in order, the names that each has decided, and a field that explains any name.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { explanation, isOffered, loadExplanation } from "./explanation.js";
import { count } from "./format.js";
import { addressOfRules, badge, byRule, incomplete, policyDiffers } from "./parts.js";
import { getKept } from "./past.js";

/** The most functions or service records that are fetched for one direction of a link. */
const NAMES_MAX = 2000;
const NAMES_SHOWN = 4;
const RULES_SHOWN = 200;
const DIRECTIONS = ["export", "import"];

/** The last question of the field. @type {{ kind: string, name: string, link: string } | null} */
let asked = null;

/** @typedef {{ section: string, direction: string, rule: string, name: string, version?: string, as?: string, obstacle?: string | false }} Decided */

/** @param {any} one an item of /v1/functions @returns {Decided} */
const ofFunction = (one) => ({
  section: "functions", direction: ["exported", "denied"].includes(one.side) ? "export" : "import", rule: one.rule, name: one.source_name ?? one.name, as: one.name,
  version: one.version, obstacle: one.link_closed ? `link ${one.link_closed}` : one.reason !== "policy_rejected" && one.reason });

/** The functions, recent topics and service records of a link, each with its rule. @param {any} link */
async function loadDecided(link) {
  const query = { link: link.name, limit: String(NAMES_MAX) };
  const [sides, topics, services] = await Promise.all([
    Promise.all(["exported", "denied", "imported", "rejected"].map((side) => getKept("/v1/functions", { ...query, side }))),
    link.topics ? getKept("/v1/topics", {}) : { links: [] }, link.services ? getKept("/v1/services", query) : { services: [] }]);
  /** @type {Decided[]} */
  const decided = [
    ...sides.flatMap((side) => side.functions.flatMap(byRule).map(ofFunction)),
    ...topics.links.filter((/** @type {any} */ one) => one.name.split("~")[0] === link.name).flatMap((/** @type {any} */ one) =>
      DIRECTIONS.flatMap((direction) => one[direction].topics.map((/** @type {any} */ seen) => ({ ...seen, section: "topics", direction, name: seen.topic })))),
    ...services.services.map((/** @type {any} */ one) => ({ ...one, section: "services", name: one.service, obstacle: one.result !== "passed" && one.reason }))];
  return { decided, isCut: [...sides, services].some((answer) => answer.more) };
}

/** An answer for each direction that has or had the name, or else for both. @param {string} link */
async function loadAnswers(link) {
  const question = asked;
  const answers = question?.link !== link ? [] : await Promise.all(DIRECTIONS.map((direction) => loadExplanation({ ...question, direction })));
  const known = answers.filter((answer) => isOffered(answer) || answer.pruned.length > 0);
  return known.length > 0 ? known : answers;
}

/** @param {string[]} names @param {any} status */
export async function load([name], status) {
  const { links } = await get("/v1/links", { view: "partners" });
  const link = links.find((/** @type {any} */ one) => name === undefined || one.name === name);
  const [policy, names, answers] = link === undefined ? []
    : await Promise.all([getKept("/v1/policy/rules", { link: link.name }), loadDecided(link), loadAnswers(link.name)]);
  return { links, link, policy, answers, status, ...names };
}

/** @param {any} rule @param {Decided[]} decided those of the rule's section and direction */
function effectOf(rule, decided) {
  const accepts = rule.action === "accept";
  const own = decided.filter((one) => one.rule === rule.rule);
  const elsewhere = new Set(decided.filter((one) => one.rule !== rule.rule).map((one) => one.name));
  /** A name that several rules decide is shown with its version. @param {Decided} one */
  const label = (one) => (one.version && elsewhere.has(one.name) ? `${one.name} ${one.version}` : one.name);
  const lines = [...new Set(own.map((one) => (accepts && one.obstacle ? `${label(one)} (held back: ${one.obstacle.replaceAll("_", " ")})`
    : one.as && one.as !== one.name ? `${label(one)} → ${one.as}` : label(one))))].sort().map((text) => h("div", {}, text));
  // /v1/functions does not list the rejected providers of an import that has accepted ones.
  const mayRejectProviders = !accepts && rule.section === "functions" && rule.direction === "import" && rule.hits > 0;
  const none = mayRejectProviders ? "no whole function now; Explain shows single providers" : "nothing now";
  return lines.length === 0 ? h("span", { class: "hint" }, rule.hits === null ? "not recorded" : none) : [lines.slice(0, NAMES_SHOWN),
    lines.length > NAMES_SHOWN && h("details", {}, h("summary", {}, `${count(lines.length - NAMES_SHOWN)} more`), lines.slice(NAMES_SHOWN))];
}

/** One line for each part of a rule's text. @param {string | null} text */
const codeLines = (text) => text?.split("; ").map((part) => h("div", {}, h("code", {}, part)));

/** @param {any} rule @param {Decided[]} decided */
const ruleRow = (rule, decided) => row(`${rule.section} ${rule.direction} ${rule.rule}`, [
  [rule.rule, rule.reason && h("small", {}, rule.reason)], rule.rule === "default" ? h("span", { class: "hint" }, "all other names") : codeLines(rule.match),
  rule.inactive ? [badge(rule.inactive, "part"), h("small", {}, rule.action)] : badge(rule.action, rule.action === "accept" ? "good" : "off"),
  codeLines(rule.rename), codeLines(rule.options), count(rule.hits), effectOf(rule, decided)]);

/** @param {any} data @param {string} section @param {string} direction */
function ruleTable({ link, policy, decided }, section, direction) {
  /** @param {any} one */
  const belongs = (one) => one.section === section && one.direction === direction;
  const rules = policy.rules.filter(belongs);
  const names = decided.filter(belongs);
  const caption = [`${direction === "export" ? "Export" : "Import"} of ${section} `, h("span", {}, `${direction === "export" ? "to" : "from"} ${link.federation}`)];
  return rules.length > 0 && [
    table(caption, ["Rule", "Match", "Action", "Rename", "Limits, options", "Hits", "Lets through, or holds back"],
      rules.slice(0, RULES_SHOWN).map((/** @type {any} */ rule) => ruleRow(rule, names)), ""),
    rules.length > RULES_SHOWN && h("p", { class: "hint" }, `These are the first ${RULES_SHOWN} rules. mpregctl policy show lists all.`)];
}

/** @param {any} data @param {import("./main.js").Page} page */
function explainForm({ links, link }, page) {
  /** @param {any} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const form = new FormData(event.target);
    asked = { kind: String(form.get("kind")), name: String(form.get("name")).trim(), link: link.name };
    page.refresh();
  };
  return h("form", { class: "filters", onsubmit },
    links.length > 1 && h("label", {}, "Partner", h("select", { name: "link", onchange: (event) => { location.hash = addressOfRules(event.target.value); } },
      links.map((/** @type {any} */ one) => h("option", { selected: one === link }, one.name)))),
    h("label", {}, "Kind", h("select", { name: "kind" }, ["function", "topic", "service"].map((kind) => h("option", {}, kind)))),
    h("label", {}, "Does this name pass?", h("input", { type: "search", name: "name", required: true, pattern: ".*\\S.*", autocomplete: "off", autocapitalize: "off" })),
    h("button", {}, "Explain"));
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw(data, page) {
  const { links, link, policy, status } = data;
  if (link === undefined) {
    return h("p", { class: "empty" }, links.length === 0 ? "No link is configured." : "There is no such link.");
  }
  // Each part keeps its place, so that the field keeps its text and the focus.
  return [
    h("h2", { class: "title" }, `Policy for ${link.name} `, h("span", {}, `on ${status.bridge}`)),
    h("p", { class: "hint" }, policy.file === null ? "This link has no policy: nothing passes."
      : ["The first rule that matches decides, and the partner's policy must accept the name too. The file is ", h("code", {}, policy.file), "."]),
    policyDiffers(status) && h("p", { class: "worries" }, policyDiffers(status)),
    explainForm(data, page),
    h("div", { "aria-live": "polite" }, data.answers.map((/** @type {any} */ answer) => [
      h("h3", {}, `${answer.function ?? answer.topic ?? answer.service} as an ${answer.direction}`), explanation(answer),
      !answer.function && h("p", { class: "hint" }, "This judges the name as it is before any rename or prefix.")])),
    h("div", { class: "rules" }, ["functions", "topics", "services"].map((section) => DIRECTIONS.map((direction) => ruleTable(data, section, direction)))),
    incomplete({ more: data.isCut }, "this link has more names than are shown; mpregctl functions and mpregctl services list them"),
  ].map((part) => h("div", {}, part));
}
