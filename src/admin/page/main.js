// main.js - the views, what is asked for them and when.
// A view keeps only the operator's question. Each round asks for its answer again, so that no view has a way of its own to go stale.
import { get, Refused, signIn, token, Unreachable } from "./api.js";
import * as audit from "./audit.js";
import * as calls from "./calls.js";
import * as certificates from "./certificates.js";
import * as cluster from "./cluster.js";
import { h, morph } from "./dom.js";
import * as events from "./events.js";
import * as findings from "./findings.js";
import { duration, time } from "./format.js";
import * as oneFunction from "./function.js";
import * as functions from "./functions.js";
import { icon, sign } from "./icons.js";
import * as link from "./link.js";
import * as overview from "./overview.js";
import * as policy from "./policy.js";
import * as rules from "./rules.js";
import * as runbook from "./runbook.js";
import * as usage from "./usage.js";
import { conditionOf, drawTab, headline, verdictBanner } from "./verdict.js";

/**
 * What views may ask of the page.
 * @typedef {{ refresh: () => void, act: (work: () => Promise<unknown>) => void }} Page
 * @typedef {import("./dom.js").Child} Child
 * @typedef {{ load: (names: string[], status: any) => Promise<any>, draw: (data: any, page: Page) => Child }} View
 */

const EVERY_MS = 2000;
const HIDDEN_EVERY_MS = 15000;

/** The page is old when a round has had no answer for this long. With the pause before the round, that is 7 s after a program has frozen. */
const LATE_MS = 5000;

const BRIDGE = ["mpreg-bridge"];
const BOTH = ["mpreg-bridge", "mpreg-node"];

/**
 * `of`: the programs that have it. The views of one tab are listed below it, except those without a title, which show one thing.
 * @type {Record<string, { tab: string, title?: string, view: View, of: string[] }>}
 */
const views = {
  links: { tab: "Overview", title: "Overview", view: overview, of: BRIDGE },
  link: { tab: "Overview", view: link, of: BRIDGE },
  findings: { tab: "Findings", title: "Findings", view: findings, of: BRIDGE },
  runbook: { tab: "Findings", title: "Runbook", view: runbook, of: BRIDGE },
  rules: { tab: "Policy", title: "Rules", view: rules, of: BRIDGE },
  policy: { tab: "Policy", title: "Versions and changes", view: policy, of: BRIDGE },
  calls: { tab: "Functions", title: "What callers get", view: calls, of: BRIDGE },
  functions: { tab: "Functions", title: "Names and rules", view: functions, of: BRIDGE },
  usage: { tab: "Functions", title: "Usage", view: usage, of: BRIDGE },
  function: { tab: "Functions", view: oneFunction, of: BRIDGE },
  events: { tab: "History", title: "Events", view: events, of: BRIDGE },
  audit: { tab: "History", title: "Audit", view: audit, of: BRIDGE },
  cluster: { tab: "Setup", title: "Cluster", view: cluster, of: BOTH },
  certificates: { tab: "Setup", title: "Certificates", view: certificates, of: BOTH },
};

const header = /** @type {HTMLElement} */ (document.getElementById("header"));
const main = /** @type {HTMLElement} */ (document.getElementById("main"));

let round = 0;
let shown = "";
/** @type {any} */
let status = null;
let shownAt = "";
/** Why the page is old; null if it is not. Only a whole round ends that. @type {Error | null} */
let failure = null;
/** The error of the operator's last action. It stays until the next one, or until another view is chosen. */
let trouble = "";
let signing = false;
let nextRound = 0;
/** The timer of LATE_MS; 0 between rounds. */
let late = 0;

/** @type {Page} */
const page = { refresh, act };

/** A broken escape stays as it is, and so names nothing. @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** #/link/eu → ["link", "eu"] @param {any} program */
function route(program) {
  const [name = "", ...rest] = location.hash.startsWith("#/") ? location.hash.slice(2).split("/").map(decode) : [];
  const known = Object.hasOwn(views, name) ? views[name] : undefined;
  const first = program === "mpreg-node" ? "cluster" : "links";
  return known?.of.includes(program) ? { name, names: rest } : { name: first, names: [] };
}

