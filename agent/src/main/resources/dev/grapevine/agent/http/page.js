// The page of an agent or a tap. It asks their HTTP API and follows their events; a report has the answers inside.
const find = id => document.getElementById(id);
const saved = find('saved') && JSON.parse(find('saved').textContent);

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
  if (saved) return saved[decodeURIComponent(path.replace(/\?.*/, ''))];
  const answer = await fetch('/v1/' + path, options);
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
  const focused = parent.contains(document.activeElement) && document.activeElement;
  for (const child of [...parent.children]) if (!kept.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of wanted)
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
  // Who uses the keyboard stays at the same member when its row changes.
  if (focused && focused !== document.activeElement)
    [...parent.querySelectorAll('button')].find(each => each.textContent === focused.textContent)?.focus({ preventScroll: true });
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

function link(text, onclick) {
  return Object.assign(make('button', text, 'link'), { onclick });
}

function tell(title, hint, lines) {
  find('why-title').textContent = title;
  find('why').querySelector('p').textContent = hint;
  find('why').querySelector('ol').replaceChildren(...lines.map(line => make('li', line)));
  find('why').showModal();
}

/** Shows or hides a part of the page, and its link. The links lead the keyboard past long tables. */
function offer(section, isShown) {
  section.hidden = !isShown;
  show(document.querySelector('nav'), [...document.querySelectorAll('section:not([hidden])')].map(each => each.id),
    id => Object.assign(make('a', find(id).querySelector('h2').textContent), { href: '#' + id }));
}

// ---- what is known: each part is read again after a change, once for many ----
const later = millis => new Promise(done => setTimeout(done, millis));

let isAgent = false; // else a tap, which has no services, no traffic of its own, and sends nothing

const parts = {
  members: { pause: 500, path: 'members?rtt', show: () => { showMembers(); showMap(); }, now: [] },
  services: { pause: 500, path: 'services', show: showServices, now: [] },
  state: { pause: 500, path: 'state', show: showState, now: {} },
  views: { pause: 5000, path: 'views', show: showViews, now: [] }, // an agent asks all others
};

