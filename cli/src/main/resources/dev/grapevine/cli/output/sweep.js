// The points of a sweep: a heat map over two settings, and speed against cost.
window.sweep = (place, data) => {
  const css = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const number = v => v >= 100 ? Math.round(v).toLocaleString("en") : +v.toFixed(2) + "";
  const short = key => key.replace(/^(settings|network|let)\./, "").replaceAll("-", " ");
  const conditions = [...new Set(data.points.map(p => p.conditions))];
  const row = document.createElement("div"), heat = document.createElement("div"), front = document.createElement("div");
  row.className = "scrub";
  heat.className = "wide";
  const choose = (name, options) => {
    const box = document.createElement("select"), label = document.createElement("label");
    options.forEach((text, i) => box.add(new Option(text, i)));
    label.append(name + " ", box);
    if (options.length > 1) row.append(label);
    box.onchange = draw;
    return box;
  };
  const where = choose("With", conditions), measure = choose("Heat map of", data.measures);
  place.append(row, heat, front);

  function heatMap(points) {
    const at = +measure.value;
    const keys = data.choices.filter(key => new Set(points.filter(p => !p.usual).map(p => p.settings[key])).size > 1);
    heat.replaceChildren();
    measure.parentElement.hidden = keys.length < 2;
    if (keys.length < 2) return;
    const [x, y] = keys, values = key => [...new Set(points.filter(p => !p.usual).map(p => p.settings[key]))];
    const means = points.filter(p => p.values[at].length).map(p => p.values[at][1]);
    const least = Math.min(...means), most = Math.max(...means);
    const table = document.createElement("table"), line = () => table.insertRow();
    table.className = "heat";
    const cell = (to, text, kind = "td") => { const c = document.createElement(kind); c.textContent = text; to.append(c); return c; };
    const head = line();
    cell(head, short(y) + " ↓  " + short(x) + " →", "th");
    values(x).forEach(v => cell(head, v, "th"));
    for (const b of values(y)) {
      const to = line();
      cell(to, b, "th");
      for (const a of values(x)) {
        // With more than two settings a cell shows the best of the others.
        const here = points.filter(p => p.settings[x] === a && p.settings[y] === b && p.values[at].length);
        const best = here.sort((p, q) => p.values[at][1] - q.values[at][1])[0];
        const c = cell(to, best ? number(best.values[at][1]) : "never");
        if (!best) continue;
        const share = most > least ? (best.values[at][1] - least) / (most - least) : 0;
        c.style.background = `color-mix(in srgb, ${css("--b")} ${Math.round(5 + 50 * share)}%, ${css("--paper")})`;
        c.title = best.name + ": " + data.measures.map((m, i) => best.values[i].length ? number(best.values[i][1]) + " " + m : "").join(", ");
        if (best.best) c.className = "best";
      }
    }
    const note = document.createElement("p"), usual = points.find(p => p.usual);
    note.textContent = data.measures[at] + ", mean of the seeds; the stronger the color, the higher."
      + (usual && usual.values[at].length ? ` The defaults: ${number(usual.values[at][1])}.` : "")
      + (keys.length > 2 ? ` Each cell has the best value over all of: ${keys.slice(2).map(short).join(", ")}.` : "")
      + " Framed: nothing beats it in speed and cost at once.";
    heat.append(note, table);
  }

  function frontier(points) {
    const shown = points.filter(p => p.values[0].length && p.values[1].length);
    const width = Math.max(300, place.clientWidth), height = 340, left = 56, bottom = 44, top = 24, right = 20;
    const mostX = 1.08 * Math.max(...shown.map(p => p.values[1][2])), mostY = 1.08 * Math.max(...shown.map(p => p.values[0][2]));
    const X = v => left + (width - left - right) * v / mostX, Y = v => height - bottom - (height - bottom - top) * v / mostY;
    const ticks = most => { const raw = most / 5, unit = 10 ** Math.floor(Math.log10(raw)), step = unit * [1, 2, 5, 10].find(f => f * unit >= raw);
      return Array.from({ length: Math.floor(most / step) + 1 }, (none, i) => i * step); };
    const escaped = text => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
    let svg = `<p>Each dot is a combination of settings; its lines show the spread over the seeds. Lower and further left is better.
The drawing leaves out mistakes: the table has them.</p>
<p class="key"><i style="background:var(--a)"></i>nothing is faster and cheaper<i style="background:var(--dim)"></i>others<i style="background:var(--b)"></i>the defaults</p>
<svg width="${width}" height="${height}" role="img" aria-label="speed against cost">`;
    for (const t of ticks(mostX)) svg += `<line x1="${X(t)}" x2="${X(t)}" y1="${top}" y2="${height - bottom}" stroke="var(--line)"/><text x="${X(t)}" y="${height - bottom + 16}" text-anchor="middle">${number(t)}</text>`;
    for (const t of ticks(mostY)) svg += `<line x1="${left}" x2="${width - right}" y1="${Y(t)}" y2="${Y(t)}" stroke="var(--line)"/><text x="${left - 6}" y="${Y(t) + 4}" text-anchor="end">${number(t)}</text>`;
    svg += `<text x="${width - right}" y="${height - 8}" text-anchor="end">${escaped(data.measures[1])}</text><text x="4" y="13">${escaped(data.measures[0])}</text>`;
    const line = shown.filter(p => p.best).sort((p, q) => p.values[1][1] - q.values[1][1]);
    svg += `<polyline fill="none" stroke="var(--a)" stroke-width="2" points="${line.map(p => X(p.values[1][1]) + "," + Y(p.values[0][1])).join(" ")}"/>`;
    for (const p of [...shown].sort((p, q) => p.usual - q.usual || p.best - q.best)) {
      const [y0, y, y1] = p.values[0].map(Y), [x0, x, x1] = p.values[1].map(X), shade = p.usual ? "var(--b)" : p.best ? "var(--a)" : "var(--dim)";
      svg += `<g stroke="${shade}" opacity="${p.usual || p.best ? 1 : .6}"><line x1="${x}" x2="${x}" y1="${y0}" y2="${y1}"/><line x1="${x0}" x2="${x1}" y1="${y}" y2="${y}"/>
<circle cx="${x}" cy="${y}" r="${p.usual ? 7 : 5}" fill="${shade}"><title>${escaped(p.name)}: ${data.measures.map((m, i) => p.values[i].length ? number(p.values[i][1]) + " " + escaped(m) : "").join(", ")}</title></circle></g>`;
    }
    front.innerHTML = svg + "</svg>";
  }

  function draw() {
    const points = data.points.filter(p => p.conditions === conditions[+where.value]);
    heatMap(points);
    frontier(points);
  }
  draw();
  return draw;
};
