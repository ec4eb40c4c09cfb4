// stability.js - a link's availability since its first connection, its flaps and damping, and its pruned functions.
import { spanOf, strip } from "./chart.js";
import { h } from "./dom.js";
import { count, duration, percent } from "./format.js";
import { badge } from "./parts.js";
import { PRUNED } from "./past.js";

/** @typedef {import("./past.js").Past} Past @typedef {import("./past.js").Series} Series */

const DAY_SECONDS = 86400;

/** @param {import("./chart.js").Values} values */
const total = (values = []) => values.map(Number).reduce((sum, one) => sum + one, 0);

/**
 * The bridges measure the last hour and day, and the best of them counts. The month comes from the history, after the first slot with a connection.
 * @param {any[]} own one link, as each bridge has it @param {Past} past @param {import("./chart.js").Values} up
 */
function availability(own, past, up) {
  const first = up.findIndex(Boolean);
  const seconds = up.map((share, slot) => (share === null || slot <= first ? 0 : past.known[slot] ?? 0));
  return past.range === "month" && total(seconds) > DAY_SECONDS ? total(seconds.map((one, slot) => one * (up[slot] ?? 0))) / total(seconds)
    : Math.max(...own.map((link) => link.health.availability[past.range === "hour" ? "1h" : "24h"]));
}

/** The bar and its percentage. The bar of a link that never broke begins with its first connection. @param {any[]} own @param {Past} past @param {Series} series */
export function availabilityBar(own, past, series) {
  const { up = [] } = series;
  const share = availability(own, past, up);
  const first = share === 1 ? up.findIndex(Boolean) : -1;
  const shown = up.map((value, slot) => (slot < first ? null : slot === first ? 1 : value));
  return [strip(past, { ...series, up: shown }, `${own[0].name} was up for ${percent(share)} of the ${spanOf(past)}`), h("small", {}, percent(share))];
}

/** @param {any[]} own @param {Series} series */
export function flapsOf(own, series) {
  const left = own.filter((link) => link.damping.damped).map((link) => link.damping.seconds_left);
  return [count(total(series.flaps)), left.length > 0 && [" ", badge("damped", "part"), h("small", {}, `for ${duration(Math.max(...left))}`)]];
}

/** One line for each reason, the most frequent first. @param {Series} series */
export function prunesOf(series) {
  const reasons = Object.entries(series).map(([column, values]) => ({ column, sum: total(values) }))
    .filter(({ column, sum }) => column.startsWith(PRUNED) && sum > 0).sort((a, b) => b.sum - a.sum);
  return reasons.length === 0 ? "0" : reasons.map(({ column, sum }) => h("div", {}, `${count(sum)} ${column.slice(PRUNED.length).replaceAll("_", " ")}`));
}
