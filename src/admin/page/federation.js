// federation.js - all bridges of the federation, and their answers.
import { get } from "./api.js";

/** A sibling that has just got stuck must not hold up the view for longer. */
const WAIT_MS = 3000;

/**
 * /v1/siblings, where each bridge has its `answer` to this request, or an `error`. This bridge is the first.
 * @param {string} path @param {Record<string, string | number>} query
 * @returns {Promise<{ bridges: any[], differences: any[] }>}
 */
export async function gather(path, query = {}) {
  const all = await get("/v1/siblings");
  all.bridges = await Promise.all(all.bridges.map(async (/** @type {any} */ one, /** @type {number} */ index) =>
    index === 0 ? { ...one, answer: await get(path, query) } : one.error ? one
      : get(`/v1/siblings/${one.address}${path}`, query, AbortSignal.timeout(WAIT_MS))
        .then((answer) => ({ ...one, answer }), (error) => ({ ...one, error: error.status ? error.message : "it does not answer in time" }))));
  return all;
}

/** The items of one list of all answers. Those of siblings have `sibling`. @param {any[]} bridges @param {string} list @returns {any[]} */
export const itemsOf = (bridges, list) => bridges.flatMap((one, index) =>
  (one.answer?.[list] ?? []).map((/** @type {any} */ item) => ({ ...item, from: index, sibling: index > 0 && one.bridge })));
