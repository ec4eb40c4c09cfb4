// cluster.js - the own cluster, and which federations functions come from, and through which.
import { get } from "./api.js";
import { chart, perSecond } from "./chart.js";
import { h, row, svg, table } from "./dom.js";
import { count, duration, rate, time } from "./format.js";
import { badge, incomplete } from "./parts.js";
import { history } from "./past.js";

/** Paths of imports and of links. A federation is alive if a path to it begins with a link that is up. */
async function federations() {
  const [{ federation, paths, more }, { links }] = await Promise.all([get("/v1/paths"), get("/v1/links", { view: "partners" })]);
  const up = new Set(links.filter((/** @type {any} */ link) => link.state === "up").map((/** @type {any} */ link) => link.federation));
  /** @type {string[][]} */
  const all = [...paths, ...links.map((/** @type {any} */ link) => [link.federation])];
  return { federation, more, paths: all, live: all.filter((path) => up.has(path.at(-1))) };
}

/** @param {string[]} _ @param {any} status */
export async function load(_, status) {
  const [past, paths] = await Promise.all([history(""), status.bridge === undefined ? null : federations()]);
  return { past, paths, cluster: status.cluster, confinement: status.confinement, workers: status.workers ?? [] };
}

/** Columns by distance from us. @param {{ federation: string, paths: string[][] }} ways */
function arrange({ federation, paths }) {
  /** @type {Map<string, number>} */
  const distance = new Map([[federation, 0]]);
  /** @type {Set<string>} */
  const edges = new Set();
  for (const path of paths) {
    [...path].reverse().reduce((before, name, index) => {
      distance.set(name, Math.min(distance.get(name) ?? Infinity, index + 1));
      edges.add(JSON.stringify([before, name]));
      return name;
    }, federation);
  }
  /** @type {string[][]} */
  const columns = [];
  for (const [name, steps] of distance) {
    (columns[steps] ??= []).push(name);
  }
  return { columns, edges: [...edges].map((edge) => /** @type {[string, string]} */ (JSON.parse(edge))) };
}

/** @param {{ federation: string, paths: string[][], live: string[][] }} ways */
function map(ways) {
  const live = arrange({ ...ways, paths: ways.live });
  const alive = new Set([...live.columns.flat(), ...live.edges.map(String)]);
  const { columns, edges } = arrange(ways);
  const height = Math.max(...columns.map((column) => column.length)) * 56;
  /** @type {Map<string, [number, number]>} */
  const place = new Map();
  columns.forEach((column, x) => column.forEach((name, y) =>
    place.set(name, [90 + x * 220, ((y + 0.5) * height) / column.length])));
  const lines = edges.map(([a, b]) => {
    const [[x1, y1], [x2, y2]] = [place.get(a) ?? [0, 0], place.get(b) ?? [0, 0]];
    return svg("line", { x1, y1, x2, y2, class: !alive.has(String([a, b])) && "dead" });
  });
  const nodes = [...place].map(([name, [x, y]]) => svg("g", {},
    svg("title", {}, name), svg("rect", { x: x - 75, y: y - 17, width: 150, height: 34, rx: 8,
      class: x === 90 ? "own" : alive.has(name) ? "far" : "dead" }),
    svg("text", { x, y: y + 5, "text-anchor": "middle" }, name.length > 12 ? `${name.slice(0, 11)}…` : name, !alive.has(name) && ": down")));
  const width = columns.length * 220 - 40;
  return h("div", { class: "scroll" }, svg("svg", { class: "map", viewBox: `0 0 ${width} ${height}`, width, height, role: "img",
    "aria-label": `Federations: ${ways.paths.map((path) => path.join(" through ")).join("; ")}` }, lines, nodes));
}

/** @param {any} past */
function charts(past) {
  const series = past.cluster;
  const requests = series.requests === undefined ? [] : [
    chart("Requests of clients", past, [
      { name: "succeeded", tone: "good", values: perSecond(past, series.requests.map((/** @type {number | null} */ all, /** @type {number} */ slot) =>
        all === null ? null : all - (series.requests_failed[slot] ?? 0))) },
      { name: "failed", tone: "bad", values: perSecond(past, series.requests_failed) }], rate),
    chart("Calls run for other nodes", past, [{ name: "", tone: "one", values: perSecond(past, series.calls_served) }], rate)];
  return h("div", { class: "charts" }, requests,
    chart("Functions known", past, [{ name: "", tone: "one", values: series.functions_known ?? [] }], count),
    chart("Nodes known", past, [{ name: "", tone: "one", values: series.nodes ?? [] }], count));
}

/** @param {{ enabled: boolean, seccomp: boolean, landlock: boolean, reason: string | null }} confinement */
function describeConfinement({ enabled, seccomp, landlock, reason }) {
  return seccomp && landlock ? "This bridge is confined: it starts no program, and writes only its state and logs."
    : `This bridge is ${seccomp || landlock ? "partly" : "not"} confined (${enabled ? reason : "the key confine is false"}).`;
}

/** @param {any[]} workers */
function workerTable(workers) {
  const rows = workers.map((worker, index) => row(String(index), [worker.name, String(worker.pid ?? "–"), badge(worker.state),
    count(worker.open_calls), count(worker.restarts), worker.last_error ?? "–"]));
  return table("Workers", ["Worker", "Process", "State", "Open calls", "Restarts", "Last error"], rows, "");
}

/** @param {any} data */
export function draw({ past, paths, cluster, confinement, workers }) {
  const nodes = cluster.nodes.map((/** @type {any} */ node) => row(node.url, [node.url, badge(node.silent ? "silent" : node.state),
    time(node.status_at), node.clock_offset_seconds === null ? "–" : duration(Math.abs(node.clock_offset_seconds))]));
  const missing = cluster.missing_seeds.map((/** @type {any} */ seed) => row(seed.url, [seed.url, badge("missing", "bad"), "never",
    seed.reason]));
  return [
    h("h2", {}, `Cluster ${cluster.cluster_id}`),
    table("Nodes", ["Node", "State", "Last status (UTC)", "Clock differs by"], [...nodes, ...missing], "No other node is known."),
    workers.length > 0 && [h("h3", {}, "Workers"), workerTable(workers)],
    charts(past),
    paths !== null && [h("h3", {}, "Federations"), paths.paths.length > 0 ? map(paths)
      : h("p", { class: "empty" }, "No link is configured."), incomplete(paths, "some paths may be left out")],
    confinement !== undefined && [h("h3", {}, "Confinement"), h("p", {}, describeConfinement(confinement))],
  ];
}
