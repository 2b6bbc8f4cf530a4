// Plots: the curves of the run by uPlot, with the faults shaded, the cuts as lines, and one cursor at the chosen time.
//
// A step in time draws nothing again: it moves the cursors and writes the values.

const COLOURS = 7;
// A curve of machines has the colour that they have in the racks.
const TONE_COLOURS = { red: 1, purple: 3, yellow: 4, sky: 5, empty: 6 };
const DASHES = [[], [6, 3], [2, 2], [8, 3, 2, 3]];
const PLOT_HEIGHT = 104;

class Plots {
  constructor(page) {
    this.page = page;
    this.drawn = [];
    const { address } = page;
    $("unzoom").addEventListener("click", () => address.set({ zoom: "" }));
    address.watch(["theme"], () => this.draw());
    address.watch(["zoom"], () => {
      $("unzoom").hidden = !address.shown.zoom;
      for (const { chart } of this.drawn) chart.setScale("x", this.span);
      this.showTime();
    });
    address.watch(["t"], () => this.showTime());
    new ResizeObserver(() => {
      for (const { chart } of this.drawn) chart.setSize(this.size);
    }).observe($("plots"));
  }

  get size() {
    return { width: Math.max($("plots").clientWidth - 16, 200), height: PLOT_HEIGHT };
  }

  /** The time that the plots show. */
  get span() {
    const { address, run } = this.page;
    const [min, max] = address.shown.zoom.split("-").map(Number);
    return min >= 0 && max > min && min < run.duration ? { min, max: Math.min(max, run.duration) } : { min: 0, max: run.duration };
  }

  zoomTo(min, max) {
    const { address, run } = this.page;
    [min, max] = [Math.max(min, 0), Math.min(max, run.duration)];
    if (max - min >= 0.01) address.set({ zoom: max - min < run.duration ? `${min.toFixed(3)}-${max.toFixed(3)}` : "" });
  }

  /** Zoom around the chosen time: a factor above 1 shows more. */
  zoomBy(factor) {
    const { run, time } = this.page;
    const width = Math.min((this.span.max - this.span.min) * factor, run.duration);
    const min = clamp(time - width / 2, 0, run.duration - width);
    this.zoomTo(min, min + width);
  }

  draw() {
    const { run } = this.page;
    for (const { chart } of this.drawn) chart.destroy();
    $("plots").replaceChildren();
    $("plots-card").hidden = !run.plots.length;
    const style = getComputedStyle(document.documentElement);
    const size = this.size;
    this.drawn = run.plots.map((plot) => this.plot(plot, (name) => style.getPropertyValue(`--${name}`), size));
    this.showTime();
  }

  plot(plot, colour, size) {
    const { page } = this;
    const looks = plot.series.map(({ tone }, place) => ({
      stroke: colour(`c${TONE_COLOURS[tone] ?? place % COLOURS}`),
      dash: DASHES[Math.floor(place / 2) % DASHES.length],
    }));
    const values = plot.series.map(() => element("b"));
    const keys = plot.series.map(({ label }, place) => {
      const click = (event) => {
        const show = !chart.series[place + 1].show;
        chart.setSeries(place + 1, { show });
        event.currentTarget.setAttribute("aria-pressed", show);
      };
      const attributes = { class: "link", "aria-pressed": true, title: "Show or hide", click };
      return element("button", attributes, lineSample(looks[place]), `${label}:`, values[place]);
    });
    const valueWidth = { s: "6.5ch", "B/s": "8.5ch", "/s": "5ch" }[plot.unit] ?? "3ch";
    const head = element("div", { class: "plot-head", style: `--value-width: ${valueWidth}` }, element("h3", {}, plot.title), element("div", {}, keys));
    const box = element("div", { class: "plot" }, head);
    $("plots").append(box);
    const axis = { stroke: colour("soft"), font: "11px system-ui, sans-serif", ticks: { show: false }, grid: { stroke: colour("grid"), width: 1 } };
    const options = {
      ...size,
      padding: [8, 22, 0, 0],
      legend: { show: false },
      cursor: { y: false, points: { show: false }, sync: { key: "time" }, drag: { setScale: false, dist: 5 }, bind: { dblclick: () => null } },
      scales: {
        x: { time: false, ...this.span },
        y: plot.isLog ? { distr: 3, range: (_, min, max) => decades(min, max) } : { range: (_, min, max) => [0, (max || 1) * 1.05] },
      },
      axes: [
        { ...axis, size: 22, gap: 7, space: 64, incrs: TIME_STEPS, values: (_, ticks, a, b, step) => ticks.map((time) => tickLabel(time, step)) },
        { ...axis, size: 62, gap: 5, space: 22, ...valueAxis(plot) },
      ],
      series: [
        {},
        ...looks.map(({ stroke, dash }) => ({
          stroke,
          dash: dash.map((length) => length * devicePixelRatio),
          width: 1.5,
          paths: uPlot.paths.stepped({ align: 1 }),
          points: { show: false },
        })),
      ],
      hooks: {
        drawAxes: [(chart) => this.shadeFaults(chart, colour)],
        setSelect: [(chart) => this.selected(chart)],
        setCursor: [(chart) => this.hover(chart.cursor.left >= 0 ? chart.posToVal(chart.cursor.left, "x") : undefined)],
      },
    };
    const chart = new uPlot(options, stepsToTheEnd(plot, page.run.duration), box);
    const cursor = element("div", { class: "cursor" });
    chart.over.append(cursor);
    chart.over.addEventListener("click", () => page.goTo(Number(chart.posToVal(chart.cursor.left, "x").toFixed(3))));
    chart.over.addEventListener("dblclick", () => page.address.set({ zoom: "" }));
    return { plot, chart, cursor, values };
  }

