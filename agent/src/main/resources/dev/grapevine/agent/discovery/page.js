// The page of an agent. It asks the agent's HTTP API, and follows its events.
const find = id => document.getElementById(id);

function make(tag, text, style) {
  const made = document.createElement(tag);
  if (text !== undefined) made.textContent = text;
  if (style) made.className = style;
  return made;
}

function draw(tag, attributes, text) {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  if (text) made.textContent = text;
  return made;
}

async function ask(path, options) {
  const answer = await fetch(path, options);
  if (!answer.ok) throw new Error((await answer.text()).trim());
  return answer.json();
}

/** Shows an element for each item. Those of items that were there before stay, so that a change among thousands is cheap. */
function show(parent, items, element) {
  const known = new Map([...parent.children].map(child => [child.shows, child]));
  const wanted = items.map(item => {
    const text = JSON.stringify(item);
    return known.get(text) || Object.assign(element(item), { shows: text });
  });
  const kept = new Set(wanted);
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of wanted)
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
}

function row(...cells) {
  const made = make('tr');
  for (const cell of cells) {
    const td = make('td');
    td.append(cell);
    made.append(td);
  }
  return made;
}

// ---- what the agent knows: each part is read again after a change, once for many ----
const later = millis => new Promise(done => setTimeout(done, millis));

const parts = {
  members: { pause: 500, path: '/v1/members?rtt', show: showMembers, now: [] },
  services: { pause: 500, path: '/v1/services', show: showServices, now: [] },
  state: { pause: 500, path: '/v1/state', show: showState, now: {} },
  views: { pause: 5000, path: '/v1/views', show: showViews, now: [] }, // asks every agent
};

function changed(...names) {
  for (const name of names) {
    const part = parts[name];
    part.stale = true;
    part.reading ||= readUntilFresh(part);
  }
}

async function readUntilFresh(part) {
  while (part.stale) {
    await later(part.read ? part.pause : 0);
    part.read = true;
    part.stale = false; // what happens from now on needs another look
    try {
      part.now = await ask(part.path);
      part.trouble = '';
    } catch (failed) {
      part.trouble = failed.message;
    }
    part.show();
    showSummary();
  }
  part.reading = null;
}

function showSummary() {
  const count = {};
  for (const m of parts.members.now) count[m.status] = (count[m.status] || 0) + 1;
  find('summary').textContent = Object.entries(count).map(([status, n]) => n + ' ' + status).join(', ')
    + ' · ' + parts.services.now.length + (parts.services.now.length === 1 ? ' service' : ' services');
}

function showState() {
  const { problem, cutOffSince } = parts.state.now;
  find('trouble').textContent = parts.state.trouble && 'The agent does not answer: ' + parts.state.trouble
    || problem
    || (cutOffSince ? 'Nobody has answered this agent since ' + new Date(cutOffSince).toLocaleTimeString() + ': it may be cut off.' : '');
}

function matches(...texts) {
  const wanted = find('search').value.toLowerCase();
  return texts.some(text => text.toLowerCase().includes(wanted));
}

const millis = time => time === null ? '' : time.toFixed(time < 10 ? 1 : 0) + ' ms';

function showMembers() {
  const found = parts.members.now.filter(m => matches(m.name, m.address, m.status, ...m.services))
    .toSorted((a, b) => (a.status === 'alive') - (b.status === 'alive')) // those in trouble first
    .map(m => ({ ...m, rttMillis: millis(m.rttMillis) }));
  show(find('members'), found, m => {
    const name = make('button', m.name, 'link');
    name.title = 'Why is it ' + m.status + '?';
    name.onclick = () => why(m.name);
    const made = row(name, make('span', m.status, m.status), m.address, m.rttMillis, m.services.join(', '));
    made.children[3].className = 'number';
    made.lastChild.title = m.services.join(', '); // in case there is no room
    return made;
  });
  showMap();
}

const SHOWN = 6; // instances of a service

function showServices() {
  show(find('services'), parts.services.now.filter(s => matches(s.name, ...s.instances.map(i => i.node))), s => {
    const healthy = s.instances.filter(i => i.health === 'passing').length;
    const where = make('span');
    const troubleFirst = s.instances.toSorted((a, b) => (a.health === 'passing') - (b.health === 'passing'));
    for (const instance of troubleFirst.slice(0, SHOWN))
      where.append(make('span', instance.address + ':' + instance.port, instance.health), ' ');
    if (s.instances.length > SHOWN) where.append('and ' + (s.instances.length - SHOWN) + ' more');
    const count = make('span', healthy + ' of ' + s.instances.length,
      healthy === s.instances.length ? 'passing' : healthy ? 'warning' : 'critical');
    return row(s.name, count, where);
  });
}

