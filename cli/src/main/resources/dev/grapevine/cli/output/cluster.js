// Draws a cluster replay over time: each node's membership view, rumor propagation, and membership changes.
window.cluster = (container, data) => {
  container.innerHTML = `<div class="scrub"><button id="play">Play</button><input id="at" type="range" min="0" max="1000" aria-label="time"><output id="shown"></output></div>
<h2>Membership views</h2>
<p class="key">A row for each node, a column for each member:<i style="background:var(--c)"></i>alive<i style="background:var(--b)"></i>suspect<i style="background:var(--bad)"></i>failed<i style="background:var(--dim)"></i>left<i style="background:var(--card)"></i>unknown, or the node is not running</p>
<div class="wide"><canvas id="matrix"></canvas></div>
<h2>Rumor propagation <select id="which" aria-label="rumor"></select></h2>
<p>A line for each node while it ran, and an arrow from each sender to the receiver.</p>
<div class="wide"><svg id="route"></svg></div>
<h2>Membership changes</h2>
<ol id="events"></ol>`;
  const $ = id => document.getElementById(id), css = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const statusNames = ["unknown", "alive", "suspect", "failed", "left"], statusColors = ["--card", "--c", "--b", "--bad", "--dim"];
  const n = data.nodes.length, m = data.members.length, end = data.end;
  let at = data.at;
  function drawMatrix() {
    const state = Array.from({length: n}, () => new Array(m).fill(0));
    for (const [observer, member, status, t] of data.changes) { if (t > at) break; state[observer][member] = status; }
    const cell = n > 60 || m > 60 ? 8 : 18, left = 90, top = cell > 10 ? 20 : 4, ratio = devicePixelRatio || 1, c = $("matrix");
    c.width = (left + m * cell) * ratio; c.height = (top + n * cell) * ratio;
    c.style.width = left + m * cell + "px"; c.style.height = top + n * cell + "px";
    const g = c.getContext("2d"); g.scale(ratio, ratio); g.font = "12px system-ui,sans-serif"; g.textBaseline = "middle";
    g.fillStyle = css("--dim");
    if (cell > 10) for (let j = 0; j < m; j++) { g.textAlign = "center"; g.fillText(j, left + j * cell + cell / 2, top / 2); }
    for (let i = 0; i < n; i++) {
      const up = at >= data.nodes[i].startSeconds && at <= data.nodes[i].endSeconds;
      g.globalAlpha = up ? 1 : .45; g.textAlign = "right"; g.fillStyle = css("--dim");
      if (cell > 10) g.fillText(data.nodes[i].name.slice(0, 13), left - 6, top + i * cell + cell / 2);
      g.globalAlpha = 1;
      for (let j = 0; j < m; j++) { g.fillStyle = css(statusColors[up ? state[i][j] : 0]); g.fillRect(left + j * cell, top + i * cell, cell - 1, cell - 1); }
    }
  }
  function element(name, attributes, text) {
    const node = document.createElementNS("http://www.w3.org/2000/svg", name);
    for (const key in attributes) node.setAttribute(key, attributes[key]);
    if (text) node.textContent = text;
    return node;
  }
  function drawRoute() {
    const svg = $("route"), rumor = data.rumors[$("which").value || 0]; svg.replaceChildren();
    if (!rumor) { svg.setAttribute("height", 0); return; }
    const first = rumor.deliveries[0].t, last = Math.max(rumor.deliveries.at(-1).t, first + 1e-3), pad = (last - first) * .06, from = first - pad, to = last + pad;
    const row = n > 60 ? 10 : 20, left = 90, width = Math.max(480, container.clientWidth), height = n * row + 34;
    svg.setAttribute("width", width); svg.setAttribute("height", height);
    const x = t => left + (t - from) / (to - from) * (width - left - 10), y = i => 10 + i * row + row / 2;
    svg.append(element("defs", {}));
    svg.firstChild.innerHTML = '<marker id="tip" viewBox="0 0 6 6" refX="6" refY="3" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0L6 3L0 6z" fill="' + css("--a") + '"/></marker>';
    for (let i = 0; i < n; i++) {
      const a = Math.max(from, data.nodes[i].startSeconds), b = Math.min(to, data.nodes[i].endSeconds);
      if (b > a) svg.append(element("line", {x1: x(a), x2: x(b), y1: y(i), y2: y(i), stroke: css("--line")}));
      if (row > 12) svg.append(element("text", {x: left - 8, y: y(i) + 4, "text-anchor": "end"}, data.nodes[i].name.slice(0, 13)));
    }
    const receivedAt = new Map();
    for (const h of rumor.deliveries) {
      if (h.t > at) break;
      const senderReceivedAt = receivedAt.get(h.f);
      if (senderReceivedAt !== undefined) svg.append(element("line", {x1: x(senderReceivedAt), y1: y(h.f), x2: x(h.t), y2: y(h.n), stroke: css("--a"), "marker-end": "url(#tip)", opacity: .75}));
      if (!receivedAt.has(h.n)) receivedAt.set(h.n, h.t);
      const dot = element("circle", {cx: x(h.t), cy: y(h.n), r: 4, fill: css("--a")});
      dot.append(element("title", {}, data.nodes[h.n].name + " at " + h.t.toFixed(4) + " s, hop " + h.h)); svg.append(dot);
    }
    for (let i = 0; i <= 4; i++) { const t = first + (last - first) * i / 4; svg.append(element("text", {x: x(t), y: height - 6, "text-anchor": "middle"}, "+" + ((t - first) * 1000).toFixed(1) + " ms")); }
    if (at >= from && at <= to) svg.append(element("line", {x1: x(at), x2: x(at), y1: 4, y2: height - 22, stroke: css("--bad"), "stroke-dasharray": "3 3"}));
  }
  function drawEvents() {
    let now = null; const items = $("events").children;
    for (let i = 0; i < items.length; i++) { const past = data.changes[i][3] <= at; items[i].style.opacity = past ? 1 : .4; items[i].className = ""; if (past) now = items[i]; }
    if (now) { now.className = "now"; $("events").scrollTop = now.offsetTop - $("events").offsetTop - 120; }
  }
  function draw() { $("shown").textContent = at.toFixed(3) + " s"; $("at").value = at / end * 1000; drawMatrix(); drawRoute(); drawEvents(); }
  for (const [observer, member, status, t, reason] of data.changes) {
    const li = document.createElement("li");
    li.textContent = t.toFixed(3) + " s  " + data.nodes[observer].name + ": " + data.members[member] + " " + (status ? statusNames[status] : "reaped") + (reason ? " (" + reason + ")" : "");
    $("events").append(li);
  }
  data.rumors.forEach((rumor, i) => $("which").append(new Option(rumor.key + " of " + rumor.origin + ", " + new Set(rumor.deliveries.map(h => data.nodes[h.n].name)).size + " nodes", i)));
  $("at").oninput = () => { at = $("at").value / 1000 * end; draw(); };
  $("which").onchange = draw;
  let timer = 0;
  $("play").onclick = () => {
    if (timer) { clearInterval(timer); timer = 0; $("play").textContent = "Play"; return; }
    if (at >= end) at = 0; $("play").textContent = "Pause";
    timer = setInterval(() => { at = Math.min(end, at + Math.max(.02, end / 400)); draw(); if (at >= end) $("play").click(); }, 40);
  };
  draw();
  return draw;
};
