// The topics: who publishes, who subscribes, and how far each subscriber lags.
import { Health, silentMembers } from './health.js';
import { usePagedReport } from './reports.js';
import { href } from './router.js';
import { bytes, count, duration, elements, grid, h, hint, matches, memberLink, number, panel, progress, status, unanswered } from './widgets.js';

const { a, div, td, tr } = elements;

const LAGGING_MILLIS = 1000;

function flow({ subscribers, paused, lagMillis, waitingBytes }) {
  if (paused) return status('stopped', 'holds up the publishers');
  if (lagMillis >= LAGGING_MILLIS) return status('warning', 'lags');
  if (waitingBytes) return status('warning', bytes(waitingBytes) + ' wait to be sent');
  return subscribers > 0 && status('passing', 'keeps up');
}

export function Topics({ name, health, members, search }) {
  const [resource, pages] = usePagedReport('topics', { topic: name, limit: 1000 }, members);
  const found = (resource.data?.topics ?? []).filter(use => matches(search, use.topic, use.member));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    h(Health, { health, members, view: 'topics' }),
    panel('topics', name ? 'Topic ' + name : 'Topics',
      progress(resource) || !found.length && hint(search ? 'Nothing on this page matches the search.' : 'No node publishes or subscribes.'),
      div({ class: 'scroll wraps' }, grid('topics', ['topic', 'node', ['published', 'number'], ['subscribers', 'number'], ['lag', 'number'], ['status', 'rest']],
        found.map((use, i) => tr({ key: JSON.stringify([use.topic, use.member]) },
          td({ class: 'name' }, use.topic !== found[i - 1]?.topic && a({ href: href('topics', use.topic) }, use.topic)),
          td({ class: 'name' }, memberLink(use.member)),
          td({ class: 'number' }, number(use.published)),
          td({ class: 'number' }, number(use.subscribers)),
          td({ class: 'number' }, use.lagMessages ? count(use.lagMessages, 'message') + ', ' + duration(use.lagMillis) : use.subscribers > 0 && 'none'),
          td({ class: 'rest' }, flow(use)))))),
      pages,
      unanswered(silentMembers(resource.data, members))));
}
