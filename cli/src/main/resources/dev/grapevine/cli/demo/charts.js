// The three charts beside the graph, and the table of all rumors.
import { count, elements, grid, h, hint, number, panel } from '../ui/widgets.js';

const { useEffect, useRef } = preactHooks;
const { div, td, tr } = elements;

const MAX_COMPARED = 4;
const LOAD_ROUNDS = 5;

const color = name => () => getComputedStyle(document.body).getPropertyValue('--' + name); // the color scheme may change
const range = (length, value) => Array.from({ length }, (_, i) => value(i));
const sum = values => values.reduce((total, value) => total + value, 0);
const rounds = value => value == null ? '' : value.toFixed(1);
const bars = align => uPlot.paths.bars({ size: [.42, 24], align });

/** A chart whose y axis starts at 0. `series` are uPlot's, with `color` for the name of a CSS variable. */
function Chart({ id, label, height, xLabel, x, series, yMax, unit = '' }) {
  const box = useRef();
  const chart = useRef();
  const limit = useRef();
  limit.current = yMax;
  const looks = series.map(line => line.color + line.width).join();
  useEffect(() => {
    const axis = { stroke: color('dim'), grid: { stroke: color('line'), width: 1 }, ticks: { show: false }, incrs: [1, 2, 5, 10, 25, 50, 100, 250, 500, 1000, 5000] };
    chart.current = new uPlot({
      width: box.current.clientWidth, height, legend: { show: false }, cursor: { show: false }, padding: [8, 12, 0, 0],
      scales: { x: { time: false }, y: { range: (plot, min, max) => [0, limit.current ?? Math.max(5, max ?? 0)] } },
      axes: [{ ...axis, size: 22, gap: 5, label: xLabel, labelSize: 16, labelFont: '12px system-ui' },
        { ...axis, size: 52, gap: 4, space: 22, values: (plot, ticks) => ticks.map(tick => tick + unit) }],
      series: [{}, ...series.map(({ values, color: name, paths, ...options }) =>
        ({ points: { show: false }, ...paths ? { paths, fill: color(name), width: 0 } : { stroke: color(name) }, ...options }))],
    }, [], box.current);
    const resizes = new ResizeObserver(() => chart.current.setSize({ width: box.current.clientWidth, height }));
    resizes.observe(box.current);
    return () => { resizes.disconnect(); chart.current.destroy(); };
  }, [looks]);
  const data = [x, ...series.map(line => line.values)];
  useEffect(() => { chart.current.setData(data); }, [JSON.stringify(data), looks]);
  return div({ id, class: 'chart', ref: box, role: 'img', 'aria-label': label });
}

/** The axis of rounds is wide enough for all of these runs, and for what is expected of them. */
const roundsShown = runs => Math.ceil(Math.max(8, ...runs.map(run => Math.max(run.round, run.theoryRounds + 1))));

/** `latest` is the last of the runs, unless the cluster has been restarted since. */
export function Informed({ runs, latest }) {
  const shown = runs.slice(-MAX_COMPARED);
  const x = range(201, i => i * roundsShown(shown) / 200);
  const measured = run => x.map(round => round - x[1] > run.round ? null : 100 * run.arrivals.filter(arrival => arrival <= round).length / run.nodes);
  function expected(round) {
    const [before, after] = [0, 1].map(step => latest.theory[Math.min(Math.floor(round) + step, latest.theory.length - 1)]);
    return 100 * (before + (after - before) * (round % 1)) / latest.nodes;
  }
  return panel('informed', 'Nodes that know the rumor',
    h(Chart, { id: 'informed', label: 'Informed nodes by round; the table of rumors has the figures', height: 200, xLabel: 'round', x, yMax: 100, unit: ' %', series: [
      { color: latest?.exchange ?? 'dim', dash: [5, 5], width: 1.5, values: x.map(round => latest?.notes.length === 0 ? expected(round) : null) },
      ...shown.map(run => ({ color: run.exchange, width: run === latest ? 3 : 1.2, values: measured(run) }))] }),
    hint('The thick line is this rumor, and the dashed line is the average that theory predicts for it. Thin lines are earlier rumors.'));
}

