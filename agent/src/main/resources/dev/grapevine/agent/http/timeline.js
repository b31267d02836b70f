// The runs of a job on an axis of time, with a lane for each node.
import { duration, elements, memberLink } from './widgets.js';

const { div, span } = elements;

const MIN_SPAN_MILLIS = 10000;

/**
 * Takes runs { lane, start, millis, status, title }, and the `coming` ones { start, title }. Those that lie far ahead are left out,
 * since they would squeeze the past into a corner. The table of the runs says the same in words.
 */
export function Timeline({ runs, lanes, coming }) {
  const now = Date.now();
  const first = Math.min(now - MIN_SPAN_MILLIS, ...runs.map(run => run.start));
  const ahead = coming.filter(({ start }) => start >= first && start - now <= 2 * (now - first));
  const last = Math.max(now, ...runs.map(run => run.start + run.millis), ...ahead.map(run => run.start));
  const percent = millis => 100 * millis / (last - first) + '%';
  const label = time => last - first > 864e5 ? new Date(time).toLocaleString() : new Date(time).toLocaleTimeString();
  const lane = (name, marks) => [div({ class: 'lane' }, name), div({ class: 'track', 'aria-hidden': true }, span({ class: 'now', style: { left: percent(now - first) } }),
    marks.map(({ start, millis = 0, status = 'coming', title }) =>
      span({ class: 'run ' + status, title, style: { left: percent(start + millis / 2 - first), width: percent(millis) } })))];
  return div({ class: 'timeline' },
    div(), div({ class: 'axis', 'aria-hidden': true }, span({ class: 'now', style: { left: percent(now - first) } }, 'now')),
    lanes.map(name => lane(name ? memberLink(name) : 'skipped', runs.filter(run => run.lane === name))),
    ahead.length > 0 && lane('next', ahead),
    div(), div({ class: 'axis', 'aria-hidden': true }, span(label(first)), span({ class: 'span' }, duration(last - first)), span(label(last))));
}
