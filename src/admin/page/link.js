// link.js - one link: its past, both sides' policies, and what an operator can do with it.
import { get, post, token } from "./api.js";
import { chart, perSecond } from "./chart.js";
import { h, row, table } from "./dom.js";
import { eventList, loadFolded } from "./events.js";
import { banner, openFindings } from "./findings.js";
import { bitRate, count, duration, percent, rate } from "./format.js";
import { addressOfRules, badge, bridgesOf, choices, RANGES, remarks, stateOf } from "./parts.js";
import { history } from "./past.js";
import { linkStability, loadDetails } from "./stability.js";

/** Empty: what fits the time that is known. */
let range = "";

/** Service records of each direction. */
const RECORDS_SHOWN = 50;

/** The path under which a sibling's routes are served; empty for this bridge. @param {string} sibling */
async function prefixOf(sibling) {
  if (sibling === "") {
    return "";
  }
  const { bridges } = await get("/v1/siblings");
  return `/v1/siblings/${bridges.find((/** @type {any} */ one) => one.bridge === sibling)?.address ?? "unknown"}`;
}

/** @param {string[]} names @param {any} status */
export async function load([name = "", sibling = ""], status) {
  const prefix = await prefixOf(sibling);
  const [links, past, agreement, events, findings, records] = await Promise.all([
    get(`${prefix}/v1/links`, { view: "partners" }), history(range, name, prefix), get(`${prefix}/v1/links/${encodeURIComponent(name)}/agreement`),
    loadFolded(`${prefix}/v1/events`, { link: name, limit: 20 }), openFindings(),
    sibling ? { services: [] } : get("/v1/services", { link: name, limit: RECORDS_SHOWN }),
  ]);
  const link = links.links.find((/** @type {any} */ one) => one.name === name.split("~")[0]);
  // A link that only a sibling has reaches our record a little later, or never from before 0.8.0.
  const report = await loadDetails({ link: name }, past.range).catch((error) => (error.status === 404 ? { links: [] } : Promise.reject(error)));
  return { link, past, report, agreement, events, records: records.services, status, sibling, findings: findings.filter((one) => one.link === link?.name) };
}

/** @param {string} verb @param {any} link @param {import("./main.js").Page} page */
function action(verb, link, page) {
  const [label, question] = /** @type {Record<string, [string, string]>} */ ({
    enable: ["Enable", ""],
    drain: ["Drain", "No new call starts, and the link is disabled when the open ones have ended."],
    disable: ["Disable", "The link ends now, and so do its open calls."],
    refresh: ["Request the functions again", ""],
  })[verb] ?? [verb, ""];
  return h("button", { type: "button", onclick: () => page.act(async () => {
    if (question === "" || confirm(`${label} link ${link.name} on this bridge? ${question} Siblings keep their links.`)) {
      await post(`/v1/links/${encodeURIComponent(link.name)}/${verb}`);
    }
  }) }, label);
}

/** @param {any} link @param {import("./main.js").Page} page */
function actions(link, page) {
  if (link.blocked_by) {
    return h("p", { class: "hint" }, link.blocked_by === "files" ? "The link has enabled: false in its file."
      : ["The partner is blocked on all bridges; the audit shows by whom. To end that: ", h("code", {}, `mpregctl link enable ${link.name} --all`)]);
  }
  const is_off = ["disabled", "drained", "held"].includes(link.state);
  return !token.mayChange() ? h("p", { class: "hint" }, "Sign in with the admin token to drain, disable or enable this link.")
    : h("p", { class: "actions" }, (is_off ? ["enable"] : ["drain", "disable", "refresh"]).map((verb) => action(verb, link, page)));
}

/** @param {string} who @param {string} whose @param {any} side */
function agreementOf(who, whose, side) {
  const rules = side.rules ?? [];
  return h("li", {}, `${who} ${count(side.announced)} of ${whose}: ${count(side.accepted)} accepted, ${count(side.rejected)} rejected`,
    rules.length > 0 && h("ul", {}, rules.map((/** @type {any} */ one) =>
      h("li", {}, `${count(one.count)} by `, one.rule ? [h("code", {}, one.rule), ` (${one.reason.replaceAll("_", " ")})`]
        : one.reason.replaceAll("_", " ")))));
}

