// The dashboard of an agent or an inspector. Reads the HTTP API and its event stream; a report embeds the responses.
const find = id => document.getElementById(id);
const embedded = find('embedded') && JSON.parse(find('embedded').textContent);

function createHtml(tag, text, style) {
  const element = document.createElement(tag);
  if (text !== undefined) element.textContent = text;
  if (style) element.className = style;
  return element;
}

function createSvg(tag, attributes, text) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  if (text) element.textContent = text;
  return element;
}

async function api(path, options) {
  if (embedded) return embedded[decodeURIComponent(path.replace(/\?.*/, ''))];
  const response = await fetch('/v1/' + path, options);
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

/** Renders an element per item, reusing those of unchanged items, so that one change among thousands is cheap. */
function renderList(parent, items, createElement) {
  const known = new Map([...parent.children].map(child => [child.itemKey, child]));
  const wanted = items.map(item => {
    const text = JSON.stringify(item);
    return known.get(text) || Object.assign(createElement(item), { itemKey: text });
  });
  const kept = new Set(wanted);
  const focused = parent.contains(document.activeElement) && document.activeElement;
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of wanted)
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
  // Keep the keyboard focus on a member whose row was replaced.
  if (focused && focused !== document.activeElement)
    [...parent.querySelectorAll('button')].find(button => button.textContent === focused.textContent)?.focus({ preventScroll: true });
}

function row(...cells) {
  const element = createHtml('tr');
  for (const cell of cells) {
    const td = createHtml('td');
    td.append(cell);
    element.append(td);
  }
  return element;
}

function link(text, onclick) {
  return Object.assign(createHtml('button', text, 'link'), { onclick });
}

function showDialog(title, hint, lines) {
  find('why-title').textContent = title;
  find('why').querySelector('p').textContent = hint;
  find('why').querySelector('ol').replaceChildren(...lines.map(line => createHtml('li', line)));
  find('why').showModal();
}

/** Shows or hides a section and its navigation link. The links let keyboard users skip long tables. */
function toggleSection(section, isShown) {
  section.hidden = !isShown;
  renderList(document.querySelector('nav'), [...document.querySelectorAll('section:not([hidden])')].map(visible => visible.id),
    id => Object.assign(createHtml('a', find(id).querySelector('h2').textContent), { href: '#' + id }));
}

// ---- state: each resource is refetched after a change, debounced ----
const sleep = millis => new Promise(resolve => setTimeout(resolve, millis));

let isAgent = false; // else an inspector, which has no services or traffic and cannot publish

const resources = {
  members: { debounceMillis: 500, path: 'members?rtt', render: () => { showMembers(); showMap(); }, data: [] },
  services: { debounceMillis: 500, path: 'services', render: showServices, data: [] },
  state: { debounceMillis: 500, path: 'state', render: showState, data: {} },
  views: { debounceMillis: 5000, path: 'views', render: showViews, data: [] }, // costs an RPC to every member
};

function invalidate(...names) {
  for (const name of names) {
    const resource = resources[name];
    if (name === 'services' && !isAgent) continue;
    resource.stale = true;
    resource.reading ||= readUntilFresh(resource);
  }
}

async function readUntilFresh(resource) {
  while (resource.stale) {
    await sleep(resource.read ? resource.debounceMillis : 0);
    resource.read = true;
    resource.stale = false; // a change from now on needs another fetch
    try {
      resource.data = await api(resource.path);
      resource.error = '';
    } catch (error) {
      resource.error = error.message;
    }
    resource.render();
    showSummary();
  }
  resource.reading = null;
}

function showSummary() {
  const count = {};
  for (const m of resources.members.data) count[m.status] = (count[m.status] || 0) + 1;
  const services = resources.services.data.length;
  find('summary').textContent = Object.entries(count).map(([status, n]) => n + ' ' + status).join(', ')
    + (isAgent ? ' · ' + services + (services === 1 ? ' service' : ' services') : '')
    + (embedded ? ' · as of ' + new Date(embedded.time).toLocaleString() : '');
}

function showState() {
  const { system, source, warnings = [], error, isolatedSince } = resources.state.data;
  find('error').textContent = resources.state.error && 'No updates: ' + resources.state.error
    || error
    || (isolatedSince ? 'No member has responded to this agent since ' + new Date(isolatedSince).toLocaleTimeString() + ': it may be partitioned.' : '');
  if (system) document.title = find('title').textContent = system + ' · ' + source;
  renderList(find('warnings'), [...new Set(warnings)], warning => createHtml('li', warning));
  toggleSection(find('warnings-part'), warnings.length > 0);
}

function matches(...texts) {
  const wanted = find('search').value.toLowerCase();
  return texts.some(text => text.toLowerCase().includes(wanted));
}

const millis = time => time === null ? '' : time.toFixed(time < 10 ? 1 : 0) + ' ms';

