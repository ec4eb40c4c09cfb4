// runbook.js - the runbook by symptom, and the pages of the manual that it refers to, which the build puts beside the page.
// It reads only the Markdown that the manual uses.
import { h, row, table } from "./dom.js";

/** @typedef {import("./dom.js").Child} Child */
/** @typedef {{ title: string, text: string }} Section */

const SYMPTOMS = "docs/runbook/symptoms.md";

/** The files that CMakeLists.txt embeds. */
const SERVED = /^docs\/(runbook|tasks|concepts|reference)\/[\w-]+\.md$/;

/** @type {Map<string, string>} */
const sources = new Map();

/** @param {string} heading */
const anchorOf = (heading) => heading.toLowerCase().replace(/[^a-z0-9_ -]/g, "").replaceAll(" ", "-");

/** @param {string} path @param {string} anchor */
const addressOf = (path, anchor) => `#/runbook/${anchor}${path === SYMPTOMS ? "" : `/${path}`}`;

/** @param {string} path */
async function sourceOf(path) {
  if (!sources.has(path)) {
    const response = SERVED.test(path) ? await fetch(`page/${path}`) : undefined;
    if (!response?.ok) {
      throw new Error(`The manual's page ${path} cannot be loaded.`);
    }
    sources.set(path, await response.text());
  }
  return sources.get(path) ?? "";
}

/** The first section is the page's title with its introduction. @param {string[]} names the anchor, then the parts of the page's path */
export async function load([anchor = "", ...parts]) {
  const path = parts.join("/") || SYMPTOMS;
  const sections = (await sourceOf(path)).replace(/^# /, "").split(/^## /m).map((text) => ({ text, title: text.slice(0, text.indexOf("\n")) }));
  const chosen = sections.find(({ text }) => [...`## ${text}`.matchAll(/^#+ (.*)/gm)].some(([, heading = ""]) => anchorOf(heading) === anchor));
  return { path, sections, chosen: chosen ?? sections[0] };
}

/** A link to a file that is not served shows its path. @param {string} path of the page @param {Child} label @param {string} target */
function link(path, label, target) {
  const { protocol, pathname, hash } = new URL(target, `file:///${path}`);
  const file = pathname.slice(1);
  return protocol === "file:" && SERVED.test(file) ? h("a", { href: addressOf(file, hash.slice(1)) }, label)
    : [label, h("span", { class: "hint" }, ` (${protocol === "file:" ? file : target})`)];
}

/** Code, emphasis and links. @param {string} path @param {string} text @returns {Child} */
const inline = (path, text) => text.split(/(!?\[[^\]]+\]\([^)]+\)|`[^`]+`|\*\*(?:`[^`]*`|[^`])+?\*\*|\*\w[^*`]*\*)/s).map((part, index) => {
  const [, label = "", target = ""] = /^!?\[(.+)\]\((.+)\)$/s.exec(part) ?? [];
  if (index % 2 === 0) {
    return part;
  }
  if (target !== "") {
    return link(path, inline(path, label), target);
  }
  if (part.startsWith("`")) {
    return h("code", {}, part.slice(1, -1));
  }
  return part.startsWith("**") ? h("strong", {}, inline(path, part.slice(2, -2))) : h("em", {}, inline(path, part.slice(1, -1)));
});

/** @param {string} line */
const cellsOf = (line) => line.trim().split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim().replaceAll("\\|", "|"));

/** Fenced code; a list with its indented blocks; indented code; or lines up to an empty one. */
const BLOCK = /^```[^]*?^```|^(?:\d+\.|-) .*(?:\n+(?:\d+\. |- | +\S).*)*|^ {4}.*(?:\n+ {4}.*)*|^.+(?:\n(?!```|- |1\. ).+)*/gm;

/** @param {string} path @param {string} text @returns {Child} */
const blocks = (path, text) => (text.match(BLOCK) ?? []).map((one) => block(path, one));

/** @param {string} path @param {string} text one match of BLOCK */
function block(path, text) {
  const lines = text.split("\n");
  if (text.startsWith("|")) {
    return table("", cellsOf(lines[0] ?? "").map((head) => head.replace(/`|\[|\]\([^)]*\)/g, "")),
      lines.slice(2).map((line) => row(line, cellsOf(line).map((cell) => inline(path, cell)))), "");
  }
  if (/^(\d+\.|-) /.test(text)) {
    const isNumbered = !text.startsWith("-");
    return h(isNumbered ? "ol" : "ul", {}, text.split(/^(?:\d+\.|-) /m).slice(1)
      .map((item) => h("li", {}, blocks(path, item.replace(isNumbered ? /^ {3}/gm : /^ {2}/gm, "")))));
  }
  if (text.startsWith("```") || text.startsWith("    ")) {
    return h("pre", {}, text.startsWith("```") ? lines.slice(1, -1).join("\n") : text.replace(/^ {4}/gm, ""));
  }
  const [, heading] = /^#+ (.*)/.exec(text) ?? [];
  return heading === undefined ? h("p", {}, inline(path, text)) : h("h3", { "data-anchor": anchorOf(heading) }, inline(path, heading));
}

/** @param {{ path: string, sections: Section[], chosen: Section }} data */
export const draw = ({ path, sections, chosen }) => h("div", { class: "runbook" },
  h("article", {}, h("h2", {}, inline(path, chosen.title)), blocks(path, chosen.text.slice(chosen.title.length))),
  h("nav", { "aria-label": "Sections" }, sections.map(({ title }) =>
    h("a", { href: addressOf(path, anchorOf(title)), "aria-current": title === chosen.title && "page" }, title.replaceAll("`", "")))));
