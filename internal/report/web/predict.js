
// The calculator. It follows internal/analysis/predict, and TestBrowserCalculator compares the two.
widgets.push(() => {
  const form = document.getElementById("point");
  if (!form) return;
  const classes = JSON.parse(document.getElementById("fits").textContent);
  const knee = 0.7, plateau = 1.1, maxError = 0.5, unbounded = 10, leastErrors = {p50: 0.05, p99: 0.05, ceiling: 0.1};

  // Go rounds an exact half to the even digit, and toPrecision rounds it up.
  const significant = (v, n) => {
    const [mantissa, exponent] = v.toExponential(60).split("e");
    const down = /^[02468]50*$/.test(mantissa.slice(n));
    return Number(down ? mantissa.slice(0, n + 1) + "e" + exponent : v.toPrecision(n));
  };
  const milliseconds = ms => significant(ms, 3) + " ms";
  const perSecond = rate => rate >= 1e3 ? significant(rate / 1e3, 3) + "k/s" : significant(rate, 3) + "/s";

  const busy = arrivals => -Math.expm1(-arrivals);
  const time = ({rtts = 0, syncs = 0, busy_rtts = 0, window = 1, busy_syncs = 0, fixed_ms = 0, load_ms = 0}, {rtt_ms, sync_ms, rate = 0}) => {
    const perMS = rate / 1e3;
    return (rtts + busy_rtts * busy(perMS * rtt_ms / window)) * rtt_ms + (syncs + busy_syncs * busy(perMS * sync_ms)) * sync_ms + fixed_ms + load_ms * perMS;
  };

  // The ceiling in writes per second, and what limits it.
  const ceilingAt = (c, p) => {
    const highest = at => Math.max(0, ...(c.reached || []).filter(r => r.rtt_ms >= at.rtt_ms && r.sync_ms >= at.sync_ms).map(r => r.rate));
    const most = highest({rtt_ms: 0, sync_ms: 0});
    const own = c.product ? 1e3 / time(c.product, p) : Infinity;
    const within = c.product ? {...p, rtt_ms: Math.min(p.rtt_ms, c.range.max.rtt_ms)} : p;
    const bound = c.bound ? Math.max(Math.min(most, 1e3 / time(c.bound, within)), highest(within)) : most;
    if (own > plateau * bound) return [bound, c.bound_by];
    const {rtts = 0, syncs = 0, fixed_ms = 0} = c.product, inTrips = rtts * p.rtt_ms, inSyncs = syncs * p.sync_ms;
    const limit = fixed_ms > inTrips + inSyncs ? "product" : rtts === 0 || inSyncs > inTrips && syncs > 2 * rtts ? "syncs" : "window";
    return [Math.min(own, most), limit];
  };

  // The fitted ranges that the point is not in.
  const outside = (range, p) => [["RTT", "rtt_ms", milliseconds], ["SYNC_LATENCY", "sync_ms", milliseconds], ["RATE", "rate", perSecond]].flatMap(([option, name, format]) => {
    const [v, least, most] = [p, range.min, range.max].map(point => point[name] || 0);
    return v >= least && v <= most ? [] : [option + " " + (least === most ? "only " + format(least) : format(least) + " to " + format(most))];
  });

  // The largest error among the measured points that enclose p.
  const errorAt = (fit, figure, p) => {
    const axes = ["rtt_ms", "sync_ms", "rate"];
    const distance = e => axes.reduce((sum, axis) => sum + (Math.log1p(e[axis] || 0) - Math.log1p(p[axis] || 0)) ** 2, 0);
    return Math.max(leastErrors[figure], ...axes.flatMap(axis => [-1, 1].flatMap(sign => {
      const side = (fit.accuracy?.[figure] || []).filter(e => sign * ((e[axis] || 0) - (p[axis] || 0)) >= 0);
      const nearest = Math.min(...side.map(distance));
      return side.length ? side.filter(e => distance(e) <= nearest + 1e-9).map(e => e.error) : [unbounded];
    })));
  };
  const roundUp = error => Math.ceil(100 * error - 1e-6) / 100;

  const assured = (reached, p) => {
    const excess = (v, limit) => v <= limit ? 1 : v / limit;
    const implied = at => Math.max(0, ...reached.map(r => r.rate / Math.max(excess(at.rtt_ms, r.rtt_ms), excess(at.sync_ms, r.sync_ms))));
    return implied(p) / Math.max(1, ...reached.map(r => implied(r) / r.rate));
  };

  const predict = (fit, p) => {
    const e = {fit, ms: Infinity, p50: "-", p99: "-", ceiling: "-", limit: "-", load: "unknown", outside: {}}, errors = {};
    const inside = (figure, at) => (e.outside[figure] = outside(fit[figure].range, at)).length === 0;
    if (fit.ceiling) {
      const conditions = {rtt_ms: p.rtt_ms, sync_ms: p.sync_ms};
      const [estimate, limit] = ceilingAt(fit.ceiling, conditions), atLeast = limit === "host CPU" || limit === "unknown";
      const rate = significant(atLeast ? Math.min(estimate, assured(fit.ceiling.reached || [], p)) : estimate, 4);
      const error = atLeast ? undefined : roundUp(errorAt(fit, "ceiling", conditions));
      if (!inside("ceiling", conditions) || error > maxError) {
        e.withheld = true;
      } else {
        [e.ceiling, e.limit, errors.ceiling] = [(atLeast ? "at least " : "") + perSecond(rate), limit, error];
        e.load = !atLeast && p.rate > rate * (1 + error) ? "saturates" : p.rate > rate ? "may saturate" : p.rate > knee * rate ? "near the ceiling" : "sustains";
      }
    }
    let supported = e.load === "sustains" || e.load === "unknown";
    for (const figure of ["p50", "p99"]) {
      if (!fit[figure] || e.load === "saturates") continue;
      const {formula, range} = fit[figure], measured = {...p, rate: Math.max(p.rate, range.min.rate || 0)};
      const error = roundUp((1 + errorAt(fit, figure, measured)) * time(formula, measured) / time(formula, p) - 1);
      supported = inside(figure, measured) && error <= maxError && supported;
      e.withheld ||= !supported;
      if (supported) {
        const ms = significant(time(formula, p), 4);
        [e[figure], errors[figure]] = [milliseconds(ms), error];
        if (figure === "p50") e.ms = ms;
      } else if (figure === "p50") {
        e.p50 = "floor " + milliseconds(significant(p.rtt_ms + p.sync_ms, 4));
        if (e.load === "sustains" && e.outside.p50.length === 0) e.load = "unknown";
      }
    }
    e.errors = ["p50", "p99", "ceiling"].map(figure => errors[figure] ? Math.round(100 * errors[figure]) + "%" : "-").join(" / ");
    return e;
  };

  const warnings = all => {
    const products = new Map();
    for (const e of all) {
      const figures = new Map();
      for (const figure of ["p50", "p99", "ceiling"]) {
        for (const range of e.outside[figure] || []) figures.set(range, [...figures.get(range) || [], figure]);
      }
      for (const [range, names] of figures) {
        const text = names.join(", ") + ": " + range;
        products.set(text, [...products.get(text) || [], e.fit.product]);
      }
    }
    const sentences = [...products.keys()].sort().map(text => {
      const names = products.get(text);
      return `Outside the fitted range of ${text}${names.length < all.length ? " for " + names.join(", ") : ""}.`;
    });
    if (all.some(e => e.withheld)) {
      sentences.push("A figure is withheld outside the fitted range, near a ceiling, and if its error exceeds 50%. The floor is the round trips plus one sync.");
    }
    return sentences;
  };

  const section = document.getElementById("predict"), bodies = section.querySelector("table").tBodies;
  classes.forEach((fits, i) => fits.forEach((fit, j) => { fit.row = bodies[i].rows[1 + j]; }));

  // The inputs are text, because a number input drops the letters of 5k or 300us as they are typed.
  const read = input => {
    const value = Number(input.value.trim().replace(/k$/i, "e3").replace(/M$/, "e6"));
    input.setCustomValidity(value >= input.dataset.min && value <= input.dataset.max ? "" : input.dataset.expects);
    return [input.name, value];
  };

  return () => {
    const p = Object.fromEntries([...form.querySelectorAll("input")].map(read)), invalid = form.querySelector("input:invalid");
    let sentences = [];
    if (!invalid) {
      sentences = warnings(classes.flatMap((fits, i) => {
        const all = fits.map(fit => predict(fit, p)).sort((a, b) => a.ms === b.ms ? 0 : a.ms - b.ms);
        for (const e of all) {
          for (const cell of e.fit.row.querySelectorAll("[data-figure]")) cell.textContent = e[cell.dataset.figure];
          e.fit.row.querySelector(".aside").textContent = e.errors;
          bodies[i].append(e.fit.row);
        }
        return all;
      }));
      section.querySelector("output").textContent = `raftrig compare RTT=${p.rtt_ms}ms SYNC_LATENCY=${p.sync_ms}ms RATE=${p.rate}`;
    }
    document.getElementById("refusal").textContent = invalid?.dataset.expects ?? "";
    document.getElementById("predictions").hidden = Boolean(invalid);
    document.getElementById("warnings").replaceChildren(...sentences.map(textContent => Object.assign(document.createElement("li"), {textContent})));
  };
});
