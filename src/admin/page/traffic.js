// traffic.js - calls, publications and backlogs over time, with marks for reloads and link events.
import { h } from "./dom.js";
import { askEach, itemsOf } from "./federation.js";
import { count, duration, percent, rate } from "./format.js";
import { getKept, newestOf } from "./past.js";
import { trend } from "./trend.js";

/** @typedef {{ at: number, seconds: number, ok: number, calls: number, ms: number }} Slot */

/** A chart has at most so many points. More would show mostly noise. */
const POINTS_MAX = 72;
const MARKS_MAX = "40";

/** The large number of a chart is of this time, or of the last slot. */
const NOW_SECONDS = 30;

/** @param {Slot[]} slots @returns {Slot} */
export const sumOf = (slots) => slots.reduce((sum, one) =>
  ({ at: one.at, seconds: sum.seconds + one.seconds, ok: sum.ok + one.ok, calls: sum.calls + one.calls, ms: sum.ms + one.ms }),
{ at: 0, seconds: 0, ok: 0, calls: 0, ms: 0 });

/** @param {import("./past.js").Past} past @param {import("./past.js").Series[]} subjects links or functions, which are added up @returns {Slot[]} */
export function slotsOf(past, subjects) {
  const columns = subjects.flatMap((series) => Object.entries(series));
  /** A call in transit is counted on two links, so one of them is subtracted. @param {RegExp} names */
  const sums = (names) => columns.filter(([name]) => names.test(name))
    .reduce((totals, [name, values]) => totals.map((total, slot) => total + (name.startsWith("transit_") ? -1 : 1) * (values[slot] ?? 0)), past.known.map(() => 0))
    .map((total) => Math.max(total, 0));
  const [ok, calls, ms] = [sums(/ok$/), sums(/(ok|failed|refused)$/), sums(/_ms$/)];
  return past.known.slice(0, newestOf(past) + 1).map((seconds, slot) => ({
    at: Date.parse(past.from) + (slot * past.step_seconds + (seconds ?? 0)) * 1000,
    seconds: seconds ?? 0, ok: ok[slot] ?? 0, calls: calls[slot] ?? 0, ms: ms[slot] ?? 0,
  }));
}

/** @type {Record<"rate" | "errors" | "success" | "latency", (slot: Slot) => number | null>} */
const measures = {
  rate: (slot) => (slot.seconds === 0 ? null : slot.calls / Math.max(slot.seconds, 1)),
  errors: (slot) => (slot.seconds === 0 ? null : (slot.calls - slot.ok) / Math.max(slot.seconds, 1)),
  success: (slot) => (slot.calls === 0 ? null : slot.ok / slot.calls),
  latency: (slot) => (slot.calls === 0 ? null : slot.ms / 1000 / slot.calls),
};

/** @param {Slot[]} slots @param {keyof typeof measures} measure @param {number} most @returns {import("./trend.js").Point[]} */
export function pointsOf(slots, measure, most = POINTS_MAX) {
  const size = Math.ceil(slots.length / most);
  return Array.from({ length: size && Math.ceil(slots.length / size) }, (_, index) => sumOf(slots.slice(index * size, (index + 1) * size)))
    .map((slot) => ({ at: slot.at, value: measures[measure](slot) }));
}

/** A line that is drawn only where it leaves zero. @param {import("./trend.js").Point[]} points */
const withoutZeros = (points) => points.map((point, index) =>
  (point.value || points[index - 1]?.value || points[index + 1]?.value ? point : { ...point, value: null }));

/** The reloads of all bridges, and the changes of their links' states. @param {any[]} bridges @returns {Promise<import("./trend.js").Mark[]>} */
export async function loadMarks(bridges) {
  const lists = await Promise.all(["reload", "link"].map((kind) => askEach(bridges, "/v1/events", { kind, limit: MARKS_MAX }, getKept)));
  return lists.flatMap((list) => itemsOf(list, "events")).filter((event) => event.kind === "reload" || event.reason !== "accepted").map((event) => ({
    at: Date.parse(event.at), tone: event.kind === "reload" ? "series-2" : event.reason === "up" ? "off" : "bad",
    text: `${bridges[event.from].bridge}: ${event.kind === "reload" ? "reload" : `link ${event.link}`} ${event.reason}`,
  }));
}

