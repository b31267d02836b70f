// Draws a lane for each kind of fault, for each owner, and for the keys that have none. A bar's height is its share.
window.ownership = (container, { seconds, faults, history }) => {
  const owners = [...new Set(history.flatMap(shares => Object.keys(shares.byOwner)))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const chart = lanes(container, [...new Set(faults.map(fault => fault.kind)), ...owners, "no owner"], 0, seconds, 26);
  const percent = share => (100 * share).toFixed(1) + " % of the keys";
  const largest = history.reduce((max, shares) => Math.max(max, ...Object.values(shares.byOwner)), 0);
  for (const { kind, fromSeconds, toSeconds } of faults) chart.bar(kind, fromSeconds, toSeconds, "a", `at ${fromSeconds.toFixed(1)} s`);
  [{ atSeconds: 0, byOwner: {} }, ...history].forEach(({ atSeconds, byOwner }, i) => {
    const until = history[i]?.atSeconds ?? seconds;
    let unowned = 1;
    for (const [owner, share] of Object.entries(byOwner)) {
      chart.bar(owner, atSeconds, until, "c", percent(share), { share: share / largest });
      unowned -= share;
    }
    if (unowned > 0) chart.bar("no owner", atSeconds, until, "bad", percent(unowned), { share: unowned });
  });
  for (let i = 0; i < 10; i++) chart.label(seconds * i / 10, +(seconds * i / 10).toFixed(1) + " s");
};