  selected(chart) {
    const { left, width } = chart.select;
    if (width < 5) return;
    const span = [left, left + width].map((pixel) => chart.posToVal(pixel, "x"));
    for (const one of this.drawn) one.chart.setSelect({ left: 0, width: 0 }, false);
    this.zoomTo(...span);
  }

  shadeFaults(chart, colour) {
    const { ctx, bbox } = chart;
    const [windows, starts] = [new Path2D(), new Path2D()];
    const { min, max } = chart.scales.x;
    for (const [, , start, end] of this.page.run.faults) {
      if (start > max || end < min) continue;
      const [left, right] = [start, end].map((time) => chart.valToPos(clamp(time, min, max), "x", true));
      windows.rect(left, bbox.top, right - left, bbox.height);
      // A tick at the top marks each start: faults may overlap, or have no duration.
      if (start >= min) starts.rect(left - devicePixelRatio, bbox.top, 2 * devicePixelRatio, 6 * devicePixelRatio);
    }
    for (const time of this.page.run.cuts) {
      if (time >= min && time <= max) starts.rect(chart.valToPos(time, "x", true), bbox.top, devicePixelRatio / 2, bbox.height);
    }
    ctx.save();
    ctx.fillStyle = colour("window");
    ctx.fill(windows);
    ctx.fillStyle = colour("window-line");
    ctx.fill(starts);
    ctx.restore();
  }

  hover(time) {
    if (time === this.hovered) return;
    this.hovered = time;
    this.showValues(time ?? this.page.time);
  }

  showTime() {
    const { time } = this.page;
    const { min, max } = this.span;
    for (const { cursor } of this.drawn) cursor.style.left = `calc(${(100 * (time - min)) / (max - min)}% - 1px)`;
    this.showValues(time);
  }

  showValues(time) {
    for (const { plot, values } of this.drawn) {
      const place = firstAfter(0, plot.times.length, (i) => plot.times[i] > time) - 1;
      plot.series.forEach((one, i) => (values[i].textContent = quantity(one.values[place] ?? null, plot.unit)));
    }
  }
}

/** The data of a plot for uPlot. Each value holds until the next one, and the last until the end of the run. */
function stepsToTheEnd(plot, duration) {
  const times = plot.times.flatMap((time, place) => [time, time + 0.999 * ((plot.times[place + 1] ?? duration) - time)]);
  return [times, ...plot.series.map(({ values }) => values.flatMap((value) => [value, value]))];
}

const decades = (min, max) => [10 ** Math.floor(Math.log10(min || 1e-3)), 10 ** (Math.floor(Math.log10(max || 1)) + 1)];

function valueAxis({ unit, isLog }) {
  if (!isLog) {
    const steps = Array.from({ length: 18 }, (_, power) => [1, 2, 5].map((one) => one * 10 ** (power - 3))).flat();
    return { incrs: steps.filter((step) => unit || step >= 1), values: (_, ticks) => ticks.map((tick) => quantity(tick, unit)) };
  }
  const splits = (chart, axis, min, max) => {
    const [low, high] = [min, max].map((limit) => Math.round(Math.log10(limit)));
    const stride = Math.ceil((high - low) / 4);
    return Array.from({ length: Math.floor((high - low) / stride) + 1 }, (_, place) => 10 ** (low + place * stride));
  };
  return { splits, filter: (_, ticks) => ticks, values: (_, ticks) => ticks.map((tick) => (tick > 100 ? `${counted(tick)} s` : quantity(tick, unit))) };
}

function lineSample({ stroke, dash }) {
  const holder = element("span");
  holder.innerHTML = `<svg width="16" height="4"><path d="M0 2H16" stroke="${stroke}" stroke-width="2.5" stroke-dasharray="${dash}"/></svg>`;
  return holder;
}
