// How the nodes see and reach each other.
import { useResource } from './api.js';
import { harmful, useHarm } from './harm.js';
import { replacedNames } from './members.js';
import { MAX_LABELS, Tracing } from './tracing.js';
import { elements, grid, h, hint, memberLink, millis, panel, status, usePaging } from './widgets.js';

const { circle, details, div, g, li, p, summary, svg, td, text, title, tr, ul } = elements;

const group = members => members.length <= 2 ? members.join(', ') : details(summary(members.length + ' nodes'), members.join(', '));

/** A column per distinct view, the most common first, and a row per suspected node. */
export function MembershipViews({ isAgent, members }) {
  // An agent has to ask every node.
  const resource = useResource('views', { affectedBy: event => event.type === 'member', ...isAgent ? { throttleMillis: 5000, pollMillis: 30000 } : { pollMillis: 2000 } });
  const [rows, moreRows] = usePaging('views', 25);
  const [columns, moreColumns] = usePaging('view-columns', 10, 20);
  const { missed } = useHarm();
  if (!resource.data?.length) return null;
  const views = resource.data.filter(view => !view.error).sort((x, y) => y.members.length - x.members.length);
  const responding = views.reduce((sum, view) => sum + view.members.length, 0);
  const replaced = replacedNames(members);
  const suspected = [...new Set(views.flatMap(view => Object.keys(view.suspicions)))].filter(name => !replaced.has(name)).sort();
  const inferred = views.reduce((sum, view) => sum + (view.inferred ? view.members.length : 0), 0);
  const shown = views.slice(0, columns);
  return panel('views', 'Membership views',
    p({ id: 'views-hint', class: 'hint' }, resource.error ? 'Out of date: ' + resource.error
      : inferred ? 'Inferred, not reported: the view of ' + inferred + ' of ' + responding + ' responding nodes. '
        + (suspected.length ? 'A row per suspected node.' : 'There is no sign of a suspicion, but there may be one.')
      : suspected.length ? 'A row per suspected node, a column per group of nodes that agree.'
      : responding === 1 ? 'The only responding node sees every node as alive.'
      : responding ? 'All ' + responding + ' responding nodes agree that every node is alive.' : ''),
    moreColumns(views.length),
    div({ class: 'scroll', tabIndex: suspected.length ? 0 : -1 },
      grid('views', ['node', ...shown.map(view => view.inferred ? div(group(view.members), ' (inferred)') : group(view.members))], suspected.slice(0, rows).map(name => tr({ key: name, class: harmful(missed.has(name)) },
        td({ class: 'name' }, memberLink(name)),
        shown.map(({ suspicions }) => td(status(Object.hasOwn(suspicions, name) ? suspicions[name] : 'alive'))))))),
    moreRows(suspected.length),
    ul({ id: 'unreachable', class: 'hint' }, resource.data.filter(view => view.error)
      .map(view => li('No response from ' + view.members.join(', ') + ': ' + view.error))));
}

/** Returns an angle that depends only on the name, so that it is stable as members change. */
function angle(name) {
  let hash = 0;
  for (const letter of name) hash = (hash * 31 + letter.codePointAt(0)) % 1000003;
  return hash * 2.399963; // the golden angle spreads names that differ in their last letter
}

export function RttMap({ members }) {
  const [limit, more] = usePaging('map', 2000, 2000);
  const all = (members.data ?? []).filter(member => millis(member.rttMillis));
  const known = all.slice(0, limit);
  if (!known.length) return null;
  const farthest = known.reduce((max, member) => Math.max(max, member.rttMillis), 1);
  const radius = time => 100 * Math.log1p(time * 10) / Math.log1p(farthest * 10);
  const dot = ({ name, status, rttMillis }) => {
    const [x, y] = [Math.cos, Math.sin].map(project => radius(rttMillis) * project(angle(name)));
    const label = status === 'alive' ? name : name + ' (' + status + ')';
    return g({ key: name },
      circle({ class: 'dot ' + status + (status === 'alive' ? '' : ' hollow'), r: known.length > 200 && status === 'alive' ? 1 : 2, cx: x, cy: y }),
      title(label + ', ' + millis(rttMillis)),
      known.length <= MAX_LABELS && text({ x: x + (x < 0 ? -4 : 4), y: y + 2, 'text-anchor': x < 0 ? 'end' : 'start' }, label));
  };
  const ring = time => g(circle({ class: 'ring', r: radius(time) }), text({ y: 8 - radius(time), 'text-anchor': 'middle' }, time + ' ms'));
  return panel('map', 'Round-trip times',
    hint('From ' + (known.find(member => member.rttMillis === 0)?.name ?? 'the inspector') + ', in the middle. A hollow dot is not alive.'),
    svg({ id: 'map', viewBox: '-130 -110 260 220', role: 'img', 'aria-label': 'Nodes by round-trip time' },
      known.map(dot), [0.1, 1, 10, 100, 1000].filter(time => time <= farthest).map(ring)),
    more(all.length));
}

export const Network = props => div({ class: 'columns' }, h(MembershipViews, props), h(Tracing), h(RttMap, props));
