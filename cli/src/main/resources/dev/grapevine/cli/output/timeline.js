// Draws a lane for starts and stops, one for each fault that lasts, one for the events of each process, and the violation.
window.timeline = (container, data) => {
  let faults = 0;
  const lines = data.lines.map(line => ({ ...line, lane: line.kind === "VIOLATION" ? "violation" : line.kind === "EVENT" ? line.process
    : line.until - line.at > 1 ? `fault ${Math.min(++faults, 12)}` : "starts, stops" }));
  const to = 1.02 * Math.max(...lines.map(line => line.until));
  const order = line => ["FAULT", "EVENT", "VIOLATION"].indexOf(line.kind);
  const chart = lanes(container, [...new Set(lines.toSorted((a, b) => order(a) - order(b)).map(line => line.lane))], 0, to);
  for (const line of lines) {
    const color = { FAULT: "a", EVENT: "c", VIOLATION: "bad" }[line.kind];
    chart.bar(line.lane, line.at, Math.max(line.until, line.at + to / 300), color, line.text);
  }
  for (let i = 0; i < 8; i++) chart.label(i * to / 8, `${Math.round(i * to / 8)} s`);
};
