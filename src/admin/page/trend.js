// trend.js - values over time as lines: charts with marks for events, and sparklines.
import { axisTop } from "./chart.js";
import { h, morph, svg } from "./dom.js";

/**
 * @typedef {{ at: number, value: number | null }} Point `at` in ms; null breaks the line
 * @typedef {{ at: number, text: string, tone: string }} Mark
 * @typedef {{ title: string, now: number | null, note: string, tone: string, points: Point[], format: (value: number) => string,
 *   errors?: Point[], top?: number }} Series `now` is the present value, and `note` says what that is
 */

const SIZE = 100;

/** The chart and the time that the pointer or the arrow keys have chosen. @type {{ title: string, at: number } | null} */
let cursor = null;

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

/** @param {Point[]} points @param {number} at */
const nearest = (points, at) => points.reduce((best, point, index) => (Math.abs(point.at - at) < Math.abs((points[best]?.at ?? 0) - at) ? index : best), 0);

/** The handlers that move the cursor. @param {Series} series @param {Mark[]} marks @returns {import("./dom.js").Attributes} */
function cursorHandlers(series, marks) {
  const { title, points } = series;
  const [first, last] = [points[0]?.at ?? 0, points.at(-1)?.at ?? 0];
  /** @param {any} event @param {number | undefined} at */
  const move = (event, at) => {
    cursor = at === undefined ? null : { title, at };
    morph(event.currentTarget.closest("figure"), trend(series, marks));
  };
  return {
    onpointermove: (event) => {
      const { left, width } = event.currentTarget.getBoundingClientRect();
      move(event, first + ((event.clientX - left) / width) * (last - first));
    },
    onkeydown: (event) => {
      const step = Number(event.key === "ArrowRight") - Number(event.key === "ArrowLeft");
      if (step !== 0) {
        move(event, (cursor?.title === title ? points[Math.max(nearest(points, cursor.at) + step, 0)] : points.at(-1))?.at);
      }
    },
    onpointerleave: (event) => move(event, undefined),
    onblur: (event) => move(event, undefined),
  };
}

/** @param {Series} series @param {Mark[]} marks */
export function trend(series, marks) {
  const { title, now, note, tone, points, format, errors = [], top = axisTop(highestOf(points)) } = series;
  const x = scaleOf(points);
  const [first, last] = [points[0]?.at ?? Date.now(), points.at(-1)?.at ?? Date.now()];
  /** @param {number} at */
  const clock = (at) => new Date(at).toISOString().slice(last - first > 9e7 ? 5 : 11, last - first < 600000 ? 19 : 16).replace("T", " ");
  /** @param {number | null} value */
  const text = (value) => (value === null ? "–" : format(value));
  const shown = marks.filter((mark) => mark.at >= first);
  const chosen = cursor?.title === title ? points[nearest(points, cursor.at)] : undefined;
  const events = shown.filter((mark) => points[nearest(points, mark.at)] === chosen).map((mark) => `; ${mark.text}`);
  return h("figure", { class: "trend", "data-key": title },
    h("figcaption", {}, h("span", {}, title), h("b", { class: `number mark-${tone === "bad" || tone === "part" ? tone : "plain"}` }, text(chosen ? chosen.value : now)),
      h("small", {}, chosen ? [`at ${clock(chosen.at)}`, events] : note)),
    h("div", { class: "plot" },
      h("div", { class: "axis values" }, (top === 0 ? [] : [1, 0.5]).map((part) => h("span", {}, format(top * part))), h("span", {}, "0")),
      svg("svg", { class: `chart mark-${tone}`, viewBox: `0 0 ${SIZE} ${SIZE}`, preserveAspectRatio: "none", role: "img", tabindex: 0,
        "aria-label": `${title} since ${clock(first)} UTC: now ${text(now)}, at most ${format(highestOf(points))}`, ...cursorHandlers(series, marks) },
      svg("path", { class: "grid", d: `M0 0H${SIZE}M0 ${SIZE / 2}H${SIZE}` }),
      shown.map((mark) => svg("path", { class: `event mark-${mark.tone}`, d: `M${Math.min(x(mark.at), SIZE)} 0V${SIZE}` }, svg("title", {}, mark.text))),
      shapes(points, top), svg("g", { class: "mark-bad errors" }, shapes(errors, top)),
      chosen && svg("path", { class: "cursor", d: `M${x(chosen.at)} 0V${SIZE}` })),
      h("div", { class: "axis times" }, h("span", {}, clock(first)), h("span", {}, `${clock(last)} UTC`))));
}
