// Charts of the last minutes of one node, which keeps the samples itself.
import { useResource } from './api.js';
import { bytes, duration, elements, h, hint, panel, progress } from './widgets.js';

const { useEffect, useMemo, useRef, useState } = preactHooks;
const { b, div, figcaption, figure, p, span } = elements;

const HEIGHT = 150;
const COLORS = ['--a', '--dim']; // those of harm would say too much
const DASHES = [undefined, [5, 3]];

const CHARTS = [
  { id: 'staleness', title: 'Staleness', meaning: 'How old its copy of the replicated state may be.', format: duration,
    series: { '': sample => sample.stalenessMillis } },
  { id: 'traffic', title: 'Traffic', meaning: 'What it exchanges on its gossip port.', format: rate => bytes(rate) + '/s', steps: Array.from({ length: 40 }, (_, i) => 2 ** i),
    series: { sent: sample => sample.sentBytesPerSecond, received: sample => sample.receivedBytesPerSecond } },
  { id: 'probes', title: 'Probe time', meaning: 'How long other nodes take to answer its probes.', format: time => time < 1 ? +time.toFixed(2) + ' ms' : duration(time),
    series: { '': sample => sample.probeMicros < 0 ? null : sample.probeMicros / 1000 } },
];

const clock = (seconds, timeStyle = 'medium') => new Date(seconds * 1000).toLocaleTimeString([], { timeStyle });

function createPlot(box, { series, format, steps }, onCursor) {
  const color = name => () => getComputedStyle(box).getPropertyValue(name); // the color scheme may change
  const axis = { stroke: color('--dim'), grid: { stroke: color('--line'), width: 1 }, ticks: { show: false } };
  return new uPlot({
    width: box.clientWidth, height: HEIGHT, legend: { show: false }, cursor: { y: false, drag: { x: false } }, padding: [8, 30, 0, 0],
    axes: [
      { ...axis, size: 26, space: 95, values: (plot, ticks) => ticks.map(time => clock(time, ticks[1] - ticks[0] < 60 ? 'medium' : 'short')) },
      { ...axis, size: 70, incrs: steps, values: (plot, ticks) => ticks.map(format) }],
    scales: {
      // Always at least a minute. The bounds that uPlot proposes for a single sample are years apart.
      x: { range: ({ data: [times] }) => times?.length ? [Math.min(times[0], times.at(-1) - 60), times.at(-1)] : [null, null] },
      y: { range: (plot, min, max) => [0, 1.1 * max || 1] } },
    series: [{}, ...Object.keys(series).map((_, i) => ({ width: 2, stroke: color(COLORS[i]), dash: DASHES[i], points: { size: 4, fill: color(COLORS[i]) } }))],
    hooks: { setCursor: [plot => onCursor(plot.cursor.idx)] },
  }, [], box);
}

/** Returns the times and each series. A node that was paused has taken no samples, which is a gap and not a line. */
function columns({ samples, intervalMillis }, series) {
  const rows = samples.toSorted((x, y) => x.epochMillis - y.epochMillis).flatMap((sample, i, all) =>
    i > 0 && sample.epochMillis - all[i - 1].epochMillis > 2 * intervalMillis ? [{ epochMillis: sample.epochMillis - intervalMillis, isGap: true }, sample] : [sample]);
  return [rows.map(row => row.epochMillis / 1000), ...Object.values(series).map(value => rows.map(row => row.isGap ? null : value(row)))];
}

function Chart({ chart, history }) {
  const box = useRef();
  const plot = useRef();
  const [cursor, setCursor] = useState(null);
  const data = useMemo(() => columns(history, chart.series), [history]);
  useEffect(() => {
    plot.current = createPlot(box.current, chart, setCursor);
    const resizes = new ResizeObserver(([{ contentRect }]) => plot.current.setSize({ width: contentRect.width, height: HEIGHT }));
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    const redraw = () => plot.current.redraw();
    resizes.observe(box.current);
    scheme.addEventListener('change', redraw);
    return () => { resizes.disconnect(); scheme.removeEventListener('change', redraw); plot.current.destroy(); };
  }, []);
  useEffect(() => plot.current.setData(data), [data]);
  const [times, ...lines] = data;
  const index = cursor ?? times.length - 1;
  const known = lines.flat().filter(value => value !== null);
  return figure({ id: chart.id, 'data-samples': history.samples.length },
    figcaption(b(chart.title), hint(chart.meaning),
      p({ class: 'legend' },
        Object.keys(chart.series).map((name, i) => span(
          name && [span({ style: { color: `var(${COLORS[i]})` }, 'aria-hidden': true }, DASHES[i] ? '┅ ' : '━ '), name + ' '],
          b(typeof lines[i][index] === 'number' ? chart.format(lines[i][index]) : 'unknown'))),
        cursor !== null ? span('at ' + clock(times[index])) : known.length > 0 && span('highest ' + chart.format(Math.max(...known))))),
    div({ ref: box, 'aria-hidden': true }));
}

export function Charts({ member = '' }) {
  const resource = useResource('management/history?' + new URLSearchParams({ member }), { affectedBy: () => false });
  const history = resource.data;
  return panel('charts', 'The last minutes' + (history ? ' on ' + history.node : ''),
    progress(resource),
    history && (history.samples.length ? div({ class: 'charts' }, CHARTS.map(chart => h(Chart, { key: chart.id, chart, history })))
      : hint('The node has just started, and has measured nothing yet.')));
}
