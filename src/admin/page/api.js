// api.js - requests to the program that this page came from.

const TOKEN = "mpreg-token";

/** A frozen program accepts requests and never answers them. */
const PATIENCE_MS = 20000;

export class Refused extends Error {
  /** @param {number} status @param {string} message @param {any} answer */
  constructor(status, message, answer) {
    super(message);
    this.status = status;
    this.answer = answer;
  }
}

export class Unreachable extends Error {}

/** @returns {never} */
function giveUp() {
  throw new Unreachable("The program does not answer.");
}

/** The token lives as long as this tab. */
export const token = {
  get: () => sessionStorage.getItem(TOKEN),
  /** @param {string} value empty: forget it */
  set: (value) => (value === "" ? sessionStorage.removeItem(TOKEN) : sessionStorage.setItem(TOKEN, value)),
};

/**
 * @param {string} path
 * @param {RequestInit} options
 * @returns {Promise<any>}
 */
async function request(path, options) {
  /** @type {Record<string, string>} */
  const headers = { accept: "application/json", "content-type": "application/json" };
  const secret = token.get();
  if (secret !== null) {
    headers.authorization = `Bearer ${secret}`;
  }
  // Relative, so that a reverse proxy can serve the page below a path.
  const response = await fetch(`.${path}`, { ...options, headers, cache: "no-store", redirect: "error" }).catch(giveUp);
  const text = await response.text().catch(giveUp);
  let answer = null;
  try {
    answer = JSON.parse(text);
  } catch {
    throw new Refused(response.status, text.slice(0, 200) || response.statusText, null);
  }
  if (!response.ok || typeof answer.error === "string") {
    throw new Refused(response.status, answer.error ?? response.statusText, answer);
  }
  return answer;
}

/**
 * @param {string} path
 * @param {Record<string, string | number | null | undefined>} query what is null or empty is left out, but `after`
 * @param {AbortSignal} signal
 */
export function get(path, query = {}, signal = AbortSignal.timeout(PATIENCE_MS)) {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== undefined && (value !== "" || name === "after")) {
      search.set(name, String(value));
    }
  }
  // The interface reads "+" as a plus sign.
  const text = search.toString().replaceAll("+", "%20");
  return request(text === "" ? path : `${path}?${text}`, { signal });
}

/** @param {string} path @param {object} body */
export function post(path, body = {}) {
  return request(path, { method: "POST", body: JSON.stringify(body) });
}
