// main.js - the views, what is asked for them and when.
import { get, Refused, token, Unreachable } from "./api.js";
import * as audit from "./audit.js";
import * as certificates from "./certificates.js";
import * as cluster from "./cluster.js";
import { h, morph } from "./dom.js";
import * as events from "./events.js";
import * as findings from "./findings.js";
import { duration, some } from "./format.js";
import * as oneFunction from "./function.js";
import * as functions from "./functions.js";
import * as link from "./link.js";
import * as overview from "./overview.js";
import { badge } from "./parts.js";
import * as policy from "./policy.js";
import * as usage from "./usage.js";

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
  functions: { tab: "Functions", title: "Routes and rules", view: functions, of: BRIDGE },
  usage: { tab: "Functions", title: "Usage", view: usage, of: BRIDGE },
  function: { tab: "Functions", view: oneFunction, of: BRIDGE },
  events: { tab: "History", title: "Events", view: events, of: BRIDGE },
  audit: { tab: "History", title: "Audit", view: audit, of: BRIDGE },
  policy: { tab: "Setup", title: "Policy", view: policy, of: BRIDGE },
  cluster: { tab: "Setup", title: "Cluster", view: cluster, of: BOTH },
  certificates: { tab: "Setup", title: "Certificates", view: certificates, of: BOTH },
};

const header = /** @type {HTMLElement} */ (document.getElementById("header"));
const icon = /** @type {HTMLElement} */ (document.querySelector("link[rel=icon]"));
const main = /** @type {HTMLElement} */ (document.getElementById("main"));

let round = 0;
let shown = "";
/** @type {any} */
let status = null;
let trouble = "";
let signing = false;
let unreachable = false;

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
function sign(event) {
  event.preventDefault();
  token.set(new FormData(event.target).get("token")?.toString() ?? "");
  signing = false;
  refresh();
}

function signForm() {
  return h("form", { class: "filters", onsubmit: sign },
    h("label", {}, "Admin token ", h("input", { type: "password", name: "token", required: true, autocomplete: "off" })),
    h("button", {}, "Sign in"));
}

function signButton() {
  return token.get() === null
    ? h("button", { type: "button", "aria-expanded": String(signing), onclick: () => { signing = !signing; drawHeader(""); } }, "Sign in")
    : h("button", { type: "button", onclick: () => { token.set(""); refresh(); } }, "Sign out");
}

/** @type {Record<string, string>} by the verdict's state */
const verdictTones = { ok: "good", warning: "part", failed: "bad" };

/** A node has no verdict. @param {any} verdict */
function stateBadge(verdict) {
  if (verdict === undefined) {
    return badge(status.ready ? "ready" : "not ready", status.ready ? "good" : "bad");
  }
  const text = verdict.state === "ok" ? "all is well" : some(verdict.count, verdict.state === "failed" ? "problem" : "warning");
  return h("a", { href: "#/findings" }, badge(text, verdictTones[verdict.state]));
}

/** The tab shows the verdict too, since operators keep it open in the background. @param {string} name @param {any} verdict */
function drawTab(name, verdict) {
  const mark = verdict?.count > 0 ? `(${verdict.count}) ` : status?.ready === false ? "! " : "";
  const path = verdict?.count > 0 ? `page/icon-${verdict.state}.svg` : "page/icon.svg";
  document.title = `${mark}${name}`;
  if (icon.getAttribute("href") !== path) {
    icon.setAttribute("href", path);
  }
}

/** The tabs, and below them the views of the current one. A node has only one tab, so it gets only the views. @param {string} current */
function navigation(current) {
  const listed = Object.entries(views).filter(([, one]) => one.title !== undefined && one.of.includes(status.program));
  const tabs = listed.filter(([, one], index) => listed[index - 1]?.[1].tab !== one.tab);
  const ofTab = listed.filter(([, one]) => one.tab === views[current]?.tab);
  return [
    tabs.length > 1 && h("nav", { "aria-label": "Tabs" }, tabs.map(([key, one]) =>
      h("a", { href: `#/${key}`, "aria-current": one.tab === views[current]?.tab && "page" }, one.tab))),
    ofTab.length > 1 && h("nav", { class: "views", "aria-label": "Views" }, ofTab.map(([key, one]) =>
      h("a", { href: `#/${key}`, "aria-current": key === current && "page" }, one.title))),
  ];
}

/** @param {string} current */
function drawHeader(current) {
  current = current || (shown.split("/")[0] ?? "");
  const known = status !== null;
  const name = !known ? "mpreg" : status.bridge ?? status.cluster.cluster_id;
  const verdict = status?.verdict;
  const fresh = h("header", { id: "header" },
    h("div", { class: "who" },
      h("h1", {}, name),
      known && h("span", {}, `${status.federation === undefined ? "node" : `federation ${status.federation}`}, ${status.program} ${
        status.version}, up for ${duration(status.uptime_seconds)}`),
      trouble !== "" ? badge(unreachable ? "no answer" : "problem", "bad") : known && stateBadge(verdict),
      signButton()),
    verdict?.count > 0 && h("p", { class: `verdict mark-${verdictTones[verdict.state]}` }, verdict.text),
    known && navigation(current),
    signing && signForm(),
    trouble !== "" && h("p", { class: "worries", role: "alert" }, trouble));
  morph(header, fresh);
  drawTab(name, verdict);
}

/** @param {unknown} error */
function tell(error) {
  unreachable = error instanceof Unreachable;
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
  drawHeader("");
}

async function show() {
  const mine = ++round;
  try {
    const now = await get("/v1/status");
    const { name, names } = route(now.program);
    const view = /** @type {any} */ (views[name]).view;
    const data = await view.load(names, now);
    if (mine !== round) {
      return;
    }
    status = now;
    trouble = "";
    const key = [name, ...names].join("/");
    const fresh = h("main", { id: "main", tabindex: "-1" }, view.draw(data, page));
    if (key === shown) {
      morph(main, fresh);
    } else {
      main.replaceChildren(...fresh.childNodes);
      scrollTo(0, 0);
    }
    shown = key;
    drawHeader(name);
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
  void get("/v1/status").then((now) => {
    status = now;
    drawHeader("");
  }, tell).finally(() => {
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