/** @param {Slot[]} slots */
const latestOf = (slots) => sumOf(slots.filter((slot) => Math.round(((slots.at(-1)?.at ?? 0) - slot.at) / 1000) < NOW_SECONDS));

/** @param {Slot} now @param {string} idle */
const noteOf = (now, idle) => (now.seconds === 0 ? "no data yet" : now.calls === 0 ? idle : `last ${duration(Math.max(now.seconds, 1))}`);

/**
 * The charts of the directions in which a link has rules for topics.
 * @param {import("./past.js").Past} past @param {import("./past.js").Series} traffic of /v1/history @param {any[]} links @param {import("./trend.js").Mark[]} marks
 */
export function publicationCharts(past, traffic, links, marks) {
  /** The column takes the place of a slot's calls. @param {string} column */
  const slotsIn = (column) => slotsOf(past, [{ ok: traffic[column] ?? [] }]);
  /** @param {string} title @param {Slot[]} slots */
  const rateChart = (title, slots) =>
    trend({ title, note: noteOf(latestOf(slots), "none"), format: rate, tone: "one", now: measures.rate(latestOf(slots)), points: pointsOf(slots, "rate") }, marks);
  const points = slotsIn("publications_waiting").map((slot) => ({ at: slot.at, value: slot.seconds === 0 ? null : slot.calls }));
  return [
    ...links.some((link) => link.topics?.import.accepts) ? [rateChart("Publications received", slotsIn("publications_imported"))] : [],
    ...links.some((link) => link.topics?.export.accepts) ? [rateChart("Publications sent", slotsIn("publications_exported")),
      trend({ title: "Backlog", note: "waiting for partners", format: count, tone: "one", now: points.at(-1)?.value ?? null, points }, marks)] : []];
}

/**
 * @param {Slot[]} slots @param {string[]} states of the ledger's rows, which give the colours @param {import("./trend.js").Mark[]} marks
 * @param {HTMLElement[]} ofTopics further charts; without any call, they stand alone
 */
export function trafficCharts(slots, states, marks, ofTopics = []) {
  const now = latestOf(slots);
  const note = noteOf(now, "no calls");
  /** @param {string} title @param {keyof typeof measures} measure @param {(value: number) => string} format @param {string} tone */
  const series = (title, measure, format, tone) => ({ title, note, format, tone, now: measures[measure](now), points: pointsOf(slots, measure) });
  const hasErrors = slots.some((slot) => slot.ok < slot.calls);
  const shown = new Set(marks.filter((mark) => mark.at >= (slots[0]?.at ?? Infinity)).map((mark) => mark.tone));
  return [
    (ofTopics.length === 0 || states.length > 0 || slots.some((slot) => slot.calls > 0)) && h("div", { class: "charts" },
      trend({ ...series("Calls", "rate", rate, "one"), errors: withoutZeros(pointsOf(slots, "errors")) }, marks),
      trend({ ...series("Success rate", "success", percent, states.some((state) => ["failing", "gone", "cut off"].includes(state)) ? "bad" : "good"), top: 1 }, marks),
      trend(series("Mean latency", "latency", duration, states.includes("slow") ? "part" : "one"), marks)),
    ofTopics.length > 0 && h("div", { class: "charts" }, ofTopics),
    h("ul", { class: "legend marks" }, hasErrors && h("li", { class: "mark-bad errors" }, "failed calls"),
      Object.entries({ "series-2": "reload", bad: "link down", off: "link up" }).map(([tone, name]) => shown.has(tone) && h("li", { class: `mark-${tone}` }, name))),
  ];
}