/** A direction that a member keeps, whoever comes and goes. */
function angle(name) {
  let hash = 0;
  for (const letter of name) hash = (hash * 31 + letter.codePointAt(0)) % 1000003;
  return hash * 2.399963; // the golden angle spreads names that differ in their last letter
}

function showMap() {
  const known = parts.members.now.filter(m => m.rttMillis !== null);
  const farthest = known.reduce((most, m) => Math.max(most, m.rttMillis), 1);
  // Distances that differ by a factor lie equally far apart.
  const radius = time => 100 * Math.log1p(time * 10) / Math.log1p(farthest * 10);
  const rings = [0.1, 1, 10, 100, 1000].filter(time => time <= farthest);
  show(find('map'), [
    ...known.map(m => ({ name: m.name, status: m.status, time: millis(m.rttMillis), r: known.length > 200 ? 1 : 2,
      cx: (radius(m.rttMillis) * Math.cos(angle(m.name))).toFixed(1),
      cy: (radius(m.rttMillis) * Math.sin(angle(m.name))).toFixed(1) })),
    ...rings.map(time => ({ time, r: radius(time).toFixed(1) })), // above the members, so that one can read them
  ], item => {
    const made = draw('g', {});
    if (item.name) {
      made.append(draw('circle', { class: 'dot ' + item.status, r: item.r, cx: item.cx, cy: item.cy }),
        draw('title', {}, item.name + ', ' + item.time));
    } else made.append(draw('circle', { class: 'ring', r: item.r }), draw('text', { x: 1, y: -item.r - 1 }, item.time + ' ms'));
    return made;
  });
}

async function why(name) {
  const answer = await ask('/v1/why/' + encodeURIComponent(name));
  const dialog = find('why');
  dialog.querySelector('h2').textContent = 'Why this agent believes what it does of ' + name;
  dialog.querySelector('ol').replaceChildren(...answer.evidence.map(line => make('li', line)));
  dialog.showModal();
}

const COLUMNS = 6;

/** A column for agents that agree, the most first; a row for each member that some agent doubts. */
function showViews() {
  const views = parts.views.now.toSorted((a, b) => b.members.length - a.members.length);
  const agents = views.reduce((sum, view) => sum + view.members.length, 0);
  const doubted = [...new Set(views.flatMap(view => Object.keys(view.doubts)))].sort();
  const shown = views.slice(0, COLUMNS);
  const head = shown.map(({ members }) => members.length > 2 ? members.length + ' agents' : members.join(', '));
  if (shown.length < views.length) head.push((views.length - shown.length) + ' more opinions');
  find('views-head').replaceChildren(make('th', doubted.length ? 'member' : agents + (agents === 1 ? ' agent finds' : ' agents agree') + ' that every member is alive'),
    ...(doubted.length ? head : []).map(text => make('th', text)));
  find('views-head').querySelectorAll('th + th').forEach((th, i) => { th.title = shown[i]?.members.slice(0, 50).join(', ') || ''; });
  show(find('views'), doubted.map(name => [name, ...shown.map(view => view.doubts[name] || 'alive')]),
    ([name, ...says]) => row(name, ...says.map(status => make('span', status, status))));
}

// ---- what happens ----
function happened(text, style, at) {
  const line = make('li');
  line.append(make('time', new Date(at).toLocaleTimeString() + ' '), make('span', text, style));
  find('events').prepend(line);
  while (find('events').children.length > 200) find('events').lastChild.remove();
}

const events = new EventSource('/v1/events');
events.addEventListener('member', event => {
  const change = JSON.parse(event.data);
  const why = change.why.replace(/^at \S+ \w+: /, ''); // time and status are there already
  happened(change.member + ' ' + change.kind + ': ' + why, change.kind, change.at);
  changed('members', 'services', 'views');
});
events.addEventListener('service', event => {
  const change = JSON.parse(event.data);
  happened('the service ' + change.name + ' has changed', '', change.at);
  changed('services', 'members');
});
events.addEventListener('event', event => {
  const fired = JSON.parse(event.data);
  happened('event ' + fired.Name, '', fired.at);
});
events.addEventListener('state', () => changed('state', 'services')); // cut off, or no longer
events.onopen = () => changed('members', 'services', 'state', 'views');
events.onerror = () => changed('state');

find('search').oninput = () => { showMembers(); showServices(); };