export function Redundant({ runs, latest: run }) {
  const x = range(roundsShown(runs.slice(-MAX_COMPARED)) + 2, i => i - .5); // each pair of bars stands in the middle of its round
  const ofRound = value => x.map((_, i) => run && i > 0 && i - 1 <= run.round ? value(i - 1) : null);
  return panel('redundant', 'Redundant messages',
    h(Chart, { id: 'redundant', label: 'Useful and redundant calls by round', height: 130, xLabel: 'round', x: x.map((at, i) => i === 0 ? 0 : i === x.length - 1 ? at - .5 : at), series: [
      { color: 'rumor', paths: bars(-1), values: ofRound(round => run.arrivals.filter(arrival => arrival > 0 && Math.floor(arrival) === round).length) },
      { color: 'dim', paths: bars(1), values: ofRound(round => run.redundant[round] ?? 0) }] }),
    hint('Orange calls told a node the rumor, and in grey calls both knew it already. A call takes few bytes, since the rumor itself is sent only on request',
      run ? ': ' + count(run.payloads, 'time') + ' for ' + count(Math.max(0, run.arrivals.length - 1), 'node') + '.' : '.'));
}

export function Load({ state }) {
  const samples = useRef([]).current; // one for each round
  if (state.joined < state.nodes.length || samples.at(-1)?.millis > state.millis) samples.length = 0;
  else if (!samples.length || state.millis - samples.at(-1).millis >= state.intervalMillis)
    if (samples.push(state) > LOAD_ROUNDS + 1) samples.shift();
  const [first, last] = [samples[0], samples.at(-1)];
  const values = state.nodes.map((node, i) => first === last || node.isKilled ? null
    : (last.nodes[i].packets - first.nodes[i].packets) * state.intervalMillis / (last.millis - first.millis));
  const known = values.filter(value => value !== null);
  return panel('load', 'Load per node',
    h(Chart, { id: 'load', label: 'Packets sent per round, for each node', height: 110, xLabel: 'node', x: range(values.length + 2, i => i - 1), series: [
      { color: 'a', paths: uPlot.paths.bars({ size: [.7, 24] }), values: [null, ...values, null] }] }),
    hint(known.length ? 'A node sends ' + (sum(known) / known.length).toFixed(1) + ' packets per round, and the busiest ' + Math.max(...known).toFixed(1) + '. ' : '',
      'That includes the probes that detect failures. Change the number of nodes, and see that it stays the same.'));
}

export function Runs({ runs }) {
  const row = run => {
    const most = run.arrivals[Math.ceil(.9 * run.nodes) - 1];
    const cell = text => td({ class: 'number' }, text);
    return tr({ key: run.id },
      td({ class: 'short ' + run.exchange }, run.exchange), cell(run.isDone ? rounds(run.round) : ''),
      run.notes.length ? td({ class: 'number hint' }, run.notes.map(note => div(note))) : cell(rounds(run.theoryRounds)),
      cell(rounds(most)), cell(run.isDone ? rounds(run.round - most) : ''), cell(number(sum(run.redundant))),
      cell(run.informedAt.length), cell(run.fanout), cell(Math.round(100 * run.loss) + ' %'));
  };
  const columns = ['rounds', 'in theory', 'for the first 90\u00a0%', 'for the last 10\u00a0%', 'redundant calls', 'nodes', 'fanout', 'loss'];
  return panel('runs', 'Why push-pull beats push',
    elements.p('Start a rumor with push, and another with push-pull. Push is slow at the end: nearly every call reaches a node that knows already, and the last nodes '
      + 'can only wait until somebody happens to pick them. With push-pull they ask, and nearly every peer has the answer. '
      + 'It also starts faster, because a node passes the rumor on both when it calls and when it is called.'),
    runs.length > 0 && div({ class: 'scroll', tabIndex: 0 }, grid('runs', ['exchange', ...columns.map(name => [name, 'number'])], runs.map(row).reverse())),
    runs.length > 0 && hint('Peers are chosen at random, so a single rumor takes more or fewer rounds than the average in theory. The theory does not cover a cluster that is cut, or changed while the rumor spreads.'));
}