const tags = m => Object.entries(m.tags).filter(([, value]) => value).map(tag => tag.join('='));
const details = m => [...m.services || [], ...tags(m)];

const PAGE_SIZE = 2000; // members rendered at once; a crawl of Bitcoin may find fifty times as many
let rows = 200; // grows on request: with a thousand rows, the search lags behind typing

function showMembers() {
  const all = resources.members.data;
  const found = all.filter(m => matches(m.name, m.address, m.status, ...details(m)))
    .toSorted((a, b) => (a.status === 'alive') - (b.status === 'alive')); // unhealthy members first
  find('members-part').classList.toggle('no-address', all.every(m => m.address === m.name));
  find('members-part').classList.toggle('no-rtt', all.every(m => m.rttMillis === null));
  renderList(find('members-rest'), found.length > rows ? [Math.min(found.length - rows, PAGE_SIZE)] : [],
    count => link('Show ' + count + ' more', () => { rows += PAGE_SIZE; showMembers(); }));
  renderList(find('members'), found.slice(0, rows).map(m => ({ ...m, rttMillis: millis(m.rttMillis) })), m => {
    const name = link(m.name, () => why(m));
    name.title = 'Why is it ' + m.status + '?';
    const element = row(name, createHtml('span', m.status, m.status), m.address, m.rttMillis, details(m).join(', '));
    element.children[2].className = 'address';
    element.children[3].className = 'number rtt';
    element.lastChild.title = details(m).join(', '); // in case the cell is truncated
    return element;
  });
}

const MAX_INSTANCES = 6; // instances of a service

function showServices() {
  renderList(find('services'), resources.services.data.filter(s => matches(s.name, ...s.instances.map(i => i.node))), s => {
    const healthy = s.instances.filter(i => i.health === 'passing').length;
    const where = createHtml('span');
    const unhealthyFirst = s.instances.toSorted((a, b) => (a.health === 'passing') - (b.health === 'passing'));
    for (const instance of unhealthyFirst.slice(0, MAX_INSTANCES))
      where.append(createHtml('span', instance.address + ':' + instance.port, instance.health), ' ');
    if (s.instances.length > MAX_INSTANCES) where.append('and ' + (s.instances.length - MAX_INSTANCES) + ' more');
    const count = createHtml('span', healthy + ' of ' + s.instances.length,
      healthy === s.instances.length ? 'passing' : healthy ? 'warning' : 'critical');
    return row(s.name, count, where);
  });
}

/** Returns an angle that depends only on the name, so that it is stable as members change. */
function angle(name) {
  let hash = 0;
  for (const letter of name) hash = (hash * 31 + letter.codePointAt(0)) % 1000003;
  return hash * 2.399963; // the golden angle spreads names that differ in their last letter
}

const MAX_LABELS = 20; // with more members, labels would overlap

function showMap() {
  const known = resources.members.data.filter(m => m.rttMillis !== null).slice(0, PAGE_SIZE);
  toggleSection(find('map-part'), known.length > 0);
  find('map-hint').textContent = 'From ' + (known.find(m => m.rttMillis === 0)?.name ?? 'the inspector') + ', in the middle.';
  const farthest = known.reduce((max, m) => Math.max(max, m.rttMillis), 1);
  // A logarithmic scale.
  const radius = time => 100 * Math.log1p(time * 10) / Math.log1p(farthest * 10);
  const rings = [0.1, 1, 10, 100, 1000].filter(time => time <= farthest);
  renderList(find('map'), [
    ...known.map(m => ({ name: m.name, status: m.status, time: millis(m.rttMillis), r: known.length > 200 ? 1 : 2,
      isNamed: known.length <= MAX_LABELS,
      cx: (radius(m.rttMillis) * Math.cos(angle(m.name))).toFixed(1),
      cy: (radius(m.rttMillis) * Math.sin(angle(m.name))).toFixed(1) })),
    ...rings.map(time => ({ time, r: radius(time).toFixed(1) })), // drawn last, to keep their labels readable
  ], item => {
    const element = createSvg('g', {});
    if (item.name) {
      element.append(createSvg('circle', { class: 'dot ' + item.status, r: item.r, cx: item.cx, cy: item.cy }),
        createSvg('title', {}, item.name + ', ' + item.time));
      if (item.isNamed)
        element.append(createSvg('text', { x: +item.cx + (item.cx < 0 ? -4 : 4), y: +item.cy + 2, 'text-anchor': item.cx < 0 ? 'end' : 'start' }, item.name));
    } else element.append(createSvg('circle', { class: 'ring', r: item.r }), createSvg('text', { y: -item.r + 8, 'text-anchor': 'middle' }, item.time + ' ms'));
    return element;
  });
}

