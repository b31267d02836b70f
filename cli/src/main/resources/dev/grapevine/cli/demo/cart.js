// Concurrent writes to a shopping cart, and the version vectors that reveal them.
import { count, elements, grid, labels, panel } from '../ui/widgets.js';

const { code, div, p, td, tr } = elements;

const ITEMS = ['milk', 'eggs', 'bread', 'tea', 'jam', 'rice', 'figs', 'salt'];

export const SIDES = ['side A', 'side B'];

const writes = (version, node) => version.vector[node] ?? 0;
const includes = (newer, older) => Object.keys(older.vector).every(node => writes(newer, node) >= writes(older, node));
const vector = version => '{' + Object.entries(version.vector).map(([node, last]) => 'node-' + node + ': ' + last).join(', ') + '}';

function explain({ cart, isCut, nodes }) {
  if (cart.some(x => cart.some(y => !includes(x, y) && !includes(y, x))))
    return 'These writes are concurrent: each vector has a write that the other has not seen, so neither cart is newer.' + (isCut ? ' Heal the cut to let them meet.' : '');
  if (cart.some(version => version.siblings.length > 1))
    return 'The nodes have kept the concurrent values as siblings, under a vector that includes both. No item is lost. The next write merges them.';
  if (cart.length > 1) return 'One vector includes all writes of the other, so that cart is newer and replaces it.';
  if (cart.length === 0) return isCut ? 'Now write on both sides.' : 'Cut the cluster in two, and write on both sides.';
  return cart[0].nodes.length === nodes.filter(node => !node.isKilled).length ? 'All nodes have the same cart.' : 'Not all nodes have this cart yet.';
}

/** `Action` renders a button, and `write` takes a node and the items to add there. */
export function Cart({ state, Action, write }) {
  const { cart, nodes, isCut } = state;
  const used = new Set(cart.flatMap(version => version.siblings).flatMap(sibling => sibling.split(', ')));
  const unused = [...ITEMS.filter(item => !used.has(item)), 'item ' + (used.size + 1), 'item ' + (used.size + 2)];
  const writers = [0, 1].map(side => nodes.findIndex(node => node.side === side && !node.isKilled)).filter(node => node >= 0);
  const merger = cart.find(version => version.siblings.length > 1)?.nodes[0];
  const where = version => count(version.nodes.length, 'node')
    + (isCut ? ' on ' + [...new Set(version.nodes.map(node => SIDES[nodes[node].side]))].join(' and ') : '');
  return panel('cart', 'Concurrent writes',
    p('Every node has a copy of one shopping cart. The cart’s version vector says, for each node that has written, which of its writes the cart includes.'),
    div({ class: 'actions' },
      Action('write', 'Write on both sides', isCut && writers.length === 2, () => Promise.all(writers.map((node, i) => write(node, [unused[i]])))),
      Action('merge', 'Merge the siblings', merger !== undefined, () => write(merger, []))),
    grid('cart', ['held by', 'cart', 'version vector'], cart.map(version => tr(
      td({ class: 'short' }, where(version)), td(labels(version.siblings)), td(code(vector(version)))))),
    p({ id: 'cart-state', role: 'status' }, explain(state)));
}
