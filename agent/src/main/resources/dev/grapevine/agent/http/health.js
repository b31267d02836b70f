// What the members say about their own health: what is affected, since when, the cause, and the command that helps.
import { href } from './router.js';
import { count, elements, facts, hint, labels, matches, memberLinks, moment, panel, progress, severity, status, unanswered, usePaging } from './widgets.js';

const { a, article, code, div, h3, p, pre, span } = elements;

const VIEW_OF_FEATURE = { RINGS: 'rings', ARBITER: 'rings', STATE: 'state', TOPICS: 'topics', SERVICES: 'services', MEMBERSHIP: 'members' };

const words = kind => kind.toLowerCase().replaceAll('_', ' ').replace(/\b(rpc|udp|tcp|mtu|tls)\b|^./g, text => text.toUpperCase());

/** Returns each fault once, with the members that report it: the worst first, and then the oldest, which may have caused the others. */
function faults(members) {
  const reports = members.flatMap(({ member, status, reasons }) => reasons.map(reason => ({ ...reason, member, status: status.toLowerCase() })))
    .sort((x, y) => severity(y.status) - severity(x.status) || Date.parse(x.since) - Date.parse(y.since));
  // Messages that differ only in their figures have the same cause.
  return [...Map.groupBy(reports, ({ kind, affected, message }) => JSON.stringify([kind, affected, message.replace(/\d+/g, '')]))]
    .map(([key, group]) => ({ ...group[0], key, members: group.map(report => report.member) }));
}

/** Returns the members that should have answered but did not, as pairs of a name and a cause. A failed one is listed as such elsewhere. */
export function silentMembers(report, members) {
  const gone = new Set(members.data?.filter(member => ['failed', 'left', 'replaced'].includes(member.status)).map(member => member.name));
  return Object.entries(report?.unreachable ?? {}).filter(([name]) => !gone.has(name));
}

/** The line in the header of every view; null until it is known. */
export function overallHealth({ health, members }) {
  if (health.error) return { status: 'unknown', message: 'The health of the members is unknown: ' + health.error };
  if (!health.data || !members.data) return null;
  const found = faults(health.data.members);
  const silent = silentMembers(health.data, members).length;
  const failed = members.data.filter(member => member.status === 'failed').length;
  const parts = [...new Set(found.map(fault => words(fault.kind))), failed && count(failed, 'member') + ' failed', silent && 'No answer from ' + count(silent, 'member')].filter(Boolean);
  return parts.length ? { status: found[0]?.status ?? 'degraded', message: a({ href: href('') }, parts.join(' · ')) } : null;
}

function card({ key, kind, feature, status: level, affected, since, message, command, members }, hasLink) {
  const view = hasLink && VIEW_OF_FEATURE[feature];
  return article({ key, class: 'reason is-' + level },
    h3(status(level, words(kind)), ' ', span({ class: 'hint' }, 'runbook entry ', code(kind), view && [' · ', a({ href: href(view) }, 'see ' + view)])),
    facts({ cause: message, affected: labels(affected), since: [moment(since)], 'reported by': memberLinks(members),
      command: command && [pre({ class: 'command' }, command)] }));
}

/** The reasons of all members, or of one `member`. With a `view`, only those that it explains, and nothing if there are none. */
export function Health({ health, members, search = '', isStale, member, view }) {
  const [limit, more] = usePaging('reasons', 10);
  const answers = (health.data?.members ?? []).filter(answer => !member || answer.member === member);
  const all = faults(answers).filter(fault => !view || VIEW_OF_FEATURE[fault.feature] === view);
  const found = all.filter(fault => matches(search, fault.kind, words(fault.kind), fault.message, ...fault.affected, ...fault.members));
  if (view && !all.length) return null;
  return panel('reasons', 'Health',
    progress(health),
    answers.length > 0 && !found.length && (all.length ? hint('No reason matches the search.')
      : isStale || health.error ? hint('Unknown: this page is not up to date.')
      : p(status('healthy', answers.length === 1 ? answers[0].member + ' reports no problem.' : answers.length + ' members report no problem.'))),
    div({ id: 'reasons' }, found.slice(0, limit).map(fault => card(fault, !view))),
    more(found.length),
    !view && unanswered(silentMembers(health.data, members).filter(([name]) => !member || name === member)));
}
