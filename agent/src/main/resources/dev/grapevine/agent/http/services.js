// The list of services, and one service with its instances.
import { serviceStatus } from './harm.js';
import { Instances } from './instances.js';
import { href } from './router.js';
import { elements, grid, h, hint, matches, panel, progress, serviceLink, severity, someLabels, status, usePaging } from './widgets.js';

const { td, tr } = elements;

const total = ({ passing, warning, critical }) => passing + warning + critical;

export function Services({ summary, search, first = 50 }) {
  const [limit, more] = usePaging('services', first);
  const found = (summary.data?.services ?? [])
    .filter(service => matches(search, service.name, serviceStatus(service.counts), ...service.tags))
    .sort((x, y) => severity(serviceStatus(y.counts)) - severity(serviceStatus(x.counts)));
  return panel('services', 'Services',
    summary.data ? !found.length && hint(search ? 'No service matches the search.' : 'No service is registered.') : progress(summary),
    grid('services', ['name', 'status', 'passing', ['tags', 'rest']], found.slice(0, limit).map(({ name, counts, tags }) => tr({ key: name },
      td({ class: 'name' }, serviceLink(name)),
      td(status(serviceStatus(counts))),
      td({ class: 'short' }, counts.passing + ' of ' + total(counts)),
      td({ class: 'rest' }, someLabels(tags, href('services', name)))))),
    more(found.length));
}

export const Service = ({ name, search }) => panel('service', 'Service ' + name, h(Instances, { service: name, search }));
