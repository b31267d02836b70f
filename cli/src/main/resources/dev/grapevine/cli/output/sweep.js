// Draws a sweep: a heat map over two settings, and a scatter plot of speed against cost.
window.sweep = (container, data) => {
  const css = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const number = v => v >= 100 ? Math.round(v).toLocaleString("en") : +v.toFixed(2) + "";
  const short = key => key.replace(/^(settings|network|let)\./, "").replaceAll("-", " ");
  const conditions = [...new Set(data.points.map(p => p.conditions))];
  const row = document.createElement("div"), heat = document.createElement("div"), plot = document.createElement("div");
  row.className = "scrub";
  heat.className = "wide";
  const addSelect = (name, options) => {
    const box = document.createElement("select"), label = document.createElement("label");
    options.forEach((text, i) => box.add(new Option(text, i)));
    label.append(name + " ", box);
    if (options.length > 1) row.append(label);
    box.onchange = draw;
    return box;
  };
  const conditionSelect = addSelect("With", conditions), metricSelect = addSelect("Heat map of", data.metrics);
  container.append(row, heat, plot);

  function heatMap(points) {
    const metric = +metricSelect.value;
    const keys = data.choices.filter(key => new Set(points.filter(p => !p.isDefault).map(p => p.settings[key])).size > 1);
    heat.replaceChildren();
    metricSelect.parentElement.hidden = keys.length < 2;
    if (keys.length < 2) return;
    const [x, y] = keys, values = key => [...new Set(points.filter(p => !p.isDefault).map(p => p.settings[key]))];
    const means = points.filter(p => p.values[metric].length).map(p => p.values[metric][1]);
    const min = Math.min(...means), max = Math.max(...means);
    const table = document.createElement("table"), line = () => table.insertRow();
    table.className = "heat";
    const cell = (parent, text, kind = "td") => { const c = document.createElement(kind); c.textContent = text; parent.append(c); return c; };
    const head = line();
    cell(head, short(y) + " ↓  " + short(x) + " →", "th");
    values(x).forEach(v => cell(head, v, "th"));
    for (const b of values(y)) {
      const parent = line();
      cell(parent, b, "th");
      for (const a of values(x)) {
        // With more than two settings a cell shows the best value over the remaining ones.
        const candidates = points.filter(p => p.settings[x] === a && p.settings[y] === b && p.measured[metric]);
        const best = candidates.filter(p => p.values[metric].length).sort((p, q) => p.values[metric][1] - q.values[metric][1])[0];
        const c = cell(parent, best ? number(best.values[metric][1]) : candidates.length ? "never" : "not measured");
        if (!best) continue;
        const fraction = max > min ? (best.values[metric][1] - min) / (max - min) : 0;
        c.style.background = `color-mix(in srgb, ${css("--b")} ${Math.round(5 + 50 * fraction)}%, ${css("--paper")})`;
        c.title = best.name + ": " + data.metrics.map((m, i) => best.values[i].length ? number(best.values[i][1]) + " " + m : "").join(", ");
        if (best.optimal) c.className = "best";
      }
    }
    const note = document.createElement("p"), baseline = points.find(p => p.isDefault);
    note.textContent = data.metrics[metric] + ", mean of the seeds; the stronger the color, the higher."
      + (baseline && baseline.values[metric].length ? ` The defaults: ${number(baseline.values[metric][1])}.` : "")
      + (keys.length > 2 ? ` Each cell has the best value over all of: ${keys.slice(2).map(short).join(", ")}.` : "")
      + " Framed cells are Pareto-optimal in speed and cost.";
    heat.append(note, table);
  }

  function frontier(points) {
    const shown = points.filter(p => p.values[0].length && p.values[1].length);
    if (!shown.length) return plot.replaceChildren();
    const width = Math.max(300, container.clientWidth), height = 340, left = 56, bottom = 44, top = 24, right = 20;
    const maxX = 1.08 * Math.max(...shown.map(p => p.values[1][2])), maxY = 1.08 * Math.max(...shown.map(p => p.values[0][2]));
    const X = v => left + (width - left - right) * v / maxX, Y = v => height - bottom - (height - bottom - top) * v / maxY;
    const ticks = max => { const raw = max / 5, unit = 10 ** Math.floor(Math.log10(raw)), step = unit * [1, 2, 5, 10].find(f => f * unit >= raw);
      return Array.from({ length: Math.floor(max / step) + 1 }, (_, i) => i * step); };
    const escaped = text => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
    let svg = `<p>Each dot is a combination of settings; its bars show the range over the seeds. Lower and further left is better.
The plot omits errors such as false positives; see the table.</p>
<p class="key"><i style="background:var(--a)"></i>Pareto frontier<i style="background:var(--dim)"></i>others<i style="background:var(--b)"></i>the defaults</p>
<svg width="${width}" height="${height}" role="img" aria-label="speed against cost">`;
    for (const t of ticks(maxX)) svg += `<line x1="${X(t)}" x2="${X(t)}" y1="${top}" y2="${height - bottom}" stroke="var(--line)"/><text x="${X(t)}" y="${height - bottom + 16}" text-anchor="middle">${number(t)}</text>`;
    for (const t of ticks(maxY)) svg += `<line x1="${left}" x2="${width - right}" y1="${Y(t)}" y2="${Y(t)}" stroke="var(--line)"/><text x="${left - 6}" y="${Y(t) + 4}" text-anchor="end">${number(t)}</text>`;
    svg += `<text x="${width - right}" y="${height - 8}" text-anchor="end">${escaped(data.metrics[1])}</text><text x="4" y="13">${escaped(data.metrics[0])}</text>`;
    const line = shown.filter(p => p.optimal).sort((p, q) => p.values[1][1] - q.values[1][1]);
    svg += `<polyline fill="_" stroke="var(--a)" stroke-width="2" points="${line.map(p => X(p.values[1][1]) + "," + Y(p.values[0][1])).join(" ")}"/>`;
    for (const p of [...shown].sort((p, q) => p.isDefault - q.isDefault || p.optimal - q.optimal)) {
      const [y0, y, y1] = p.values[0].map(Y), [x0, x, x1] = p.values[1].map(X), color = p.isDefault ? "var(--b)" : p.optimal ? "var(--a)" : "var(--dim)";
      svg += `<g stroke="${color}" opacity="${p.isDefault || p.optimal ? 1 : .6}"><line x1="${x}" x2="${x}" y1="${y0}" y2="${y1}"/><line x1="${x0}" x2="${x1}" y1="${y}" y2="${y}"/>
<circle cx="${x}" cy="${y}" r="${p.isDefault ? 7 : 5}" fill="${color}"><title>${escaped(p.name)}: ${data.metrics.map((m, i) => p.values[i].length ? number(p.values[i][1]) + " " + escaped(m) : "").join(", ")}</title></circle></g>`;
    }
    plot.innerHTML = svg + "</svg>";
  }

  function draw() {
    const points = data.points.filter(p => p.conditions === conditions[+conditionSelect.value]);
    heatMap(points);
    frontier(points);
  }
  draw();
  return draw;
};
