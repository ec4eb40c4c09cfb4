// functions.js - what passes over the links, what does not, and why: rule by rule.
import { get } from "./api.js";
import { h, row, table } from "./dom.js";
import { explanation, loadExplanation } from "./explanation.js";
import { isBesideChosen, linkTo } from "./parts.js";

const PAGE = 100;
/** Empty pages of a long search, before the operator is asked whether to go on. */
const PATIENCE = 40;

/** @type {Record<string, string>} */
const sides = { exported: "exported", denied: "denied", imported: "imported", rejected: "rejected" };

/** `parts` counts how often the list was continued, and its start. */
const wanted = { side: "", search: "", parts: 1 };
/** The function whose rules are shown, by subjectOf(). */
let open = "";

/** The list in `wanted.parts` parts. Each part goes up to the next page that adds something. @param {string} link */
async function loadList(link) {
  const { side, search, parts } = wanted;
  /** @type {any[]} */
  const list = [];
  /** @type {string | null} */
  let next = "";
  for (let part = 0; part < parts; part++) {
    for (let tries = 0, before = byPartner(list).length; next !== null && byPartner(list).length === before && tries < PATIENCE; tries++) {
      const answer = await get("/v1/functions", { link, side, search, after: next, limit: PAGE });
      list.push(...answer.functions);
      next = answer.next;
    }
  }
  return { list: byPartner(list), isWhole: next === null };
}

/** @param {string[]} names */
export async function load([link = ""]) {
  const [{ links }, { list, isWhole }] = await Promise.all([get("/v1/links", { view: "partners" }), loadList(link)]);
  const opened = list.find((one) => subjectOf(one) === open);
  const answer = opened && await loadExplanation({ kind: "function", name: opened.source_name ?? opened.name, link: opened.link, direction: directionOf(opened) });
  return { link, links, list, isWhole, opened, answer };
}

/** @param {any} one */
const directionOf = (one) => (one.side === "exported" || one.side === "denied" ? "export" : "import");

/** What stays the same when a policy takes a function back or renames it. @param {any} one an item of byPartner() */
const subjectOf = (one) => JSON.stringify([one.partner, directionOf(one), one.source_name ?? one.name, one.version]);

/** @param {any} one */
const keyOf = (one) => [one.link, one.side, one.name, one.function_id, one.version, one.source_name].join(" ");

/** @param {any} one */
const rankOf = (one) => 4 * Number(one.offer === "standby") + 2 * Number(one.stale === true) + Number(one.doubted === true);

/** One entry for a function that several bridges of a partner have announced: the chosen import, or else the healthiest one. @param {any[]} list */
function byPartner(list) {
  const groups = new Map();
  for (const one of list) {
    const link = one.link.split("~")[0];
    const key = JSON.stringify([keyOf({ ...one, link }), one.origin, one.rule, one.reason, one.resources]);
    const before = groups.get(key);
    const best = before === undefined || rankOf(one) < rankOf(before) ? one : before;
    groups.set(key, { ...best, partner: link, bridges: (before?.bridges ?? 0) + Number(one.side === "imported" && !one.stale) });
  }
  return [...groups.values()];
}

/** @param {any} one */
function whyOf(one) {
  if (one.side === "imported") {
    const is_ranked = one.offer === "offered" || (one.offer === "standby" && one.chosen_link !== null);
    // Weights and equal ranks give calls to an import that is not the first.
    if (is_ranked && one.share?.part > 0 && (one.share.weighted || (one.offer === "standby" && !isBesideChosen(one)))) {
      return `${Number((100 * one.share.part).toPrecision(3))} % of the calls${one.share.weighted ? " by weight" : ""}`;
    }
    if (is_ranked && ["weight", "health"].includes(one.share?.lost_by)) {
      return `standby: loses by ${one.share.lost_by}`;
    }
    const lost = one.chosen_link !== null && one.chosen_link !== one.link;
    // The partner's chosen import may be on a page that is not loaded yet.
    const is_served = one.offer === "offered" || isBesideChosen(one);
    return is_served ? "" : one.offer === "standby"
      ? `standby${lost ? `: link ${one.chosen_link} by ${one.decided_by}` : ""}` : one.offer.replaceAll("_", " ");
  }
  if (one.link_closed) {
    return `withheld, because the link is ${one.link_closed}`;
  }
  return one.text ?? (one.reason ?? "").replaceAll("_", " ");
}

/** @param {any} one @param {any} answer its explanation, if that is shown @param {import("./main.js").Page} page */
function functionRows(one, answer, page) {
  const key = keyOf(one);
  const name = h("button", { type: "button", class: "text", "aria-expanded": String(Boolean(answer)), onclick: () => {
    open = answer ? "" : subjectOf(one);
    page.refresh();
  } }, one.name);
  const was = one.source_name !== undefined && one.source_name !== one.name && h("small", {}, `was ${one.source_name}`);
  const others = (one.other_rules ?? []).map((/** @type {any} */ other) => `other providers as ${other.name} by rule ${other.rule}`);
  const why = [whyOf(one), ...others, one.bridges > 1 && `${one.bridges} bridges`].filter(Boolean).join("; ");
  const rows = [row(key, [[name, was], linkTo(one.partner), sides[one.side], one.version, h("code", {}, one.rule ?? "–"), why])];
  if (answer) {
    rows.push(h("tr", { "data-key": `why ${key}` }, h("td", { colspan: 6 }, explanation(answer))));
  }
  return rows;
}

/** @param {string} name @param {string} label @param {[string, string][]} options @param {string} chosen @param {(value: string) => void} choose */
const select = (name, label, options, chosen, choose) => h("label", {}, label, h("select", { name,
  onchange: (event) => choose(event.target.value) },
  options.map(([value, text]) => h("option", { value, selected: value === chosen }, text))));

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ link, links, list, isWhole, opened, answer }, page) {
  /** @param {"side" | "search"} key */
  const choose = (key) => (/** @type {string} */ value) => {
    Object.assign(wanted, { [key]: value, parts: 1 });
    page.refresh();
  };
  return [
    h("h2", {}, "Functions"),
    h("form", { class: "filters", onsubmit: (event) => event.preventDefault() },
      h("label", {}, "Name contains", h("input", { type: "search", name: "search", value: wanted.search, autocomplete: "off",
        onchange: (event) => choose("search")(event.target.value.trim()) })),
      select("link", "Link", [["", "all"], ...links.map((/** @type {any} */ one) => [one.name, one.name])], link,
        (name) => { location.hash = `#/functions/${encodeURIComponent(name)}`; }),
      select("side", "Side", [["", "all"], .../** @type {[string, string][]} */ (Object.entries(sides))], wanted.side, choose("side"))),
    table("Functions; choose a name to see the rules", ["Function", "Link", "Side", "Version", "Rule", "Why"],
      list.flatMap((/** @type {any} */ one) => functionRows(one, one === opened && answer, page)), isWhole ? "No function fits." : "None found so far."),
    !isWhole && h("p", {}, h("button", { type: "button", onclick: () => { wanted.parts++; page.refresh(); } }, "More")),
  ];
}
