// icons.js - the page's symbols, as strokes on a grid of 24 by 24.
import { svg } from "./dom.js";

/** Those named as a tone stand for it. @type {Record<string, string>} */
const strokes = {
  good: "M6.5 12.5l3.7 3.7 7.3-8",
  part: "M12 6v7.5M12 17.8v.1",
  bad: "M7.5 7.5l9 9m0-9l-9 9",
  off: "M7 12h10",
  cluster: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h.1M7.5 16.75h.1M13 7.25h4M13 16.75h4",
  bridge: "M2 16h20M6 5v15M18 5v15M2 12q3-2 4-6q6 9 12 0q1 4 4 6M12 10.5V16",
};

/** @type {Record<string, string>} */
const tabColours = { good: "#1a9c5b", part: "#d18a00", bad: "#d63b3b" };

/** @param {string} name @param {string} classes */
export const icon = (name, classes = "icon") => svg("svg", { class: classes, viewBox: "0 0 24 24", "aria-hidden": "true" }, svg("path", { d: strokes[name] }));

/** A disc whose symbol repeats its colour, for those who cannot tell the colours apart. @param {string} tone */
export const sign = (tone) => icon(tone, `sign mark-${tone}`);

/** The icon of the browser's tab. It is no file, since a dead bridge could not serve one. @param {string} tone */
export const tabIcon = (tone) => `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(
  svg("svg", { viewBox: "0 0 24 24", id: tone }, svg("circle", { cx: 12, cy: 12, r: 12, fill: tabColours[tone] }),
    svg("path", { d: strokes[tone], fill: "none", stroke: "#fff", "stroke-width": 3, "stroke-linecap": "round" }))))}`;
