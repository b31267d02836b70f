// The cluster as a graph and in words: the nodes by zone, who suspects whom, and the broken paths.
import { Graph, MAX_LABELED } from './graph.js';
import { useHarm } from './harm.js';
import { silentMembers } from './health.js';
import { Repairs, forceLeave } from './repairs.js';
import { useReport } from './reports.js';
import { href } from './router.js';
import { elements, goodNews, h, hint, matches, memberLink, memberLinks, number, panel, progress, tally, usePaging } from './widgets.js';

const { useMemo } = preactHooks;
const { b, div, li, p, span, ul } = elements;

const MAX_ARROWS = 300; // a fault on all paths has as many as the square of the nodes
const MAX_NAMED = 8; // among many nodes, only so many names can be read

/** What a reason says about the paths to the nodes that it names. A path with several is described by the first. */
const PATH_FAULTS = {
  KEY_MISMATCH: 'no encryption key in common',
  CERTIFICATE_INVALID: 'a certificate is refused',
  RELAYED: 'relayed through another node',
  NOTHING: 'neither UDP nor TCP works',
  UDP_BLOCKED: 'UDP is blocked, so it falls back to TCP',
  TCP_BLOCKED: 'TCP is blocked',
  MTU_REDUCED: 'large UDP packets are dropped',
};

/** The classes of the graph's nodes, with their signs in the legend. */
const LEGEND = {
  alive: ['●', 'healthy'], degraded: ['■', 'has a fault of its own'], suspect: ['▲', 'suspect'],
  failed: ['◆', 'failed'], stopped: ['◆', 'failed, and work has stopped'], unknown: ['○', 'health unknown'],
};

/** Returns { sources, fault, targets }, where the sources say the same about the same targets. That a failed node cannot be reached is no news. */
function brokenPaths(answers, live) {
  const paths = answers.flatMap(({ member, reasons }) => {
    const named = new Map(reasons.map(reason => [reason.kind, new Set(reason.affected)]));
    const has = (kind, name) => kind === 'NOTHING' ? has('UDP_BLOCKED', name) && has('TCP_BLOCKED', name) : named.get(kind)?.has(name);
    const targets = new Set(reasons.filter(reason => reason.kind in PATH_FAULTS).flatMap(reason => reason.affected).filter(name => live.has(name)));
    return [...Map.groupBy(targets, name => Object.keys(PATH_FAULTS).find(kind => has(kind, name)))]
      .map(([fault, names]) => ({ from: member, fault, targets: names }));
  });
  return [...Map.groupBy(paths, ({ fault, targets }) => JSON.stringify([fault, targets])).values()]
    .map(same => ({ ...same[0], sources: same.map(path => path.from) }));
}

/** Returns the nodes whose probes each suspect or failed node has not answered. */
function useSuspicions(members) {
  const [suspects, failed] = ['suspect', 'failed'].map(status =>
    useReport(members.data?.some(member => member.status === status) && 'members', { status, limit: 5000 }, members).data);
  return useMemo(() => new Map([suspects, failed].flatMap(report => report?.members ?? [])
    .map(member => [member.status + ' ' + member.name, member.suspectedBy])), [suspects, failed]);
}