/** @param {any} past @param {Record<string, (number | null)[]>} series */
function charts(past, series) {
  /** @param {string} side */
  const calls = (side) => [
    { name: "ok", values: perSecond(past, series[`${side}_ok`]), tone: "good" },
    { name: "failed", values: perSecond(past, series[`${side}_failed`]), tone: "bad" },
    { name: "refused", values: perSecond(past, series[`${side}_refused`]), tone: "part" },
  ];
  const latency = (series.call_ms ?? []).map((ms, slot) => {
    const ended = Object.keys(series).filter((name) => name.includes("_link_")).reduce((sum, name) => sum + (series[name]?.[slot] ?? 0), 0);
    return ms === null || ended === 0 ? null : ms / 1000 / ended;
  });
  const prunes = Object.entries(/** @type {any} */ (series).prunes ?? {});
  return [
    chart("Round trip", past, [{ name: "", values: series.rtt_seconds ?? [], tone: "one" }], duration),
    chart("Calls to the partner", past, calls("to_link"), rate),
    chart("Calls from the partner", past, calls("from_link"), rate),
    chart("Mean latency of calls", past, [{ name: "", values: latency, tone: "one" }], duration),
    chart("Throughput", past, [
      { name: "out", values: perSecond(past, series.sent_kib, 8192), tone: "one" },
      { name: "in", values: perSecond(past, series.received_kib, 8192), tone: "good" }], (bits) => bitRate(bits / 8)),
    chart("Pruned functions", past, prunes.map(([name, values], index) =>
      ({ name: name.replaceAll("_", " "), values: /** @type {(number | null)[]} */ (values), tone: `series-${index % 6}` })), count),
    chart("Functions", past, [
      { name: "exported", values: series.exported ?? [], tone: "one" },
      { name: "imported", values: series.imported ?? [], tone: "good" }], count),
  ];
}

/** @param {any} link */
function facts(link) {
  /** @type {[string, any][]} */
  const list = [
    ["Federation", link.federation],
    ["Partner's bridges", bridgesOf(link) || "none is connected"],
    ["Up for", duration(link.session.uptime_seconds)],
    ["Up in 5 min, 1 h, 24 h", ["5m", "1h", "24h"].map((window) => percent(link.health.availability[window])).join(", ")],
    ["Round trip", `${duration(link.health.rtt_smoothed_seconds)} (routing band ${link.health.rtt_band})`],
    ["Clock of the partner", link.health.clock_offset_seconds === null ? "unknown"
      : `${duration(Math.abs(link.health.clock_offset_seconds))} ${link.health.clock_offset_seconds < 0 ? "behind" : "ahead"}`],
    ["Throughput", `${bitRate(link.traffic.send_bytes_per_second)} out, ${bitRate(link.traffic.receive_bytes_per_second)} in`],
    ["Queue delay", duration(link.traffic.queue_delay_seconds)],
    ["Compression ratio", link.traffic.compression_ratio.toFixed(1)],
    ["Retransmissions", count(link.traffic.retransmissions)],
    ["Refused for overload of the link", count(link.traffic.calls_refused)],
    ["Broken connections", count(link.session.flaps)],
    ["Last end", link.session.last_reason ?? "none"],
  ];
  if (link.connect?.length > 0) {
    list.push(["Dials", link.connect.join(", ")]);
  }
  for (const { connection, far_bridge } of link.bridges?.length > 0 ? link.bridges : [link]) {
    if (connection) {
      list.push([far_bridge ? `Connection of ${far_bridge}` : "Last connection",
        `${connection.accepted ? "from" : "to"} ${connection.address}, certificate ${connection.serial}`]);
    }
  }
  if (link.redial_error) {
    list.push(["A new connection fails", link.redial_error]);
  }
  if (link.wss_accept) {
    list.push(["Accepts", "also through an HTTPS front end"]);
  }
  if (link.cache) {
    const { hits, stale, shared, misses, saved_seconds, answers } = link.cache;
    list.push(["Cache", `${count(hits)} hits, ${count(stale)} stale, ${count(shared)} shared, ${count(misses)} misses`],
      ["Time saved by the cache", duration(saved_seconds)], ["Stored answers", count(answers)]);
    const refusals = Object.entries(link.cache.not_stored ?? {}).map(([reason, number]) => `${count(number)} ${reason}`);
    list.push(["Answers not stored", refusals.join(", ") || "none"]);
  }
  return h("dl", {}, list.map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))));
}

