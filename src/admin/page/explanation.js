// explanation.js - an answer of /v1/policy/explain: the verdict on a name, and the rules that were tried.
import { get, Refused } from "./api.js";
import { h, row, table } from "./dom.js";
import { describePrune, loadPrunes } from "./stability.js";

/** @typedef {{ kind: string, name: string, link: string, direction: string }} Question `kind` is "function", "topic" or "service" */

/** @param {any} answer */
export const isOffered = (answer) => answer.explanations.some((/** @type {any} */ one) => one.state !== "absent");

/** The answer, with the function's last prunes as `pruned`. A refusal becomes a note, so that the view stays. @param {Question} question */
export async function loadExplanation({ kind, name, link, direction }) {
  /** @param {string} asked */
  const ask = (asked) => get("/v1/policy/explain", { [kind]: asked, link, direction, assume: 1 });
  try {
    const [answer, prunes] = await Promise.all([ask(name), kind === "function" ? loadPrunes(name) : []]);
    const pruned = prunes.filter((one) => one.link === link.split("~")[0] && one.direction === direction);
    // The policy does not know the name that a rule gave once that rule no longer applies, but the record has the name before it.
    const source = pruned[0]?.[direction === "import" ? "link_function" : "function"] ?? name;
    return { ...(isOffered(answer) || source === name ? answer : await ask(source)), pruned };
  } catch (error) {
    if (!(error instanceof Refused)) {
      throw error;
    }
    return { [kind]: name, direction, explanations: [], pruned: [], notes: [{ text: error.message }] };
  }
}

/** @param {any} step */
const ruleRow = (step) => row(`${step.file}:${step.line}`, [
  h("code", {}, step.rule), `${step.file}:${step.line}`, step.matched ? "matches" : "does not match",
  step.matched ? "–" : [h("code", {}, step.failed_on), step.item !== null && step.item !== undefined && ` ${step.item}`]]);

/** @param {any} one */
function verdictOf(one) {
  const out = one.advertisement;
  return h("p", {}, h("strong", {}, one.action === "accept" ? "Accepted" : "Rejected"), " by rule ", h("code", {}, one.rule),
    out && [" as ", h("code", {}, out.function ?? out.topic ?? out.service)], one.reason && `: ${one.reason}`,
    one.state_reason && one.state !== "absent" && one.action === "accept" && `; withheld: ${one.state_reason.replaceAll("_", " ")}`);
}

/** @param {any} share */
function shareOf(share) {
  if (share.lost_by) return `It gets no calls that ask only for the name, because it loses by ${share.lost_by.replaceAll("_", " ")}.`;
  const who = share.classes > 1 ? `${share.classes} classes of providers together get` : "It gets";
  return `${who} ${Number((100 * share.part).toPrecision(3))} % of the calls${share.weighted ? ", by weight" : ""}.`;
}

/** The prunes come first, since a rule may accept a function that is gone. @param {any} answer of loadExplanation() */
export const explanation = (answer) => [answer.pruned.map(describePrune), answer.explanations.map((/** @type {any} */ one) => h("div", { class: "explanation" },
  verdictOf(one),
  one.in && h("p", {}, one.state === "absent" ? "Nobody offers this function now. It was judged with version " : "Version ",
    `${one.in.version}, tags ${one.in.tags.join(", ") || "none"}, path ${one.in.path.join(" → ") || "none"}`,
    answer.explanations.length > 1 && `, scope ${one.in.scope}, digest ${one.spec_digest?.slice(0, 12) ?? "none"}`),
  one.share && h("p", {}, shareOf(one.share)),
  answer.link_closed && h("p", {}, `Nothing passes, because the link is ${answer.link_closed}.`),
  table("Rules in the order in which they were tried", ["Rule", "Where", "Result", "Failed on"], one.trace.map(ruleRow), "No rule was tried."))),
(answer.notes ?? []).map((/** @type {any} */ note) => h("p", {}, note.text))];
