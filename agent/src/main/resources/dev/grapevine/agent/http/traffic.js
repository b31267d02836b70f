// A chart of the bytes that the agent sends, by protocol.
import { useResource } from './api.js';
import { elements, hint, panel, progress } from './widgets.js';

const { useEffect, useRef } = preactHooks;
const { div } = elements;

const PREFIX = 'grapevine.sent_bytes_';
const MAX_SAMPLES = 120;
const HEIGHT = 260;

function createChart(box, names) {
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name); // the color scheme may change
  const axis = { stroke: color('--dim'), grid: { stroke: color('--line'), width: 1 } };
  const clock = time => time === null ? '' : new Date(time * 1000).toLocaleTimeString();
  return new uPlot({
    width: box.clientWidth, height: HEIGHT,
    axes: [{ ...axis, space: 120, values: (plot, ticks) => ticks.map(clock) }, { ...axis, size: 70 }],
    scales: { x: { range: (plot, from, until) => [Math.min(from, until - 60), until] } }, // always at least a minute
    series: [{ label: 'time', value: (plot, time) => clock(time) }, ...names.map((name, i) => ({
      label: name.slice(PREFIX.length), width: 2, points: { show: false },
      stroke: 'oklch(62% .17 ' + i * 360 / names.length + ')', // equally bright, so each shows on light and dark
      value: (plot, value) => value === null ? '' : value.toFixed(0) }))],
  }, [], box);
}

export function Traffic() {
  const metrics = useResource('agent/metrics', { affectedBy: () => false, pollMillis: 2000 });
  const box = useRef();
  const chart = useRef();
  const samples = useRef([]).current;
  useEffect(() => {
    if (!metrics.data) return;
    const totals = new Map(metrics.data.Gauges.filter(gauge => gauge.Name.startsWith(PREFIX)).map(gauge => [gauge.Name, gauge.Value]));
    if (samples.push({ time: metrics.time / 1000, totals }) > MAX_SAMPLES) samples.shift();
    if (samples.length < 2) return;
    const names = [...totals.keys()];
    const later = samples.slice(1);
    // A restart resets the totals.
    const rates = name => later.map((sample, i) => Math.max(0, sample.totals.get(name) - samples[i].totals.get(name)) / (sample.time - samples[i].time));
    chart.current ??= createChart(box.current, names);
    chart.current.setData([later.map(sample => sample.time), ...names.map(rates)]);
  }, [metrics.data]);
  useEffect(() => {
    const resize = () => chart.current?.setSize({ width: box.current.clientWidth, height: HEIGHT });
    addEventListener('resize', resize);
    return () => { removeEventListener('resize', resize); chart.current?.destroy(); };
  }, []);
  return panel('traffic', 'Traffic', hint('Bytes per second sent by this agent.'), progress(metrics), div({ id: 'traffic', ref: box }));
}
