// One node or external host: the evidence for its status, its node checks and its instances.
import { useResource } from './api.js';
import { Charts } from './charts.js';
import { nodeClasses, useHarm } from './harm.js';
import { Health } from './health.js';
import { Instances, checkRows, maintenance } from './instances.js';
import { tagsOf } from './members.js';
import { Repairs, forceLeave } from './repairs.js';
import { explain } from './terms.js';
import { elements, facts, h, hint, labels, memberLink, millis, pairs, panel, progress, status } from './widgets.js';

const { div, li, ol, p, ul } = elements;

export function Member({ name, members, search, health, isStale, isGrapevine }) {
  const resource = useResource(isGrapevine && 'hosts/' + encodeURIComponent(name));
  const host = resource.data;
  const member = members.data?.find(other => other.name === (host?.name ?? name));
  const why = useResource(member && 'why/' + encodeURIComponent(member.name));
  const level = nodeClasses(useHarm(), name);
  const isLive = isGrapevine && ['alive', 'suspect'].includes(member?.status);
  if (!member && !host)
    return panel('member', name, progress(members) || isGrapevine && progress(resource) || hint('No node or external host has this name.'));
  return div({ class: 'stack' },
    panel('member', (member ? 'Node ' : 'External host ') + name,
      p({ class: 'counts ' + level }, member && status(member.status), host && host.health !== 'passing' && host.failure === null && status(host.health)),
      member?.successor && hint('It failed, and ', memberLink(member.successor), ' has started in its place.'),
      !member && hint('It has no agent, so only its checks tell whether it is up.'),
      facts({ address: member?.address ?? host.addresses.join(', '), RTT: millis(member?.rttMillis),
        [member ? 'tags' : 'metadata']: labels(member ? tagsOf(member) : pairs(host.metadata)) }),
      isGrapevine && ['failed', 'replaced'].includes(member?.status) && h(Repairs, { repairs: [forceLeave([member.name])] })),
    isLive && h(Health, { health, members, isStale, member: member.name }),
    isLive && h(Charts, { member: member.name }),
    member && panel('why', 'Evidence', progress(why), ol({ id: 'why' }, why.data?.evidence.map(line => li(line))), isGrapevine && explain(why.data?.evidence ?? [])),
    host && !member?.successor && panel('checks', 'Node checks',
      progress(resource),
      ul({ id: 'checks', class: (host.failure === null && !resource.error ? 'rows ' : 'rows stale ') + level }, maintenance('This host', host.maintenance), checkRows(host.checks)),
      !host.checks.length && hint('It has no node checks.')),
    host && !member?.successor && panel('instances', 'Service instances', h(Instances, { host: name, search })));
}
