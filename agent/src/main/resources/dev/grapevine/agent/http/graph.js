// Draws a cluster as a graph with Cytoscape.js. The dashboard and the demo share it.
import { elements } from './widgets.js';

const { useEffect, useRef } = preactHooks;
const { div, p } = elements;

const SPACING = 30; // between neighbors, in the drawing's own units
export const MAX_LABELED = 24; // more nodes fill a disc instead of a circle, where labels would overlap
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));
const NO_EDGES = [];

/** A status has a shape as well as a color. The others are discs. */
const SHAPES = { suspect: 'triangle', failed: 'diamond', stopped: 'diamond', killed: 'diamond', degraded: 'rectangle', down: 'rectangle' };
const HOLLOW = ['unknown', 'uninformed', 'left', 'replaced'];

/** Returns where the nodes of one group lie around the origin: on a circle, or like the seeds of a sunflower. */
function arrange(size, isLabeled) {
  const radius = size === 1 ? 0 : isLabeled ? SPACING * Math.max(1.8, size / 2.4) : SPACING * .6 * Math.sqrt(size);
  const at = (distance, angle) => ({ x: distance * Math.sin(angle), y: -distance * Math.cos(angle) });
  return {
    width: 2 * radius + (isLabeled ? 4.5 : 2.5) * SPACING,
    points: Array.from({ length: size }, (_, i) => isLabeled ? at(radius, 2 * Math.PI * i / size) : at(radius * Math.sqrt((i + .5) / size), i * GOLDEN_ANGLE)),
  };
}

/** Returns each node's position. The groups form the grid that fills the box best. Nothing is random, so the picture holds still. */
function layout(nodes, box) {
  const groups = [...Map.groupBy(nodes, node => node.group ?? '')].sort(([x], [y]) => x.localeCompare(y))
    .map(([, group]) => ({ group, ...arrange(group.length, nodes.length <= MAX_LABELED) }));
  const cell = Math.max(...groups.map(({ width }) => width));
  const zoom = columns => Math.min(box.clientWidth / columns, box.clientHeight / Math.ceil(groups.length / columns));
  const columns = groups.map((_, i) => i + 1).reduce((best, next) => zoom(next) > zoom(best) ? next : best, 1);
  return new Map(groups.flatMap(({ group, points }, g) =>
    group.map((node, i) => [node.id, { x: points[i].x + cell * (g % columns), y: points[i].y + cell * Math.floor(g / columns) }])));
}

/** Takes the colors from the page's style sheets, in which each status is a class. Text stays readable at any zoom. */
function stylesheet(box, statuses, zoom) {
  const variable = name => getComputedStyle(box).getPropertyValue(name);
  function color(status) {
    const probe = box.appendChild(Object.assign(document.createElement('span'), { className: status }));
    try { return getComputedStyle(probe).color; } finally { probe.remove(); }
  }
  const text = { color: variable('--ink'), 'font-size': Math.max(10, 11 / zoom), 'font-family': getComputedStyle(box).fontFamily, 'text-outline-color': variable('--card'), 'text-outline-width': 2 };
  return [
    { selector: 'node', style: { ...text, width: 16, height: 16, 'text-valign': 'bottom', 'text-margin-y': 3, 'text-wrap': 'wrap', 'overlay-opacity': 0 } },
    { selector: 'node[text]', style: { label: 'data(text)' } },
    { selector: 'node[?text]:childless', style: { 'z-index': 1 } },
    { selector: 'edge', style: { width: 1.5, 'curve-style': 'unbundled-bezier', 'control-point-distances': -1.5 * SPACING, 'target-arrow-shape': 'triangle', 'arrow-scale': .8, events: 'no' } },
    { selector: 'edge[?isDashed]', style: { 'line-style': 'dashed' } },
    ...statuses.map(status => [status, color(status)]).flatMap(([status, color]) => [
      { selector: `node[status="${status}"]`, style: { shape: SHAPES[status] ?? 'ellipse', 'background-color': HOLLOW.includes(status) ? variable('--card') : color,
        'border-color': color, 'border-width': 1.5 } },
      { selector: `edge[status="${status}"]`, style: { 'line-color': color, 'target-arrow-color': color } }]),
    { selector: 'node[?isSelected]', style: { 'outline-width': 2.5, 'outline-offset': 3, 'outline-color': variable('--a'), 'z-index': 1 } },
    { selector: ':parent', style: { shape: 'round-rectangle', 'background-opacity': 0, 'border-color': variable('--dim'), 'border-width': .6, padding: 14,
      'text-valign': 'top', 'text-margin-y': -4, 'font-size': Math.max(12, 12 / zoom), 'font-weight': 600, events: 'no' } },
  ];
}

