// SPDX-License-Identifier: Apache-2.0
// Builds the page. Names, values and errors are hostile, so a string only ever becomes a text node.
import * as storage from './storage.js';

// Control characters, and those that are invisible or change the direction of text.
// eslint-disable-next-line no-control-regex
export const HIDDEN_CHARACTERS = /[\0-\x1f\x7f-\x9f\xad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;
const SHORT_ESCAPES = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

export function visible(text) {
  return text.replace(HIDDEN_CHARACTERS,
    c => SHORT_ESCAPES[c] || `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export const byId = id => document.getElementById(id);

// Replaces the children. Empty ones (null, false, '') are left out.
export function fill(parent, ...children) {
  const fragment = document.createDocumentFragment();
  for (const child of children.flat().filter(Boolean)) {
    fragment.append(typeof child === 'string' ? visible(child) : child);
  }
  parent.replaceChildren(fragment);
  return parent;
}

// 'kind' is a tag name with classes, such as 'p.notice.bad'.
export function element(kind, ...children) {
  const [tag, ...classes] = kind.split('.');
  const node = document.createElement(tag);
  node.classList.add(...classes.filter(Boolean));
  return fill(node, ...children);
}

export function button(classes, label, onClick) {
  const node = element(`button.${classes}`, label);
  node.addEventListener('click', onClick);
  return node;
}

// A button that shows and hides 'target'. 'load' gives the target's content each time it opens.
export function expander(classes, label, target, load) {
  const node = button(classes, label, async () => {
    target.hidden = !target.hidden;
    node.setAttribute('aria-expanded', !target.hidden);
    if (!target.hidden) {
      const content = target.querySelector(':scope > td') || target;
      fill(content, loading('Loading…'));
      fill(content, await load().catch(error => failure('The table could not be read', error)));
    }
  });
  target.hidden = true;
  node.setAttribute('aria-expanded', false);
  return node;
}

// 'choices' are pairs of a value and its label. Equal ones stay, so that a refresh does not close an open list.
export function setOptions(select, choices, chosen) {
  const options = choices.map(([value, label]) => Object.assign(element('option', label), { value }));
  if (options.length !== select.children.length || options.some((option, i) => !option.isEqualNode(select.children[i]))) {
    fill(select, options);
  }
  select.value = chosen;
}

export const on = (id, type, listener) => byId(id).addEventListener(type, listener);

export const codeBlock = text =>
  element('pre.block', text.split('\n').flatMap(line => [line, document.createTextNode('\n')]));
export const blank = text => element('p.blank', text);
export const loading = text => element('p.loading', text);
export const notice = (tone, title, ...lines) =>
  element(`div.notice.${tone}`, title && element('strong', title), lines.map(line => line && element('p', line)));

// Another node has named the address, so it must not be a script.
export const link = (label, url) => /^https?:\/\//.test(url) && Object.assign(element('a', label), { href: url });

// Links to the same page on the other nodes that this tab has seen. Null: there are none.
export function otherConsoles() {
  const links = (storage.load('consoles') || []).map(([name, url]) => link(name, url + location.hash)).filter(Boolean);
  return links.length > 0 ? element('span.links', 'Other consoles:', links) : null;
}

export const failure = (title, error, retry) =>
  notice('bad', title, error.message, error.hint, error.status === 0 && otherConsoles(), retry && button('', 'Try again', retry));

// Leaves an equal message alone, so that a screen reader does not repeat it.
export function announce(parent, message) {
  if (parent.textContent !== (message ? message.textContent : '')) {
    fill(parent, message);
  }
}

// 'columns' are pairs of a heading and the class of the column's cells.
export function tableRow(columns, cells) {
  return element('tr', cells.map((content, i) => {
    const [title, kind = ''] = columns[i];
    const cell = element(`td.${kind}`, content);
    if (typeof title === 'string') {
      cell.dataset.title = title; // a narrow screen shows it in place of the heading
    }
    return cell;
  }));
}

export function table(label, columns, rows) {
  const head = element('tr', columns.map(([title, kind]) => element(`th.${kind || ''}`, title)));
  const node = element('div.scroll', element('table', element('thead', head), element('tbody', rows)));
  node.tabIndex = 0;
  node.setAttribute('role', 'region');
  node.setAttribute('aria-label', label);
  return node;
}
