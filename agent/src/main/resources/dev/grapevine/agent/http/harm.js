// The rule for colors. Red: some work is done by no node. Amber: something is wrong, but the work goes on.
// So a failed node or check is amber, unless it is part of something that has stopped. The class `harmful` says that it is.
// A node is marked only for what is wrong with itself, and not for the trouble of a job or a ring that it reports.
import { useReport } from './reports.js';

const { useContext, useMemo } = preactHooks;

/** Reasons about work that only one node does at a time, so that no other makes up for it. */
const STOPS_THE_CLUSTER = ['JOB_STUCK', 'LOCK_STUCK'];

/** Reasons with which one node cannot do some work. The work has stopped once all nodes report that. */
const STOPS_A_NODE = ['CLOSED', 'EVENT_LOOP_STALLED', 'NAME_CONFLICT', 'NOT_JOINED', 'ISOLATED', 'STATE_OVERFLOW', 'QUORUM_LOST',
  'REPLICATION_FAILING', 'DISK_FAILING', 'BACKING_STORE_FAILING', 'COLLECTION_FULL', 'TOPIC_STALLED', 'RPC_FAILING'];

/** The features and kinds of reasons that are about work which the nodes share, and not about the node that reports them. */
const SHARED = ['COORDINATION', 'RINGS', 'ARBITER', 'TOPICS', 'RPC', 'MEMBERS_UNRESPONSIVE', 'QUORUM_LOST', 'REPLICATION_FAILING', 'COLLECTION_FULL'];

/** Each feature depends on those before it, so its faults may be their consequences. A kind that is listed has its own place. */
const CAUSES_FIRST = ['NODE', 'DISK', 'CERTIFICATES', 'NETWORK', 'SEEDS', 'MEMBERSHIP', 'QUORUM_LOST', 'ARBITER', 'RINGS', 'STATE', 'REPLICATION_FAILING',
  'TOPICS', 'RPC', 'SERVICES', 'CACHES', 'COORDINATION_STALLED', 'DEFINITIONS_DIFFER', 'LOCK_STUCK', 'JOB_STUCK', 'COORDINATION', 'OPERATION_FAILING'];

const isShared = ({ kind, feature }) => SHARED.includes(kind) || SHARED.includes(feature);
const depth = ({ kind, feature }) => CAUSES_FIRST.indexOf(CAUSES_FIRST.includes(kind) ? kind : feature);

/** An instance with a warning still gets requests. */
export const serviceStatus = ({ passing, warning, critical }) =>
  passing + warning === 0 ? critical ? 'stopped' : 'unknown' : warning + critical ? 'degraded' : 'healthy';

const JOB_STATUSES = { stopped: 'stopped', stuck: 'stopped', overdue: 'stopped', failing: 'stopped', skipped: 'stopped',
  paused: 'warning', running_late: 'warning', late: 'warning', retrying: 'warning', running: 'active', on_schedule: 'healthy' };
export const jobStatus = job => JOB_STATUSES[job.status] ?? 'unknown';
export const limiterStatus = use => ({ failing_closed: 'stopped', failing_open: 'degraded' })[use.status] ?? 'unknown';

/** Reasons that do not say whether work has stopped, and the report that does. */
const EXPLAINED_BY = { JOB_OVERDUE: 'jobs', JOB_FAILING: 'jobs', RATE_LIMIT_FAILING: 'limits' };

/** Returns each fault once, with the nodes that report it: causes before their consequences, and otherwise the oldest first. */
function faults(answers, stoppedRings, stoppedWork) {
  const reports = answers.flatMap(({ member, reasons }) => reasons.map(reason => ({ ...reason, member })))
    .sort((x, y) => Date.parse(x.since) - Date.parse(y.since));
  const byKind = Map.groupBy(reports, report => report.kind);
  const isEverywhere = (kind, affected) => byKind.get(kind).length === answers.length
    && byKind.get(kind).every(other => !affected.length || other.affected.includes(affected[0]));
  const hasStopped = ({ kind, affected }) => kind === 'RING_UNAVAILABLE' ? stoppedRings.some(ring => affected.includes(ring.name))
    : kind in EXPLAINED_BY ? stoppedWork[EXPLAINED_BY[kind]].some(({ name }) => affected.includes(name))
    : STOPS_THE_CLUSTER.includes(kind) || STOPS_A_NODE.includes(kind) && isEverywhere(kind, affected);
  // Messages that differ only in their figures have the same cause. So do those about a job's last run, of which some nodes hear later.
  const cause = ({ kind, message }) => ['JOB_FAILING', 'JOB_OVERDUE'].includes(kind) ? '' : message.replace(/\d+/g, '');
  return [...Map.groupBy(reports, report => JSON.stringify([report.kind, report.affected, cause(report)]))]
    .map(([key, group]) => ({ ...group[0], key, members: group.map(report => report.member), status: hasStopped(group[0]) ? 'stopped' : 'degraded' }))
    .sort((x, y) => depth(x) - depth(y));
}

function assess(answers = [], members = [], services = [], rings = [], jobs = [], limiters = []) {
  const stoppedRings = rings.filter(ring => ring.status === 'stopped');
  const found = faults(answers, stoppedRings,
    { jobs: jobs.filter(job => jobStatus(job) === 'stopped'), limits: limiters.filter(use => limiterStatus(use) === 'stopped') });
  const stopped = found.filter(fault => fault.status === 'stopped');
  const stoppedServices = new Set(services.filter(service => serviceStatus(service.counts) === 'stopped').map(service => service.name));
  return {
    faults: found, stoppedRings, stoppedServices,
    /** The nodes that report a fault of their own. */
    faulty: new Set(found.filter(fault => !isShared(fault)).flatMap(fault => fault.members)),
    /** The nodes whose failure or failing checks have stopped something. */
    missed: new Set([
      ...members.filter(member => member.services?.some(name => stoppedServices.has(name))).map(member => member.name),
      ...stoppedRings.flatMap(ring => ring.members.filter(member => member.status !== 'alive').map(member => member.name)),
      ...stopped.some(fault => ['QUORUM_LOST', 'ISOLATED'].includes(fault.kind))
        ? members.filter(member => member.status === 'failed').map(member => member.name) : []]),
  };
}

/** Works out the harm from the reports. Only the report of the rings tells whether one is unavailable on all of its nodes. */
export function useAssessment({ health, members, summary }) {
  const needsRings = health.data?.members.some(answer => answer.reasons.some(reason => reason.kind === 'RING_UNAVAILABLE'));
  const { data } = useReport(needsRings && 'rings', {}, members);
  const rings = needsRings ? data?.rings : undefined;
  const needs = report => health.data?.members.some(answer => answer.reasons.some(reason => EXPLAINED_BY[reason.kind] === report)) && report;
  const jobs = useReport(needs('jobs'), { limit: 1000 }, members).data?.jobs;
  const limiters = useReport(needs('limits'), { limit: 5000 }, members).data?.limiters;
  return useMemo(() => ({
    ...assess(health.data?.members, members.data, summary.data?.services, rings, jobs, limiters),
    /** The nodes that have just answered, and so are alive whatever else may be out of date. */
    answering: new Set(health.error ? [] : health.data?.members.map(answer => answer.member)),
  }), [health.data, health.error, members.data, summary.data, rings, jobs, limiters]);
}

export const Harm = preact.createContext();
export const useHarm = () => useContext(Harm);
export const harmful = isHarmful => isHarmful ? 'harmful' : '';

/** The classes of an element that shows the status of a node. */
export const nodeClasses = ({ missed, answering }, name) => harmful(missed.has(name)) + (answering.has(name) ? ' answering' : '');