async function why(m) {
  const evidence = await api('why/' + encodeURIComponent(m.name)).then(response => response.evidence, error => [error.message]);
  showDialog('Why ' + m.name + ' is ' + m.status, [m.address, m.rttMillis, ...details(m)].filter(Boolean).join(', '), evidence);
}

const MAX_CELLS = 6000; // of the matrix, which has at least six columns

/** Renders a column per distinct view, the most common first, and a row per suspected member. */
function showViews() {
  toggleSection(find('views-part'), resources.views.data.length > 0);
  const views = resources.views.data.filter(view => !view.error).toSorted((a, b) => b.members.length - a.members.length);
  const responding = views.reduce((sum, view) => sum + view.members.length, 0);
  const suspected = [...new Set(views.flatMap(view => Object.keys(view.suspicions)))].sort();
  const shown = suspected.length ? views.slice(0, Math.max(6, MAX_CELLS / suspected.length)) : [];
  find('views-hint').textContent = suspected.length
    ? 'A row per suspected member, a column per group of members that agree.'
      + (shown.length < views.length ? ' ' + (views.length - shown.length) + ' rarer views are omitted.' : '')
    : responding === 1 ? 'The only responding member sees every member as alive.'
    : responding ? 'All ' + responding + ' responding members agree that every member is alive.' : '';
  renderList(find('views-head'), suspected.length ? [null, ...shown.map(view => view.members)] : [], members => {
    const element = createHtml('th');
    element.append(!members ? 'member' : members.length <= 2 ? members.join(', ')
      : link(members.length + ' members', () => showDialog('These members agree', '', members)));
    return element;
  });
  renderList(find('views'), suspected.map(name => [name, ...shown.map(({ suspicions }) => Object.hasOwn(suspicions, name) ? suspicions[name] : 'alive')]),
    ([name, ...statuses]) => row(name, ...statuses.map(status => createHtml('span', status, status))));
  renderList(find('unreachable'), resources.views.data.filter(view => view.error),
    view => createHtml('li', 'No response from ' + view.members.join(', ') + ': ' + view.error));
}

// ---- events ----
const MAX_EVENTS = 300;

function showEvent({ time, kind, subject, message, evidence }) {
  const line = createHtml('li');
  if (time) line.append(Object.assign(createHtml('time', new Date(time).toLocaleTimeString() + ' '), { title: time }));
  line.append(createHtml('span', subject + ' ' + kind, kind), ': ' + message);
  if (evidence.join().length > 240) {
    const disclosure = line.appendChild(createHtml('details', undefined, 'hint'));
    disclosure.append(createHtml('summary', 'Evidence'), createHtml('ul'));
    disclosure.lastChild.append(...evidence.map(item => createHtml('li', item)));
  } else line.append(createHtml('div', evidence.join('; '), 'hint'));
  find('events').prepend(line);
  return line;
}

function subscribe() {
  const events = new EventSource('/v1/events');
  const affected = { member: ['members', 'services', 'views'], service: ['services', 'members'], state: ['state', 'services'], event: [] };
  for (const [type, names] of Object.entries(affected))
    events.addEventListener(type, ({ data }) => {
      const event = JSON.parse(data);
      // A block's event is repeated as more nodes announce it.
      const eventKey = type === 'event' && event.time && [event.time, event.kind, event.subject].join();
      if (eventKey) [...find('events').children].find(line => line.eventKey === eventKey)?.remove();
      showEvent(event).eventKey = eventKey;
      if (find('events').children.length > MAX_EVENTS) find('events').lastChild.remove();
      invalidate(...names);
    });
  events.onopen = () => invalidate(...Object.keys(resources));
  events.onerror = () => invalidate('state');
  // RTTs, warnings and views change without an event. Polling an inspector is cheap.
  setInterval(() => document.hidden || invalidate('members', 'state', 'views'), isAgent ? 30000 : 2000);
}

find('search').oninput = () => { showMembers(); showServices(); };

// ---- message tracing ----
find('message').onsubmit = async submitted => {
  submitted.preventDefault();
  const text = new FormData(submitted.target).get('text');
  find('delivery').textContent = 'publishing ...';
  try {
    const report = await api('topics/messages?delivery', { method: 'POST', body: text });
    const last = report.path.at(-1);
    find('delivery').textContent = report.received + ' of ' + report.members + ' members received it'
      + (last ? ', the last agent after ' + millis(last.millis) : '');
    showPath(report.path);
    submitted.target.reset();
  } catch (error) {
    find('delivery').textContent = error.message;
  }
};

const ANIMATION_SECONDS = 3; // duration of the delivery animation