// ---- a message on its way ----
find('message').onsubmit = async submitted => {
  submitted.preventDefault();
  const text = new FormData(submitted.target).get('text');
  find('delivery').textContent = 'on its way ...';
  try {
    const done = await ask('/v1/topics/messages?delivery', { method: 'POST', body: text });
    const last = done.way.at(-1);
    find('delivery').textContent = done.have + ' of ' + done.members + ' members have it'
      + (last ? ', the last agent after ' + millis(last.millis) : '');
    showWay(done.way);
    submitted.target.reset();
  } catch (failed) {
    find('delivery').textContent = failed.message;
  }
};

const SECONDS = 3; // in which the page replays the way of a message

function showWay(way) {
  find('way-part').hidden = !way.length;
  const nodes = new Map(way.map(each => [each.member, { ...each, next: [] }]));
  const root = nodes.get(way.find(each => each.from === null)?.member) || { next: [] };
  for (const each of [...nodes.values()])
    if (each !== root) (nodes.get(each.from) || root).next.push(each); // a member that is no agent passed it on
  const depth = way.reduce((most, each) => Math.max(most, each.hops), 1);
  const last = way.reduce((most, each) => Math.max(most, each.millis), 0.001);
  const leaves = node => node.leaves = node.next.reduce((sum, each) => sum + leaves(each), 0) || 1;
  const lines = [];
  const dots = [];
  // Each member has a share of the circle, as wide as its branch.
  const place = (node, from, until) => {
    const [r, a] = [90 * (node.hops || 0) / depth, (from + until) / 2];
    [node.x, node.y] = [(r * Math.cos(a)).toFixed(1), (r * Math.sin(a)).toFixed(1)];
    const width = (until - from) / node.leaves;
    for (const each of node.next) {
      const end = from + width * each.leaves;
      place(each, from, end);
      const appears = 'animation-delay: ' + (SECONDS * each.millis / last).toFixed(2) + 's';
      const line = draw('line', { x1: node.x, y1: node.y, x2: each.x, y2: each.y });
      const dot = draw('circle', { class: 'dot', r: way.length > 200 ? 1 : 2, cx: each.x, cy: each.y });
      dot.append(draw('title', {}, each.member + ' after ' + millis(each.millis) + ' from ' + each.from));
      line.style = dot.style = appears;
      lines.push(line);
      dots.push(dot);
      if (way.length <= 20) dots.push(draw('text', { x: +each.x + 3, y: each.y }, each.member));
      from = end;
    }
  };
  leaves(root);
  place(root, 0, 2 * Math.PI);
  find('way').replaceChildren(...lines, draw('circle', { class: 'dot alive', r: 3 }), ...dots);
  find('arrivals').replaceChildren(...way.map(each => {
    const made = row(each.member, millis(each.millis), each.from || 'sent it');
    made.children[1].className = 'number';
    return made;
  }));
}

// ---- traffic ----
const SAMPLES = 120;
let last = null;
let chart = null;
const times = [];
const series = new Map();

async function sample() {
  const gauges = (await ask('/v1/agent/metrics')).Gauges.filter(g => g.Name.startsWith('grapevine.sent_bytes_'));
  const now = Date.now() / 1000;
  if (last) {
    times.push(now);
    for (const gauge of gauges) {
      const name = gauge.Name.substring('grapevine.sent_bytes_'.length);
      if (!series.has(name)) series.set(name, []);
      series.get(name).push((gauge.Value - last.values.get(gauge.Name)) / (now - last.now));
    }
    if (times.length > SAMPLES) for (const values of [times, ...series.values()]) values.shift();
    plot();
  }
  last = { now, values: new Map(gauges.map(g => [g.Name, g.Value])) };
}

function plot() {
  const data = [times, ...series.values()];
  if (chart) return chart.setData(data);
  const color = name => () => getComputedStyle(document.body).getPropertyValue(name); // the scheme may change
  const axis = { stroke: color('--dim'), grid: { stroke: color('--line'), width: 1 } };
  const names = [...series.keys()];
  chart = new uPlot({
    width: find('traffic').clientWidth, height: 260, axes: [axis, { ...axis, size: 70 }],
    scales: { x: { range: (plot, from, until) => [Math.min(from, until - 60), until] } }, // a minute, also at first
    series: [{}, ...names.map((label, i) => ({ label, stroke: 'hsl(' + i * 360 / names.length + ' 65% 50%)',
      value: (plot, value) => value === null ? '' : value.toFixed(0) }))],
  }, data, find('traffic'));
}

addEventListener('resize', () => chart && chart.setSize({ width: find('traffic').clientWidth, height: 260 }));
changed('members', 'services', 'state', 'views');
setInterval(() => document.hidden || sample().catch(() => {}), 2000);
ask('/v1/agent/self').then(self => {
  find('title').textContent = 'Grapevine · ' + self.Config.NodeName;
  document.title = self.Config.NodeName + ' · Grapevine';
});
