// Chart: the wrapper of uPlot with which the page and the console draw curves over time. Times are in seconds.

const AXIS_FONT_PX = 12;
const MIN_DRAG_PX = 5;
const MIN_ZOOM_S = 1e-3;
const NULL_EXPAND = 2; // For uPlot.join: a gap also covers the times that only other curves have.

// Colours

function readStyle(property) {
  return getComputedStyle(document.body).getPropertyValue(property).trim();
}

function fade(colour, percent) {
  return `color-mix(in srgb, ${colour} ${percent}%, transparent)`;
}

/** Return a sample of a curve for a legend: an SVG element with one path. */
function createLineKey({ colour, width, dash }) {
  const key = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  const path = key.appendChild(document.createElementNS(key.namespaceURI, "path"));
  key.setAttribute("class", "chart-key");
  path.setAttribute("d", "M0 4H20");
  Object.assign(path.style, { stroke: colour, strokeWidth: width + 0.4, strokeDasharray: dash.join(" ") });
  return key;
}

// Axes

function listMultiples(low, high, step) {
  const multiples = [];
  for (let count = Math.ceil(low / step - 1e-9); count <= high / step + 1e-9; count++) multiples.push(count * step + 0);
  return multiples;
}

/** Return the smallest of 1, 2, 5, 10, 20, ... (or their tenths, and so on) that is at least `least`. */
function roundStep(least) {
  const power = 10 ** Math.floor(Math.log10(least));
  return power * [1, 2, 5, 10].find((multiple) => multiple * power >= least * (1 - 1e-9));
}

function listDecades(low, high, count) {
  const stride = Math.max(1, Math.ceil(Math.log10(high / low) / count));
  return listMultiples(Math.log10(low), Math.log10(high), stride).map((power) => 10 ** power);
}

/** Each kind of y axis: the height of a value on it, and up to about `count` ticks. Both are in the axis's unit. */
const AXES = {
  linear: {
    place: (value) => value,
    listTicks: (low, high, count) => listMultiples(low, high, roundStep((high - low) / count)),
  },
  log: {
    place: (value) => Math.log10(Math.max(value, 1e-30)),
    listTicks(low, high, count) {
      const decades = listDecades(low, high, count);
      const finer = listDecades(low / 10, high, Infinity).flatMap((decade) => [decade, 2 * decade, 5 * decade]);
      const ticks = finer.filter((tick) => tick >= low && tick <= high);
      if (decades.length >= 2 && ticks.length > count + 1) return decades;
      return ticks.length >= 2 ? ticks : AXES.linear.listTicks(low, high, count);
    },
  },
  symlog: {
    place: (value) => (value <= 1 ? value : 1 + Math.log10(value)),
    listTicks(low, high, count) {
      const decades = listDecades(1, high, count - 1);
      // Where decades are left out, 1 is too close to 0.
      return [0, ...(decades[1] > 10 ? decades.slice(1) : decades)];
    },
  },
};

// Curves

/** Return the table of uPlot for one column of a curve. A step has a point at each of its ends. */
function tabulate(curve, column, axis) {
  const times = [];
  const heights = [];
  const add = (time, value) => {
    // uPlot.join keeps one value for each time, and a jump has two.
    times.push(Math.max(time, (times.at(-1) ?? -Infinity) + 1e-7));
    heights.push(value === null ? null : axis.place(value));
  };
  column.forEach((value, index) => {
    if (curve.steps && index > 0) add(curve.times[index], column[index - 1]);
    add(curve.times[index], value);
  });
  return [times, heights];
}

/** Return the data, the series and the bands of uPlot. */
function listSeries(curves, axis, range) {
  const tables = [];
  const series = [{}];
  const bands = [];
  for (const curve of curves) {
    const add = (column, style) => {
      tables.push(tabulate(curve, column, axis));
      return series.push({ points: { show: false }, ...style }) - 1;
    };
    if (curve.low && curve.high) {
      bands.push({ series: [curve.high, curve.low].map((column) => add(column, { stroke: "transparent" })), fill: curve.bandColour });
    }
    add(curve.values, { stroke: curve.colour, width: curve.width, dash: curve.dash.map((length) => length * uPlot.pxRatio) });
  }
  if (!tables.length) {
    // uPlot draws no axes without a series.
    tables.push([range, [0, 0]]);
    series.push({ points: { show: false }, stroke: "transparent" });
  }
  return { data: uPlot.join(tables, tables.map(() => [0, NULL_EXPAND])), series, bands };
}

