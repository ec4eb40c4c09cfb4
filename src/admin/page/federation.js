// federation.js - all bridges of the federation, and their answers.
import { get } from "./api.js";

/**
 * The bridges, each with its `answer` to this request, or an `error`.
 * @param {any[]} bridges of /v1/siblings, where this bridge is the first
 * @param {string} path @param {any} query @param {(path: string, query: any) => Promise<any>} ask
 * @returns {Promise<any[]>}
 */
export const askEach = (bridges, path, query, ask = get) => Promise.all(bridges.map(async ({ answer: _, ...one }, index) =>
  index === 0 ? { ...one, answer: await ask(path, query) } : one.error ? one
    : ask(`/v1/siblings/${one.address}${path}`, query).then((answer) => ({ ...one, answer }), (error) => ({ ...one, error: error.message }))));

/** /v1/siblings with the answers of askEach(). @param {string} path @param {Record<string, string | number>} query */
export async function gather(path, query = {}) {
  const all = await get("/v1/siblings");
  return { ...all, bridges: await askEach(all.bridges, path, query) };
}

/** The items of one list of all answers. Those of siblings have `sibling`. @param {any[]} bridges @param {string} list @returns {any[]} */
export const itemsOf = (bridges, list) => bridges.flatMap((one, index) =>
  (one.answer?.[list] ?? []).map((/** @type {any} */ item) => ({ ...item, from: index, sibling: index > 0 && one.bridge })));

/** The bridges that a figure covers, for its heading. Each sibling keeps its own counts. @param {any[]} bridges */
export function coverageOf(bridges) {
  const absent = bridges.filter((one) => one.error).map((one) => one.bridge);
  return absent.length === 0 ? "on all bridges" : `without ${absent.join(", ")}, which cannot be asked`;
}
