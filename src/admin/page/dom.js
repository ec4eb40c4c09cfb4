// dom.js - elements from data. Texts only ever become text nodes and attributes, so what peers chose stays text.

/** @typedef {Node | string | number | null | undefined | false | any[]} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => void)>} Attributes */

const SVG = "http://www.w3.org/2000/svg";
/** Where there is little room, a column with a longer text gets a line of its own. */
const NARROW_LENGTH_MAX = 32;
/** Properties that morph() carries over. */
const HANDLERS = /** @type {const} */ (["onclick", "onsubmit", "onchange", "oninput", "onkeydown", "onblur", "onpointermove", "onpointerleave"]);

/**
 * @param {Element} element
 * @param {Child[]} children
 */
function append(element, children) {
  for (const child of children) {
    if (Array.isArray(child)) {
      append(element, child);
    } else if (child !== null && child !== undefined && child !== false) {
      element.append(child instanceof Node ? child : String(child));
    }
  }
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 * @returns {E}
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") {
      /** @type {any} */ (element)[name] = value;
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? "" : String(value));
    }
  }
  append(element, children);
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {Attributes} attributes
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * @param {string} tag
 * @param {Attributes} attributes
 * @param {...Child} children
 */
export function svg(tag, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG, tag), attributes, children);
}

/**
 * @param {Element} old
 * @param {Element} fresh
 */
function morphAttributes(old, fresh) {
  for (const { name } of [...old.attributes]) {
    // Whoever looks at it has opened it.
    if (!fresh.hasAttribute(name) && name !== "open") {
      old.removeAttribute(name);
    }
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) {
      old.setAttribute(name, value);
    }
  }
  for (const name of HANDLERS) {
    /** @type {any} */ (old)[name] = /** @type {any} */ (fresh)[name];
  }
}

/**
 * Make `old` equal to `fresh`, and leave alone what is equal: focus, selection and scrolling stay.
 * Elements whose data-key differs are different things.
 * @param {Element} old
 * @param {Element} fresh
 */
export function morph(old, fresh) {
  morphAttributes(old, fresh);
  const wanted = [...fresh.childNodes];
  wanted.forEach((next, index) => {
    const present = old.childNodes[index];
    if (present === undefined) {
      old.append(next);
    } else if (present instanceof Element && next instanceof Element && present.tagName === next.tagName &&
      present.getAttribute("data-key") === next.getAttribute("data-key")) {
      morph(present, next);
    } else if (present instanceof Text && next instanceof Text) {
      if (present.data !== next.data) {
        present.data = next.data;
      }
    } else {
      present.replaceWith(next);
    }
  });
  while (old.childNodes.length > wanted.length) {
    /** @type {ChildNode} */ (old.lastChild).remove();
  }
}

/**
 * A table that becomes a list of cards where there is little room.
 * @param {Child} caption
 * @param {string[]} heads
 * @param {HTMLTableRowElement[]} rows made by row()
 * @param {string} empty what to say without rows
 */
export function table(caption, heads, rows, empty) {
  if (rows.length === 0) {
    return h("p", { class: "empty" }, empty);
  }
  heads.forEach((head, index) => {
    const cells = rows.flatMap((one) => one.cells[index] ?? []);
    const isWide = cells.some((cell) => cell.textContent.length > NARROW_LENGTH_MAX);
    for (const cell of cells) {
      cell.setAttribute("data-head", head);
      cell.classList.toggle("wide", isWide);
    }
  });
  return h("table", {}, h("caption", {}, caption),
    h("thead", {}, h("tr", {}, heads.map((head) => h("th", { scope: "col" }, head)))),
    h("tbody", {}, rows));
}

/**
 * @param {string} key what the row is about
 * @param {Child[]} cells the first one names it
 * @param {Attributes} attributes
 */
export function row(key, cells, attributes = {}) {
  return h("tr", { "data-key": key, ...attributes },
    cells.map((cell, index) => index === 0 ? h("th", { scope: "row" }, cell) : h("td", {}, cell)));
}
