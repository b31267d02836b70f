// Draws a lane for each kind of event, and one for the owner of a key.
window.podLife = (container, data) => {
  const from = (data.events[2] ?? data.events[0]).start; // after the quiet night in which the first day is measured
  const events = data.events.filter(event => event.start >= from);
  const last = events.at(-1), to = last.end + last.recovery;
  const chart = lanes(container, [...new Set(events.map(event => event.kind))].sort().concat("owner of a key", "no owner"), from, to);
  for (const event of events) {
    chart.bar(event.kind, event.start, event.end, "a", `day ${event.day}: ${event.details}`);
    chart.label(event.start, `day ${event.day}`);
  }
  data.owners.forEach((owner, i) => {
    const until = data.owners[i + 1]?.since ?? to;
    if (until <= from) return;
    if (owner.name) chart.bar("owner of a key", owner.since, until, "c", owner.name, { opacity: i % 2 ? 1 : 0.55 });
    else chart.bar("no owner", owner.since, until, "bad", `${Math.round(until - owner.since)} s`);
  });
};
