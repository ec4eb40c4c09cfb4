// main.js - the views, what is asked for them and when.
import { get, Refused, token, Unreachable } from "./api.js";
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
let answeredAt = "";
/** Why `status` is old, for the badge; empty if it is not. */
let failure = "";
/** The error of the last request. */
let trouble = "";
let signing = false;

/** @type {Page} */
const page = { refresh, act };

/** #/link/eu → ["link", "eu"] @param {any} program */
function route(program) {
  const [name = "", ...rest] = location.hash.startsWith("#/") ? location.hash.slice(2).split("/").map(decodeURIComponent) : [];
  const known = Object.hasOwn(views, name) ? views[name] : undefined;
  const first = program === "mpreg-node" ? "cluster" : "links";
  return known?.of.includes(program) ? { name, names: rest } : { name: first, names: [] };
}

/** @param {any} event */
function signIn(event) {
  event.preventDefault();
  token.set(new FormData(event.target).get("token")?.toString() ?? "");
  signing = false;
  refresh();
}

function signForm() {
  return h("form", { class: "filters", onsubmit: signIn },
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
    : h("button", { type: "button", onclick: () => { token.set(""); refresh(); } }, "Sign out");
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
  if (failure === "no answer") {
    return h("div", { role: "alert" }, headline("bad", `${name} does not answer`,
      h("p", {}, "It is down, or this browser cannot reach it."), answeredAt && h("p", { class: "detail" }, `What is shown is from ${time(answeredAt)} UTC.`)));
  }
  return [failure === "" && status?.verdict?.count > 0 && verdictBanner(status.verdict, tone), trouble !== "" && h("p", { class: "worries", role: "alert" }, trouble)];
}

function drawHeader() {
  const known = status !== null;
  const name = !known ? "mpreg" : status.bridge ?? status.cluster.cluster_id;
  const condition = conditionOf(status, failure);
  const [tabs, viewsOfTab] = known ? navigation(route(status.program).name) : [];
  morph(header, h("header", { id: "header" },
    h("div", { class: "bar" },
      h("button", { type: "button", class: "skip", onclick: () => main.focus() }, "Skip to the content"),
      h("div", { class: "who", title: known && `${status.program} ${status.version}, up for ${duration(status.uptime_seconds)}` }, icon(status?.bridge ? "bridge" : "cluster"),
        h("h1", {}, status?.federation ? `Federation ${status.federation}` : name), known && h("small", {}, `${status.bridge ?? "node"} · ${status.version}`)),
      tabs,
      h("a", { class: `condition mark-${condition.tone}`, href: status?.bridge && "#/findings", "aria-live": "polite" }, sign(condition.tone), condition.label),
      signButton()),
    h("div", { class: "below" }, signing && signForm(), banner(name, condition.tone), viewsOfTab)));
  document.body.classList.toggle("stale", failure !== "");
  drawTab(name, condition);
}

/** @param {unknown} error */
function tell(error) {
  if (error instanceof Refused && error.status === 401) {
    signing = true;
    trouble = token.get() === null ? "This page needs a token." : "The token is wrong.";
    token.set("");
  } else {
    trouble = error instanceof Error ? error.message : String(error);
    if (error instanceof TypeError || error instanceof ReferenceError) {
      console.error(error);
    }
  }
  drawHeader();
}

/** The header follows the status even if the view cannot be loaded. */
async function loadStatus() {
  try {
    status = await get("/v1/status");
  } catch (error) {
    failure = error instanceof Unreachable ? "no answer" : "no status";
    throw error;
  }
  trouble = failure === "" ? trouble : "";
  failure = "";
  answeredAt = new Date().toISOString();
  drawHeader();
}

async function show() {
  const mine = ++round;
  try {
    await loadStatus();
    const { name, names } = route(status.program);
    const view = /** @type {any} */ (views[name]).view;
    const data = await view.load(names, status);
    if (mine !== round) {
      return;
    }
    trouble = "";
    const key = [name, ...names].join("/");
    const fresh = h("main", { id: "main", tabindex: "-1" }, view.draw(data, page));
    if (key === shown) {
      morph(main, fresh);
    } else {
      const hadFocus = main.contains(document.activeElement);
      main.replaceChildren(...fresh.childNodes);
      if (hadFocus) {
        main.focus({ preventScroll: true });
      }
      scrollTo(0, 0);
      [...main.querySelectorAll("h3")].find((one) => one.dataset["anchor"] === names[0] && names.length > 0)?.scrollIntoView();
    }
    shown = key;
    drawHeader();
  } catch (error) {
    if (mine === round) {
      tell(error);
    }
  }
}

let timer = 0;

function refresh() {
  clearTimeout(timer);
  void show().finally(() => {
    clearTimeout(timer);
    timer = document.hidden ? window.setTimeout(refreshTab, HIDDEN_EVERY_MS) : window.setTimeout(refresh, EVERY_MS);
  });
}

/** A hidden tab shows only its title and icon, so it asks only for the status. */
function refreshTab() {
  void loadStatus().catch(tell).finally(() => {
    if (document.hidden) {
      clearTimeout(timer);
      timer = window.setTimeout(refreshTab, HIDDEN_EVERY_MS);
    }
  });
}

/** Do what an operator asked for, and show what has become of it. @param {() => Promise<unknown>} work */
function act(work) {
  clearTimeout(timer);
  work().then(refresh, (error) => {
    tell(error);
    timer = window.setTimeout(refresh, 4 * EVERY_MS);
  });
}

addEventListener("hashchange", refresh);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
refresh();