/** @param {any} event */
function submitToken(event) {
  event.preventDefault();
  act(async () => {
    await signIn(String(new FormData(event.target).get("token")).trim());
    signing = false;
  });
}

function signForm() {
  return h("form", { class: "filters", onsubmit: submitToken },
    h("label", {}, "Admin token ", h("input", { type: "password", name: "token", required: true, autocomplete: "off" })),
    h("button", {}, "Sign in"));
}

function signButton() {
  return token.get() === null
    ? h("button", { type: "button", "aria-expanded": String(signing), onclick: () => {
      signing = !signing;
      drawHeader();
      header.querySelector("input")?.focus();
    } }, "Sign in")
    : h("button", { type: "button", onclick: () => act(async () => token.forget()) }, token.mayChange() ? "Sign out" : "Sign out (read only)");
}

/** The tabs, and below them the views of the current one. A node has only one tab, so it gets only the views. @param {string} current */
function navigation(current) {
  const listed = Object.entries(views).filter(([, one]) => one.title !== undefined && one.of.includes(status.program));
  const tabs = listed.filter(([, one], index) => listed[index - 1]?.[1].tab !== one.tab);
  const ofTab = listed.filter(([, one]) => one.tab === views[current]?.tab);
  return [
    tabs.length > 1 && h("nav", { class: "tabs", "aria-label": "Tabs" }, tabs.map(([key, one]) =>
      h("a", { href: `#/${key}`, "aria-current": one.tab === views[current]?.tab && "page" }, one.tab))),
    ofTab.length > 1 && h("nav", { class: "views", "aria-label": "Views" }, ofTab.map(([key, one]) =>
      h("a", { href: `#/${key}`, "aria-current": key === current && "page" }, one.title))),
  ];
}

/** The verdict, or why there is none. @param {string} name @param {string} tone */
function banner(name, tone) {
  if (failure === null) {
    return status?.verdict?.count > 0 && verdictBanner(status.verdict, tone);
  }
  const [title, cause] = failure instanceof Unreachable ? ["does not answer", "It is down or too slow, or this browser cannot reach it."]
    : ["refuses this page", isUnauthorized(failure) ? "Sign in with a token." : failure.message];
  return h("div", { role: "alert" }, headline("bad", `${name} ${title}`, h("p", {}, cause),
    shownAt && h("p", { class: "detail" }, `What is shown is from ${time(shownAt)} UTC.`)));
}

function drawHeader() {
  const known = status !== null;
  const name = !known ? "mpreg" : status.bridge ?? status.cluster.cluster_id;
  const condition = conditionOf(status, failure === null ? "" : failure instanceof Unreachable ? "no answer" : "no status");
  const [tabs, viewsOfTab] = known ? navigation(route(status.program).name) : [];
  morph(header, h("header", { id: "header" },
    h("div", { class: "bar" },
      h("button", { type: "button", class: "skip", onclick: () => main.focus() }, "Skip to the content"),
      h("div", { class: "who", title: known && `${status.program} ${status.version}, up for ${duration(status.uptime_seconds)}` }, icon(status?.bridge ? "bridge" : "cluster"),
        h("h1", {}, status?.federation ? `Federation ${status.federation}` : name), known && h("small", {}, `${status.bridge ?? "node"} · ${status.version}`)),
      tabs,
      h("a", { class: `condition mark-${condition.tone}`, href: status?.bridge && "#/findings", "aria-live": "polite" }, sign(condition.tone), condition.label),
      signButton()),
    h("div", { class: "below" }, h("div", {}, signing && signForm()), h("div", {}, trouble !== "" && h("p", { class: "worries trouble", role: "alert" }, trouble)),
      h("div", {}, banner(name, condition.tone)), viewsOfTab)));
  document.body.classList.toggle("stale", failure !== null);
  drawTab(name, condition);
}

