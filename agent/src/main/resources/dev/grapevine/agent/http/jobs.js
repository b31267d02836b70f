// The scheduled jobs: their last runs, their next one, and why one does not run.
import { harmful, useHarm } from './harm.js';
import { GROUP_RING, Health, silentMembers } from './health.js';
import { Repairs } from './repairs.js';
import { usePagedReport } from './reports.js';
import { href } from './router.js';
import { Timeline } from './timeline.js';
import { clock, duration, elements, facts, grid, h, hint, matches, memberLink, moment, panel, progress, severity, status, unanswered, usePaging } from './widgets.js';

const { a, article, details, div, h3, p, span, summary, td, tr } = elements;

const OVERDUE_MILLIS = 10000; // longer than a failover, as in `grapevine jobs`
const MAX_LANES = 6; // of a job that many nodes have, only those that have run it get one

const OUTCOMES = { succeeded: 'passing', running: 'active', skipped: 'left', unknown: 'unknown' }; // the others are failures
const FAULTS = { JOB_STUCK: 'stuck', JOB_OVERDUE: 'overdue', JOB_FAILING: 'failing' };

/** A run whose node is gone stays `running` until its group has recorded the loss. */
function describeRun(run, isGone) {
  const outcome = run.outcome === 'running' && isGone(run.member) ? 'unknown' : run.outcome;
  const isSkipped = outcome === 'skipped';
  const started = isSkipped ? run.scheduled : run.started;
  const start = Date.parse(started);
  const millis = outcome === 'running' ? Math.max(0, Date.now() - start) : run.durationMillis;
  const [text, lane] = [outcome.replace('_', ' '), isSkipped ? '' : run.member];
  const took = ['skipped', 'unknown', 'lost'].includes(outcome) ? '' : duration(millis);
  return { ...run, outcome, started, start, millis, text, lane, took, status: OUTCOMES[outcome] ?? 'failed',
    title: [text, new Date(start).toLocaleString(), took].filter(Boolean).join(', ') };
}

/** Returns a job's status, its word, and why the job does not run or succeed. */
function condition(job, harm) {
  const ring = harm.stoppedRings.find(({ name }) => name === GROUP_RING + job.group);
  if (ring) return ['stopped', 'stopped', ['Its group has stopped, so no node may run it. ', a({ href: href('rings', '', ring.name) }, 'See why.')]];
  const fault = harm.faults.find(({ kind, affected, members }) => kind in FAULTS && affected.includes(job.name)
    && (!job.members.length || members.some(name => job.members.includes(name))));
  if (fault) return ['stopped', FAULTS[fault.kind], 'The ' + fault.message + '.'];
  const [last] = job.runs;
  if (last?.outcome === 'running') return ['active', 'running'];
  if (job.paused) return ['warning', 'paused', 'Its runs are skipped until it is resumed.'];
  if (!job.members.length) return ['unknown', 'no node', 'No node that has answered has this job in its code.'];
  if (Date.now() - Date.parse(job.nextRun) > OVERDUE_MILLIS) return ['warning', 'late', 'Its next run is due by this browser\'s clock, but has not started.'];
  if (job.retries.length) return ['warning', 'retrying', 'A run has not succeeded, and will be repeated.'];
  return !last ? ['unknown', 'not run yet'] : last.outcome === 'succeeded' ? ['healthy', 'on schedule'] : ['warning', 'last run ' + last.text];
}

function repairs({ group, name, paused, runs }) {
  const control = (action, short, effect, slot) => ({ name: 'jobs ' + action, short, label: short + ': ' + name, effect, slot, query: { group, name }, operands: [name], options: { group } });
  return [
    control('trigger', 'Run now', 'The job runs once, on one node, even if it is paused.'),
    paused ? control('resume', 'Resume', 'The job runs by its schedule again.', 'pause')
      : control('pause', 'Pause', 'The job\'s runs are skipped until it is resumed. A run that is under way goes on.', 'pause'),
    runs[0]?.outcome === 'running' && control('cancel', 'Cancel the run', 'The run is interrupted, and is not retried. The job goes on within 10 s.')];
}

const runTable = (id, runs) => div({ class: 'scroll wraps' }, grid(id, ['started', 'node', ['took', 'number'], ['outcome', 'rest']], runs.map(run => tr(
  td({ class: 'short', title: run.started }, clock(new Date(run.start))),
  td({ class: 'name' }, run.lane && memberLink(run.lane)),
  td({ class: 'number' }, run.took),
  td({ class: 'rest' }, status(run.status, run.text), ' ',
    span({ class: 'hint' }, [run.triggered && 'triggered', run.attempt > 1 && 'attempt ' + run.attempt, run.error].filter(Boolean).join(' · ')))))));

function card(job, index, isAlone) {
  const [level, word, why] = job.condition;
  const [last] = job.runs;
  const coming = [...job.retries.map(time => ['retry', time]), ['next run', job.nextRun]].filter(([, time]) => time)
    .map(([what, time]) => ({ start: Date.parse(time), title: what + ', ' + new Date(time).toLocaleString() }));
  const lanes = [...new Set([...job.members.length <= MAX_LANES ? job.members : [], ...job.runs.map(run => run.lane)])].sort();
  return article({ key: JSON.stringify([job.group, job.name]), class: 'job reason is-' + level + ' ' + harmful(level === 'stopped') },
    h3(a({ href: href('jobs', job.name) }, job.name), status(level, word)),
    why && p({ class: 'why' }, why),
    facts({
      'last run': last ? [moment(last.started)] : 'none yet',
      outcome: last && [status(last.status, last.text), last.lane && [' on ', memberLink(last.lane)], last.took && (last.outcome === 'running' ? ' for ' : ' in ') + last.took],
      error: last?.status === 'failed' && word !== 'failing' && last.error,
      'next run': job.paused ? 'none while it is paused' : job.nextRun ? [moment(job.nextRun)] : 'none',
      retry: job.retries.slice(0, 1).map(moment),
      schedule: job.schedule + ', in group ' + job.group }),
    last && [h(Timeline, { runs: job.runs, lanes, coming }), details({ class: 'runs', open: isAlone }, summary('The last runs as a table'), runTable('runs-' + index, job.runs))],
    h(Repairs, { repairs: repairs(job) }));
}

export function Jobs({ name, health, members, search }) {
  const harm = useHarm();
  const [resource, pages] = usePagedReport('jobs', { name, limit: 1000 }, members);
  const [limit, more] = usePaging('jobs', 20);
  const live = new Set(members.data?.filter(member => ['alive', 'suspect'].includes(member.status)).map(member => member.name));
  const isGone = member => members.data && !live.has(member);
  const rank = ({ condition: [level] }) => Math.max(1, severity(level)); // so that a card does not move whenever its job runs
  const found = (resource.data?.jobs ?? [])
    .map(job => ({ ...job, runs: job.runs.map(run => describeRun(run, isGone)) })).map(job => ({ ...job, condition: condition(job, harm) }))
    .filter(job => matches(search, job.name, job.group, job.condition[1], ...job.members)).sort((x, y) => rank(y) - rank(x));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    panel('jobs', name ? 'Job ' + name : 'Jobs',
      progress(resource) || !found.length && hint(search ? 'No job on this page matches the search.' : 'No node that has answered has scheduled ' + (name ? 'this job.' : 'a job.')),
      div({ id: 'jobs', class: 'cards' }, found.slice(0, limit).map((job, index) => card(job, index, found.length === 1))),
      more(found.length), pages,
      unanswered(silentMembers(resource.data, members))),
    h(Health, { health, members, view: 'jobs' }));
}
