// traffic.js - the calls of the whole federation over time: rate, success rate and latency, with marks for reloads and link events.
import { h } from "./dom.js";
import { duration, percent, rate } from "./format.js";
import { trend } from "./trend.js";

/** @typedef {{ rate: number, ok: number, calls: number, ms: number }} Slot */

const SIDES = ["to_link", "from_link"];

/** Add up the links of all bridges, in the slots of the first. @param {any[]} pasts answers of history() @returns {{ at: number, slot: Slot | null }[]} */
function addUp(pasts) {
  const [own] = pasts;
  const [start, step] = [Date.parse(own.from), own.step_seconds * 1000];
  /** @type {(Slot | null)[]} */
  const slots = Array.from({ length: own.slots }, () => null);
  for (const past of pasts) {
    const offset = Math.round((Date.parse(past.from) - start) / step);
    for (let at = Math.max(0, -offset); at < past.slots && at + offset < slots.length; at++) {
      if (!past.known[at]) {
        continue;
      }
      const slot = slots[at + offset] ??= { rate: 0, ok: 0, calls: 0, ms: 0 };
      for (const { series } of past.links) {
        /** @param {string} result */
        const sum = (result) => SIDES.reduce((total, side) => total + (series[`${side}_${result}`]?.[at] ?? 0), 0);
        const calls = sum("ok") + sum("failed") + sum("refused");
        slot.rate += calls / Math.max(past.known[at], 1);
        slot.ok += sum("ok");
        slot.calls += calls;
        slot.ms += series.call_ms?.[at] ?? 0;
      }
    }
  }
  return slots.map((slot, index) => ({ at: start + index * step, slot }));
}

/** @param {any} event an item of /v1/events @returns {import("./trend.js").Mark} */
const markOf = (event) => ({ at: Date.parse(event.at), tone: event.kind === "reload" ? "series-2" : event.reason === "up" ? "off" : "bad",
  text: event.kind === "reload" ? `reload: ${event.reason}` : `link ${event.link} is ${event.reason}` });

/** @param {any[]} pasts @param {any} ledger @param {any[]} events of the kinds reload and link */
export function trafficCharts(pasts, ledger, events) {
  const slots = addUp(pasts);
  const marks = events.map(markOf);
  /** @param {(slot: Slot) => number | null} value */
  const points = (value) => slots.map(({ at, slot }) => ({ at, value: slot && value(slot) }));
  const last = slots.map(({ slot }) => slot).reverse().find((slot) => slot !== null && slot.calls > 0);
  /** @param {string} state */
  const has = (state) => ledger.functions.some((/** @type {any} */ one) => one.state === state);
  const recent = slots.slice(-2).flatMap(({ slot }) => slot ?? []);
  const calls = recent.reduce((sum, slot) => sum + slot.calls, 0);
  const note = `all bridges, per ${duration(pasts[0].step_seconds)}`;
  return [
    h("div", { class: "charts" },
      trend({ title: "Calls", now: rate(recent[0]?.rate ?? 0), note, tone: "one", points: points((slot) => slot.rate), format: rate }, marks),
      trend({ title: "Success rate", now: percent(calls === 0 ? null : recent.reduce((sum, slot) => sum + slot.ok, 0) / calls), note,
        tone: has("failing") ? "bad" : "good", points: points((slot) => (slot.calls === 0 ? null : slot.ok / slot.calls)), format: percent, top: 1 }, marks),
      trend({ title: "Mean latency", now: duration(last && calls > 0 ? last.ms / 1000 / last.calls : null), note, tone: has("slow") ? "part" : "one",
        points: points((slot) => (slot.calls === 0 ? null : slot.ms / 1000 / slot.calls)), format: duration }, marks)),
    marks.some((mark) => mark.at >= (slots[0]?.at ?? 0)) && h("ul", { class: "legend" }, h("li", { class: "mark-series-2" }, "reload"),
      h("li", { class: "mark-bad" }, "link lost"), h("li", { class: "mark-off" }, "link up")),
  ];
}
