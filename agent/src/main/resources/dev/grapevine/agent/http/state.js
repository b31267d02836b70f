// Replicated state, read-only: the collections with their quotas, and the entries of one. Its name in a URL is TYPE/COLLECTION.
import { Health } from './health.js';
import { usePagedReport, useReport } from './reports.js';
import { href } from './router.js';
import { bytes, count, elements, grid, h, hint, labels, number, panel, progress, share } from './widgets.js';

const { useState } = preactHooks;
const { a, button, div, nav, p, pre, td, tr } = elements;

const NEARLY_FULL = 0.9;

const lag = report => report && !report.current && p({ class: 'problem' }, 'The replica of ' + report.node + ' is not current: it may lack writes of others.');

function collectionRow({ name, type, keys, bytes: used, maxBytes, quotaBytes, internal }) {
  const fraction = used && used / Math.max(1, maxBytes);
  return tr({ key: [type, internal, name].join() },
    td({ class: 'name' }, internal ? name : a({ href: href('state', type + '/' + name) }, name)),
    td({ class: 'short' }, type, internal && [' ', labels(['internal'])]),
    td({ class: 'number' }, number(keys)),
    td({ class: 'number' }, bytes(used)),
    td({ class: 'short' }, share(fraction, fraction >= NEARLY_FULL)),
    td({ class: 'short rest' }, bytes(maxBytes) + (quotaBytes === maxBytes ? ', its quota' : quotaBytes ? ', less than its quota of ' + bytes(quotaBytes) : '')));
}

export function State({ health, members, search }) {
  const [resource, pages] = usePagedReport('state', { prefix: search }, members);
  const report = resource.data;
  return div({ class: 'stack' },
    h(Health, { health, members, view: 'state' }),
    panel('collections', 'Replicated state', progress(resource), lag(report), report && [
      hint('On ' + report.node + ', the application\'s data takes ' + bytes(report.usedBytes) + ' of ' + bytes(report.limitBytes) + '. Other members may have set other quotas.'),
      !report.total && hint(search ? 'No collection\'s name starts with the search.' : 'Nothing has been written.'),
      div({ class: 'scroll' }, grid('collections', ['collection', 'type', ['keys', 'number'], ['size', 'number'], 'used', ['limit', 'rest']],
        report.collections.toSorted((x, y) => x.internal - y.internal).map(collectionRow))),
      pages]));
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

export function Collection({ name, members, search }) {
  const [, type = '', collection] = name.match(/^(?:([^/]*)\/)?(.*)/s);
  const selection = { collection, type };
  const [resource, pages] = usePagedReport('entries', { ...selection, prefix: search }, members);
  const report = resource.data;
  return panel('entries', 'Collection ' + collection,
    nav({ 'aria-label': 'Collections', class: 'crumbs' }, a({ href: href('state') }, 'all collections'), ' › ' + type + ' ' + collection),
    progress(resource) || hint(count(report?.total ?? 0, 'key') + (search && ' with this prefix') + (report ? ' on ' + report.node : '') + '.'),
    lag(report),
    grid('entries', [type !== 'counter' && 'key', ['value', 'rest']], (report?.entries ?? []).map(entry => tr({ key: entry.key },
      type !== 'counter' && td({ class: 'name' }, div(entry.key)), td({ class: 'rest' }, h(Values, { entry, selection, members }))))),
    pages);
}
