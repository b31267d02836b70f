// The overview: what needs attention, and then the start of each list.
import { Charts } from './charts.js';
import { Cluster } from './cluster.js';
import { Events } from './events.js';
import { MAX_LABELED } from './graph.js';
import { harmful, useHarm } from './harm.js';
import { Health, ringTitle } from './health.js';
import { useInstances } from './instances.js';
import { Members } from './members.js';
import { MembershipViews, RttMap } from './network.js';
import { href } from './router.js';
import { Services } from './services.js';
import { count, elements, goodNews, grid, h, hint, matches, memberLink, panel, progress, serviceLink, severity, status, statusWord, usePaging } from './widgets.js';

const { a, div, li, span, td, tr, ul } = elements;

/** Lists causes, not effects: a failed host is one line, however many instances it has. */
function Problems({ members, summary, search, isStale, isAllClear }) {
  const [limit, more] = usePaging('problems', 10);
  const { missed, stoppedRings, stoppedServices } = useHarm();
  const failing = useInstances({ failing: '', search, limit });
  const failed = new Set(members.data?.filter(member => member.status === 'failed').map(member => member.name));
  const hosts = [
    ...(summary.data?.hosts ?? []).filter(host => host.health !== 'passing').map(host => failed.has(host.name) ? { ...host, health: 'failed' } : host),
    ...(members.data ?? []).filter(member => member.status === 'suspect')
      .map(({ name }) => ({ name, health: 'suspect', reason: 'it did not respond to a probe' })),
  ].filter(host => matches(search, host.name, statusWord(host.health), host.reason));
  const stopped = [...stoppedServices].filter(name => matches(search, name));
  const rings = stoppedRings.map(ring => ring.name).filter(name => matches(search, name));
  const problems = [
    ...stopped.map(name => ({ key: name, health: 'stopped', isHarmful: true, link: serviceLink(name), reason: 'no instance of this service works' })),
    ...hosts.map(host => ({ key: JSON.stringify([host.name, host.health]), health: host.health, isHarmful: missed.has(host.name), link: memberLink(host.name),
      reason: host.reason + (host.instances ? ' (affects ' + count(host.instances, 'instance') + ')' : '') })),
    ...rings.map(name => ({ key: JSON.stringify([name]), health: 'stopped', isHarmful: true, link: a({ href: href('rings', '', name) }, ringTitle(name)),
      reason: 'no node may do its work' })),
    ...(failing.data?.instances ?? []).map(({ service, id, host, health, reason }) => ({ key: JSON.stringify([host.name, service, id]), health, reason,
      isHarmful: stoppedServices.has(service), link: a({ href: href('services', service, failing.data.matching > limit ? host.name : '') },
        service + (id === service ? '' : ' (' + id + ')') + ' on ' + host.name) })),
  ].sort((x, y) => y.isHarmful - x.isHarmful || severity(y.health) - severity(x.health));
  const isEmpty = !problems.length && summary.data && failing.data && members.data && !failing.error;
  return panel('problems', 'Failures and checks',
    progress(failing),
    isEmpty && (search ? hint('No problem matches the search.')
      : isStale ? hint('Unknown: this page is not up to date.')
      : goodNews(isAllClear, isAllClear ? 'No node is missing, and all checks are passing.' : 'No node is listed as failed, and no check is failing.')),
    ul({ id: 'problems', class: 'rows' }, problems.slice(0, limit).map(({ key, health, isHarmful, link, reason }) =>
      li({ key, class: harmful(isHarmful) }, status(health), span(link, ': ', reason)))),
    more(stopped.length + rings.length + hosts.length + (failing.data?.matching ?? 0)));
}

const Conditions = ({ conditions }) => panel('conditions', 'Conditions',
  grid('conditions', ['result', 'what must be true', 'evidence'], conditions.map(condition =>
    tr({ key: condition.name }, td(status(condition.status, condition.result)), td(condition.statement), td(condition.evidence)))));

const inspected = props => div({ class: 'columns inspector' },
  props.conditions?.length > 0 && h(Conditions, props),
  props.warnings.length > 0 && panel('warnings', 'Warnings', ul({ id: 'warnings' }, [...new Set(props.warnings)].map(warning => li(warning)))),
  h(Members, { ...props, first: 25 }),
  h(Events, { ...props, first: 10 }),
  h(MembershipViews, props),
  h(RttMap, props));

export const Overview = props => !props.isGrapevine ? inspected(props) : div({ class: props.members.data?.length > MAX_LABELED ? 'columns large' : 'columns' },
  h(Cluster, props),
  div({ class: 'stack' }, h(Health, { ...props, view: '', first: 3 }), h(Problems, props), h(Services, { ...props, first: 10 })),
  h(Charts),
  h(Members, { ...props, first: 10, isBrief: true }),
  h(Events, { ...props, first: 6 }));
