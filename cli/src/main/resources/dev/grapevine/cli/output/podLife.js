// Draws a lane for each kind of event, and one for the owner of a key.
window.podLife = (container, data) => {
  const from = (data.events[2] ?? data.events[0]).start; // after the quiet night in which the first day is measured
  const events = data.events.filter(event => event.start >= from);
  const last = events.at(-1), to = last.end + last.recovery;
  const lanes = [...new Set(events.map(event => event.kind))].sort().concat("owner of a key", "no owner");
  const left = 110, width = 940, height = 20, x = seconds => left + width * (Math.min(to, Math.max(from, seconds)) - from) / (to - from);
  const add = (parent, name, attributes, text = "") => {
    const element = parent.appendChild(document.createElementNS("http://www.w3.org/2000/svg", name));
    Object.entries(attributes).forEach(([key, value]) => element.setAttribute(key, value));
    element.textContent = text;
    return element;
  };
  const svg = add(container, "svg", {viewBox: `0 0 ${left + width + 4} ${height * (lanes.length + 1)}`, "font-size": 13, fill: "var(--dim)"});
  const bar = (lane, start, end, color, title, opacity = 1) => add(add(svg, "rect",
    {x: x(start), y: height * lanes.indexOf(lane) + 3, width: Math.max(1, x(end) - x(start)), height: height - 6, fill: `var(--${color})`, opacity}), "title", {}, title);
  lanes.forEach((lane, i) => {
    add(svg, "text", {y: height * i + 14}, lane);
    bar(lane, from, to, "card", "");
  });
  let labelled = -Infinity;
  for (const event of events) {
    bar(event.kind, event.start, event.end, "a", `day ${event.day}: ${event.details}`);
    if (x(event.start) < labelled + 100 || x(event.start) > left + width - 50) continue;
    labelled = x(event.start);
    add(svg, "text", {x: labelled, y: height * lanes.length + 14}, `day ${event.day}`);
  }
  data.owners.forEach((owner, i) => {
    const until = data.owners[i + 1]?.since ?? to;
    if (until <= from) return;
    if (owner.name) bar("owner of a key", owner.since, until, "c", owner.name, i % 2 ? 1 : 0.55);
    else bar("no owner", owner.since, until, "bad", `${Math.round(until - owner.since)} s`);
  });
};