/** @param {unknown} error */
const isUnauthorized = (error) => error instanceof Refused && error.status === 401;

/** Log a fault of the page itself, and ask for another token if this one is refused. @param {any} error @returns {string} its message */
function handle(error) {
  if (isUnauthorized(error)) {
    token.forget();
    signing = true;
  } else if (error instanceof TypeError || error instanceof ReferenceError) {
    console.error(error);
  }
  return error.message;
}

/** The view that the address names, with its arguments. */
function addressed() {
  const { name, names } = route(status?.program);
  return { view: /** @type {View} */ (views[name]?.view), names, key: [name, ...names].join("/") };
}

/** @param {string} key @param {string[]} names @param {Child} content */
function drawMain(key, names, content) {
  const fresh = h("main", { id: "main", tabindex: "-1" }, content);
  if (key === shown) {
    morph(main, fresh);
  } else {
    const hadFocus = main.contains(document.activeElement);
    main.replaceChildren(...fresh.childNodes);
    if (hadFocus) {
      main.focus({ preventScroll: true });
    }
    scrollTo(0, 0);
    [...main.querySelectorAll("[data-anchor]")].find((one) => one.getAttribute("data-anchor") === names[0])?.scrollIntoView();
  }
  shown = key;
}

/** Mark the page as old. Another view than the addressed one is not kept. @param {Error} error */
function markOld(error) {
  failure = error;
  if (addressed().key !== shown) {
    main.replaceChildren();
    shown = shownAt = "";
  }
  drawHeader();
}

/** A refusal is the program's present answer, so it takes the place of the view. @param {View} view @param {string[]} names @returns {Promise<Child>} */
async function loadView(view, names) {
  try {
    return view.draw(await view.load(names, status), page);
  } catch (error) {
    if (error instanceof Unreachable) {
      throw error;
    }
    return h("p", { class: "worries", role: "alert" }, `This view cannot be shown: ${handle(error)}`);
  }
}

/** Ask for the status and the view. A hidden tab shows only its title and icon, so it needs no view. @param {() => boolean} isLatest */
async function loadRound(isLatest) {
  status = await get("/v1/status");
  drawHeader();
  if (!document.hidden) {
    const { view, names, key } = addressed();
    const content = await loadView(view, names);
    if (isLatest()) {
      drawMain(key, names, content);
      shownAt = new Date().toISOString();
    }
  }
}

/** Begin a round. It replaces one that is under way, but takes over its time limit, so that clicking does not keep an old page fresh. */
async function refresh() {
  const mine = ++round;
  clearTimeout(nextRound);
  late ||= window.setTimeout(() => markOld(new Unreachable()), LATE_MS);
  const error = await loadRound(() => mine === round).then(() => null, (reason) => reason);
  if (mine !== round) {
    return;
  }
  clearTimeout(late);
  late = 0;
  nextRound = window.setTimeout(refresh, document.hidden ? HIDDEN_EVERY_MS : EVERY_MS);
  if (error === null) {
    failure = null;
    drawHeader();
  } else {
    handle(error);
    markOld(error);
  }
}

/** Do what an operator asked for, and show what has become of it. @param {() => Promise<unknown>} work */
function act(work) {
  trouble = "";
  work().catch((error) => {
    trouble = handle(error);
    drawHeader();
    header.querySelector(".trouble")?.scrollIntoView({ block: "nearest" });
  }).finally(refresh);
}

// A round of many requests may take long, so the limit is for each answer.
addEventListener("answered", () => {
  clearTimeout(late);
  late &&= window.setTimeout(() => markOld(new Unreachable()), LATE_MS);
});
addEventListener("hashchange", () => {
  trouble = "";
  void refresh();
});
document.addEventListener("visibilitychange", () => document.hidden || refresh());
void refresh();