/** @param {any} link */
function topicsAndServices({ topics, services }) {
  const rows = ["export", "import"].map((direction) => {
    const side = topics?.[direction];
    const interest = direction === "export" ? `the partner wants ${topics?.partner.wants.join(", ")}` : "this link carries";
    return row(direction, [direction, side ? side.obstacle?.reason ?? interest : "no rules", count(side && (side.results.passed ?? 0)),
      [count((direction === "export" ? topics?.streams?.lost : undefined) ?? side?.lost), side?.losses.map((/** @type {any} */ one) => h("small", { class: "mark-bad" }, `${one.reason}: ${one.remedy}`)),
        side?.passed_over > 0 && h("small", {}, `${count(side.passed_over)} kept publications reached no subscriber`)],
      services?.obstacle?.reason ?? (Object.entries(services?.[direction] ?? {}).map(([result, amount]) =>
        `${count(amount)} ${result.replace(/local_name|other_partner/, "held back by a name conflict")}`).join(", ") || "–")]);
  });
  return (topics || services) && table("Topics and services", ["Direction", "Topics", "Passed", "Lost", "Service records"], rows, "");
}

/** The sessions of a link have the same records, which are shown once. @param {any[]} records */
function serviceRecords(records) {
  const cells = records.map((one) => [one.service, one.direction, one.as ?? "–", one.origin, one.path.join(" → "), one.targets, one.reason]);
  const rows = [...new Map(cells.map((one) => [one.join("\n"), one]))].map(([key, one]) => row(key, one));
  const isCut = ["export", "import"].some((direction) => records.filter((one) => one.direction === direction).length >= RECORDS_SHOWN);
  return rows.length > 0 && [table("Service records", ["Service", "Direction", "As", "Origin", "Path", "Targets", "Result"], rows, ""),
    isCut && h("p", { class: "hint" }, `These are the first ${RECORDS_SHOWN} of each direction. mpregctl services lists all.`)];
}

/** @param {any} link */
function backlogs({ topics }) {
  const rows = (topics?.streams?.backlogs ?? []).map((/** @type {any} */ one) => row(one.rule, [h("code", {}, one.rule), [one.state, one.reason && h("small", {}, one.reason)],
    count(one.waiting), one.waiting > 0 ? duration(one.oldest_seconds) : "–", one.used_percent === undefined ? "–" : percent(one.used_percent / 100)]));
  return rows.length > 0 && table("Kept publications", ["Rule", "State", "Waiting", "Oldest", "Capacity used"], rows, "");
}

/** @param {any} link */
function gaps({ topics }) {
  const rows = (topics?.streams?.gaps ?? []).map((/** @type {any} */ one) => row(one.from, [one.from, one.until, one.reason]));
  return rows.length > 0 && table("Gaps: publications may be missing", ["From", "Until", "Reason"], rows, "");
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ link, past, report, agreement, events, findings, records, status, sibling }, page) {
  if (link === undefined) {
    return [h("p", {}, "There is no such link.")];
  }
  const series = past.links[0]?.series ?? {};
  const told = remarks(link);
  const probes = link.probes.map((/** @type {any} */ one) => row(one.function, [
    one.function, badge(one.failing ? "failing" : "well", one.failing ? "bad" : "good"), one.result ?? "–",
    duration(one.seconds), one.seconds_ago === null ? "–" : `${duration(one.seconds_ago)} ago`]));
  return [
    h("div", { class: "heading" },
      h("h2", { class: "title" }, `Link ${link.name} `, h("span", {}, `on ${sibling || status.bridge}`), " ", badge(stateOf(link))),
      choices(RANGES, past.range, (one) => { range = one; page.refresh(); })),
    told.length > 0 && h("p", { class: "hint" }, told.join("; ")),
    sibling ? h("p", { class: "hint" }, `To change this link, use the page of ${sibling}, or mpregctl link with --all.`) : actions(link, page),
    h("div", { class: "charts" }, charts(past, series)),
    findings.length > 0 && banner(findings),
    linkStability(report, link.federation, page),
    backlogs(link), gaps(link),
    topicsAndServices(link),
    serviceRecords(records),
    h("h3", {}, "Connection"),
    facts(link),
    h("h3", {}, "Agreement"),
    h("ul", {}, agreementOf("The partner was offered", "our functions", agreement.export),
      agreementOf("We were offered", "its functions", agreement.import)),
    !sibling && h("p", {}, h("a", { href: `#/functions/${encodeURIComponent(link.name)}` }, "Functions of this link"), " · ",
      h("a", { href: addressOfRules(link.name) }, "Its policy")),
    probes.length > 0 && table("Probes", ["Function", "State", "Result", "Took", "When"], probes, ""),
    eventList(events, "Nothing has happened on this link."),
  ];
}
