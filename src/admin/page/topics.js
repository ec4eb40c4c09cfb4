// topics.js - the topics that pass the links, the worst first. A bridge keeps no past for a single topic, so the page collects it while it is open.
import { h, row, table } from "./dom.js";
import { askEach, itemsOf } from "./federation.js";
import { count, duration, rate } from "./format.js";
import { partnerOf, withSpark } from "./ledger.js";
import { addressOfLink, badge, incomplete } from "./parts.js";
import { getKept } from "./past.js";
import { sparkline } from "./trend.js";

const ROWS_MAX = 8;
const SAMPLE_EVERY_MS = 10000;
const SAMPLES_MAX = 90;

/** The counts of the topics that were listed last. @type {Map<string, { at: number, passed: number }[]>} */
let samples = new Map();

/** The state of a topic, by the id of a finding about it. The first that applies is shown. */
const STATES = new Map([["topics-stopped", "stopped"], ["partner-topics-failing", "failing"], ["topic-unread", "unread"], ["topic-quiet", "quiet"]]);

/** Whether a topic's segments match a pattern's, where "*" is one segment and "#" any number. @param {string[]} pattern @param {string[]} topic */
function matches(pattern, topic) {
  let ends = [true, ...topic.map(() => false)];
  for (const part of pattern) {
    const first = ends.indexOf(true);
    ends = ends.map((_, at, before) => (part === "#" ? first >= 0 && at >= first : before[at - 1] === true && (part === "*" || part === topic[at - 1])));
  }
  return ends.at(-1);
}

/** A finding without a topic or direction is about all of its link. @param {any} finding @param {any} one a row */
function concerns(finding, one) {
  const direction = finding.direction ?? (finding.id === "topics-stopped" ? one.direction : "import");
  const isOfTopic = finding.topic ? matches(finding.topic.split("."), one.name.split(".")) : finding.id !== "topic-quiet" || finding.subject === `${finding.link}:${one.topic}`;
  return one.linkNames.includes(finding.link) && direction === one.direction && (finding.origin ?? one.origin) === one.origin && isOfTopic;
}

/** @param {any} one a row @param {any[]} findings @returns {{ state?: string, tone?: string }} */
function troubleOf(one, findings) {
  const [finding] = [...STATES.keys()].flatMap((id) => findings.filter((other) => other.id === id && concerns(other, one)));
  return finding === undefined ? {} : { state: STATES.get(finding.id) ?? "", tone: finding.severity === "failed" ? "bad" : "part" };
}

/** The links of /v1/topics on all bridges, and whether an answer leaves some out. @param {any[]} bridges */
export async function loadTopicLinks(bridges) {
  const answers = await askEach(bridges, "/v1/topics", {}, getKept);
  return { links: itemsOf(answers, "links"), more: answers.some((/** @type {any} */ one) => one.answer?.more) };
}

/** @param {any[]} links of loadTopicLinks() @param {any[]} findings */
export function sampleTopics(links, findings) {
  const sums = new Map();
  const counted = new Set();
  for (const link of links) {
    for (const direction of ["import", "export"]) {
      for (const seen of link[direction].topics) {
        const key = JSON.stringify([link.federation, direction, seen.topic]);
        const sum = sums.get(key) ?? { key, federation: link.federation, direction, link, linkNames: [], topic: seen.topic, origin: seen.origin, passed: 0, dropped: 0, seconds_ago: Infinity };
        const loss = link[direction].losses.find((/** @type {any} */ one) => one.result === seen.result);
        // Each connection of a link (eu, eu~2) repeats the counts of the whole link.
        const source = JSON.stringify([link.from, link.name.split("~")[0], key, seen.path]);
        const { passed, dropped } = counted.has(source) ? { passed: 0, dropped: 0 } : seen;
        counted.add(source);
        sums.set(key, { ...sum, name: (direction === "import" && seen.as) || seen.topic, passed: sum.passed + passed, dropped: sum.dropped + dropped,
          seconds_ago: Math.min(sum.seconds_ago, seen.seconds_ago), loss: sum.loss ?? loss, linkNames: [...sum.linkNames, link.name.split("~")[0]] });
      }
    }
  }
  /** @param {any} one */
  const rank = (one) => (one.loss || one.tone === "bad" ? 2 : Number(one.tone === "part"));
  const topics = [...sums.values()].filter((one) => one.passed > 0 || one.loss).map((one) => ({ ...one, ...troubleOf(one, findings) }))
    .sort((a, b) => rank(b) - rank(a) || b.passed - a.passed);
  const at = Date.now();
  samples = new Map(topics.slice(0, ROWS_MAX).map(({ key, passed }) => {
    const before = samples.get(key) ?? [];
    return [key, at - (before.at(-1)?.at ?? 0) < SAMPLE_EVERY_MS ? before : [...before.slice(1 - SAMPLES_MAX), { at, passed }]];
  }));
  return topics;
}

/** A count falls when a bridge restarts or cannot be asked, which breaks the line. @param {string} key @returns {import("./trend.js").Point[]} */
const ratesOf = (key) => (samples.get(key) ?? []).flatMap(({ at, passed }, index, all) => {
  const before = all[index - 1];
  return before === undefined ? [] : { at, value: passed < before.passed ? null : ((passed - before.passed) * 1000) / (at - before.at) };
});

/** @param {any} one */
function topicRow(one) {
  const rates = ratesOf(one.key);
  const now = rates.at(-1)?.value ?? null;
  return row(one.key, [
    [h("a", { href: addressOfLink(one.link.name, one.link.sibling) }, one.name), " ", h("span", { class: "hint" }, one.direction === "import" && one.origin && one.origin !== one.federation
      ? `from ${one.origin} through ${one.federation}` : partnerOf(one))],
    one.loss ? [badge("losing", "bad"), h("small", {}, one.loss.reason)] : badge(one.state ?? "no losses", one.tone ?? "good"),
    withSpark(now === null ? "–" : rate(now), rates.length > 1 && sparkline(rates, "one", "rate since the page was opened")),
    count(one.passed), count(one.dropped), one.seconds_ago < 10 ? "just now" : `${duration(one.seconds_ago)} ago`]);
}

/** @param {any[]} topics @param {boolean} more whether the bridges have left some out @param {string} coverage */
export const topicTable = (topics, more, coverage) => topics.length > 0 && [
  table(["Topics ", h("span", {}, `${coverage}, the worst first`)], ["Topic", "State", "Rate", "Passed", "Dropped", "Last"], topics.slice(0, ROWS_MAX).map(topicRow), ""),
  incomplete({ more: more || topics.length > ROWS_MAX }, "more topics have passed; mpregctl topics lists them")];
