// The key-value store, read-only. A name that ends in a slash is a prefix.
import { useResource } from './api.js';
import { href } from './router.js';
import { count, elements, h, hint, matches, panel, progress, usePaging } from './widgets.js';

const { a, div, li, nav, pre, ul } = elements;

const OPTIONS = { affectedBy: () => false, pollMillis: 3000 }; // keys have no events

// With `stale`, a lagging agent still answers; the header says that it lags.
const path = (key, query = '') => 'kv/' + key.split('/').map(encodeURIComponent).join('/') + '?stale' + query;

function Value({ name }) {
  const resource = useResource(path(name), OPTIONS);
  if (!resource.data) return progress(resource) || hint('There is no such key.');
  const bytes = Uint8Array.from(atob(resource.data[0].Value ?? ''), letter => letter.charCodeAt(0));
  const text = asText(bytes);
  return div(progress(resource),
    hint(count(bytes.length, 'byte'), text === null && ', not text: shown in hexadecimal'),
    bytes.length > 0 && pre({ id: 'value' }, text ?? Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join(' ')));
}

function asText(bytes) {
  try {
    return bytes.includes(0) ? null : new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** Lists one level; a search looks at all levels below. */
function Listing({ name, search }) {
  const [limit, more] = usePaging('keys', 200, 1000);
  const resource = useResource(path(name, search ? '&keys' : '&keys&separator=/'), OPTIONS);
  const found = (resource.data ?? []).filter(key => key !== name && matches(search, key.slice(name.length)));
  return div(
    progress(resource) || !found.length && hint(search ? 'No key matches the search.' : 'The store has no keys here.'),
    resource.data?.includes(name) && h(Value, { name }), // a prefix can be a key too
    ul({ id: 'keys', class: 'rows' }, found.slice(0, limit).map(key => li({ key }, a({ href: href('keys', key) }, key.slice(name.length))))),
    more(found.length));
}

export function Keys({ name, search }) {
  const parts = name.match(/[^/]*\/|[^/]+/g) ?? [];
  return panel('keys', 'Keys',
    hint('This is the store behind Consul\'s KV API. The maps, sets and counters of applications are under ', a({ href: href('state') }, 'State'), '.'),
    name && nav({ 'aria-label': 'Prefixes', class: 'crumbs' }, a({ href: href('keys') }, 'all keys'),
      parts.map((part, i) => [' › ', i === parts.length - 1 ? part : a({ href: href('keys', parts.slice(0, i + 1).join('')) }, part)])),
    h(name === '' || name.endsWith('/') ? Listing : Value, { name, search }));
}
