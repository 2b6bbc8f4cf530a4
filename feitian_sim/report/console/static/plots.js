// Plots: the curves of the run by chart.js, with the faults shaded, the cuts as lines, and one cursor at the chosen time.
//
// A step in time draws nothing again: it moves the cursors and writes the values.

const COLOURS = 7;
// A curve of machines has the colour that they have in the racks.
const TONE_COLOURS = { red: 1, purple: 3, yellow: 4, sky: 5, empty: 6 };
const DASHES = [[], [6, 3], [2, 2], [8, 3, 2, 3]];
const PLOT_HEIGHT = 104;
const PLOT_AXIS_PX = 68;
const PLOT_EDGE_PX = 26;
const TICK_GAP_PX = 70;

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
    const size = this.size;
    this.drawn = run.plots.map((plot) => this.plot(plot, size));
    this.showTime();
  }

  plot(plot, size) {
    const { page } = this;
    const curves = plot.series.map(({ tone, values }, place) => ({
      // The last value holds until the end of the run.
      times: [...plot.times, page.run.duration],
      values: [...values, values.at(-1) ?? null],
      steps: true,
      colour: readStyle(`--c${TONE_COLOURS[tone] ?? place % COLOURS}`),
      width: 1.5,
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
      return element("button", attributes, createLineKey(curves[place]), `${label}:`, values[place]);
    });
    const valueWidth = { s: "6.5ch", "B/s": "8.5ch", "/s": "5ch" }[plot.unit] ?? "3ch";
    const head = element("div", { class: "plot-head", style: `--value-width: ${valueWidth}` }, element("h3", {}, plot.title), element("div", {}, keys));
    const box = element("div", { class: "plot" }, head);
    $("plots").append(box);
    const getStep = () => timeStep(((this.span.max - this.span.min) * TICK_GAP_PX) / (this.size.width - PLOT_AXIS_PX - PLOT_EDGE_PX));
    const chart = createTimeChart(box, {
      ...size,
      padding: [8, PLOT_EDGE_PX, 0, 0],
      curves,
      timeAxis: { size: 22, getRange: () => [this.span.min, this.span.max], getStep, formatTick: (time) => tickLabel(time, getStep()) },
      valueAxis: {
        size: PLOT_AXIS_PX,
        kind: plot.isLog ? "log" : "linear",
        getLimits: plot.isLog ? wholeDecades : (_, highest) => [0, (highest || 1) * 1.05],
        tickCount: 4,
        isCount: !plot.unit,
        formatTick: (tick) => (plot.isLog && tick > 100 ? `${counted(tick)} s` : quantity(tick, plot.unit)),
      },
      paintBehind: (chart) => this.shadeFaults(chart),
      onZoom: (range) => this.zoomTo(...range),
    });
    const cursor = element("div", { class: "cursor" });
    const pointer = element("div", { class: "chart-cursor", hidden: "" });
    chart.over.append(cursor, pointer);
    chart.over.addEventListener("pointermove", (event) => this.hover(readPointedTime(chart, event)));
    chart.over.addEventListener("pointerleave", () => this.hover(undefined));
    chart.over.addEventListener("click", (event) => page.goTo(Number(readPointedTime(chart, event).toFixed(3))));
    chart.over.addEventListener("dblclick", () => page.address.set({ zoom: "" }));
    return { plot, chart, cursor, pointer, values };
  }

  shadeFaults(chart) {
    const { faults, cuts } = this.page.run;
    const line = readStyle("--window-line");
    fillSpans(chart, faults.map(([, , start, end]) => [start, end]), readStyle("--window"));
    // A tick at the top marks each start: faults may overlap, or have no duration.
    fillSpans(chart, faults.map(([, , start]) => [start, start]), line, { minWidth: 2, height: 6 });
    fillSpans(chart, cuts.map((time) => [time, time]), line, { minWidth: 0.5 });
  }

  hover(time) {
    for (const { chart, pointer } of this.drawn) {
      pointer.hidden = time === undefined;
      if (!pointer.hidden) pointer.style.left = `${chart.valToPos(time, "x")}px`;
    }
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

/** The limits of a logarithmic axis, for the powers of ten of its lowest and its highest value. */
const wholeDecades = (lowest, highest) => [10 ** Math.floor(lowest ?? -3), 10 ** (Math.floor(highest ?? 0) + 1)];
