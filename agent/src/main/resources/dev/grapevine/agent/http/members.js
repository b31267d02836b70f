// The list of nodes and external hosts, unhealthy ones first.
import { nodeClasses, useHarm } from './harm.js';
import { href } from './router.js';
import { elements, grid, hint, matches, memberLink, millis, panel, progress, severity, someLabels, status, statusWord, usePaging } from './widgets.js';

const { useMemo } = preactHooks;
const { td, tr } = elements;

export const tagsOf = member => Object.entries(member.tags).filter(([, value]) => value).map(tag => tag.join('='));

export const replacedNames = members => new Set(members.data?.filter(member => member.successor).map(member => member.name));

/** Adds the external hosts, and to each node the health of its node checks, or else its own, if that is not good. */
function merge(members = [], hosts = [], faulty) {
  const health = new Map([...faulty].map(name => [name, 'degraded']));
  for (const host of hosts) if (host.health !== 'passing') health.set(host.name, host.health);
  const external = hosts.filter(host => host.external).map(({ name, address }) => ({ name, address, status: 'external', tags: {} }));
  const rank = member => Math.max(severity(member.status), member.health ? severity(member.health) : -1);
  return [...members, ...external]
    .map(member => ({ ...member, details: [...member.services ?? [], ...tagsOf(member)],
      health: !['failed', 'replaced'].includes(member.status) && health.get(member.name) || '' }))
    .sort((x, y) => rank(y) - rank(x));
}

export function Members({ members, summary, search, isGrapevine, isBrief, first = 50 }) {
  // A crawl of Bitcoin may find 100,000 members.
  const [limit, more] = usePaging('members', first, 1000);
  const harm = useHarm();
  const all = useMemo(() => merge(members.data, summary.data?.hosts, harm.faulty), [members.data, summary.data, harm.faulty]);
  const found = all.filter(member => matches(search, member.name, member.address, member.status, statusWord(member.health), ...member.details));
  const hasAddress = all.some(member => member.address !== member.name);
  const hasRtt = !isBrief && all.some(member => millis(member.rttMillis));
  return panel('members', 'Nodes',
    members.data ? !found.length && hint('No node matches the search.') : progress(members),
    grid('members', ['name', 'status', hasAddress && 'address', hasRtt && ['RTT', 'number'], [isGrapevine ? 'services, tags' : 'tags', 'rest']],
      found.slice(0, limit).map(member => tr({ key: member.name, class: nodeClasses(harm, member.name) },
        td({ class: 'name' }, memberLink(member.name)),
        td(status(member.status), member.health && [' ', status(member.health)]),
        hasAddress && td({ class: 'short' }, member.address),
        hasRtt && td({ class: 'number' }, millis(member.rttMillis)),
        td({ class: 'rest' }, someLabels(member.details, href('nodes', member.name), isBrief ? 3 : 8))))),
    more(found.length));
}
