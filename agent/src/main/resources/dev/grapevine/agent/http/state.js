// Replicated state: the collections with their quotas, what a node has set aside, and the entries of one collection.
// Its name in a URL is TYPE/COLLECTION.
import { Health } from './health.js';
import { Repairs } from './repairs.js';
import { usePagedReport, useReport } from './reports.js';
import { href } from './router.js';
import { bytes, count, elements, grid, h, hint, labels, moment, number, panel, progress, share } from './widgets.js';

const { useState } = preactHooks;
const { a, button, div, nav, p, pre, td, tr } = elements;

const NEARLY_FULL = 0.9;

const lag = report => report && !report.current && p({ class: 'warning' }, 'The replica of ' + report.node + ' is not current: it may lack writes of others.');

function collectionRow({ name, type, keys, bytes: used, maxBytes, quotaBytes, internal }) {
  const fraction = used && used / Math.max(1, maxBytes);
  return tr({ key: [type, internal, name].join() },
    td({ class: 'name' }, internal ? div(name) : a({ href: href('state', type + '/' + name) }, name)),
    td({ class: 'short' }, type, internal && [' ', labels(['internal'])]),
    td({ class: 'number' }, number(keys)),
    td({ class: 'number' }, bytes(used)),
    td({ class: 'short' }, share(fraction, fraction >= 1 ? 'stopped' : fraction >= NEARLY_FULL ? 'warning' : '')),
    td({ class: 'short rest' }, bytes(maxBytes) + (quotaBytes === maxBytes ? ', its quota' : quotaBytes ? ', less than its quota of ' + bytes(quotaBytes) : '')));
}

/** Only the node that serves the page can be asked, as with the commands. */
function SetAside({ members }) {
  const report = useReport('set-aside', {}, members).data;
  if (!report?.collections.length) return null;
  return panel('set-aside', 'Set aside on ' + report.node,
    div({ class: 'scroll wraps' }, grid('set-aside', ['collection', ['keys', 'number'], ['lost', 'number'], 'since', ['because', 'rest']], report.collections.map(row => tr(
      td({ class: 'name' }, div(row.name)), td({ class: 'number' }, number(row.keys)), td({ class: 'number' }, number(row.lostKeys)),
      td({ class: 'short' }, moment(row.since)), td({ class: 'rest' }, row.reason))))),
    h(Repairs, { repairs: [
      { name: 'state set-aside import', label: 'Import what was set aside', effect: 'The keys that the cluster lacks are written, even those that it has deleted. The rest is discarded.' },
      { name: 'state set-aside discard', label: 'Discard what was set aside', effect: 'It is lost for good. The state of the cluster does not change.' }] }));
}

export function State({ health, members, search }) {
  const [resource, pages] = usePagedReport('state', { prefix: search }, members);
  const report = resource.data;
  return div({ class: 'stack' },
    h(Health, { health, members, view: 'state' }),
    panel('collections', 'Replicated state', progress(resource), lag(report), report && [
      hint('On ' + report.node + ', the application\'s data takes ' + bytes(report.usedBytes) + ' of ' + bytes(report.limitBytes) + '. Other nodes may have set other quotas.'),
      !report.total && hint(search ? 'No collection\'s name starts with the search.' : 'Nothing has been written.'),
      div({ class: 'scroll wraps' }, grid('collections', ['collection', 'type', ['keys', 'number'], ['size', 'number'], 'used', ['limit', 'rest']],
        report.collections.toSorted((x, y) => x.internal - y.internal).map(collectionRow))),
      pages]),
    h(SetAside, { members }));
}

/** A listing has only the start of a long value. */
function Values({ entry, selection, members }) {
  const [isWhole, setWhole] = useState(false);
  const whole = useReport(isWhole && 'entries', { ...selection, key: entry.key }, members);
  return [isWhole && progress(whole), (whole.data?.entries[0] ?? entry).values.map(value => div({ class: 'value' },
    value.bytes > 0 && pre(value.value, value.truncated && [' ... ', button({ onClick: () => setWhole(true) }, 'Show all')]),
    hint([selection.type !== 'counter' && selection.type !== 'set' && bytes(value.bytes), value.encoding === 'base64' && 'in Base64', value.writer && 'from ' + value.writer,
      value.expires && 'expires ' + new Date(value.expires).toLocaleString()].filter(Boolean).join(' · '))))];
}

const deletion = (selection, label, { key, prefix }) => ({ name: 'state delete', label, effect: 'The entries are deleted on all nodes. This cannot be undone.',
  query: { ...selection, ...key === undefined ? { prefix } : { key } }, operands: [selection.collection], options: { type: selection.type, prefix, all: !prefix } });

/** Node state is written only by its node, and has no quota of its own. */
function repairs(selection, prefix, total) {
  const { collection, type } = selection;
  const fields = { set: ['element'], counter: ['number'] }[type] ?? ['key', 'value'];
  return [
    type !== 'node-state' && { name: 'state put', label: 'Write a value', effect: 'The text is written on all nodes, as UTF-8 and without an expiry. The application must be able to decode it.',
      query: selection, operands: [collection, ...fields.map(field => field.toUpperCase())], options: { type },
      fields: fields.map(name => ({ name, title: 'The ' + name })), fill: values => ({ key: values.key ?? [], body: values[fields.at(-1)] }) },
    type !== 'node-state' && { name: 'state quota', label: 'Set the quota', effect: 'This quota holds on all nodes instead of the application’s, also after restarts. Enter 0 to go back to the application’s.',
      query: { collection }, operands: [collection, 'SIZE'],
      fields: [{ name: 'size', title: 'The quota in MiB', type: 'number', min: 0, step: 'any' }], fill: ({ size }) => ({ bytes: Math.round(size * 2 ** 20) }) },
    total > 0 && deletion(selection, prefix ? 'Delete the keys with this prefix' : 'Delete all', { prefix })];
}

export function Collection({ name, members, search }) {
  const [, type = '', collection] = name.match(/^(?:([^/]*)\/)?(.*)/s);
  const selection = { collection, type };
  const [resource, pages] = usePagedReport('entries', { ...selection, prefix: search }, members);
  const report = resource.data;
  return panel('entries', 'Collection ' + collection,
    nav({ 'aria-label': 'Collections', class: 'crumbs' }, a({ href: href('state') }, 'all collections'), ' › ' + type + ' ' + collection),
    progress(resource) || hint(count(report?.total ?? 0, 'key') + (search && ' with this prefix') + (report ? ' on ' + report.node : '') + '.'),
    lag(report),
    report && h(Repairs, { repairs: repairs(selection, search, report.total) }),
    grid('entries', [type !== 'counter' && 'key', ['value', 'rest'], ['', 'action']], (report?.entries ?? []).map(entry => tr({ key: entry.key },
      type !== 'counter' && td({ class: 'name' }, div(entry.key)), td({ class: 'rest' }, h(Values, { entry, selection, members })),
      td({ class: 'action' }, type !== 'counter' && h(Repairs, { inline: true, repairs: [{ ...deletion(selection, 'Delete ' + entry.key, { key: entry.key }), short: 'Delete' }] }))))),
    pages);
}
