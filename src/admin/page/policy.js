// policy.js - policies in use, their versions, and changes: compare, apply for a while, confirm or go back.
import { get, post, token } from "./api.js";
import { h, row, table } from "./dom.js";
import { duration, time } from "./format.js";
import { addressOfRules, badge, policyDiffers } from "./parts.js";

/** How long an applied change waits to be confirmed. */
const CONFIRM_SECONDS = 120;

/** @type {{ path: string, text: string }[]} */
let files = [];
/** @type {any} */
let differences = null;

/** The changed keys of each version. They are fetched once, since the bridge parses files for them. @type {Map<string, any[] | null>} */
const changedKeys = new Map();

/** @param {any} version */
async function loadKeys({ version, applied_at }) {
  const id = `${version} ${applied_at}`;
  if (!changedKeys.has(id)) {
    const { versions } = await get("/v1/policy/versions", { changes: version });
    changedKeys.set(id, versions.find((/** @type {any} */ one) => one.version === version)?.keys ?? null);
  }
  return changedKeys.get(id);
}

/** @param {any} change */
const changeLines = ({ key, before, after }) => [["−", before], ["+", after]].filter(([, value]) => value !== null)
  .map(([sign, value]) => h("div", {}, h("code", {}, `${sign} ${key}: ${value}`)));

/** @param {any[] | null} groups */
const changesOf = (groups) => (groups === null || groups.length === 0 ? h("span", { class: "hint" }, groups === null ? "not compared" : "no key")
  : groups.map((group) => [h("div", {}, `Link ${group.links.join(", ")}`), group.changes.map(changeLines), group.more && h("div", {}, "and more")]));

/** @param {string[]} _names @param {any} status */
export async function load(_names, status) {
  const [policy, { versions }] = await Promise.all([get("/v1/policy"), get("/v1/policy/versions")]);
  for (const version of versions) {
    version.keys = await loadKeys(version);
  }
  return { policy, versions, status };
}

/** Until the change has ended, or waits. */
async function settled() {
  for (;;) {
    const { reload } = await get("/v1/policy");
    if (["idle", "confirming"].includes(reload.state)) {
      return reload;
    }
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}

/** @param {any} faults */
const listFaults = (faults) => (faults?.errors ?? []).map((/** @type {any} */ one) =>
  `${one.file}:${one.line}:${one.column}: ${one.message}${one.hint ? `${one.hint.startsWith("(") ? "" : ";"} ${one.hint}` : ""}`);

/** @param {string} path @param {object} body */
async function change(path, body) {
  await post(path, body);
  const reload = await settled();
  const faults = listFaults(reload.faults);
  if (["invalid", "guarded", "blocked", "no_memory"].includes(reload.outcome)) {
    throw new Error([`Not in use: ${reload.outcome.replaceAll("_", " ")}`, ...faults].join("\n"));
  }
}

/** @param {any} event */
async function compare(event) {
  files = await Promise.all([...event.target.files].map(async (/** @type {File} */ file) =>
    ({ path: file.name, text: await file.text(), includes: [] })));
  differences = null;
  await change("/v1/policy/diff", { files });
  differences = await get("/v1/policy/differences");
}

/** @param {any} one @param {string} link */
const differenceRow = (one, link) => row(`${link} ${one.direction} ${one.kind} ${one.function} ${one.version}`, [
  one.function, one.version ?? "–", link, one.direction, badge(one.kind, one.kind === "vanish" ? "bad" : one.kind === "appear" ? "good" : "part"),
  `${one.rule_before ?? "–"} → ${one.rule_after ?? "–"}`]);

/** @param {import("./main.js").Page} page */
function comparison(page) {
  const links = differences?.links ?? [];
  const rows = links.flatMap((/** @type {any} */ link) =>
    link.differences.map((/** @type {any} */ one) => differenceRow(one, link.link)));
  return [
    h("h3", {}, "Compare other policy files"),
    h("p", {}, h("label", {}, "Policy files ", h("input", { type: "file", multiple: true, accept: ".yaml,.yml",
      onchange: (event) => page.act(() => compare(event)) })), " Choosing files only compares them. For files that include others, and for warnings of likely mistakes: ",
      h("code", {}, "mpregctl policy diff")),
    differences !== null && table(`What ${files.map((file) => file.path).join(", ")} would change`,
      ["Function", "Version", "Link", "Direction", "Change", "Rule"], rows, "No present function would change."),
    differences !== null && h("div", {}, h("h3", {}, "Changed keys"), changesOf(differences.keys),
      differences.discards.map((/** @type {any} */ one) => h("p", { class: "worries" }, `The backlog of rule ${one.rule} for ${one.link} would lose publications.`)),
      h("p", { class: "hint" }, "The policy is applied only on this bridge. Its siblings keep theirs.")),
    differences !== null && h("p", { class: "actions" }, h("button", { type: "button", onclick: () => page.act(async () => {
      await change("/v1/policy/apply", { files, author: "web page", confirm_within_seconds: CONFIRM_SECONDS });
      differences = null;
    }) }, `Apply, and go back after ${duration(CONFIRM_SECONDS)} unless confirmed`)),
  ];
}

/** @param {any} policy @param {import("./main.js").Page} page */
function waiting(policy, page) {
  return policy.reload.state === "confirming" && h("section", { class: "worries", role: "status" },
    h("p", {}, `A change waits to be confirmed. It is taken back in ${duration(policy.reload.confirm_seconds_left)}.`),
    token.mayChange() && h("p", { class: "actions" },
      h("button", { type: "button", onclick: () => page.act(() => post("/v1/policy/confirm")) }, "Confirm"),
      h("button", { type: "button", onclick: () => page.act(() => post("/v1/policy/rollback")) }, "Go back")));
}

/** @param {any} data @param {import("./main.js").Page} page */
export function draw({ policy, versions, status }, page) {
  // A change becomes a version only when it is confirmed, although it is in use before.
  const inUse = policy.reload.state === "confirming" ? "after going back" : "yes";
  return [
    h("h2", {}, "Policy"),
    waiting(policy, page),
    policyDiffers(status) && h("p", { class: "worries" }, policyDiffers(status)),
    table("In use", ["Policy", "File", "Links", "Rules"], policy.policies.map((/** @type {any} */ one) => row(one.policy, [
      one.policy, one.file ?? "–", one.links.map((/** @type {string} */ link) => [h("a", { href: addressOfRules(link) }, link), " "]),
      `${one.rules.export} export, ${one.rules.import} import`])),
    "No link has a policy: nothing passes."),
    table("Versions", ["Version", "Applied (UTC)", "Author", "Origin", "In use", "Changes"], versions.map((/** @type {any} */ one) => row(String(one.version), [
      String(one.version), time(one.applied_at), one.author || "–", one.origin, one.current ? inUse : "no", changesOf(one.keys)])), "None."),
    !token.mayChange() ? h("p", { class: "hint" }, "Sign in with the admin token to compare and apply other policies.")
      : comparison(page),
  ];
}