function showPath(path) {
  find('path-part').hidden = !path.length;
  const nodes = new Map(path.map(hop => [hop.member, { ...hop, next: [] }]));
  const root = nodes.get(path.find(hop => hop.from === null)?.member) || { next: [] };
  for (const hop of [...nodes.values()])
    if (hop !== root) (nodes.get(hop.from) || root).next.push(hop); // the sender may be a library node
  const depth = path.reduce((max, hop) => Math.max(max, hop.hops), 1);
  const last = path.reduce((max, hop) => Math.max(max, hop.millis), 0.001);
  const leaves = node => node.leaves = node.next.reduce((sum, hop) => sum + leaves(hop), 0) || 1;
  const lines = [];
  const dots = [];
  // Each member gets a sector proportional to its subtree.
  const place = (node, from, until) => {
    const [r, a] = [90 * (node.hops || 0) / depth, (from + until) / 2];
    [node.x, node.y] = [(r * Math.cos(a)).toFixed(1), (r * Math.sin(a)).toFixed(1)];
    const width = (until - from) / node.leaves;
    for (const hop of node.next) {
      const end = from + width * hop.leaves;
      place(hop, from, end);
      const appears = 'animation-delay: ' + (ANIMATION_SECONDS * hop.millis / last).toFixed(2) + 's';
      const line = createSvg('line', { x1: node.x, y1: node.y, x2: hop.x, y2: hop.y });
      const dot = createSvg('circle', { class: 'dot', r: path.length > 200 ? 1 : 2, cx: hop.x, cy: hop.y });
      dot.append(createSvg('title', {}, hop.member + ' after ' + millis(hop.millis) + ' from ' + hop.from));
      line.style = dot.style = appears;
      lines.push(line);
      dots.push(dot);
      if (path.length <= MAX_LABELS) dots.push(createSvg('text', { x: +hop.x + 3, y: hop.y }, hop.member));
      from = end;
    }
  };
  leaves(root);
  place(root, 0, 2 * Math.PI);
  find('path').replaceChildren(...lines, createSvg('circle', { class: 'dot alive', r: 3 }), ...dots);
  find('arrivals').replaceChildren(...path.map(hop => {
    const element = row(hop.member, millis(hop.millis), hop.from || '(publisher)');
    element.children[1].className = 'number';
    return element;
  }));
}

// ---- traffic ----
const MAX_SAMPLES = 120;
let last = null;
let chart = null;
const times = [];
const series = new Map();

async function sample() {
  const gauges = (await api('agent/metrics')).Gauges.filter(g => g.Name.startsWith('grapevine.sent_bytes_'));
  const now = Date.now() / 1000;
  if (last) {
    times.push(now);
    for (const gauge of gauges) {
      const name = gauge.Name.substring('grapevine.sent_bytes_'.length);
      if (!series.has(name)) series.set(name, []);
      series.get(name).push((gauge.Value - last.values.get(gauge.Name)) / (now - last.now));
    }
    if (times.length > MAX_SAMPLES) for (const values of [times, ...series.values()]) values.shift();
    plot();
  }
  last = { now, values: new Map(gauges.map(g => [g.Name, g.Value])) };
}

function plot() {
  const data = [times, ...series.values()];
  if (chart) return chart.setData(data);
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name); // the color scheme may change
  const axis = { stroke: color('--dim'), grid: { stroke: color('--line'), width: 1 } };
  const clock = time => time === null ? '' : new Date(time * 1000).toLocaleTimeString();
  const names = [...series.keys()];
  chart = new uPlot({
    width: find('traffic').clientWidth, height: 260,
    axes: [{ ...axis, space: 120, values: (plot, ticks) => ticks.map(clock) }, { ...axis, size: 70 }],
    scales: { x: { range: (plot, from, until) => [Math.min(from, until - 60), until] } }, // always at least a minute
    series: [{ label: 'time', value: (plot, time) => clock(time) }, ...names.map((label, i) => ({ label, width: 2, points: { render: false },
      stroke: 'oklch(62% .17 ' + i * 360 / names.length + ')', // equally bright, so each shows on light and dark
      value: (plot, value) => value === null ? '' : value.toFixed(0) }))],
  }, data, find('traffic'));
}

addEventListener('resize', () => chart && chart.setSize({ width: find('traffic').clientWidth, height: 260 }));

// ---- startup: /v1/state says which system this is ----
for (const box of document.querySelectorAll('.scroll')) box.tabIndex = 0; // so that the keyboard can scroll it
while (!resources.state.data.system) {
  invalidate('state');
  await resources.state.reading;
}
isAgent = resources.state.data.system === 'Grapevine';
document.body.classList.toggle('inspector', !isAgent);
for (const section of document.querySelectorAll('.agent-only')) toggleSection(section, isAgent);
if (isAgent) {
  find('members-more').textContent = 'services, tags';
  const watch = () => document.hidden || sample().catch(() => {});
  watch();
  setInterval(watch, 2000);
} else resources.views.debounceMillis = resources.members.debounceMillis;
invalidate('members', 'services', 'views');
if (embedded) embedded.events.forEach(showEvent);
else subscribe();
