// events.js - events as they come.
import { get } from "./api.js";
import { h } from "./dom.js";
import { choices, eventTable, incomplete } from "./parts.js";

const kinds = ["rejected", "pruned", "returned", "link", "call", "reload", "clock"];
const LIMIT = 200;

let kind = "";
let fold = "1";

/** These are never folded, since each names a function that callers have lost or got back. */
const NAMED = ["pruned", "returned"];

/**
 * The newest events, with similar ones folded.
 * @param {string} path of /v1/events @param {{ kind?: string, link?: string, limit: number }} query
 */
export async function loadFolded(path, query) {
  const [folded, ...named] = await Promise.all([get(path, { ...query, fold: 1 }),
    ...NAMED.filter((one) => one === (query.kind || one)).map((one) => get(path, { ...query, kind: one }))]);
  const events = [...folded.events.filter((/** @type {any} */ one) => !NAMED.includes(one.kind)), ...named.flatMap((one) => one.events)];
  return { events: events.sort((a, b) => a.number - b.number), more: [folded, ...named].some((one) => one.more) };
}

/** @param {{ events: any[], more?: boolean }} answer @param {string} empty */
export const eventList = (answer, empty) => [eventTable(answer.events, empty), incomplete(answer, "older events are left out; mpregctl events lists more")];

export const load = () => (fold ? loadFolded("/v1/events", { kind, limit: LIMIT }) : get("/v1/events", { kind, limit: LIMIT }));

/** @param {any} data @param {import("./main.js").Page} page */
export function draw(data, page) {
  return [
    h("h2", {}, "Events"),
    choices(Object.fromEntries(["", ...kinds].map((one) => [one, one || "all"])), kind, (one) => { kind = one; page.refresh(); }),
    choices({ 1: "fold similar", "": "show each" }, fold, (one) => { fold = one; page.refresh(); }),
    eventList(data, "Nothing of this kind has happened since the start."),
  ];
}
