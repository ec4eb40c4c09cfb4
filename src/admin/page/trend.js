// trend.js - values over time as lines: charts with marks for events, and sparklines.
import { axisTop } from "./chart.js";
import { h, svg } from "./dom.js";

/**
 * @typedef {{ at: number, value: number | null }} Point `at` in ms; null breaks the line
 * @typedef {{ at: number, text: string, tone: string }} Mark
 */

const SIZE = 100;

/** @param {Point[]} points @returns {(at: number) => number} */
function scaleOf(points) {
  const [first, last] = [points[0]?.at ?? 0, points.at(-1)?.at ?? 0];
  return (at) => (last === first ? SIZE : Number((((at - first) / (last - first)) * SIZE).toFixed(2)));
}

/** The line and the area below it. A lone point becomes a dot. @param {Point[]} points @param {number} top */
function shapes(points, top) {
  const x = scaleOf(points);
  /** @type {[number, number][][]} */
  const runs = [[]];
  for (const { at, value } of points) {
    if (value === null) {
      runs.push([]);
    } else {
      runs.at(-1)?.push([x(at), Number((SIZE - (top === 0 ? 0 : (value / top) * SIZE)).toFixed(1))]);
    }
  }
  const drawn = runs.filter((run) => run.length > 0);
  return [
    svg("path", { class: "area", d: drawn.map((run) => `M${run.join("L")}V${SIZE}H${run[0]?.[0]}z`).join("") }),
    svg("path", { class: "line", d: drawn.map((run) => `M${run.join("L")}h0`).join("") }),
  ];
}

/** @param {Point[]} points */
const highestOf = (points) => Math.max(0, ...points.map((point) => point.value ?? 0));

/** @param {Point[]} points @param {string} tone @param {string} label @param {number} top */
export const sparkline = (points, tone, label, top = highestOf(points)) => svg("svg",
  { class: `spark mark-${tone}`, viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: "none", role: "img", "aria-label": label }, shapes(points, top));

/**
 * @param {{ title: string, now: string, note: string, tone: string, points: Point[], format: (value: number) => string, top?: number }} series
 *   `now` is the present value, and `note` says what that is
 * @param {Mark[]} marks
 */
export function trend({ title, now, note, tone, points, format, top = axisTop(highestOf(points)) }, marks = []) {
  const x = scaleOf(points);
  const [first, last] = [points[0]?.at ?? Date.now(), points.at(-1)?.at ?? Date.now()];
  /** @param {number} at */
  const clock = (at) => new Date(at).toISOString().slice(11, last - first < 600000 ? 19 : 16);
  return h("figure", { "data-key": title },
    h("figcaption", {}, h("span", {}, title), h("b", { class: `number mark-${tone === "one" ? "plain" : tone}` }, now), h("small", {}, note)),
    h("div", { class: "plot" },
      h("div", { class: "axis values" }, (top === 0 ? [] : [1, 0.5]).map((part) => h("span", {}, format(top * part))), h("span", {}, "0")),
      svg("svg", { class: `chart mark-${tone}`, viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: "none", role: "img",
        "aria-label": `${title} since ${clock(first)} UTC: now ${now}, at most ${format(highestOf(points))}` },
      svg("path", { class: "grid", d: `M0 0H${SIZE}M0 ${SIZE / 2}H${SIZE}` }), shapes(points, top),
      marks.filter((mark) => mark.at >= first).map((mark) => svg("path", { class: `event mark-${mark.tone}`, d: `M${Math.min(x(mark.at), SIZE)} 0V${SIZE}` },
        svg("title", {}, `${clock(mark.at)} ${mark.text}`)))),
      h("div", { class: "axis times" }, h("span", {}, clock(first)), h("span", {}, `${clock(last)} UTC`))));
}
