// The rate limiters: what each has allowed and denied, in all and on each node.
import { harmful, limiterStatus } from './harm.js';
import { Health, silentMembers } from './health.js';
import { usePagedReport } from './reports.js';
import { elements, grid, h, hint, matches, memberLink, number, panel, progress, share, status, unanswered, usePaging } from './widgets.js';

const { article, div, h3, p, span, td, tr } = elements;

const EFFECTS = { stopped: 'It denies the requests that it cannot count.', degraded: 'It may allow more than its limit.' };

const row = (name, { allowed, denied, fallbacks }, style = '') => tr({ class: style },
  td({ class: 'name' }, name), td({ class: 'number' }, number(allowed)), td({ class: 'number' }, number(denied)), td({ class: 'number' }, number(fallbacks)),
  td({ class: 'short rest' }, allowed + denied > 0 && share(denied / (allowed + denied))));

function Limiter({ uses, index }) {
  const [limit, more] = usePaging('limiter-' + index, 10);
  const total = Object.fromEntries(['allowed', 'denied', 'fallbacks'].map(field => [field, uses.reduce((sum, use) => sum + use[field], 0)]));
  const failing = uses.find(use => limiterStatus(use) === 'stopped') ?? uses.find(use => limiterStatus(use) === 'degraded');
  const level = failing ? limiterStatus(failing) : 'unknown';
  return article({ class: 'limiter reason is-' + level + ' ' + harmful(level === 'stopped') },
    h3(uses[0].name, span({ class: 'hint' }, [...new Set(uses.map(use => use.limit))].join('; ') + ', in group ' + uses[0].group)),
    failing && p({ class: 'why' }, status(level, failing.status.replace('_', ' ')), ' ', EFFECTS[level]),
    div({ class: 'scroll' }, grid('limiter-' + index, ['node', ['allowed', 'number'], ['denied', 'number'], ['fallbacks', 'number'], ['share denied', 'rest']],
      [uses.length > 1 && row('all', total, 'total'), ...uses.slice(0, limit).map(use => row(memberLink(use.member), use))])),
    more(uses.length));
}

export function Limits({ health, members, search }) {
  const [resource, pages] = usePagedReport('limits', { limit: 5000 }, members);
  const found = [...Map.groupBy(resource.data?.limiters ?? [], use => JSON.stringify([use.name, use.group]))]
    .filter(([, uses]) => uses.some(use => matches(search, use.name, use.group, use.member)));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    h(Health, { health, members, view: 'limits' }),
    panel('limits', 'Rate limits',
      progress(resource) || hint(found.length
        ? 'A node counts until it has not used a limiter for ten minutes. Fallbacks are those of the allowed and denied requests that were decided without the node that keeps the count for the key.'
        : search ? 'No rate limiter on this page matches the search.' : 'No node that has answered has used a rate limiter in the last ten minutes.'),
      div({ id: 'limits', class: 'cards' }, found.map(([key, uses], index) => h(Limiter, { key, uses, index }))),
      pages,
      unanswered(silentMembers(resource.data, members))));
}
