// Publishes a message, and draws its path through the broadcast tree.
import { api } from './api.js';
import { elements, grid, millis, panel } from './widgets.js';

const { useState } = preactHooks;
const { button, circle, details, div, form, input, line, p, summary, svg, td, text, title, tr } = elements;

export const MAX_LABELS = 20; // with more members, labels would overlap
const ANIMATION_SECONDS = 3;

function tree(path) {
  const nodes = new Map(path.map(hop => [hop.member, { ...hop, next: [] }]));
  const root = nodes.get(path.find(hop => hop.from === null)?.member) || { next: [] };
  for (const hop of nodes.values())
    if (hop !== root) (nodes.get(hop.from) || root).next.push(hop); // the sender may be a library node
  const depth = path.reduce((max, hop) => Math.max(max, hop.hops), 1);
  const last = path.reduce((max, hop) => Math.max(max, hop.millis), 0.001);
  const leaves = node => node.leaves = node.next.reduce((sum, hop) => sum + leaves(hop), 0) || 1;
  const lines = [];
  const dots = [];
  // Each member gets a sector proportional to its subtree.
  const place = (node, from, until) => {
    const [radius, angle] = [90 * (node.hops || 0) / depth, (from + until) / 2];
    [node.x, node.y] = [radius * Math.cos(angle), radius * Math.sin(angle)];
    const width = (until - from) / node.leaves;
    for (const hop of node.next) {
      const end = from + width * hop.leaves;
      place(hop, from, end);
      const style = 'animation-delay: ' + (ANIMATION_SECONDS * hop.millis / last).toFixed(2) + 's';
      lines.push(line({ style, x1: node.x, y1: node.y, x2: hop.x, y2: hop.y }));
      dots.push(circle({ style, class: 'dot', r: path.length > 200 ? 1 : 2, cx: hop.x, cy: hop.y },
        title(hop.member + ' after ' + millis(hop.millis) + ' from ' + hop.from)));
      if (path.length <= MAX_LABELS) dots.push(text({ x: hop.x + 3, y: hop.y }, hop.member));
      from = end;
    }
  };
  leaves(root);
  place(root, 0, 2 * Math.PI);
  return svg({ id: 'path', viewBox: '-110 -110 220 220', role: 'img', 'aria-label': 'The path of the message through the broadcast tree' },
    lines, circle({ class: 'dot alive', r: 3 }), dots);
}

export function Tracing() {
  const [{ outcome, path = [] }, setResult] = useState({});
  async function publish(event) {
    event.preventDefault();
    const body = new FormData(event.target).get('text');
    setResult({ outcome: 'publishing ...' });
    try {
      const { received, members, path } = await api('topics/messages?delivery', { method: 'POST', body, timeoutMillis: 90000 });
      setResult({ path, outcome: received + ' of ' + members + ' nodes received it'
        + (path.length ? ', the last agent after ' + millis(path.at(-1).millis) : '') });
      event.target.reset();
    } catch (error) {
      setResult({ outcome: error.message });
    }
  }
  return panel('message', 'Broadcast a message',
    form({ id: 'message', onSubmit: publish },
      input({ name: 'text', required: true, maxLength: 1000, 'aria-label': 'Text', placeholder: 'a message for every node' }), button('Send')),
    p({ id: 'delivery', role: 'status' }, outcome),
    path.length > 0 && div(tree(path), details(summary('Arrival times'), grid('arrivals', ['node', ['after', 'number'], 'from'],
      path.map(hop => tr(td(hop.member), td({ class: 'number' }, millis(hop.millis)), td(hop.from || '(publisher)')))))));
}