function model({ members, health, harm, suspicions, isLost, isIsolated, search }) {
  const present = (members.data ?? []).filter(member => !['left', 'replaced'].includes(member.status));
  const answers = health.error ? [] : health.data?.members ?? [];
  function classOf({ name, status }) {
    if (isLost) return 'unknown';
    if (status === 'failed') return harm.missed.has(name) ? 'stopped' : 'failed';
    if (status === 'suspect') return 'suspect';
    return !harm.answering.has(name) ? 'unknown' : harm.faulty.has(name) ? 'degraded' : 'alive';
  }
  const noteOf = ({ name }) => isIsolated && (harm.answering.has(name) ? 'answers' : present.length <= MAX_LABELED && 'unreachable');
  const hasZones = present.some(member => member.tags.zone);
  const zoneOf = member => hasZones ? member.tags.zone || 'no zone' : '';
  const suspects = present.filter(member => ['suspect', 'failed'].includes(member.status))
    .map(member => ({ ...member, by: suspicions.get(member.status + ' ' + member.name) ?? [] }));
  const live = new Set(present.filter(member => member.status !== 'failed').map(member => member.name));
  const paths = brokenPaths(answers, live);
  const notable = search ? present.map(member => member.name).filter(name => matches(search, name)).sort((x, y) => x.length - y.length)
    : [...suspects.map(member => member.name), ...paths.flatMap(({ targets }) => targets.length === 1 ? targets : [])];
  const named = new Set([...new Set(notable)].slice(0, MAX_NAMED));
  return {
    suspects, paths,
    zones: [...Map.groupBy(present, zoneOf)].sort(([x], [y]) => x.localeCompare(y)),
    nodes: present.map(member => ({ id: member.name, group: zoneOf(member), status: classOf(member), note: noteOf(member),
      isNamed: named.has(member.name) || noteOf(member) === 'answers', description: LEGEND[classOf(member)][1] })).sort((x, y) => x.group.localeCompare(y.group)),
    arrows: isLost ? [] : [
      ...suspects.flatMap(({ name, by }) => by.filter(from => live.has(from)).map(from => ({ from, to: name, status: harm.missed.has(name) ? 'stopped' : 'suspect' }))),
      ...paths.flatMap(({ sources, targets }) => sources.flatMap(from => targets.map(to => ({ from, to, status: 'degraded', isDashed: true }))))],
  };
}

function legend(nodes, arrows) {
  const used = new Set(nodes.map(node => node.status));
  const item = (name, sign, text) => span(span({ class: name, 'aria-hidden': true }, sign), ' ' + text);
  return p({ class: 'legend' },
    Object.entries(LEGEND).filter(([name]) => used.has(name)).map(([name, [sign, text]]) => item(name, sign, text)),
    arrows.some(arrow => !arrow.isDashed) && item('', '⟶', 'suspects'),
    arrows.some(arrow => arrow.isDashed) && item('degraded', '⇢', 'broken path'));
}

export function Cluster({ members, health, isStale, isLost, isIsolated, isAllClear, search }) {
  const harm = useHarm();
  const suspicions = useSuspicions(members);
  const [limit, more] = usePaging('findings', 6);
  const { nodes, arrows, zones, suspects, paths } = useMemo(() => model({ members, health, harm, suspicions, isLost, isIsolated, search }),
    [members.data, health, harm, suspicions, isLost, isIsolated, search]);
  const edges = useMemo(() => arrows.slice(0, MAX_ARROWS), [arrows]);
  const findings = [
    ...suspects.filter(({ name, by }) => matches(search, name, ...by)).map(member => () =>
      [memberLink(member.name), member.status === 'failed' ? ' has failed' : ' is suspect', member.by.length > 0 && [': it did not answer the probes of ', memberLinks(member.by)]]),
    ...paths.filter(({ sources, targets }) => matches(search, ...sources, ...targets)).map(({ sources, fault, targets }) => () =>
      ['From ', memberLinks(sources), ' to ', memberLinks(targets), ': ' + PATH_FAULTS[fault]])];
  const failed = suspects.filter(member => member.status === 'failed').map(member => member.name);
  const isKnown = !isStale && health.data && !health.error && !silentMembers(health.data, members).length;
  return panel('cluster', 'Cluster', !members.data ? progress(members) : [
    h(Graph, { id: 'graph', label: 'The nodes by zone. The text below says the same', nodes, edges,
      onSelect: name => location.hash = href('nodes', name) }),
    legend(nodes, edges),
    arrows.length > edges.length && hint('Only ' + edges.length + ' of ' + number(arrows.length) + ' arrows are drawn.'),
    zones[0]?.[0] && p({ id: 'zones', class: 'legend' }, zones.map(([zone, group]) => span(b(zone), ' ' + tally(group)))),
    ul({ id: 'findings', class: 'rows' }, findings.slice(0, limit).map(finding => li(div(finding())))),
    more(findings.length),
    isKnown && !suspects.length && !paths.length && goodNews(isAllClear, 'No node is suspected, and none reports a broken path.'),
    failed.length > 0 && h(Repairs, { repairs: [forceLeave(failed)] })]);
}
