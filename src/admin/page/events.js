// events.js - events as they come.
import { get } from "./api.js";
import { h } from "./dom.js";
import { choices, eventTable } from "./parts.js";

const kinds = ["rejected", "pruned", "returned", "link", "call", "reload", "clock"];
let kind = "";
let fold = "1";

export async function load() {
  return get("/v1/events", { kind, fold, limit: 200 });
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ events }, page) {
  return [
    h("h2", {}, "Events"),
    choices(Object.fromEntries(["", ...kinds].map((one) => [one, one || "all"])), kind, (one) => { kind = one; page.refresh(); }),
    choices({ 1: "fold similar", "": "show each" }, fold, (one) => { fold = one; page.refresh(); }),
    eventTable(events, "Nothing of this kind has happened since the start."),
  ];
}
