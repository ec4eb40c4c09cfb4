// chart.js - numbers of /v1/history as drawings. Each says in words what it shows.
import { h, svg } from "./dom.js";
import { duration } from "./format.js";

/**
 * @typedef {{ from: string, step_seconds: number, slots: number, known?: Values }} Range
 * @typedef {(number | null)[]} Values
 * @typedef {{ name: string, values: Values, tone: string }} Series
 */

const HEIGHT = 100;

/** @param {Range} range @param {number} slot */
export function clockOf(range, slot) {
  const at = new Date(Date.parse(range.from) + slot * range.step_seconds * 1000);
  const seconds = range.slots * range.step_seconds;
  return at.toISOString().slice(seconds > 90000 ? 5 : 11, seconds < 600 ? 19 : 16).replace("T", " ");
}

/** @param {Range} range */
export const spanOf = (range) => `last ${duration(range.slots * range.step_seconds)}`;

/**
 * Counts of slots as rates. The first and the last slot are incomplete: `known` has the seconds that each one covers.
 * @param {Range} range @param {Values | undefined} values @param {number} factor
 * @returns {Values}
 */
export const perSecond = (range, values, factor = 1) =>
  (values ?? []).map((value, slot) => value === null ? null : (value * factor) / Math.max(range.known?.[slot] ?? range.step_seconds, 1));

/** The top of the value axis: a round number whose half is round too. @param {number} highest */
export function axisTop(highest) {
  const power = 10 ** Math.floor(Math.log10(highest));
  return highest === 0 ? 0 : power * ([2, 4, 6, 8].find((one) => one * power >= highest) ?? 10);
}

/** @param {number | null} up */
function toneOfSlot(up) {
  return up === null ? "unknown" : up < 0.5 ? "bad" : up < 1 ? "part" : "good";
}

/**
 * When a link or function was up, as a strip of coloured time.
 * @param {Range} range @param {Values} up @param {string} label
 */
export function strip(range, up, label) {
  const marks = [];
  let start = 0;
  for (let slot = 1; slot <= up.length; slot++) {
    const tone = toneOfSlot(up[start] ?? null);
    if (slot < up.length && toneOfSlot(up[slot] ?? null) === tone) {
      continue;
    }
    if (tone !== "unknown") {
      marks.push(svg("rect", { x: start, y: 0, width: slot - start, height: 10, class: `fill-${tone}` },
        svg("title", {}, `${clockOf(range, start)} to ${clockOf(range, slot)} UTC: ${wordOf[tone]}`)));
    }
    start = slot;
  }
  return svg("svg", { class: "strip", viewBox: `0 0 ${range.slots} 10`, preserveAspectRatio: "none", role: "img",
    "aria-label": label }, marks);
}

/** @type {Record<string, string>} */
const wordOf = { good: "up", part: "down for a part", bad: "down for most of it" };

export const stripLegend = () => h("ul", { class: "legend bars" },
  Object.entries({ ...wordOf, unknown: "not recorded" }).map(([tone, word]) => h("li", { class: `bar-${tone}` }, word)), h("li", { class: "zone" }, "times in UTC"));

/** @param {Series[]} stack @param {number} slot */
function sumAt(stack, slot) {
  return stack.reduce((sum, one) => sum + (one.values[slot] ?? 0), 0);
}

/**
 * Bars on top of each other; of one series, simply bars.
 * @param {string} title
 * @param {Range} range
 * @param {Series[]} stack the lowest first
 * @param {(value: number) => string} format
 */
export function chart(title, range, stack, format) {
  const slots = Array.from({ length: range.slots }, (_, slot) => slot);
  const sums = slots.map((slot) => sumAt(stack, slot));
  const highest = Math.max(...sums, 0);
  const peak = sums.indexOf(highest);
  const latest = [...slots].reverse().find((slot) => stack.some((one) => one.values[slot] !== null && one.values[slot] !== undefined));
  const told = latest === undefined && stack.length > 0 ? "nothing known yet"
    : highest === 0 ? `none in the ${spanOf(range)}`
      : `now ${format(sums[latest ?? 0] ?? 0)}, peak ${format(highest)} at ${clockOf(range, peak)}`;
  let below = slots.map(() => 0);
  const areas = stack.map((one) => {
    const before = below;
    below = slots.map((slot) => (before[slot] ?? 0) + (one.values[slot] ?? 0));
    const scale = highest === 0 ? 0 : HEIGHT / axisTop(highest);
    const path = slots.filter((slot) => (one.values[slot] ?? 0) > 0).map((slot) => {
      const top = HEIGHT - (below[slot] ?? 0) * scale;
      return `M${slot} ${top.toFixed(1)}h1V${(HEIGHT - (before[slot] ?? 0) * scale).toFixed(1)}h-1z`;
    });
    return svg("path", { d: path.join(""), class: `fill-${one.tone}` });
  });
  const legend = stack.some((one) => one.name !== "") && h("ul", { class: "legend" },
    stack.map((one) => h("li", { class: `mark-${one.tone}` }, one.name)));
  return h("figure", { "data-key": title },
    h("figcaption", {}, h("strong", {}, title), " ", h("span", {}, told)),
    h("div", { class: "plot" },
      h("div", { class: "axis values" }, (highest === 0 ? [] : [1, 0.5]).map((part) => h("span", {}, format(axisTop(highest) * part))),
        h("span", {}, "0")),
      svg("svg", { class: "chart", viewBox: `0 0 ${range.slots} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
        "aria-label": `${title}, ${spanOf(range)}: ${told}` },
      svg("path", { class: "grid", d: `M0 0H${range.slots}M0 ${HEIGHT / 2}H${range.slots}` }), areas),
      h("div", { class: "axis times" }, h("span", {}, clockOf(range, 0)), h("span", {}, clockOf(range, range.slots / 2)),
        h("span", {}, `${clockOf(range, range.slots)} UTC`))),
    legend);
}
