// The dashboard of an agent, of `grapevine ui` or of an inspector: the header, and the view that the URL names.
import { embedded, useResource } from './api.js';
import { Events } from './events.js';
import { Harm, harmful, useAssessment } from './harm.js';
import { overallHealth } from './health.js';
import { Jobs } from './jobs.js';
import { Keys } from './keys.js';
import { Limits } from './limits.js';
import { Locks } from './locks.js';
import { Member } from './member.js';
import { Members } from './members.js';
import { Network } from './network.js';
import { Overview } from './overview.js';
import { RepairScope } from './repairs.js';
import { useReport } from './reports.js';
import { Rings } from './rings.js';
import { href, useRoute } from './router.js';
import { Service, Services } from './services.js';
import { Collection, State } from './state.js';
import { Topics } from './topics.js';
import { count, elements, h, hint, progress, tally } from './widgets.js';

const { useEffect, useMemo, useRef } = preactHooks;
const { a, div, h1, header, input, main, nav, p, span } = elements;

/** `list` renders a view's own URL, and `item` one with a name. `needs` names a flag of the server. */
const VIEWS = [
  { path: '', title: 'Overview', list: Overview },
  { path: 'nodes', title: 'Nodes', list: Members, item: Member },
  { path: 'services', title: 'Services', list: Services, item: Service, needs: 'isGrapevine' },
  { path: 'jobs', title: 'Jobs', list: Jobs, item: Jobs, needs: 'isGrapevine' },
  { path: 'locks', title: 'Locks', list: Locks, needs: 'isGrapevine' },
  { path: 'limits', title: 'Limits', list: Limits, needs: 'isGrapevine' },
  { path: 'rings', title: 'Rings', list: Rings, needs: 'isGrapevine' },
  { path: 'state', title: 'State', list: State, item: Collection, needs: 'isGrapevine' },
  { path: 'topics', title: 'Topics', list: Topics, item: Topics, needs: 'isGrapevine' },
  { path: 'keys', title: 'Keys', list: Keys, item: Keys, needs: 'isAgent' },
  { path: 'events', title: 'Events', list: Events },
  { path: 'network', title: 'Network', list: Network, needs: 'isAgent' },
];

/** Returns why the page may not show the present; empty if it does. A node that is cut off or lags still knows its own health. */
function staleness(state, ...others) {
  const failed = [state, ...others].find(resource => resource.error);
  const { error, isolatedSince, source } = state.data ?? {};
  if (state.error || failed && !error)
    return 'No updates: ' + failed.error + '.' + (failed.time ? ' This is the last known state, from ' + failed.time.toLocaleTimeString() + '.' : '');
  return error || (isolatedSince
    ? 'No node has responded to ' + source + ' since ' + new Date(isolatedSince).toLocaleTimeString()
      + ': the others are down, or it is cut off from them. This page shows only what ' + source + ' knows.' : '');
}

function totals(members, summary) {
  return [
    tally(members.data ?? []),
    summary.data && count(summary.data.services.length, 'service'),
    embedded && 'as of ' + new Date(embedded.time).toLocaleString(),
  ].filter(Boolean).join(' · ');
}

/** Gives the failed members that have a successor a status of their own. */
const withReplacements = (members, successors = {}) => ({ ...members, data: members.data?.map(member =>
  member.status === 'failed' && Object.hasOwn(successors, member.name) ? { ...member, status: 'replaced', successor: successors[member.name] } : member) });

const changesMembers = event => event.type === 'member' || event.kind.endsWith('registered');

function App() {
  const [route, setSearch] = useRoute();
  const state = useResource('state', { pollMillis: 2000, timeoutMillis: 5000, affectedBy: event => event.type === 'state' });
  const { system, source, cluster, warnings = [], agent: isAgent } = state.data ?? {};
  const isGrapevine = system === 'Grapevine';
  // Each RTT costs the agent a lookup, so only the views that show them ask.
  const hasRtt = route.view === 'network' || route.view === 'nodes' && !route.name;
  const listed = useResource(system && 'members' + (hasRtt ? '?rtt' : ''), { affectedBy: changesMembers, pollMillis: isAgent ? 30000 : 2000 });
  const summary = useResource(isGrapevine && 'summary', { pollMillis: isAgent ? 10000 : 2000 });
  const members = useMemo(() => withReplacements(listed, summary.data?.replaced), [listed, summary.data]);
  const health = useReport(isGrapevine && 'health', {}, members);
  const harm = useAssessment({ health, members, summary });
  const banner = isGrapevine ? overallHealth({ health, members, services: summary.data?.services, harm }) : state.data?.health;
  const flags = { isGrapevine, isAgent };
  const views = VIEWS.filter(view => !view.needs || flags[view.needs]);
  const view = views.find(({ path }) => path === route.view);
  const component = route.name ? view?.item : view?.list;
  const title = cluster ?? (system ? system + ' · ' + source : 'Grapevine');
  const stale = staleness(state, members, summary);
  const isLost = !!stale && !!(!isGrapevine || state.error || members.error || health.error); // no node answers
  const certainty = { isStale: !!stale, isLost, isIsolated: !isLost && !!state.data?.isolatedSince, isAllClear: !stale && !banner && !!health.data };
  const address = href(route.view, route.name);

  useEffect(() => { document.title = (route.name || view?.title || 'Not found') + ' · ' + title; }, [address, title]);
  const content = useRef();
  const shown = useRef(address);
  useEffect(() => {
    if (shown.current === address) return;
    shown.current = address;
    content.current.focus({ preventScroll: true }); // the link that had the focus may be gone
    scrollTo(0, 0);
  }, [address]);

  // An inspector knows only whether the system as a whole is down.
  const page = div({ class: ['dashboard', stale && 'stale', harmful(!isGrapevine && banner?.status === 'down')].join(' ') },
    header(
      div({ class: 'heading' }, h1({ id: 'title' }, title), cluster && span({ id: 'source', class: 'hint' }, 'cluster, seen from ' + source)),
      p({ id: 'summary', role: 'status' }, totals(members, summary)),
      nav({ 'aria-label': 'Views' }, views.map(other => a({ href: href(other.path), 'aria-current': other === view ? 'page' : null }, other.title))),
      input({ id: 'search', type: 'search', placeholder: 'Search this view', 'aria-label': 'Search this view', value: route.search,
        disabled: route.view === 'network', onInput: event => setSearch(event.target.value) }),
      banner && !isLost && p({ id: 'health', role: 'status', class: 'is-' + banner.status }, banner.message),
      p({ id: 'error', role: 'alert' }, stale)),
    main({ ref: content, tabIndex: -1 },
      !system ? progress(state)
        : component ? h(component, { key: address, ...route, ...flags, ...certainty, warnings, health, members, summary, conditions: banner?.conditions })
        : hint('There is no such view.')));
  return h(Harm.Provider, { value: harm }, h(RepairScope, { server: state.data }, page));
}

preact.render(h(App), document.getElementById('app'));
