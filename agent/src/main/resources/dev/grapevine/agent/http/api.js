// Reads the HTTP API and its event stream. A report embeds the responses instead.
const { useEffect, useState } = preactHooks;

export const embedded = JSON.parse(document.getElementById('embedded')?.textContent ?? 'null');

/** Returns the parsed response, or null if a GET finds nothing. A frozen agent accepts connections, hence the timeout. */
export async function api(path, { timeoutMillis = 15000, ...options } = {}) {
  if (embedded) return embedded[decodeURIComponent(path.replace(/\?.*/, ''))] ?? null;
  const response = await fetch(location.origin + '/v1/' + path, { signal: AbortSignal.timeout(timeoutMillis), ...options })
    .catch(() => { throw new Error('the server does not respond'); });
  if (response.status === 404 && !options.method) return null;
  if (!response.ok) throw new Error((await response.text()).trim());
  // A fencing token may have more digits than a number holds.
  return JSON.parse(await response.text(), /^management\/(rings|jobs|locks)/.test(path) ? keepLongIntegers : undefined);
}

const keepLongIntegers = (key, value, context) => typeof value === 'number' && value > Number.MAX_SAFE_INTEGER ? context?.source ?? value : value;

const sleep = millis => new Promise(resolve => setTimeout(resolve, millis));

const listeners = new Set(); // each gets an event, or nothing if any may have been missed
const notify = event => listeners.forEach(listener => listener(event));

/**
 * Keeps a response up to date: { data, error }, where data is undefined until it has loaded. It is fetched again every
 * pollMillis and after each event that `affectedBy` accepts, but never sooner than throttleMillis after the last time.
 */
export function useResource(path, { affectedBy = () => true, pollMillis = 5000, throttleMillis = 500, timeoutMillis } = {}) {
  const [resource, setResource] = useState({});
  useEffect(() => {
    if (!path) return;
    let isActive = true;
    let isStale = false;
    let isReading = false;
    async function refresh() {
      isStale = true;
      if (isReading) return;
      isReading = true;
      while (isStale && isActive) {
        isStale = false;
        const start = performance.now();
        const result = await api(path, { timeoutMillis })
          .then(data => ({ data, time: new Date(), error: '' }), error => ({ error: error.message }));
        if (isActive) setResource(previous => ({ ...previous, ...result }));
        // A busy agent is asked less often.
        await sleep(result.error ? 1000 : Math.max(throttleMillis, Math.min(3 * (performance.now() - start), 5000)));
        if (result.error && !document.hidden) isStale = true;
      }
      isReading = false;
    }
    const listener = event => (!event || affectedBy(event)) && refresh();
    const timer = setInterval(() => embedded || document.hidden || refresh(), pollMillis);
    listeners.add(listener);
    refresh();
    return () => {
      isActive = false;
      clearInterval(timer);
      listeners.delete(listener);
    };
  }, [path, pollMillis]);
  return resource;
}

export const MAX_EVENTS = 1000;

let events = embedded ? embedded.events.map((event, id) => ({ ...event, id })).reverse() : [];
let lastId = 0;
let source = null;

function receive({ type, data, lastEventId }) {
  if (+lastEventId <= lastId) return; // a new stream replays the recent events
  lastId = +lastEventId;
  const event = { ...JSON.parse(data), type, id: lastId };
  // A block's event is repeated as more nodes announce it.
  const isRepeated = old => type === 'event' && event.time && ['time', 'kind', 'subject'].every(key => old[key] === event[key]);
  events = [event, ...events.filter(old => !isRepeated(old))].slice(0, MAX_EVENTS);
  notify(event);
}

/** Follows the stream while the page is visible: a browser allows only six connections to a server, across all tabs. */
function follow() {
  source?.close();
  if (document.hidden) return;
  source = new EventSource(location.origin + '/v1/events');
  for (const type of ['member', 'service', 'state', 'event']) source.addEventListener(type, receive);
  source.onopen = () => notify();
  source.onerror = () => {
    notify();
    if (source.readyState === EventSource.CLOSED) setTimeout(follow, 5000); // the browser gives up after an HTTP error
  };
}

if (!embedded) {
  follow();
  document.addEventListener('visibilitychange', follow);
}

/** Returns the events, newest first, and whether the stream is down. A burst causes one render. */
export function useEvents() {
  const [, rerender] = useState();
  useEffect(() => {
    let timer = null;
    const listener = () => timer ??= setTimeout(() => { timer = null; rerender({}); }, 200);
    listeners.add(listener);
    listener();
    return () => { listeners.delete(listener); clearTimeout(timer); };
  }, []);
  return { events, isDown: source?.readyState === EventSource.CLOSED };
}
