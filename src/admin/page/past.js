// past.js - answers of /v1/history: kept for a while, and added up over the bridges.
import { get } from "./api.js";
import { askEach } from "./federation.js";

/**
 * @typedef {Record<string, import("./chart.js").Values>} Series
 * @typedef {import("./chart.js").Range & { range: string, known: import("./chart.js").Values, series: Map<string, Series> }} Past
 */

/** The hour of so many links is small enough to be fetched often. */
export const FEW_LINKS = 32;

/** @type {Map<string, { until: number, answer: any }>} */
const kept = new Map();

/** A long answer that changes slowly. @param {string} path @param {Record<string, string>} query */
export async function getKept(path, query) {
  const key = JSON.stringify([path, query]);
  kept.forEach((one, other) => one.until <= Date.now() && kept.delete(other));
  let found = kept.get(key);
  if (found === undefined) {
    const answer = await get(path, query);
    const isSmall = (query.range ?? "hour") === "hour" && (answer.links?.length ?? 0) <= FEW_LINKS;
    kept.set(key, found = { until: Date.now() + (isSmall ? 5000 : 30000), answer });
  }
  return found.answer;
}

/**
 * The past of one bridge.
 * @param {string} range "hour", "day", "month", or empty: the day, or the hour if no more is known
 * @param {string} link empty: all
 * @param {string} prefix of a sibling's routes
 * @returns {Promise<any>}
 */
export async function history(range, link = "", prefix = "") {
  if (range === "") {
    const day = await history("day", link, prefix);
    return day.slots * day.step_seconds > 3600 ? day : history("hour", link, prefix);
  }
  const answer = await getKept(`${prefix}/v1/history`, { range, link });
  return { ...answer, known: answer.cluster.seconds };
}

/**
 * The past of the federation. Counts are added up.
 * Siblings hold copies of one backlog, so there the largest counts.
 * @param {any[]} bridges of /v1/siblings @param {Record<string, string>} query
 * @param {(answer: any) => [string, Series][]} subjectsOf those of one name are added up
 * @returns {Promise<Past>}
 */
export async function sharedPast(bridges, query, subjectsOf) {
  const answers = (await askEach(bridges, "/v1/history", query, getKept)).flatMap((one) => one.answer ?? []);
  const { range, from, step_seconds, slots } = answers.reduce((longest, one) => (one.slots > longest.slots ? one : longest));
  /** @type {Past} */
  const past = { range, from, step_seconds, slots, known: Array(slots).fill(null), series: new Map() };
  /** @param {any} answer */
  const offsetOf = (answer) => Math.round((Date.parse(answer.from) - Date.parse(from)) / 1000 / step_seconds);
  for (const answer of answers) {
    const offset = offsetOf(answer);
    /** @param {import("./chart.js").Values} sums @param {import("./chart.js").Values} values @param {boolean} takesMost */
    const add = (sums, values, takesMost) => sums.map((sum, slot) => {
      const value = values[slot - offset] ?? null;
      return value === null ? sum : takesMost ? Math.max(sum ?? 0, value) : (sum ?? 0) + value;
    });
    past.known = add(past.known, answer.cluster.seconds ?? [], true);
    for (const [name, series] of subjectsOf(answer)) {
      const sums = past.series.get(name) ?? {};
      past.series.set(name, sums);
      const plain = Object.entries(series).filter(([key]) => /^(\w+_ms|publications_\w+|(\w+_)?(ok|failed|refused))$/.test(key));
      for (const [column, values] of plain) {
        sums[column] = add(sums[column] ?? Array(slots).fill(null), values, column === "publications_waiting");
      }
    }
  }
  // The answers are from slightly different moments. A newest slot that one of them lacks would show as a drop.
  const newest = newestOf(past);
  if (newest > 0 && answers.some((answer) => !answer.cluster.seconds?.[newest - offsetOf(answer)])) {
    past.known[newest] = null;
  }
  return past;
}

/** The last slot of which something is known, or -1. @param {Past} past */
export const newestOf = (past) => past.known.map(Boolean).lastIndexOf(true);
