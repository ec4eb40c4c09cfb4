// links.js - the table of links, with the sums of all bridges.
import { h, row, table } from "./dom.js";
import { bitRate, count, duration } from "./format.js";
import { badge, bridgesOf, linkTo, needsAttention, stateOf } from "./parts.js";
import { availabilityBar, barNotes, flapsOf, prunesOf } from "./stability.js";
import { slotsOf, sumOf } from "./traffic.js";

const ROWS_MAX = 10;

let showsAll = false;

/** @param {any[]} own one link, as each bridge has it @param {import("./past.js").Past} past @param {import("./stability.js").Report} report */
function linkRow(own, past, report) {
  const link = own.find((one) => stateOf(one) === "up") ?? own[0];
  const series = past.series.get(link.name) ?? {};
  const recorded = report.links.find((one) => one.link === link.name);
  const { calls, ok } = sumOf(slotsOf(past, [series]));
  const { exported, denied, imported, rejected } = link.functions;
  const withheld = link.link_closed ? exported : 0;
  const bridges = bridgesOf(link);
  const alike = own.filter((one) => stateOf(one) === stateOf(link)).length;
  /** @param {string} key */
  const throughput = (key) => bitRate(own.reduce((sum, one) => sum + one.traffic[key], 0));
  return row(link.name, [
    [linkTo(link.name, own[0].sibling), link.federation !== link.name && ` (${link.federation})`, h("small", {}, bridges)],
    [badge(stateOf(link)), alike < own.length && h("small", {}, `on ${alike} of ${own.length} bridges`)],
    availabilityBar(report, recorded, link.name), flapsOf(own, recorded), prunesOf(recorded),
    duration(bridges ? link.health.rtt_smoothed_seconds : null),
    [`${throughput("send_bytes_per_second")} out`, h("small", {}, `${throughput("receive_bytes_per_second")} in`)],
    [count(calls), ok < calls && h("small", {}, `${count(calls - ok)} failed`)],
    [count(exported - withheld), withheld > 0 && h("small", {}, `${count(withheld)} withheld`), denied > 0 && h("small", {}, `${count(denied)} denied`)],
    [count(imported), rejected > 0 && h("small", {}, `${count(rejected)} rejected`)],
  ]);
}

/**
 * Links that need attention come first.
 * @param {any[]} links of all bridges @param {import("./past.js").Past} past @param {import("./stability.js").Report} report
 * @param {string} coverage @param {import("./main.js").Page} page
 */
export function linkTable(links, past, report, coverage, page) {
  /** @type {Map<string, any[]>} */
  const byName = new Map();
  for (const link of links) {
    byName.set(link.name, [...byName.get(link.name) ?? [], link]);
  }
  const sorted = [...byName.values()].sort((a, b) => Number(b.some(needsAttention)) - Number(a.some(needsAttention)));
  return [
    table(["Links ", h("span", {}, `${coverage}, last ${duration((Date.parse(report.until) - Date.parse(report.since)) / 1000)}`), h("a", { href: "#/runbook/stability/docs/tasks/stability.md" }, "About stability and pruning")],
      ["Link", "State", "Availability", "Flaps", "Pruned", "Round trip", "Throughput", "Calls", "Exported", "Imported"],
      sorted.slice(0, showsAll ? undefined : ROWS_MAX).map((own) => linkRow(own, past, report)), ""),
    barNotes(report),
    sorted.length > ROWS_MAX && h("button", { type: "button", onclick: () => { showsAll = !showsAll; page.refresh(); } },
      showsAll ? "Show fewer links" : `Show all ${sorted.length} links`),
  ];
}
