// The instances of a service or a host, each with the reason for its health.
import { useResource } from './api.js';
import { harmful, useHarm } from './harm.js';
import { explain } from './terms.js';
import { elements, facts, h, hint, labels, memberLink, memberLinks, pairs, progress, serviceLink, status, statusWord, usePaging } from './widgets.js';

const { useEffect, useState } = preactHooks;
const { b, details, div, li, p, pre, span, summary, ul } = elements;

/** The agent filters, sorts and pages, so that the browser never loads the whole catalog. */
export function useInstances(query) {
  const [search, setSearch] = useState(query.search);
  useEffect(() => {
    const timer = setTimeout(() => setSearch(query.search), 150); // not a request per keystroke
    return () => clearTimeout(timer);
  }, [query.search]);
  return useResource('instances?' + new URLSearchParams({ ...query, search }));
}

export const maintenance = (subject, reason) => reason !== null && li(status('maintenance'), div(b(subject + ' is in maintenance'), pre(reason)));

export const checkRows = (checks, prefix = '') => checks.map(check => li({ key: prefix + check.id }, status(check.health), div(
  b(prefix + check.name), ' ', span({ class: 'hint' }, [check.type, check.id].filter(Boolean).join(' · ')),
  check.notes && hint(check.notes),
  check.output ? pre(check.output) : hint('No output.'))));

function endpoint({ address, port }) {
  return !port ? address : (address.includes(':') ? '[' + address + ']' : address) + ':' + port;
}

function body(instance) {
  const { host } = instance;
  const hasChecks = instance.checks.length + host.checks.length > 0;
  return div({ class: 'body' },
    ul({ class: 'rows' },
      host.failure !== null && li(status('failed'), div(b('Its host ', memberLink(host.name), ' has failed'), pre(host.failure.replaceAll('; ', '\n')), explain([host.failure]),
        hasChecks && hint('The results below are the last that it reported.'))),
      maintenance('Its host', host.maintenance),
      maintenance('This instance', instance.maintenance)),
    ul({ class: host.failure === null ? 'rows' : 'rows stale' }, checkRows(instance.checks), checkRows(host.checks, 'Host: ')),
    !hasChecks && hint('It has no checks.'),
    facts({ service: [serviceLink(instance.service)], host: [memberLink(host.name), host.external && ' (external)'], ID: instance.id,
      tags: labels(instance.tags), metadata: labels(pairs(instance.metadata)) }));
}

function InstanceCard({ instance, title, startsOpen }) {
  const [choice, setChoice] = useState(null);
  const isOpen = choice ?? startsOpen;
  return details({ class: 'instance ' + harmful(useHarm().stoppedServices.has(instance.service)), open: isOpen },
    summary({ onClick: event => { event.preventDefault(); setChoice(!isOpen); } },
      status(instance.health), ' ', b(title), ' ', span({ class: 'hint' }, endpoint(instance)), ' ',
      !isOpen && (instance.reason || labels(instance.tags))),
    isOpen && body(instance));
}

const isFailing = instance => instance.maintenance !== null || instance.checks.some(check => check.health !== 'passing');

/** Takes either a service or a host. */
export function Instances({ service, host, search }) {
  const [limit, more] = usePaging('instances', 50);
  const resource = useInstances({ ...service ? { service } : { host }, search, limit });
  const { stoppedServices } = useHarm();
  if (!resource.data) return progress(resource);
  const { counts, matching, instances, replaced } = resource.data;
  const present = ['critical', 'warning', 'passing'].filter(health => counts[health]);
  return div({ class: resource.error ? 'stale' : '' },
    progress(resource),
    p({ class: 'counts ' + harmful(instances.some(instance => stoppedServices.has(instance.service))) }, present.map(health => status(health, counts[health] + ' ' + statusWord(health)))),
    !matching && hint(present.length ? 'No instance matches the search.' : 'No instance is registered.'),
    div({ id: 'instances' }, instances.map(instance => h(InstanceCard, {
      key: JSON.stringify([instance.host.name, instance.id]), instance,
      // A host's own view already says what is wrong with the host.
      startsOpen: matching === 1 || (service ? instance.health !== 'passing' : isFailing(instance)),
      title: service ? instance.id + ' on ' + instance.host.name : instance.service + (instance.id === instance.service ? '' : ' (' + instance.id + ')'),
    }))),
    more(matching),
    replaced.length > 0 && div({ id: 'replaced', class: 'hint' }, 'History: it also ran on nodes that have been replaced: ', memberLinks(replaced)));
}
