// api.js - requests to the program that this page came from.

const TOKEN = "mpreg-token";
const ROLE = "mpreg-role";

/** A frozen program accepts requests and never answers them. */
const PATIENCE_MS = 20000;

/** A sibling that has just got stuck must not hold up a round until this bridge counts as not answering. */
const SIBLING_PATIENCE_MS = 3000;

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

/** The token lives as long as this tab. It travels in a header and never in a cookie, so no other site can have the browser send it. */
export const token = {
  get: () => sessionStorage.getItem(TOKEN),
  mayChange: () => sessionStorage.getItem(ROLE) === "change",
  forget: () => [TOKEN, ROLE].forEach((key) => sessionStorage.removeItem(key)),
};

/** Relative, so that a reverse proxy can serve the page below a path. @param {string} path @param {RequestInit} options */
const send = (path, options) => fetch(`.${path}`, { ...options, cache: "no-store", redirect: "error" }).catch(giveUp);

/** Keep a token unless the program refuses it. Reading may need none, so it is tried on a route that only the role `change` may read. @param {string} secret */
export async function signIn(secret) {
  const fitsHeader = /^[ -~]+$/.test(secret);
  const status = !fitsHeader ? 401 : (await send("/v1/reload", { headers: { authorization: `Bearer ${secret}` }, signal: AbortSignal.timeout(PATIENCE_MS) })).status;
  if (status !== 200 && status !== 403) {
    throw new Error(status === 401 ? "The token is wrong." : `The token cannot be checked: status ${status}.`);
  }
  sessionStorage.setItem(TOKEN, secret);
  sessionStorage.setItem(ROLE, status === 200 ? "change" : "read");
}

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
  const response = await send(path, { ...options, headers });
  const text = await response.text().catch(giveUp);
  dispatchEvent(new Event("answered"));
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
 */
export function get(path, query = {}) {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== undefined && (value !== "" || name === "after")) {
      search.set(name, String(value));
    }
  }
  // The interface reads "+" as a plus sign.
  const text = search.toString().replaceAll("+", "%20");
  const isOfSibling = path.startsWith("/v1/siblings/");
  const signal = AbortSignal.timeout(isOfSibling ? SIBLING_PATIENCE_MS : PATIENCE_MS);
  return request(text === "" ? path : `${path}?${text}`, { signal }).catch((error) =>
    Promise.reject(isOfSibling && signal.aborted ? new Refused(504, "the sibling does not answer in time", null) : error));
}

/** @param {string} path @param {object} body */
export function post(path, body = {}) {
  return request(path, { method: "POST", body: JSON.stringify(body) });
}