/** Makes the drawing hold exactly these elements, and touches only those that differ. */
function reconcile(cy, wanted) {
  const byId = new Map(wanted.map(data => [data.id, data]));
  cy.batch(() => {
    cy.nodes().filter(node => node.data('parent') !== byId.get(node.id())?.parent).remove();
    cy.elements().filter(element => !byId.has(element.id())).remove();
    for (const data of wanted) {
      const element = cy.getElementById(data.id);
      if (element.empty()) cy.add({ data: { ...data } });
      else if (Object.keys(data).some(key => element.data(key) !== data[key])) element.data(data);
    }
  });
}

/**
 * The drawing of a cluster.
 *
 * nodes: { id, status, group, label, note }. The status is a class of the style sheets. A group is drawn as a box, the label
 *   defaults to the id, and the note is a second line, which is shown however many nodes there are. So is the label if `isNamed` is set.
 *   A `description` puts the status into words.
 * edges: arrows { from, to, status, isDashed }.
 * selected: the id of the node that has a ring around it. The arrow keys move it through `onMove`, if given.
 * onSelect: gets the id of a node that was clicked, or chosen with the arrow keys and Enter.
 * handle: a ref that is set to { position(id), zoom() } in pixels, to draw on top of the graph; `children` lie on top.
 */
export function Graph({ id, label, nodes, edges = NO_EDGES, selected, onSelect, onMove, handle, children }) {
  const [cursor, setCursor] = preactHooks.useState();
  const current = nodes.find(node => node.id === (onMove ? selected : cursor ?? selected));
  const box = useRef();
  const drawing = useRef({}).current;
  Object.assign(drawing, { nodes, onSelect });

  useEffect(() => {
    const cy = drawing.cy = cytoscape({ container: box.current, userZoomingEnabled: false, userPanningEnabled: false,
      autoungrabify: true, autounselectify: true, boxSelectionEnabled: false, maxZoom: 1.6 });
    cy.on('tap', 'node', event => drawing.onSelect?.(event.target.data('name')));
    cy.on('mouseover mouseout', 'node', ({ type, target }) => Object.assign(box.current, { title: type === 'mouseover' ? target.data('title') : '' })
      .classList.toggle('is-over', type === 'mouseover'));
    drawing.place = () => {
      const positions = layout(drawing.nodes, box.current);
      cy.resize().nodes('[name]').positions(node => positions.get(node.data('name')));
      cy.fit(undefined, 16);
      drawing.paint();
      cy.fit(undefined, 16); // the size of the text has changed
    };
    drawing.paint = () => cy.style(stylesheet(box.current, drawing.statuses ?? [], cy.zoom()));
    if (handle) handle.current = { position: name => cy.getElementById('n' + name).renderedPosition(), zoom: () => cy.zoom() };
    const resizes = new ResizeObserver(drawing.place);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    resizes.observe(box.current);
    scheme.addEventListener('change', drawing.paint);
    return () => { resizes.disconnect(); scheme.removeEventListener('change', drawing.paint); cy.destroy(); };
  }, []);

  const title = node => [node.label ?? node.id, node.description ?? node.status, node.note].filter(Boolean).join(', ');
  useEffect(() => {
    const known = new Set(nodes.map(node => node.id));
    const statuses = [...new Set([...drawing.statuses ?? [], ...[...nodes, ...edges].map(element => element.status)])];
    if (statuses.length !== drawing.statuses?.length) Object.assign(drawing, { statuses }).paint();
    reconcile(drawing.cy, [
      ...[...new Set(nodes.map(node => node.group))].filter(Boolean).map(group => ({ id: 'g' + group, text: group })),
      ...nodes.map(node => ({ id: 'n' + node.id, name: node.id, parent: node.group ? 'g' + node.group : undefined, status: node.status, title: title(node),
        isSelected: node === current, text: [(nodes.length <= MAX_LABELED || node.isNamed || node === current) && (node.label ?? node.id), node.note].filter(Boolean).join('\n') })),
      ...edges.filter(({ from, to }) => known.has(from) && known.has(to)).map(({ from, to, status, isDashed = false }) =>
        ({ id: 'e' + JSON.stringify([from, to, status, isDashed]), source: 'n' + from, target: 'n' + to, status, isDashed }))]);
    const places = JSON.stringify(nodes.map(node => [node.id, node.group]));
    if (places !== drawing.places) Object.assign(drawing, { places }).place();
  }, [nodes, edges, current]);

  function onKeyDown(event) {
    const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
    if (step && nodes.length) (onMove ?? setCursor)(nodes.at(current ? (nodes.indexOf(current) + step) % nodes.length : 0).id);
    else if (event.key === 'Enter' && current) onSelect?.(current.id);
    else return;
    event.preventDefault();
  }

  return div({ id, class: 'graph', tabIndex: 0, role: 'application', 'aria-label': label + '. The arrow keys choose a node.', onKeyDown, onBlur: () => setCursor() },
    div({ class: 'drawing', ref: box }), children,
    p({ class: 'spoken', 'aria-live': 'polite' }, current && title(current)));
}
