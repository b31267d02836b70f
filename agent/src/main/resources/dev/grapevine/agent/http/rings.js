// The rings: their voters, who owns how many keys, and why one has stopped.
import { harmful, useHarm } from './harm.js';
import { GROUP_RING, silentMembers } from './health.js';
import { replacedNames } from './members.js';
import { Repairs, forceLeave } from './repairs.js';
import { useReport } from './reports.js';
import { explain } from './terms.js';
import { count, elements, grid, h, hint, matches, memberLink, panel, percent, progress, severity, share, status, unanswered, usePaging } from './widgets.js';

const { useState } = preactHooks;
const { button, div, form, input, p, span, td, tr } = elements;

function KeyOwner({ ring, name, members }) {
  const resource = useReport('rings', { ring, key: name }, members);
  const owners = Object.entries(resource.data?.rings[0]?.keyOwners ?? {});
  return progress(resource) || p({ class: 'owner', role: 'status' }, owners.length
    ? owners.map(([owner, token]) => [memberLink(owner), ' owns ' + name + (+token ? ' with the fencing token ' + token : '') + '. '])
    : 'No node that has answered owns ' + name + '.');
}

function Ring({ ring, members, index }) {
  const [limit, more] = usePaging('ring-' + index, 20);
  const { answering } = useHarm();
  const [key, setKey] = useState('');
  const voters = ring.members.filter(member => member.voter);
  // A voter counts even after it has been replaced.
  const replaced = replacedNames(members);
  const rows = ring.members.map(member => replaced.has(member.name) && !member.voter ? { ...member, status: 'replaced' } : member)
    .sort((x, y) => severity(y.status) - severity(x.status) || !x.problem - !y.problem || y.voter - x.voter);
  const hasProblems = rows.some(member => member.problem);
  const gone = ring.members.filter(member => ['failed', 'unknown'].includes(member.status)).map(member => member.name);
  const hasStopped = ring.status === 'stopped';
  return panel('ring-' + index, ring.name.startsWith(GROUP_RING) ? 'Ring of group ' + ring.name.slice(GROUP_RING.length) : 'Ring ' + ring.name,
    p({ class: 'counts' }, status(ring.status),
      span(percent(Math.min(1, ring.ownedShare)) + ' of the keys have an owner'),
      voters.length > 0 && span(voters.filter(voter => voter.status === 'alive').length + ' of ' + count(voters.length, 'voter') + ' alive' + (ring.arbiter ? '' : ', ' + ring.quorum + ' needed')),
      ring.status !== 'unknown' && span({ class: 'hint' }, ring.arbiter ? 'exclusive, with an arbiter' : ring.expected ? 'exclusive, for ' + count(ring.expected, 'node') : 'not exclusive')),
    ring.problems.map(problem => p({ class: hasStopped ? 'stopped' : 'warning' }, problem)),
    div({ class: 'scroll wraps ' + harmful(hasStopped) }, grid('ring-' + index, ['node', 'status', voters.length > 0 && 'voter', ['weight', 'number'], 'keys', [hasProblems ? 'problem' : '', 'rest']],
      rows.slice(0, limit).map(member => tr({ key: member.name, class: answering.has(member.name) ? 'answering' : '' },
        td({ class: 'name' }, memberLink(member.name)),
        td(status(member.status)),
        voters.length > 0 && td({ class: 'short' }, member.voter ? 'yes' : 'no'),
        td({ class: 'number' }, member.weight),
        td({ class: 'short' }, share(member.share)),
        td({ class: 'rest' }, ring.problems.includes(member.problem) ? 'see above' : member.problem))))),
    more(rows.length),
    gone.length > 0 && h(Repairs, { repairs: [forceLeave(gone)] }),
    form({ class: 'lookup', onSubmit: event => { event.preventDefault(); setKey(new FormData(event.target).get('key')); } },
      input({ name: 'key', 'aria-label': 'A key of ' + ring.name, placeholder: 'a key' }), button('Find its owner')),
    key && h(KeyOwner, { key, name: key, ring: ring.name, members }));
}

export function Rings({ members, search }) {
  const resource = useReport('rings', {}, members);
  const found = (resource.data?.rings ?? []).filter(ring => matches(search, ring.name, ring.status, ...ring.members.map(member => member.name)))
    .sort((x, y) => (y.problems.length > 0) - (x.problems.length > 0));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    progress(resource) || !found.length && panel('rings', 'Rings', hint(search ? 'No ring matches the search.' : 'No node has opened a ring.')),
    found.map((ring, index) => h(Ring, { key: ring.name, ring, members, index })),
    explain(found.flatMap(ring => ['ring', ...ring.problems, ...ring.members.flatMap(member => [member.voter ? 'exclusive voter' : '', member.problem]), ring.arbiter ? 'arbiter' : ''])),
    unanswered(silentMembers(resource.data, members)));
}
