// runbook.js - a section of docs/runbook/symptoms.md, which the build puts beside the page. It reads only the Markdown that this file uses.
import { h, row, table } from "./dom.js";

/** @type {string | null} */
let source = null;

/** @param {string} heading */
const anchorOf = (heading) => heading.toLowerCase().replace(/[^a-z0-9 -]/g, "").replaceAll(" ", "-");

/** @param {string[]} names */
export async function load([anchor = ""]) {
  if (source === null) {
    const response = await fetch("page/symptoms.md");
    if (!response.ok) {
      throw new Error(`The runbook cannot be loaded: ${response.statusText}`);
    }
    source = await response.text();
  }
  const sections = source.split(/^## /m).slice(1).map((text) => ({ text, title: text.slice(0, text.indexOf("\n")) }));
  const chosen = sections.find(({ text }) => [...`## ${text}`.matchAll(/^#+ (.*)/gm)].some(([, heading = ""]) => anchorOf(heading) === anchor));
  return { sections, chosen: chosen ?? sections[0] };
}

/** Code, bold text and links. Other pages of the manual are not served, so a link to one shows its path. @param {string} text @returns {import("./dom.js").Child} */
const inline = (text) => text.split(/(\[[^\]]+\]\([^)]+\)|`[^`]+`|\*\*.+?\*\*)/).map((part, index) => {
  const [, label = "", target = ""] = /^\[(.+)\]\((.+)\)$/s.exec(part) ?? [];
  if (index % 2 === 0) {
    return part;
  }
  if (target.startsWith("#")) {
    return h("a", { href: `#/runbook/${target.slice(1)}` }, inline(label));
  }
  if (target !== "") {
    return [inline(label), h("span", { class: "hint" }, ` (${new URL(target, "file:///docs/runbook/").pathname.slice(1)})`)];
  }
  return part.startsWith("`") ? h("code", {}, part.slice(1, -1)) : h("strong", {}, inline(part.slice(2, -2)));
});

/** @param {string} line */
const cellsOf = (line) => line.trim().split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim().replaceAll("\\|", "|"));

/** @param {string} text a paragraph, heading, table, list or block of code */
function block(text) {
  const lines = text.trimEnd().split("\n");
  if (text.startsWith("|")) {
    return table("", cellsOf(lines[0] ?? "").map((head) => head.replaceAll("`", "")), lines.slice(2).map((line) => row(line, cellsOf(line).map(inline))), "");
  }
  if (/^(\d+\.|-) /.test(text)) {
    return h(text.startsWith("-") ? "ul" : "ol", {}, text.split(/^(?:\d+\.|-) /m).slice(1).map((one) => h("li", {}, inline(one))));
  }
  if (text.startsWith("    ")) {
    return h("pre", {}, lines.map((line) => line.trim()).join("\n"));
  }
  return text.startsWith("#") ? h("h3", {}, text.replace(/^#+ /, "")) : h("p", {}, inline(text));
}

/** @param {{ sections: { title: string }[], chosen: { title: string, text: string } }} data */
export const draw = ({ sections, chosen }) => h("div", { class: "runbook" },
  h("article", {}, h("h2", {}, chosen.title), chosen.text.trim().split(/\n\n+/).slice(1).map(block)),
  h("nav", { "aria-label": "Symptoms" }, sections.map(({ title }) =>
    h("a", { href: `#/runbook/${anchorOf(title)}`, "aria-current": title === chosen.title && "page" }, title))));
