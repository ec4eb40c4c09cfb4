// parts.js - what several views show alike.
import { h, row, table } from "./dom.js";
import { count, duration, some, time } from "./format.js";

/** @type {Record<string, string>} */
const tones = {
  up: "good", greeting: "part", syncing: "part", silent: "part", suspended: "part", draining: "part", down: "bad", held: "bad",
  blocked: "off", disabled: "off", drained: "off",
};

/** @param {string} state */
export const toneOf = (state) => tones[state] ?? "off";

/** @param {string} state */
export function badge(state, tone = toneOf(state)) {
  return h("span", { class: `badge mark-${tone}` }, state);
}

/** The state to show. "blocked" replaces `disabled`, and "silent" replaces `up`. @param {any} link */
export const stateOf = (link) => (link.blocked_by ? "blocked" : link.session.silent ? "silent" : link.state);

/** The partner's connected bridges, or "" if there is none. @param {any} link */
export const bridgesOf = (link) => (link.bridges ?? [link]).filter((/** @type {any} */ one) => one.far_bridge)
  .map((/** @type {any} */ one) => (stateOf(one) === stateOf(link) ? one.far_bridge : `${one.far_bridge} (${stateOf(one)})`)).join(", ");

/** @param {any} link an item of /v1/links */
export function remarks(link) {
  const left = link.session.suspended_seconds_left;
  return [
    left !== null && `continues if it is back within ${duration(left)}`,
    link.session.silent && "the partner's bridge does not answer",
    link.damping.damped && `damped for ${duration(link.damping.seconds_left)}: it broke too often`,
    link.doubted && "a probe fails",
    link.table.diverged_seconds !== null && `imports have differed from the partner's exports for ${duration(link.table.diverged_seconds)}`,
    link.table.stale > 0 && some(link.table.stale, "stale function"),
    !["up", "disabled", "draining", "drained"].includes(link.state) && link.session.last_reason,
    link.topics?.export.losses.length + link.topics?.import.losses.length > 0 && "publications are lost",
  ].filter((text) => typeof text === "string");
}

/** @param {any} link */
export const needsAttention = (link) => !["up", "disabled", "drained"].includes(link.state) || remarks(link).length > 0;

/** @type {Record<string, string>} */
export const PARTIES = { cluster: "our cluster", bridge: "our bridge", path: "the path", partner_bridge: "the partner's bridge", partner_cluster: "the partner's cluster" };

/**
 * What an answer lacks, by the fields that all routes have for it.
 * @param {{ more?: boolean, gaps?: { from: string, until: string }[] }} answer @param {string} leftOut what `more` means here; empty if the view says so itself
 */
export function incomplete({ more, gaps = [] }, leftOut = "") {
  const last = gaps.at(-1);
  return [
    last && `records are missing from ${time(last.from)} to ${time(last.until)} UTC${gaps.length > 1 ? `, and in ${some(gaps.length - 1, "earlier period")}` : ""}`,
    more && leftOut,
  ].map((text) => text && h("p", { class: "hint incomplete" }, `Incomplete: ${text}.`));
}

/** Whether a rule of ours has caused an event. Other prunes carry the rule that had accepted the function. @param {any} event */
const isOfOurRule = (event) => event.kind === "rejected" || event.renamed_to || (event.reason === "policy_rejected" && (event.party ?? "bridge") === "bridge");

/**
 * The cells "What" and "Why".
 * @param {any} event an item of /v1/events
 */
function describe(event) {
  const reason = event.renamed_to ? `renamed to ${event.renamed_to}`
    : event.reason === "operator" ? "removed by an operator's command, a reload or a stop" : String(event.reason ?? "").replaceAll("_", " ");
  if (event.function) {
    return [[event.function, event.version && ` ${event.version}`], [event.kind === "returned" && `after ${duration(event.age_seconds)}: `, reason,
      event.rule && (event.kind === "call" || isOfOurRule(event)) && [" (rule ", h("code", {}, event.rule), ")"], event.text && `: ${event.text}`,
      event.party && h("small", {}, `caused by ${PARTIES[event.party]}`)]];
  }
  if (event.kind === "call" && event.calls) {
    return [`${some(event.calls, "more call")} refused`, ""];
  }
  if (event.kind === "link" && event.reason === "up") {
    return [event.text ? `up with ${event.text}` : "up", ""];
  }
  const by = event.by ? `, ended by ${event.by === "far" ? "the partner's bridge" : "this bridge"}` : "";
  return [`${reason}${by}`, event.text];
}

/** @param {any[]} events @param {string} empty */
export function eventTable(events, empty) {
  return table("Events, the newest first", ["Time (UTC)", "Kind", "Link", "What", "Why"], [...events].reverse().map((event) =>
    row(String(event.number), [
      time(event.at),
      [event.kind, event.similar > 0 && h("small", {}, `and ${count(event.similar)} similar`)],
      event.link ?? "–",
      ...describe(event),
    ])), empty);
}

/** @param {string} name @param {string | false} sibling */
export const addressOfLink = (name, sibling) => `#/link/${encodeURIComponent(name)}${sibling ? `/${encodeURIComponent(sibling)}` : ""}`;

/** @param {string} link */
export const addressOfRules = (link) => `#/rules/${encodeURIComponent(link)}`;

/** @param {any} one a row of the ledger or of usage, or a finding with `federation` */
export const addressOfFunction = (one) => `#/function/${[one.federation ?? "", one.direction, one.function ?? ""].map(encodeURIComponent).join("/")}`;

/** @param {string} name @param {string | false} sibling */
export const linkTo = (name, sibling = false) => h("a", { href: addressOfLink(name, sibling) }, sibling ? `${name} on ${sibling}` : name);

export const RANGES = { hour: "1 hour", day: "24 hours", month: "30 days" };

/** Buttons of which one is pressed. @param {Record<string, string>} labels @param {string} chosen @param {(value: string) => void} choose */
export const choices = (labels, chosen, choose) => h("p", { class: "choices" }, Object.entries(labels).map(([value, label]) =>
  h("button", { type: "button", "aria-pressed": String(value === chosen), onclick: () => choose(value) }, label)));

/** @param {any} status @returns {string | false} */
export const policyDiffers = ({ state }) => state?.policy_differs.length > 0 &&
  `The policy in use differs from the files, as the bridge last read them, for ${state.policy_differs.join(", ")}.`;

/** An item of /v1/functions, and one more for each further rule that accepts some of its providers. @param {any} one @returns {any[]} */
export const byRule = (one) => [one, ...(one.other_rules ?? []).map((/** @type {any} */ other) => ({ ...one, ...other, offer: undefined }))];

/** Whether an import is on standby only for another one of its own partner, with which it may share the calls. @param {any} one */
export const isBesideChosen = (one) => one.offer === "standby" && one.chosen_link !== one.link && one.chosen_link?.split("~")[0] === one.link.split("~")[0];
