// The live view of `grapevine demo --ui`.
import { Graph } from '../ui/graph.js';
import { count, duration, elements, h, hint } from '../ui/widgets.js';
import { Cart, SIDES } from './cart.js';
import { Informed, Load, Redundant, Runs } from './charts.js';
import { change, useLiveState } from './live.js';
import { Packets } from './packets.js';

const { useMemo, useRef, useState } = preactHooks;
const { b, button, details, div, fieldset, form, h1, input, label, legend, main, p, span, summary } = elements;

const EXCHANGES = {
  'push': 'With push, the caller tells the rumor if it knows it.',
  'pull': 'With pull, the caller asks for the rumor.',
  'push-pull': 'With push-pull, the caller tells the rumor if it knows it, and asks for it if it does not.',
};

const MAX_STORED_RUNS = 100; // the browser limits its storage

const name = node => 'node-' + node;

/** Shows what the visitor has chosen until the cluster has it. */
function Settings({ state, send }) {
  const [chosen, setChosen] = useState({});
  const values = { nodes: state.nodes.length, fanout: state.fanout, exchange: state.exchange, loss: Math.round(100 * state.loss) };
  for (const key in chosen) if (chosen[key] === values[key]) delete chosen[key];
  Object.assign(values, chosen);
  const timers = useRef({}).current;
  const choose = (key, value) => setChosen({ ...chosen, [key]: value });
  function apply(key, value) {
    const { loss, ...options } = { ...values, [key]: value };
    const request = key === 'loss' ? ['loss', { percent: loss }] : ['start', options];
    choose(key, value);
    clearTimeout(timers[request[0]]);
    timers[request[0]] = setTimeout(() => send(...request), 300); // an arrow key is often pressed several times
  }
  const slider = (key, title, min, max, unit = '') => label(span(title + ': ', b(values[key] + unit)),
    input({ type: 'range', id: key, min, max: Math.max(max, values[key]), value: values[key],
      onInput: event => choose(key, +event.target.value), onChange: event => apply(key, +event.target.value) }));
  return form({ id: 'settings' },
    fieldset(legend('Exchange'), Object.keys(EXCHANGES).map(exchange => label({ class: exchange },
      input({ type: 'radio', name: 'exchange', value: exchange, checked: values.exchange === exchange, onChange: () => apply('exchange', exchange) }), ' ' + exchange))),
    slider('nodes', 'Nodes', 2, 300), slider('fanout', 'Fanout', 1, 5), slider('loss', 'Message loss', 0, 50, ' %'),
    hint('In each round of ' + duration(state.intervalMillis) + ', every node calls ' + count(values.fanout, 'random peer') + ', which is the fanout. ' + EXCHANGES[values.exchange]));
}

/** Returns the part of a rumor's trace that the drawing has reached. */
function asShown(state) {
  const { rumor, nodes } = state;
  if (!rumor) return null;
  const now = Math.max(0, rumor.roundAt(performance.now()) - rumor.flight);
  const knows = rumor.informedAt.map(round => round !== null && round <= now);
  const hasDied = rumor.informedAt.some(round => round !== null) && nodes.every((node, i) => node.isKilled || rumor.informedAt[i] === null);
  const isDone = !hasDied && rumor.lastRound !== null && now >= rumor.lastRound;
  const ahead = kind => rumor.packets.filter(packet => packet.kind === kind && packet.round > now);
  return { ...rumor, knows, isDone, hasDied, packets: undefined, round: isDone ? rumor.lastRound : now,
    nodes: nodes.filter((node, i) => !node.isKilled || knows[i]).length,
    arrivals: rumor.informedAt.filter((_, i) => knows[i]).sort((x, y) => x - y),
    payloads: rumor.payloads - ahead('PAYLOAD').length,
    redundant: rumor.redundant.map((calls, round) => calls - ahead('REDUNDANT').filter(packet => Math.floor(packet.round) === round).length) };
}

function outcome(state, run) {
  if (state.joined < state.nodes.length) return 'Starting ' + state.nodes.length + ' nodes: ' + state.joined + ' know all others.';
  if (state.nodes.every(node => node.isKilled)) return 'All nodes were killed. Start over.';
  if (run?.hasDied) return 'The rumor has died: all nodes that knew it were killed.';
  if (!run && (state.isCut || state.nodes.some(node => node.isKilled))) return 'Click a node to see what the others think of it, or to start a rumor.';
  if (!run) return state.nodes.length + ' nodes know each other. Click one, and start a rumor.';
  if (run.isDone) return 'All ' + run.nodes + ' nodes know the rumor after ' + run.round.toFixed(1) + ' rounds.';
  return 'Round ' + Math.floor(run.round + 1) + ': ' + run.arrivals.length + ' of ' + run.nodes + ' nodes know the rumor.';
}

