// Follows the cluster's state, and sends the visitor's changes.
const { useEffect, useState } = preactHooks;

const POLL_MILLIS = 150;
const UNREACHABLE = 'The demo does not respond. If it was stopped, run grapevine demo --ui again.';

/** How long a packet is drawn. On loopback it takes microseconds, which nobody could see. */
export const FLIGHT_MILLIS = 350;

async function request(path, options) {
  const response = await fetch(location.origin + '/demo/' + path, options).catch(() => { throw new Error(UNREACHABLE); });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response;
}

export const change = (name, parameters = {}) => request(name + '?' + new URLSearchParams(parameters), { method: 'POST' });

/**
 * Returns { state, error }. The state's rumor gains `roundAt(time)`, the round to show at a `performance.now()`. That
 * lags a little, so that packets leave evenly and not once for each poll. Its `packets` are those that may be in flight.
 */
export function useLiveState() {
  const [live, setLive] = useState({});
  useEffect(() => {
    let previous;
    let lastPacket = 0;
    function withClock(rumor, intervalMillis) {
      if (rumor.id !== previous?.id) [previous, lastPacket] = [{ packets: [], startMillis: Infinity }, 0];
      lastPacket = rumor.packets.at(-1)?.id ?? lastPacket;
      const startMillis = Math.min(previous.startMillis, performance.now() - rumor.round * intervalMillis); // of the fastest response
      const roundAt = time => (time - startMillis - 2 * POLL_MILLIS) / intervalMillis;
      const flight = FLIGHT_MILLIS / intervalMillis;
      const packets = [...previous.packets, ...rumor.packets].filter(packet => packet.round + 2 * flight > roundAt(performance.now()));
      return previous = { ...rumor, startMillis, roundAt, flight, packets };
    }
    async function poll() {
      try {
        if (document.hidden) return;
        const query = new URLSearchParams({ rumor: previous?.id ?? '', after: lastPacket });
        const state = await (await request('state?' + query, { signal: AbortSignal.timeout(10000) })).json();
        setLive({ state: { ...state, rumor: state.rumor && withClock(state.rumor, state.intervalMillis) } });
      } catch (error) {
        setLive(({ state }) => ({ state, error: error.message }));
      } finally {
        setTimeout(poll, POLL_MILLIS);
      }
    }
    poll();
  }, []);
  return live;
}
