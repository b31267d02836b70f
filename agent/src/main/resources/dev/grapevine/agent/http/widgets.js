// The building blocks of all views.
import { href } from './router.js';

export const { h } = preact;
const { useState } = preactHooks;

/** A function for each HTML or SVG element, which takes optional attributes and then the children. */
export const elements = new Proxy({}, {
  get: (target, name) => (first, ...rest) => first && typeof first === 'object' && !Array.isArray(first) && !preact.isValidElement(first)
    ? h(name, first, ...rest) : h(name, null, first, ...rest),
});
const { a, button, dd, details, div, dl, dt, h2, p, section, span, summary, table, tbody, th, thead, time, tr } = elements;

function inUnits(value, units) {
  const [name, size] = Object.entries(units).findLast(([, size], i) => i === 0 || value >= size);
  return +(value / size).toFixed(value < 10 * size ? 1 : 0) + ' ' + name;
}

export const bytes = n => inUnits(n, { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 });
export const duration = time => inUnits(time, { ms: 1, s: 1e3, min: 6e4, h: 36e5, d: 864e5 });
export const percent = fraction => +(100 * fraction).toFixed(1) + ' %';
export const number = n => n.toLocaleString('en');
export const count = (n, noun) => number(n) + ' ' + noun + (n === 1 ? '' : 's');
export const millis = time => typeof time === 'number' ? time.toFixed(time < 10 ? 1 : 0) + ' ms' : '';
export const pairs = map => Object.entries(map).map(([key, value]) => key + '=' + value);
export const matches = (search, ...texts) => !search || texts.some(text => text.toLowerCase().includes(search.toLowerCase()));

const SEVERITIES = new Map([['failed', 3], ['critical', 3], ['down', 3], ['stopped', 3], ['degraded', 2], ['suspect', 2], ['warning', 2], ['alive', 0], ['passing', 0], ['healthy', 0], ['external', 0],
  ['left', -1], ['replaced', -1]]);
export const severity = name => SEVERITIES.get(name) ?? 1;

/** Counts nodes by status, the worst first. */
export const tally = members => [...Map.groupBy(members, member => member.status)].sort(([x], [y]) => severity(y) - severity(x))
  .map(([status, group]) => group.length + ' ' + status).join(', ');

/** The API calls a failing check critical, but it is not while another instance does the work. */
export const statusWord = name => name === 'critical' ? 'failing' : name;

/** A status as a word, a symbol and a color. */
export const status = (name, text = statusWord(name)) => span({ class: 'status ' + name }, text);
export const hint = (...children) => p({ class: 'hint' }, ...children);

/** Good news about one part is green only if nothing else is wrong, so that nobody takes it for an all-clear. */
export const goodNews = (isAllClear, text) => isAllClear ? p(status('healthy', text)) : hint(text);
export const memberLink = name => a({ href: href('nodes', name) }, name);
export const serviceLink = name => a({ href: href('services', name) }, name);
export const labels = texts => texts.map(text => [span({ class: 'label' }, text), ' ']);

export const panel = (id, title, ...children) => section({ id: id + '-part', key: id }, h2(title), ...children);

/** A table. Its columns are headings, or pairs of a heading and a class. Where its rows wrap, the style sheet repeats the headings. */
export const grid = (id, columns, rows) => table(
  { style: Object.fromEntries(columns.filter(Boolean).map(column => [column].flat()[0])
    .map((heading, i) => ['--heading-' + (i + 1), JSON.stringify(typeof heading === 'string' ? heading : '')])) },
  rows.length > 0 && thead(tr(columns.filter(Boolean).map(column => Array.isArray(column) ? th({ class: column[1] }, column[0]) : th(column)))),
  tbody({ id }, rows));

/** Says that a resource is loading, or that what follows is out of date. */
export const progress = ({ data, error }) => error
  ? p({ class: 'warning' }, (data === undefined ? 'Cannot load this: ' : 'Out of date: ') + error)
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

/** A list of terms, without those that have no value. */
export const facts = terms => dl(Object.entries(terms).map(([term, value]) => value?.length > 0 && [dt(term), dd(value)]));

/** Links to a few nodes, or a disclosure with many. */
export function memberLinks(names) {
  const links = names.map((name, i) => [i > 0 && ', ', memberLink(name)]);
  return names.length <= 8 ? links : [details(summary(count(names.length, 'node')), links)];
}

/** Takes pairs of a node's name and the reason why it is missing from a report. */
export const unanswered = members => [...Map.groupBy(members, ([, cause]) => cause)]
  .map(([cause, group]) => div(status('unknown', 'No answer'), ' from ', memberLinks(group.map(([name]) => name)), ': ' + cause));

/** A fraction as a bar and a number. */
export const share = (fraction, level = '') =>
  [span({ class: 'bar ' + level }, span({ style: { width: 100 * Math.min(1, fraction) + '%' } })), percent(fraction)];

/** A time, with its date unless that is today. */
export const clock = date => date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString() : date.toLocaleString();

/** A time, and how far it is from now. */
export function moment(text) {
  const age = Date.now() - Date.parse(text);
  const distance = duration(1000 * Math.round(Math.abs(age) / 1000));
  return time({ dateTime: text }, clock(new Date(text)) + ' (' + (Math.abs(age) < 1000 ? 'now' : age < 0 ? 'in ' + distance : distance + ' ago') + ')');
}
