
// The calculator. It follows internal/results/predict, and TestBrowserCalculator compares the two.
(() => {
  const form = document.getElementById("point");
  if (!form) return;
  const classes = JSON.parse(document.getElementById("fits").textContent);
  const knee = 0.7, plateau = 1.1;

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

  const far = ({min, max}, p) => p.rate > 2 * (max.rate || 0) || 2 * (p.rtt_ms + p.sync_ms) < min.rtt_ms + min.sync_ms || p.rtt_ms > 4 * max.rtt_ms || p.sync_ms > 4 * max.sync_ms;

  const assured = (reached, p) => {
    const excess = (v, limit) => v <= limit ? 1 : v / limit;
    const implied = at => Math.max(0, ...reached.map(r => r.rate / Math.max(excess(at.rtt_ms, r.rtt_ms), excess(at.sync_ms, r.sync_ms))));
    return implied(p) / Math.max(1, ...reached.map(r => implied(r) / r.rate));
  };

  const predict = (fit, p) => {
    const e = {fit, ms: Infinity, p50: "-", p99: "-", ceiling: "-", limit: "-", load: "unknown", outside: {}};
    const supported = (figure, at) => {
      e.outside[figure] = outside(fit[figure].range, at);
      e.withheld ||= far(fit[figure].range, at);
      return !far(fit[figure].range, at);
    };
    const conditions = {rtt_ms: p.rtt_ms, sync_ms: p.sync_ms};
    if (fit.ceiling && supported("ceiling", conditions)) {
      const [estimate, limit] = ceilingAt(fit.ceiling, conditions), atLeast = limit === "host CPU" || limit === "unknown";
      const rate = atLeast ? Math.min(estimate, assured(fit.ceiling.reached || [], p)) : estimate;
      e.ceiling = (atLeast ? "at least " : "") + perSecond(significant(rate, 4));
      e.limit = limit;
      e.load = p.rate > rate ? (atLeast ? "may saturate" : "saturates") : limit !== "unknown" && p.rate > knee * estimate ? "near the ceiling" : "sustains";
    }
    for (const figure of ["p99", "p50"]) {
      if (!fit[figure] || e.load === "saturates") continue;
      const ms = significant(time(fit[figure].formula, p), 4);
      if (supported(figure, p)) [e.ms, e[figure]] = [ms, milliseconds(ms)];
      else if (figure === "p50") [e.ms, e.p50] = [Infinity, "floor " + milliseconds(significant(p.rtt_ms + p.sync_ms, 4))];
    }
    e.errors = ["p50", "p99", "ceiling"].map((figure, i) => e.outside[figure]?.length === 0 && !e[figure].startsWith("at least") ? fit.errors.split(" / ")[i] : "-").join(" / ");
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
      return `(!) Outside the fitted range of ${text}${names.length < all.length ? " for " + names.join(", ") : ""}.`;
    });
    if (all.some(e => e.withheld)) sentences.push("(!) Far outside that range only the floor is known: the round trips and one sync.");
    if (all.some(e => e.load === "near the ceiling" || e.load === "may saturate")) {
      sentences.push("Near or above a ceiling, expect higher latencies: the formulas have no term for its queue.");
    }
    return sentences;
  };

  const section = document.getElementById("predict"), bodies = section.querySelector("table").tBodies;
  classes.forEach((fits, i) => fits.forEach((fit, j) => { fit.row = bodies[i].rows[1 + j]; }));

  const show = () => {
    const invalid = form.querySelector("input:invalid");
    const p = Object.fromEntries([...form.querySelectorAll("input")].map(input => [input.name, input.valueAsNumber]));
    let sentences = invalid && [invalid.dataset.expects];
    if (!invalid) {
      sentences = warnings(classes.flatMap((fits, i) => {
        const all = fits.map(fit => predict(fit, p)).sort((a, b) => a.ms === b.ms ? 0 : a.ms - b.ms);
        for (const e of all) {
          for (const cell of e.fit.row.querySelectorAll("[data-figure]")) {
            const figure = cell.dataset.figure, extrapolated = e.outside[figure]?.length > 0 && e[figure] !== "-";
            cell.textContent = e[figure] + (extrapolated ? " (!)" : "");
            if (figure !== "limit") cell.closest("td").classList.toggle("behind", extrapolated);
          }
          e.fit.row.querySelector(".aside").textContent = e.errors;
          bodies[i].append(e.fit.row);
        }
        return all;
      }));
      section.querySelector("output").textContent = `raftrig compare RTT=${p.rtt_ms}ms SYNC_LATENCY=${p.sync_ms}ms RATE=${p.rate}`;
    }
    document.getElementById("predictions").hidden = Boolean(invalid);
    document.getElementById("warnings").replaceChildren(...sentences.map(textContent => Object.assign(document.createElement("li"), {textContent})));
  };

  form.addEventListener("input", show);
  form.addEventListener("submit", e => e.preventDefault());
  form.hidden = false;
  show();
})();