/** Says how the others see a node. No node knows of a kill or a cut: they find out by probing. */
function describe(state, index) {
  const { isKilled, suspectedBy, failedAt, evidence } = state.nodes[index];
  const views = [suspectedBy && 'suspected by ' + count(suspectedBy, 'node'), failedAt && 'declared failed by ' + count(failedAt, 'node')].filter(Boolean);
  return [
    p(name(index) + (isKilled ? ' was killed' : ' is running')
      + (views.length ? ', and is ' + views.join(' and ') + '.' : isKilled ? ', and no node has noticed yet.' : '.')),
    evidence && details(summary('The evidence'),
      p('A node probes directly, and then asks others, the relays, to try for it. A NACK says that the relay got no answer either.'), p(evidence))];
}

/** Returns all rumors that this tab has seen, and a function that forgets them. Those that have ended stay as they were, also after a reload. */
function useRuns(run) {
  const runs = useMemo(() => new Map(JSON.parse(sessionStorage.runs ?? '[]').map(run => [run.id, run])), []);
  const hasEnded = run => run?.isDone || run?.hasDied;
  const forgottenId = useRef(); // the old cluster is still shown until the next poll
  function forget() {
    forgottenId.current = run?.id;
    runs.clear();
    sessionStorage.removeItem('runs');
  }
  if (run && run.id !== forgottenId.current && !hasEnded(runs.get(run.id))) {
    runs.set(run.id, run);
    if (hasEnded(run)) sessionStorage.runs = JSON.stringify([...runs.values()].slice(-MAX_STORED_RUNS));
  }
  return [[...runs.values()].map(other => hasEnded(other) || other.id === run?.id ? other : { ...other, notes: [...other.notes, 'not finished'] }), forget];
}

function Demo({ state, error }) {
  const [chosen, setChosen] = useState(0);
  const [refusal, setRefusal] = useState('');
  const graph = useRef();
  const selected = chosen < state.nodes.length ? chosen : 0;
  const run = asShown(state);
  const [runs, forgetRuns] = useRuns(run);
  const latest = runs.find(({ id }) => id === run?.id);

  const send = (...request) => change(...request).then(() => setRefusal(''), failure => setRefusal(failure.message));
  const isReady = !error && state.joined === state.nodes.length;
  const isRunning = !state.nodes[selected].isKilled;
  // A disabled button would lose the keyboard's focus.
  const Action = (id, text, isPossible, act, style) => button({ id, type: 'button', class: style, 'aria-disabled': String(!isReady || !isPossible), onClick: () => isReady && isPossible && act() }, text);
  const looks = state.nodes.map((node, i) => ({ id: String(i), label: name(i), group: state.isCut ? SIDES[node.side] : undefined,
    status: node.isKilled ? 'killed' : run?.knows[i] ? 'informed' : 'uninformed' }));
  const nodes = useMemo(() => looks, [JSON.stringify(looks)]);
  const select = id => setChosen(+id);
  const key = (symbol, style, text) => span(span({ class: 'symbol ' + style, 'aria-hidden': true }, symbol), text);

  return main(
    div(h1('Watch gossip spread'), hint('Each dot is a real Grapevine node with a UDP socket of its own on this machine. There is no master.')),
    h(Settings, { state, send }),
    p({ id: 'problem', class: 'problem', role: 'alert' }, error ?? refusal),
    div({ class: 'stage' },
      div(
        div({ class: 'actions' },
          Action('rumor', 'Start a rumor at ' + name(selected), isRunning, () => send('rumor', { node: selected }), 'primary'),
          Action('kill', 'Kill ' + name(selected), isRunning, () => send('kill', { node: selected })),
          Action('cut', state.isCut ? 'Heal the cut' : 'Cut the cluster in two', true, () => send(state.isCut ? 'heal' : 'cut')),
          Action('restart', 'Start over', true, () => {
            forgetRuns();
            send('start', { nodes: state.nodes.length, fanout: state.fanout, exchange: state.exchange });
          })),
        p({ id: 'outcome', role: 'status' }, outcome(state, latest)),
        h(Graph, { id: 'graph', label: 'The nodes of the cluster', nodes, selected: String(selected), onSelect: select, onMove: select, handle: graph },
          h(Packets, { rumor: state.rumor, graph })),
        div({ class: 'legend' }, key('○', 'uninformed', 'does not know'), key('●', 'informed', 'knows'), key('◆', 'killed', 'killed'),
          key('—•', 'informed', 'packet with the rumor'), key('-·', 'uninformed', 'redundant call'), key('✕', 'killed', 'lost')),
        div({ id: 'selected', class: 'hint' }, describe(state, selected))),
      div(h(Informed, { runs, latest }), h(Redundant, { runs, latest }), h(Load, { state }))),
    div({ class: 'stage' },
      h(Runs, { runs }),
      h(Cart, { state, Action, write: (node, items) => send('write', [['node', node], ...items.map(item => ['item', item])]) })));
}

function App() {
  const { state, error } = useLiveState();
  return state ? h(Demo, { state, error }) : p({ class: error ? 'problem' : 'hint' }, error ?? 'Loading ...');
}

preact.render(h(App), document.getElementById('app'));
