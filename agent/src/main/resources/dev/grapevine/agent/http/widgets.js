// The building blocks of all views.
import { href } from './router.js';

export const { h } = preact;
const { useState } = preactHooks;

/** A function for each HTML or SVG element, which takes optional attributes and then the children. */
export const elements = new Proxy({}, {
  get: (target, name) => (first, ...rest) => first && typeof first === 'object' && !Array.isArray(first) && !preact.isValidElement(first)
    ? h(name, first, ...rest) : h(name, null, first, ...rest),
});
const { a, button, h2, p, section, span, table, tbody, th, thead, tr } = elements;

export const count = (n, noun) => n.toLocaleString('en') + ' ' + noun + (n === 1 ? '' : 's');
export const millis = time => typeof time === 'number' ? time.toFixed(time < 10 ? 1 : 0) + ' ms' : '';
export const pairs = map => Object.entries(map).map(([key, value]) => key + '=' + value);
export const matches = (search, ...texts) => !search || texts.some(text => text.toLowerCase().includes(search.toLowerCase()));

const SEVERITIES = new Map([['failed', 3], ['critical', 3], ['suspect', 2], ['warning', 2], ['alive', 0], ['passing', 0], ['external', 0]]);
export const severity = name => SEVERITIES.get(name) ?? 1;

/** A status as a word, a symbol and a color. */
export const status = (name, text = name) => span({ class: 'status ' + name }, text);
export const hint = (...children) => p({ class: 'hint' }, ...children);
export const memberLink = name => a({ href: href('members', name) }, name);
export const serviceLink = name => a({ href: href('services', name) }, name);
export const labels = texts => texts.map(text => [span({ class: 'label' }, text), ' ']);

export const panel = (id, title, ...children) => section({ id: id + '-part', key: id }, h2(title), ...children);

/** A table. Its columns are headings, or pairs of a heading and a class. */
export const grid = (id, columns, rows) => table(
  rows.length > 0 && thead(tr(columns.filter(Boolean).map(column => Array.isArray(column) ? th({ class: column[1] }, column[0]) : th(column)))),
  tbody({ id }, rows));

/** Says that a resource is loading, or that what follows is out of date. */
export const progress = ({ data, error }) => error
  ? p({ class: 'problem' }, (data === undefined ? 'Cannot load this: ' : 'Out of date: ') + error)
  : data === undefined && hint('Loading ...');

/** Returns how many items to render, and a function that renders the button for more of a total. */
export function usePaging(id, first, step = 200) {
  const [limit, setLimit] = useState(first);
  return [limit, total => total > limit && p({ id: id + '-rest', class: 'hint' },
    button({ onClick: () => setLimit(limit + step) }, 'Show ' + Math.min(step, total - limit).toLocaleString('en') + ' more'),
    ' ' + limit.toLocaleString('en') + ' of ' + total.toLocaleString('en') + ' shown')];
}

/** The first few labels of a table cell, and a link to the view that has all. */
export const someLabels = (texts, target, max = 6) =>
  [labels(texts.slice(0, max)), texts.length > max && a({ href: target }, texts.length - max + ' more')];
