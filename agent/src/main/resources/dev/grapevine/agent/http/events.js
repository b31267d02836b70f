// The events, newest first.
import { MAX_EVENTS, useEvents } from './api.js';
import { href } from './router.js';
import { explain } from './terms.js';
import { clock, elements, hint, matches, panel, status, usePaging } from './widgets.js';

const { a, details, div, li, ol, p, summary, time, ul } = elements;

const MAX_INLINE_EVIDENCE = 160; // characters; more goes into a disclosure, as does what needs explaining

/** The message of a catalog event already says what happened; that of the others continues their kind. */
const headline = ({ type, subject, kind }) => type === 'service' ? subject : subject + ' ' + kind;

function target({ type, subject, service, host }) {
  if (service) return href('services', service);
  return host || type === 'member' ? href('nodes', host ?? subject) : null;
}

function row(event, isGrapevine) {
  const terms = isGrapevine && event.type === 'member' && explain(event.evidence);
  const title = status(event.kind, headline(event));
  const link = target(event);
  return li({ key: event.id },
    event.time && time({ dateTime: event.time, title: event.time }, clock(new Date(event.time))),
    div(link ? a({ href: link }, title) : title, ': ' + event.message,
      terms || event.evidence.join().length > MAX_INLINE_EVIDENCE
        ? details({ class: 'hint' }, summary('Details'), ul(event.evidence.map(item => li(item))), terms)
        : div({ class: 'hint' }, event.evidence.join('; '))));
}

export function Events({ search, isGrapevine, first = 100 }) {
  const [limit, more] = usePaging('events', first);
  const { events, isDown } = useEvents();
  const found = events.filter(event => matches(search, headline(event), event.message, ...event.evidence));
  return panel('events', 'Events',
    isDown && p({ class: 'warning' }, 'The event stream is not connected.'),
    !found.length && hint(search ? 'No event matches the search.' : 'No events yet.'),
    ol({ id: 'events', class: 'rows' }, found.slice(0, limit).map(event => row(event, isGrapevine))),
    more(found.length),
    events.length === MAX_EVENTS && hint('This page keeps the latest ' + MAX_EVENTS + ' events.'));
}
