// The scheduled jobs: their last runs, their next one, and why one does not run.
import { harmful, jobStatus } from './harm.js';
import { GROUP_RING, Health, silentMembers } from './health.js';
import { Repairs } from './repairs.js';
import { usePagedReport } from './reports.js';
import { href } from './router.js';
import { Timeline } from './timeline.js';
import { clock, duration, elements, facts, grid, h, hint, matches, memberLink, moment, panel, progress, severity, status, unanswered, usePaging } from './widgets.js';

const { a, article, details, div, h3, p, span, summary, td, tr } = elements;

const MAX_LANES = 6; // of a job that many nodes have, only those that have run it get one

const OUTCOMES = { succeeded: 'passing', running: 'active', skipped: 'left', unknown: 'unknown' }; // the others are failures

function describeRun(run) {
  const { outcome } = run;
  const isSkipped = outcome === 'skipped';
  const start = Date.parse(run.started);
  const millis = outcome === 'running' ? Math.max(0, Date.now() - start) : run.durationMillis;
  const [text, lane] = [outcome.replace('_', ' '), isSkipped ? '' : run.member];
  const took = ['skipped', 'unknown', 'lost'].includes(outcome) ? '' : duration(millis);
  return { ...run, start, millis, text, lane, took, status: OUTCOMES[outcome] ?? 'failed',
    title: [text, new Date(start).toLocaleString(), took].filter(Boolean).join(', ') };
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
  const { level, word } = job;
  const [last] = job.runs;
  const coming = [...job.retries.map(time => ['retry', time]), ['next run', job.nextRun]].filter(([, time]) => time)
    .map(([what, time]) => ({ start: Date.parse(time), title: what + ', ' + new Date(time).toLocaleString() }));
  const lanes = [...new Set([...job.members.length <= MAX_LANES ? job.members : [], ...job.runs.map(run => run.lane)])].sort();
  return article({ key: JSON.stringify([job.group, job.name]), class: 'job reason is-' + level + ' ' + harmful(level === 'stopped') },
    h3(a({ href: href('jobs', job.name) }, job.name), status(level, word)),
    job.explanation && p({ class: 'why' }, job.explanation, ' ',
      job.status === 'stopped' && a({ href: href('rings', '', GROUP_RING + job.group) }, 'See why.')),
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
  const [resource, pages] = usePagedReport('jobs', { name, limit: 1000 }, members);
  const [limit, more] = usePaging('jobs', 20);
  const rank = ({ level }) => Math.max(1, severity(level)); // so that a card does not move whenever its job runs
  const found = (resource.data?.jobs ?? [])
    .map(job => ({ ...job, runs: job.runs.map(describeRun), level: jobStatus(job), word: job.status.replaceAll('_', ' ') || 'unknown' }))
    .filter(job => matches(search, job.name, job.group, job.word, ...job.members)).sort((x, y) => rank(y) - rank(x));
  return div({ class: resource.error ? 'stack stale' : 'stack' },
    panel('jobs', name ? 'Job ' + name : 'Jobs',
      progress(resource) || !found.length && hint(search ? 'No job on this page matches the search.' : 'No node that has answered has scheduled ' + (name ? 'this job.' : 'a job.')),
      div({ id: 'jobs', class: 'cards' }, found.slice(0, limit).map((job, index) => card(job, index, found.length === 1))),
      more(found.length), pages,
      unanswered(silentMembers(resource.data, members))),
    h(Health, { health, members, view: 'jobs' }));
}