// Charts

/**
 * Draw a chart into `parent`, and return its uPlot.
 *
 * A curve has `times`, `values` (null in a gap), `steps`, `colour`, `width` and `dash`; with a band also `low`, `high` and
 * `bandColour`. A colour may be a function. `valueAxis.getLimits` gets the lowest and the highest place of the curves in
 * view, and returns the values at the ends of the axis. `onZoom` gets the range of times that the user has dragged over.
 */
function createTimeChart(parent, { width, height, padding, curves, timeAxis, valueAxis, paintBehind, paintOver, onZoom }) {
  const axis = AXES[valueAxis.kind];
  const { data, series, bands } = listSeries(curves, axis, timeAxis.getRange());
  let valueTicks = [];
  const fitValueAxis = (_, lowest, highest) => {
    const limits = valueAxis.getLimits(lowest, highest);
    valueTicks = axis.listTicks(...limits, valueAxis.tickCount).filter((tick) => !valueAxis.isCount || Number.isInteger(tick));
    return limits.map(axis.place);
  };
  const zoomToSelection = (chart) => {
    const { left, width } = chart.select;
    const range = [left, left + width].map((pixel) => chart.posToVal(pixel, "x"));
    chart.setSelect({ left: 0, width: 0 }, false);
    if (width >= MIN_DRAG_PX && range[1] - range[0] >= MIN_ZOOM_S) onZoom(range);
  };
  const axisStyle = {
    font: `${AXIS_FONT_PX}px ${readStyle("font-family")}`,
    stroke: readStyle("--soft"),
    ticks: { show: false },
    grid: { stroke: fade(readStyle("--soft"), 14), width: 1 },
  };
  const options = {
    width,
    height,
    padding,
    legend: { show: false },
    cursor: { x: false, y: false, points: { show: false }, drag: { setScale: false, dist: MIN_DRAG_PX }, bind: { dblclick: () => null } },
    scales: { x: { time: false, range: () => timeAxis.getRange() }, y: { range: fitValueAxis } },
    axes: [
      {
        ...axisStyle,
        size: timeAxis.size,
        gap: 7,
        splits: () => listMultiples(...timeAxis.getRange(), timeAxis.getStep()),
        values: (_, times) => times.map((time) => timeAxis.formatTick(time)),
      },
      {
        ...axisStyle,
        size: valueAxis.size,
        gap: 6,
        splits: () => valueTicks.map(axis.place),
        values: () => valueTicks.map((tick) => valueAxis.formatTick(tick)),
      },
    ],
    series,
    bands,
    hooks: { drawAxes: [paintBehind], draw: paintOver ? [paintOver] : [], setSelect: [zoomToSelection] },
  };
  return new uPlot(options, data, parent);
}

/** Return the time under the pointer. */
function readPointedTime(chart, event) {
  return chart.posToVal(event.clientX - chart.over.getBoundingClientRect().left, "x");
}

/** Fill each `[start, end]` that is in view, at least `minWidth` wide, from the top of a chart to its bottom or `height`. */
function fillSpans(chart, spans, colour, { minWidth = 1, height } = {}) {
  const { ctx, bbox } = chart;
  const { min, max } = chart.scales.x;
  // One path, so that spans that overlap are not darker.
  const path = new Path2D();
  for (const [start, end] of spans.filter(([start, end]) => end >= min && start <= max)) {
    const [left, right] = [Math.max(start, min), Math.min(end, max)].map((time) => Math.round(chart.valToPos(time, "x", true)));
    path.rect(left, bbox.top, Math.max(minWidth * uPlot.pxRatio, right - left), height ? height * uPlot.pxRatio : bbox.height);
  }
  ctx.save();
  ctx.fillStyle = colour;
  ctx.fill(path);
  ctx.restore();
}
