// Draws the charts from the data embedded in the report.
(() => {
  const drawings = JSON.parse(document.getElementById("data").textContent);
  const style = name => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const colors = () => ["--a", "--b", "--c", "--dim"].map(style);
  const number = v => v == null ? "–" : Math.abs(v) >= 1000 ? Math.round(v).toLocaleString("en")
    : Math.abs(v) >= 10 || v === Math.round(v) ? +v.toFixed(1) + "" : +v.toPrecision(3) + "";

  // The legend shows values while the pointer is on the chart, and only the names otherwise.
  const legendValue = (u, v, series, i) => i == null ? "" : number(v);

  function chart(place, drawing) {
    const shades = colors();
    const axis = { stroke: style("--dim"), font: "12px system-ui, sans-serif", labelFont: "13px system-ui, sans-serif",
      grid: { stroke: style("--line"), width: 1 }, ticks: { stroke: style("--line"), width: 1 } };
    const bars = drawing.kind === "bars";
    const x = drawing.x;
    const integral = x.every(Number.isInteger);
    const step = x.length > 1 ? x[1] - x[0] : 1;
    const suffix = drawing.unit === "%" ? " %" : "";
    const lines = [], bands = [], values = [];
    drawing.series.forEach((line, i) => {
      const shade = shades[i % shades.length];
      values.push(line.values);
      lines.push({ label: line.name, stroke: shade, width: 2.5, dash: line.dashed ? [7, 5] : undefined,
        fill: bars ? shade + "99" : undefined, value: legendValue,
        paths: bars ? uPlot.paths.bars({ size: [0.85, 60] }) : undefined, points: { show: !bars && x.length < 30 } });
      if (!line.min) return;
      bands.push({ series: [lines.length + 2, lines.length + 1], fill: shade + "2e" });
      for (const edge of [line.min, line.max]) {
        values.push(edge);
        lines.push({ label: "", stroke: "transparent", width: 0, points: { show: false }, class: "edge" });
      }
    });
    const options = {
      width: place.clientWidth, height: 320,
      scales: { x: { time: false, range: (u, min, max) => bars ? [Math.min(x[0] - step, drawing.from ?? Infinity), x[x.length - 1] + step] : min === max ? [min - 1, max + 1] : [min, max] },
                y: { range: (u, min, max) => [Math.min(0, min), max > 0 ? max * 1.06 : 1] } },
      axes: [{ ...axis, label: drawing.xName, labelSize: 22, incrs: integral ? [0, 1, 2, 3, 4, 5, 6, 7, 8].flatMap(p => [1, 2, 5].map(f => f * 10 ** p)) : undefined, values: (u, ticks) => ticks.map(number) },
             { ...axis, size: 64, values: (u, ticks) => ticks.map(tick => number(tick) + suffix) }],
      cursor: { drag: { x: true, y: false } },
      bands,
      series: [{ label: drawing.xName, value: legendValue }, ...lines]
    };
    if (drawing.logX) {
      options.scales.x = { time: false, distr: 3, range: (u, min, max) => [min / 1.2, max * 1.2] };
      Object.assign(options.axes[0], { splits: () => x, filter: (u, ticks) => ticks });
    }
    const plot = new uPlot(options, [x, ...values], place);
    return () => plot.setSize({ width: place.clientWidth, height: 320 });
  }

  // A timeline of named lanes, for the scripts of single reports.
  window.lanes = (place, names, from, to, height = 20) => {
    const left = 110, width = 940, x = time => left + width * (Math.min(to, Math.max(from, time)) - from) / (to - from);
    const add = (parent, name, attributes, text = "") => {
      const element = parent.appendChild(document.createElementNS("http://www.w3.org/2000/svg", name));
      Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
      element.textContent = text;
      return element;
    };
    const svg = add(place, "svg", { viewBox: `0 0 ${left + width + 4} ${height * (names.length + 1)}`, "shape-rendering": "crispEdges" });
    function bar(lane, start, end, color, title, { opacity = 1, share = 1 } = {}) {
      const size = Math.max(1, share * (height - 6));
      add(add(svg, "rect", { x: x(start), y: height * (names.indexOf(lane) + 1) - 3 - size, width: Math.max(1, x(end) - x(start)), height: size,
        fill: `var(--${color})`, opacity }), "title", {}, title);
    }
    let labelled = -Infinity;
    function label(time, text) {
      if (x(time) < labelled + 90 || x(time) > left + width - 50) return;
      labelled = x(time);
      add(svg, "text", { x: labelled, y: height * names.length + 14 }, text);
    }
    names.forEach((lane, i) => {
      add(svg, "text", { y: height * (i + 0.5) + 4 }, lane);
      bar(lane, from, to, "card", "");
    });
    return { bar, label };
  };

  // A radial tree: the source in the middle, each ring one hop further, each child in its parent's sector.
  function layout(drawing) {
    const count = drawing.node.length;
    const index = new Map(drawing.node.map((node, i) => [node, i]));
    const children = Array.from({ length: count }, () => []);
    const roots = [];
    const depth = new Array(count).fill(0);
    drawing.parent.forEach((parent, i) => {
      const p = index.get(parent);
      // A parent that received the update later cannot be its source, so such a node becomes a root.
      if (parent < 0 || p === undefined || p >= i) roots.push(i);
      else { children[p].push(i); depth[i] = depth[p] + 1; }
    });
    const weight = new Array(count).fill(0); // leaves below
    for (let i = count - 1; i >= 0; i--) {
      for (const child of children[i]) weight[i] += weight[child];
      weight[i] = Math.max(1, weight[i]);
    }
    const angle = new Array(count).fill(0);
    const several = roots.length > 1;
    const place = (list, from, to) => {
      const span = to - from;
      let sum = 0;
      for (const i of list) sum += weight[i];
      for (const i of list) {
        const end = from + span * weight[i] / sum;
        angle[i] = (from + end) / 2;
        place(children[i], from, end);
        from = end;
      }
    };
    place(roots, 0, 2 * Math.PI);
    const ring = depth.map(d => several ? d + 1 : d);
    return { index, children, roots, ring, angle, rings: Math.max(1, ...ring) };
  }

  function spread(place, drawing) {
    const tree = layout(drawing);
    const count = drawing.node.length;
    const first = drawing.at[0] ?? 0, last = drawing.at[count - 1] ?? 1;
    const canvas = document.createElement("canvas");
    canvas.className = "tree";
    const scale = devicePixelRatio || 1;
    const context = canvas.getContext("2d");
    let size = 0, radius = 0;
    function fit() {
      size = Math.min(place.clientWidth, 640);
      radius = size / 2 - 14;
      canvas.width = canvas.height = size * scale;
      canvas.style.width = canvas.style.height = size + "px";
    }
    const dot = Math.max(1.5, Math.min(5, 150 / Math.sqrt(count) / 2));
    const position = i => {
      const r = radius * tree.ring[i] / tree.rings;
      return [size / 2 + r * Math.sin(tree.angle[i]), size / 2 - r * Math.cos(tree.angle[i])];
    };
    const row = document.createElement("div");
    row.className = "scrub";
    row.innerHTML = '<button type="button">Play</button><input type="range" min="0" max="1000" value="1000" aria-label="time"><output></output>';
    const [button, slider, caption] = row.children;
    function draw() {
      const now = first + (last - first) * slider.value / 1000;
      let reached = 0;
      while (reached < count && drawing.at[reached] <= now + 1e-9) reached++;
      context.setTransform(scale, 0, 0, scale, 0, 0);
      context.clearRect(0, 0, size, size);
      context.strokeStyle = style("--line");
      context.lineWidth = 1;
      for (let r = 1; r <= tree.rings; r++) {
        context.beginPath();
        context.arc(size / 2, size / 2, radius * r / tree.rings, 0, 2 * Math.PI);
        context.stroke();
      }
      context.globalAlpha = count > 500 ? 0.35 : 0.7;
      context.strokeStyle = style("--a");
      for (let i = 0; i < reached; i++) for (const child of tree.children[i]) {
        if (child >= reached) continue;
        context.beginPath();
        context.moveTo(...position(i));
        context.lineTo(...position(child));
        context.stroke();
      }
      context.globalAlpha = 1;
      for (let i = 0; i < count; i++) {
        const [x, y] = position(i);
        const fresh = i < reached && now - drawing.at[i] < (last - first) / 25;
        context.fillStyle = i >= reached ? style("--line") : fresh ? style("--b") : style("--a");
        context.beginPath();
        context.arc(x, y, i < reached ? dot : dot * 0.8, 0, 2 * Math.PI);
        context.fill();
      }
      caption.textContent = `${number(now)} ${drawing.unit}: ${reached.toLocaleString("en")} of ${drawing.nodes.toLocaleString("en")} reached`;
    }
    let playing = 0;
    function frame(before) {
      const stamp = performance.now();
      slider.value = Math.min(1000, +slider.value + (stamp - before) / 6);
      draw();
      if (+slider.value >= 1000) stop();
      else playing = requestAnimationFrame(() => frame(stamp));
    }
    function stop() {
      cancelAnimationFrame(playing);
      playing = 0;
      button.textContent = "Play";
    }
    button.onclick = () => {
      if (playing) return stop();
      if (+slider.value >= 1000) slider.value = 0;
      button.textContent = "Pause";
      frame(performance.now());
    };
    slider.oninput = () => { stop(); draw(); };
    place.append(row, canvas);
    fit();
    draw();
    return () => { fit(); draw(); };
  }

  let fitted = [];
  function drawAll() {
    const places = [...document.querySelectorAll(".drawing")];
    fitted = places.map(place => {
      place.replaceChildren();
      const drawing = drawings[+place.dataset.number];
      return (window[drawing.kind] ?? (drawing.kind === "spread" ? spread : chart))(place, drawing);
    });
  }
  drawAll();
  addEventListener("resize", () => fitted.forEach(fit => fit?.()));
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawAll);
  document.documentElement.dataset.drawn = document.querySelectorAll(".drawing canvas").length;
})();
