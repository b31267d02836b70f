// The locks and leader elections: who holds each, for how long, and who waits.
import { useHarm } from './harm.js';
import { Health, silentMembers } from './health.js';
import { Repairs } from './repairs.js';
import { usePagedReport } from './reports.js';
import { explain } from './terms.js';
import { duration, elements, grid, h, hint, matches, memberLink, memberLinks, panel, progress, status, unanswered } from './widgets.js';

const { div, td, tr } = elements;

const release = ({ group, name, token }) => ({
  name: 'locks release', short: 'Release', label: 'Release ' + name, query: { group, name, 'fencing-token': token }, operands: [name], options: { group, token },
  effect: 'The holder is told that it has lost the lock. The next holder gets it within 10 s, with a higher fencing token.' });

/** A node that has been cut off may not know yet that another holds the lock, with a higher token. */
function row(uses, faults) {
  const [{ group, name }] = uses;
  const hold = uses.filter(use => +use.token).reduce((best, use) => best && BigInt(best.token) > BigInt(use.token) ? best : use, null);
  const waiting = uses.filter(use => use.waiters > 0).map(use => use.member);
  const isStuck = faults.some(fault => fault.kind === 'LOCK_STUCK' && fault.affected.includes(name) && fault.members.includes(hold?.member));
  return tr({ key: JSON.stringify([group, name]) },
    td({ class: 'name' }, div(name)),
    td({ class: 'short' }, group),
    td(isStuck ? status('stopped', 'stuck') : hold ? status('active', 'held') : status('unknown', 'no known holder')),
    td({ class: 'short' }, hold && memberLink(hold.member)),
    td({ class: 'number' }, hold && duration(hold.heldMillis)),
    td({ class: 'number' }, hold?.token),
    td({ class: 'rest' }, waiting.length > 0 && memberLinks(waiting)),
    td({ class: 'action' }, hold && h(Repairs, { repairs: [release(hold)] })));
}

export function Locks({ health, members, search }) {
  const { faults } = useHarm();
  const [resource, pages] = usePagedReport('locks', { limit: 1000 }, members);
  const found = [...Map.groupBy(resource.data?.locks ?? [], use => JSON.stringify([use.name, use.group])).values()]
    .filter(uses => uses.some(use => matches(search, use.name, use.group, use.member)));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    h(Health, { health, members, view: 'locks' }),
    panel('locks', 'Locks',
      progress(resource) || hint(found.length ? 'The leader of an election holds the lock of that name.'
        : search ? 'No lock on this page matches the search.' : 'No node that has answered holds a lock or waits for one.'),
      div({ class: 'scroll wraps' }, grid('locks', ['lock', 'group', 'status', 'holder', ['held for', 'number'], ['fencing token', 'number'], ['waiting', 'rest'], ['', 'action']],
        found.map(uses => row(uses, faults)))),
      pages,
      found.length > 0 && explain(['fencing token']),
      unanswered(silentMembers(resource.data, members))));
}