function changed(...names) {
  for (const name of names) {
    const part = parts[name];
    if (name === 'services' && !isAgent) continue;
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
  const services = parts.services.now.length;
  find('summary').textContent = Object.entries(count).map(([status, n]) => n + ' ' + status).join(', ')
    + (isAgent ? ' · ' + services + (services === 1 ? ' service' : ' services') : '')
    + (saved ? ' · as of ' + new Date(saved.time).toLocaleString() : '');
}

function showState() {
  const { system, asked, remarks = [], problem, cutOffSince } = parts.state.now;
  find('trouble').textContent = parts.state.trouble && 'No news: ' + parts.state.trouble
    || problem
    || (cutOffSince ? 'Nobody has answered this agent since ' + new Date(cutOffSince).toLocaleTimeString() + ': it may be cut off.' : '');
  if (system) document.title = find('title').textContent = system + ' · ' + asked;
  show(find('remarks'), [...new Set(remarks)], remark => make('li', remark));
  offer(find('remarks-part'), remarks.length > 0);
}

function matches(...texts) {
  const wanted = find('search').value.toLowerCase();
  return texts.some(text => text.toLowerCase().includes(wanted));
}

const millis = time => time === null ? '' : time.toFixed(time < 10 ? 1 : 0) + ' ms';

const tags = m => Object.entries(m.tags).filter(([, value]) => value).map(tag => tag.join('='));
const more = m => [...m.services || [], ...tags(m)];

const MANY = 2000; // members that a browser draws at once; a map of Bitcoin may have fifty times as many
let rows = 200; // until the user wants more: with all of a thousand, the search would lag behind the keys

function showMembers() {
  const all = parts.members.now;
  const found = all.filter(m => matches(m.name, m.address, m.status, ...more(m)))
    .toSorted((a, b) => (a.status === 'alive') - (b.status === 'alive')); // those in trouble first
  find('members-part').classList.toggle('no-address', all.every(m => m.address === m.name));
  find('members-part').classList.toggle('no-rtt', all.every(m => m.rttMillis === null));
  show(find('members-rest'), found.length > rows ? [Math.min(found.length - rows, MANY)] : [],
    count => link('Show ' + count + ' more', () => { rows += MANY; showMembers(); }));
  show(find('members'), found.slice(0, rows).map(m => ({ ...m, rttMillis: millis(m.rttMillis) })), m => {
    const name = link(m.name, () => why(m));
    name.title = 'Why is it ' + m.status + '?';
    const made = row(name, make('span', m.status, m.status), m.address, m.rttMillis, more(m).join(', '));
    made.children[2].className = 'address';
    made.children[3].className = 'number rtt';
    made.lastChild.title = more(m).join(', '); // in case there is no room
    return made;
  });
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

const NAMED = 20; // members in a drawing; among more, the names would cover each other

function showMap() {
  const known = parts.members.now.filter(m => m.rttMillis !== null).slice(0, MANY);
  offer(find('map-part'), known.length > 0);
  find('map-hint').textContent = 'From ' + (known.find(m => m.rttMillis === 0)?.name ?? 'the tap') + ', in the middle.';
  const farthest = known.reduce((most, m) => Math.max(most, m.rttMillis), 1);
  // Distances that differ by a factor lie equally far apart.
  const radius = time => 100 * Math.log1p(time * 10) / Math.log1p(farthest * 10);
  const rings = [0.1, 1, 10, 100, 1000].filter(time => time <= farthest);
  show(find('map'), [
    ...known.map(m => ({ name: m.name, status: m.status, time: millis(m.rttMillis), r: known.length > 200 ? 1 : 2,
      isNamed: known.length <= NAMED,
      cx: (radius(m.rttMillis) * Math.cos(angle(m.name))).toFixed(1),
      cy: (radius(m.rttMillis) * Math.sin(angle(m.name))).toFixed(1) })),
    ...rings.map(time => ({ time, r: radius(time).toFixed(1) })), // above the members, so that one can read them
  ], item => {
    const made = draw('g', {});
    if (item.name) {
      made.append(draw('circle', { class: 'dot ' + item.status, r: item.r, cx: item.cx, cy: item.cy }),
        draw('title', {}, item.name + ', ' + item.time));
      if (item.isNamed)
        made.append(draw('text', { x: +item.cx + (item.cx < 0 ? -4 : 4), y: +item.cy + 2, 'text-anchor': item.cx < 0 ? 'end' : 'start' }, item.name));
    } else made.append(draw('circle', { class: 'ring', r: item.r }), draw('text', { y: -item.r + 8, 'text-anchor': 'middle' }, item.time + ' ms'));
    return made;
  });
}

async function why(m) {
  const evidence = await ask('why/' + encodeURIComponent(m.name)).then(answer => answer.evidence, failed => [failed.message]);
  tell('Why ' + m.name + ' counts as ' + m.status, [m.address, m.rttMillis, ...more(m)].filter(Boolean).join(', '), evidence);
}

const CELLS = 6000; // of the matrix, which has at least six columns

/** A column for members that agree, the most first; a row for each member that somebody doubts. */
function showViews() {
  offer(find('views-part'), parts.views.now.length > 0);
  const views = parts.views.now.filter(view => !view.error).toSorted((a, b) => b.members.length - a.members.length);
  const asked = views.reduce((sum, view) => sum + view.members.length, 0);
  const doubted = [...new Set(views.flatMap(view => Object.keys(view.doubts)))].sort();
  const shown = doubted.length ? views.slice(0, Math.max(6, CELLS / doubted.length)) : [];
  find('views-hint').textContent = doubted.length
    ? 'A row for each member in doubt, a column for those that agree.'
      + (shown.length < views.length ? ' ' + (views.length - shown.length) + ' rarer opinions are left out.' : '')
    : asked === 1 ? 'The only member that answers finds every member alive.'
    : asked ? 'All ' + asked + ' members that answer agree that every member is alive.' : '';
  show(find('views-head'), doubted.length ? [null, ...shown.map(view => view.members)] : [], members => {
    const made = make('th');
    made.append(!members ? 'member' : members.length <= 2 ? members.join(', ')
      : link(members.length + ' members', () => tell('These members agree', '', members)));
    return made;
  });
  show(find('views'), doubted.map(name => [name, ...shown.map(({ doubts }) => Object.hasOwn(doubts, name) ? doubts[name] : 'alive')]),
    ([name, ...says]) => row(name, ...says.map(status => make('span', status, status))));
  show(find('silent'), parts.views.now.filter(view => view.error),
    view => make('li', 'No answer from ' + view.members.join(', ') + ': ' + view.error));
}

// ---- what happens ----
const LINES = 300;

function happened({ time, kind, subject, sentence, evidence }) {
  const line = make('li');
  if (time) line.append(Object.assign(make('time', new Date(time).toLocaleTimeString() + ' '), { title: time }));
  line.append(make('span', subject + ' ' + kind, kind), ': ' + sentence);
  if (evidence.join().length > 240) {
    const details = line.appendChild(make('details', undefined, 'hint'));
    details.append(make('summary', 'How we know'), make('ul'));
    details.lastChild.append(...evidence.map(fact => make('li', fact)));
  } else line.append(make('div', evidence.join('; '), 'hint'));
  find('events').prepend(line);
  return line;
}

function follow() {
  const events = new EventSource('/v1/events');
  const affected = { member: ['members', 'services', 'views'], service: ['services', 'members'], state: ['state', 'services'], event: [] };
  for (const [type, names] of Object.entries(affected))
    events.addEventListener(type, ({ data }) => {
      const event = JSON.parse(data);
      // The news of a block comes again as more nodes announce it.
      const about = type === 'event' && event.time && [event.time, event.kind, event.subject].join();
      if (about) [...find('events').children].find(line => line.about === about)?.remove();
      happened(event).about = about;
      if (find('events').children.length > LINES) find('events').lastChild.remove();
      changed(...names);
    });
  events.onopen = () => changed(...Object.keys(parts));
  events.onerror = () => changed('state');
  // Round trips, remarks and the opinions of others change without an event. A tap answers from its memory.
  setInterval(() => document.hidden || changed('members', 'state', 'views'), isAgent ? 30000 : 2000);
}

find('search').oninput = () => { showMembers(); showServices(); };

// ---- a message on its way ----
find('message').onsubmit = async submitted => {
  submitted.preventDefault();
  const text = new FormData(submitted.target).get('text');
  find('delivery').textContent = 'on its way ...';
  try {
    const done = await ask('topics/messages?delivery', { method: 'POST', body: text });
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
      if (way.length <= NAMED) dots.push(draw('text', { x: +each.x + 3, y: each.y }, each.member));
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
  const gauges = (await ask('agent/metrics')).Gauges.filter(g => g.Name.startsWith('grapevine.sent_bytes_'));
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
  const clock = time => time === null ? '' : new Date(time * 1000).toLocaleTimeString();
  const names = [...series.keys()];
  chart = new uPlot({
    width: find('traffic').clientWidth, height: 260,
    axes: [{ ...axis, space: 120, values: (plot, ticks) => ticks.map(clock) }, { ...axis, size: 70 }],
    scales: { x: { range: (plot, from, until) => [Math.min(from, until - 60), until] } }, // a minute, also at first
    series: [{ label: 'time', value: (plot, time) => clock(time) }, ...names.map((label, i) => ({ label, width: 2, points: { show: false },
      stroke: 'oklch(62% .17 ' + i * 360 / names.length + ')', // equally bright, so each shows on light and dark
      value: (plot, value) => value === null ? '' : value.toFixed(0) }))],
  }, data, find('traffic'));
}

addEventListener('resize', () => chart && chart.setSize({ width: find('traffic').clientWidth, height: 260 }));

// ---- the start: the state says which system this is ----
for (const part of document.querySelectorAll('.scroll')) part.tabIndex = 0; // so that the keyboard can scroll it
while (!parts.state.now.system) {
  changed('state');
  await parts.state.reading;
}
isAgent = parts.state.now.system === 'Grapevine';
document.body.classList.toggle('tap', !isAgent);
for (const section of document.querySelectorAll('.ours')) offer(section, isAgent);
if (isAgent) {
  find('members-more').textContent = 'services, tags';
  const watch = () => document.hidden || sample().catch(() => {});
  watch();
  setInterval(watch, 2000);
} else parts.views.pause = parts.members.pause;
changed('members', 'services', 'views');
if (saved) saved.events.forEach(happened);
else follow();
