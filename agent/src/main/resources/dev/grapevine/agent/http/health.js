// What the nodes say about their own health: what is affected, since when, the cause, and the command that helps.
import { serviceStatus, useHarm } from './harm.js';
import { href } from './router.js';
import { explain } from './terms.js';
import { count, elements, facts, goodNews, hint, labels, matches, memberLinks, moment, panel, progress, status, unanswered, usePaging } from './widgets.js';

const { a, article, code, details, div, h3, pre, span, summary } = elements;

/** A coordination group runs on the ring whose name is this and its own. */
export const GROUP_RING = 'grapevine/group/';

export const ringTitle = name => name.startsWith(GROUP_RING) ? 'group ' + name.slice(GROUP_RING.length) : 'ring ' + name;

const VIEW_OF_FEATURE = { RINGS: 'rings', ARBITER: 'rings', STATE: 'state', TOPICS: 'topics', SERVICES: 'services', MEMBERSHIP: 'nodes' };
const VIEW_OF_KIND = { JOB: 'jobs', LOCK: 'locks', RATE: 'limits' }; // by its first word

/** Returns the views that a fault concerns, beginning with the one that explains it. */
function viewsOf({ kind, feature, affected }) {
  const own = VIEW_OF_KIND[kind.split('_')[0]];
  const isOfGroup = feature === 'COORDINATION' || affected.some(name => name.startsWith(GROUP_RING));
  return own ? [own] : [VIEW_OF_FEATURE[feature], ...isOfGroup ? Object.values(VIEW_OF_KIND) : []];
}

export const words = kind => kind.toLowerCase().replaceAll('_', ' ').replace(/\b(rpc|udp|tcp|mtu|tls)\b|^./g, text => text.toUpperCase());

/** Returns the nodes that should have answered but did not, as pairs of a name and a cause. A failed one is listed as such elsewhere. */
export function silentMembers(report, members) {
  const gone = new Set(members.data?.filter(member => ['failed', 'left', 'replaced'].includes(member.status)).map(member => member.name));
  return Object.entries(report?.unreachable ?? {}).filter(([name]) => !gone.has(name));
}

/** The line in the header of every view; null if nothing is known to be wrong. */
export function overallHealth({ health, members, services = [], harm }) {
  if (health.error) return { status: 'unknown', message: 'The health of the nodes is unknown: ' + health.error };
  if (!health.data || !members.data) return null;
  const named = (names, noun, state) => names.length > 0 && (names.length === 1 ? words(noun) + ' ' + names[0] : count(names.length, noun)) + ' ' + state;
  const rings = harm.stoppedRings.map(ring => ring.name);
  const stopped = [
    named(rings.filter(name => name.startsWith(GROUP_RING)).map(name => name.slice(GROUP_RING.length)), 'group', 'stopped'),
    named(rings.filter(name => !name.startsWith(GROUP_RING)), 'ring', 'stopped'),
    named([...harm.stoppedServices], 'service', 'stopped')].filter(Boolean);
  const silent = silentMembers(health.data, members).length;
  const failed = members.data.filter(member => member.status === 'failed').length;
  const parts = [
    ...stopped,
    ...new Set(harm.faults.filter(fault => fault.kind !== 'RING_UNAVAILABLE' || fault.status !== 'stopped').map(fault => words(fault.kind))),
    failed && count(failed, 'node') + ' failed',
    named(services.filter(service => serviceStatus(service.counts) === 'degraded').map(service => service.name), 'service', 'degraded'),
    silent && 'No answer from ' + count(silent, 'node')].filter(Boolean);
  const isDown = stopped.length > 0 || harm.faults.some(fault => fault.status === 'stopped');
  return parts.length ? { status: isDown ? 'down' : 'degraded', message: a({ href: href('') }, parts.join(' · ')) } : null;
}

function card(fault, shownIn) {
  const { key, kind, affected, since, message, command, members } = fault;
  const [view] = viewsOf(fault);
  return article({ key, class: 'reason is-' + fault.status },
    h3(status(fault.status, words(kind)), ' ', view && view !== shownIn && span({ class: 'hint' }, a({ href: href(view) }, 'see ' + view))),
    facts({ cause: message, affected: affected.length > 8 ? [details(summary(count(affected.length, 'name')), labels(affected))] : labels(affected),
      since: [moment(since)], 'reported by': memberLinks(members),
      command: command && [pre({ class: 'command' }, command)],
      runbook: [span({ class: 'hint' }, code(kind), ' in Grapevine\'s docs/how-to/runbook.md')] }));
}

/** The reasons of all nodes, or of one `member`. With a `view`, only those that concern it, and nothing if there are none. */
export function Health({ health, members, search = '', isStale, isAllClear, member, view, first = 10 }) {
  const [limit, more] = usePaging('reasons', first);
  const answers = (health.data?.members ?? []).filter(answer => !member || answer.member === member);
  const all = useHarm().faults.filter(fault => (!member || fault.members.includes(member)) && (!view || viewsOf(fault).includes(view)));
  const found = all.filter(fault => matches(search, fault.kind, words(fault.kind), fault.message, ...fault.affected, ...fault.members));
  if (view && !all.length) return null;
  // Where not all fit, none that has stopped work gives way to one that has not.
  const fitting = new Set(found.toSorted((x, y) => (y.status === 'stopped') - (x.status === 'stopped')).slice(0, limit));
  const shown = found.filter(fault => fitting.has(fault));
  return panel('reasons', 'Health',
    progress(health),
    answers.length > 0 && !found.length && (all.length ? hint('No reason matches the search.')
      : isStale || health.error ? hint('Unknown: this page is not up to date.')
      : goodNews(isAllClear || member, answers.length === 1 ? answers[0].member + ' reports no problem.' : answers.length + ' nodes report no problem.')),
    div({ id: 'reasons' }, shown.map(fault => card(fault, view))),
    more(found.length),
    explain(shown.map(fault => words(fault.kind) + ' ' + fault.message)),
    !view && unanswered(silentMembers(health.data, members).filter(([name]) => !member || name === member)));
}
