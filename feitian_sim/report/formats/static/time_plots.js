// Time plots: draws the record in each .time-plot element (see time_plots.py) with chart.js.
// All plots of the page share one cursor and one zoom. Times are in seconds, and values in base units.
// Labels come from the user's scenario, so they reach the page only as text nodes.

const AXIS_PX = 54; // Left of the plots, for the labels of the y axis.
const EDGE_PX = 22; // Right of the plots, for half of the last time label.
const TIME_AXIS_PX = 24;
const PADDING_PX = 7; // Above and below a plot, for half of a label of the y axis.
const CHARACTER_PX = 6.8; // In a label of an axis, on average.
const NAME_GAP_PX = 6; // Between a bar and its name.
const HEADING_PX = 20;
const FIGURE_PX = 560; // The panels shrink to keep a figure this high, so that the main one fits the first screen.
const MAX_PLOT_PX = [220, 140, 110]; // By the number of panels; the last one also for more.
const MIN_PLOT_PX = 62;
const MAX_TOOLTIP_LINES = 12; // With more lines, the tooltip has only the panel under the pointer.
const MAX_TOOLTIP_SPANS = 6;
const DOTS_HEIGHT = 1.7; // A panel of dots is so many times as high as the others.
const DOT_REACH_PX = 4; // The hover shows the highest dot within this distance of its time.
const MIN_BOUND_GAP_PX = 9; // Between the hollow markers of a step curve.

/** The colours of style.py that console.css defines for both themes. */
const THEME_COLOURS = {
  "#0072B2": "--c0",
  "#D55E00": "--c1",
  "#CC5500": "--c1",
  "#009E73": "--c2",
  "#CC79A7": "--c3",
  "#E69F00": "--c4",
  "#56B4E9": "--c5",
  "#000000": "--c6",
  "#333333": "--c6",
};
const BASELINE_GREY = "#9A9A9A";

/** The marks of dots as SVG paths around the origin, by their names in matplotlib. Only the plain dot is filled. */
const DOT_PATHS = {
  ".": "M-1.6 0a1.6 1.6 0 1 0 3.2 0a1.6 1.6 0 1 0-3.2 0",
  x: "M-3-3L3 3M-3 3L3-3",
  "^": "M0-3.5L3.5 3H-3.5Z",
  "|": "M0-4V4",
};

const DARK_PREFERENCE = matchMedia("(prefers-color-scheme: dark)");

const figures = [];
let zoom = null; // [start, end], or null if each figure shows its own range.

// Elements and colours

function create(tag, className, ...children) {
  const element = document.createElement(tag);
  element.className = className;
  element.append(...children);
  return element;
}

/** Return the colour of a line or a strip in the present theme. The colours for paper are too dark for a dark page. */
function chooseColour(line) {
  if (line.colour in THEME_COLOURS) return readStyle(THEME_COLOURS[line.colour]);
  const scheme = readStyle("color-scheme");
  const isDark = scheme === "dark" || (scheme === "light dark" && DARK_PREFERENCE.matches);
  return isDark ? `oklch(from ${line.colour} max(l, 0.68) c h)` : line.colour;
}

function measureStroke(line) {
  const width = Math.max(1.25, 1.6 * line.width);
  return { width, dash: line.dash.map((length) => length * width) };
}

/** Return a sample of a line, followed by a label. */
function createEntry(line, label) {
  const key = createLineKey({ colour: chooseColour(line), ...measureStroke(line) });
  const path = key.firstChild;
  if (!line.hasStroke) path.setAttribute("d", "M9 4a1 1 0 1 0 2 0a1 1 0 1 0-2 0");
  if (line.dotMarker) {
    path.setAttribute("d", DOT_PATHS[line.dotMarker]);
    path.setAttribute("transform", "translate(10 4)");
    path.style.strokeWidth = 1.3;
    path.style.fill = line.dotMarker === "." ? chooseColour(line) : "none";
  }
  return create("span", "tp-entry", key, label);
}

// Numbers

/** Format with three significant digits, but keep all digits before the point. */
function formatNumber(number) {
  const digits = Math.abs(number) >= 1000 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 };
  return number.toLocaleString("en-US", digits);
}

function formatValue(value, panel) {
  const scale = panel.hoverScales.find(({ smallest }) => Math.abs(value) >= smallest) ?? panel.scale;
  const unit = scale.unit.startsWith("1/") ? scale.unit.slice(1) : ` ${scale.unit}`;
  return (formatNumber(value / scale.factor) + unit).trim();
}

/** Return whether each tick has its own unit, such as 1 ms and 1 s on one logarithmic axis. */
function hasUnitsOnTicks(panel) {
  return panel.axis === "log" && panel.hoverScales.length > 0;
}

/** Format a tick, which is given in the axis's unit. */
function formatTick(number, panel) {
  if (hasUnitsOnTicks(panel)) return formatValue(Number((number * panel.scale.factor).toPrecision(9)), panel);
  const notation = Math.abs(number) >= 10000 ? "compact" : "standard";
  return number.toLocaleString("en-US", { notation, maximumSignificantDigits: 4 }).replace("K", "k");
}

/** Format a time in the figure's unit, with the decimals that tell one pixel from the next, or a shorter `step`. */
function formatTime(time, figure, step = Infinity) {
  const { factor, unit } = figure.timeScale;
  const decimals = Math.max(2, Math.ceil(-Math.log10(Math.min(step, roundDuration(1, figure)) / factor) - 1e-9));
  return `${(time / factor).toLocaleString("en-US", { maximumFractionDigits: decimals })} ${unit}`;
}

// Axes

function placeValue(value, panel) {
  return value === null ? null : AXES[panel.axis].place(value / panel.scale.factor);
}

function getRange(figure) {
  return zoom ?? [figure.start, figure.end];
}

function getPlotWidth(figure) {
  return figure.width - AXIS_PX - EDGE_PX;
}

/** Return the distance of a time from the left edge of the plots, in pixels. */
function placeTime(time, figure) {
  const [start, end] = getRange(figure);
  return ((time - start) / (end - start)) * getPlotWidth(figure);
}

/** Return a round duration, in the figure's unit of time, that is at least `pixels` wide. */
function roundDuration(pixels, figure) {
  const [start, end] = getRange(figure);
  const { factor } = figure.timeScale;
  return factor * roundStep((((end - start) / factor) * pixels) / getPlotWidth(figure));
}

/** Return the label of a tick of the time axis, or none if the edge of the figure would cut it. */
function labelTime(time, figure) {
  const label = formatTime(time, figure);
  const room = getPlotWidth(figure) + EDGE_PX - placeTime(time, figure);
  return (label.length * CHARACTER_PX) / 2 <= room ? label : "";
}

function isInRange(span, figure) {
  const [start, end] = getRange(figure);
  return span.end >= start && span.start <= end && (span.kind !== "line" || span.start >= start);
}

// Rows of faults and states

/** Return the tooltip of a span: its name, its start and, unless it is an instant, its end. */
function describeSpan(span, figure) {
  if (span.end <= span.start) return `${span.label}: ${formatTime(span.start, figure)}`;
  // A span may be far shorter than a pixel.
  const [start, end] = [span.start, span.end].map((time) => formatTime(time, figure, (span.end - span.start) / 2));
  return `${span.label}: ${start} to ${end}`;
}

function addBar(row, span, figure) {
  const width = getPlotWidth(figure);
  const end = span.kind === "line" ? span.start : span.end;
  const left = Math.min(Math.max(0, placeTime(span.start, figure)), width - 2);
  const right = Math.max(left + 2, Math.min(width, placeTime(end, figure)));
  const bar = create("div", `tp-bar tp-${span.kind}`);
  bar.style.left = `${left}px`;
  bar.style.width = `${right - left}px`;
  if (span.colour) bar.style.background = fade(chooseColour(span), span.kind === "shaded" ? 35 : 100);
  bar.title = describeSpan(span, figure);
  row.append(bar);
  return { bar, left, right };
}

function addName(row, span, figure) {
  const name = create("div", `tp-name tp-${span.kind}`, span.label);
  name.style.maxWidth = `${getPlotWidth(figure) - 2 * NAME_GAP_PX}px`;
  row.append(name);
  return name;
}

/** Make a row as high as its names, which are wrapped if they are too long. */
function fitRow(row) {
  const heights = [...row.querySelectorAll(".tp-name")].map((name) => name.offsetHeight);
  row.style.setProperty("--name-height", `${Math.max(...heights)}px`);
}

/** Draw each named span in the first row that has room for its bar and its name. */
function drawNamedSpans(figure) {
  const width = getPlotWidth(figure);
  const named = figure.spans.filter((span) => span.isNamed && !["strip", "tick"].includes(span.kind));
  const spans = named.filter((span) => isInRange(span, figure));
  const rows = [];
  const addRow = () => {
    rows.push({ element: figure.rows.appendChild(create("div", "tp-row")), taken: [] });
    return rows.at(-1);
  };
  for (const span of spans) {
    const { bar, left, right } = addBar(figure.rows, span, figure);
    const name = addName(figure.rows, span, figure);
    name.title = bar.title; // The name may cover the bar.
    const needed = name.offsetWidth + 2 * NAME_GAP_PX;
    // Inside the bar, after it, from its start on, or before it; or else at the right edge.
    let nameLeft = Math.max(0, width - needed);
    if (needed <= right - left) nameLeft = left;
    else if (right + needed <= width) nameLeft = right;
    else if (left + needed <= width) nameLeft = left;
    else if (needed <= left) nameLeft = left - needed;
    else if (span.kind === "line") {
      nameLeft = left > width / 2 ? 0 : right;
      name.style.maxWidth = `${Math.max(left, width - right) - 2 * NAME_GAP_PX}px`;
    }
    name.style.left = `${nameLeft + NAME_GAP_PX}px`;
    const from = Math.min(left, nameLeft);
    const to = Math.max(right, nameLeft + needed);
    const row = rows.find(({ taken }) => taken.every((other) => other.to <= from || to <= other.from)) ?? addRow();
    row.taken.push({ from, to });
    row.element.append(bar, name);
    fitRow(row.element);
  }
}

/** Draw the spans of one label as a row. Its name stands beside a bar, or above the row if the bars leave no room. */
function drawTrack(spans, figure) {
  const row = figure.rows.appendChild(create("div", "tp-row tp-track"));
  const bars = spans.filter((span) => isInRange(span, figure)).map((span) => addBar(row, span, figure));
  const name = addName(row, spans[0], figure);
  fitRow(row);
  const needed = name.offsetWidth + 2 * NAME_GAP_PX;
  const afterLast = Math.max(0, ...bars.map((bar) => bar.right));
  const beforeFirst = (bars[0]?.left ?? 0) - needed;
  const isInside = (left) => left >= 0 && left + needed <= getPlotWidth(figure);
  const isFree = (left) => bars.every((bar) => bar.right <= left || left <= bar.left - needed);
  const left = [afterLast, beforeFirst, ...bars.map((bar) => bar.right)].filter(isInside).find(isFree);
  if (left === undefined) figure.crowdedLabels.add(spans[0].label);
  if (figure.crowdedLabels.has(spans[0].label)) row.classList.add("tp-crowded");
  else name.style.left = `${left + NAME_GAP_PX}px`;
}

function drawRows(figure) {
  figure.rows.replaceChildren();
  drawNamedSpans(figure);
  for (const kind of ["tick", "strip"]) {
    const spans = figure.spans.filter((span) => span.kind === kind);
    for (const label of new Set(spans.map((span) => span.label))) {
      const track = spans.filter((span) => span.label === label);
      drawTrack(track.sort((first, second) => first.start - second.start), figure);
    }
  }
  // The plots must not move under the pointer when a zoom leaves fewer names.
  figure.rows.style.minHeight = `${figure.rows.offsetHeight}px`;
}

// Panels

/** Return whether the pointer is on the legend's entry of another line of the panel. */
function isDimmed(line, panel, figure) {
  return line.label !== figure.highlighted && panel.lines.some((other) => other.label === figure.highlighted);
}

/** Paint the shaded spans and the lines of instants behind a panel's curves. */
function paintSpans(chart, figure) {
  const list = (kind) => figure.spans.filter((span) => span.kind === kind);
  fillSpans(chart, list("warm-up").map((span) => [span.start, span.end]), fade(readStyle("--soft"), 10));
  for (const [colour, spans] of Map.groupBy(list("shaded"), (span) => span.colour)) {
    const fill = colour ? fade(chooseColour({ colour }), 17) : fade(readStyle("--window"), 80);
    fillSpans(chart, spans.map((span) => [span.start, span.end]), fill);
  }
  fillSpans(chart, list("line").map((span) => [span.start, span.start]), fade(readStyle("--ink"), 55));
}

/** Paint a mark for each event of a line of dots. On a logarithmic axis, a value of 0 is on the lower edge. */
function paintDots(chart, line, panel, figure) {
  const { ctx, bbox } = chart;
  const [start, end] = getRange(figure);
  const path = new Path2D(DOT_PATHS[line.dotMarker]);
  const isPlain = line.dotMarker === ".";
  const bottom = bbox.top + bbox.height;
  ctx.save();
  ctx.fillStyle = ctx.strokeStyle = chooseColour(line);
  ctx.globalAlpha = isPlain ? 0.55 : 0.9;
  ctx.lineWidth = 1.2;
  line.times.forEach((time, index) => {
    const value = line.values[index];
    const y = value > 0 || panel.axis !== "log" ? chart.valToPos(placeValue(value, panel), "y", true) : bottom;
    if (time < start || time > end || y > bottom) return;
    ctx.setTransform(uPlot.pxRatio, 0, 0, uPlot.pxRatio, chart.valToPos(time, "x", true), y);
    if (isPlain) ctx.fill(path);
    else ctx.stroke(path);
  });
  ctx.restore();
}

/** Paint dots, hollow markers on lower bounds, and markers on the values that no line reaches. */
function paintMarkers(chart, panel, figure) {
  const { ctx } = chart;
  const [start, end] = getRange(figure);
  const background = readStyle("--card");
  ctx.save();
  ctx.setLineDash([]);
  ctx.lineWidth = 1.25 * uPlot.pxRatio;
  for (const line of panel.lines) {
    if (isDimmed(line, panel, figure)) continue;
    if (line.dotMarker) {
      paintDots(chart, line, panel, figure);
      continue;
    }
    const colour = chooseColour(line);
    let lastLeft = -Infinity;
    line.values.forEach((value, index) => {
      const time = line.steps ? (line.times[index] + (line.times[index + 1] ?? line.times[index])) / 2 : line.times[index];
      const isBound = line.bounds.has(index);
      const isAlone = !line.steps && line.values[index - 1] == null && line.values[index + 1] == null;
      if (value === null || time < start || time > end || !(isBound || isAlone || !line.hasStroke)) return;
      if (line.steps && placeTime(time, figure) - lastLeft < MIN_BOUND_GAP_PX) return;
      lastLeft = placeTime(time, figure);
      const y = chart.valToPos(placeValue(value, panel), "y", true);
      ctx.beginPath();
      ctx.arc(chart.valToPos(time, "x", true), y, (isBound ? 2.6 : 1.4) * uPlot.pxRatio, 0, 2 * Math.PI);
      ctx.fillStyle = isBound ? background : colour;
      ctx.strokeStyle = colour;
      ctx.fill();
      ctx.stroke();
    });
  }
  ctx.restore();
}

/** Return the curves of a panel's chart. A baseline is drawn behind the other lines. */
function listCurves(panel, figure) {
  const bandPercent = panel.lines.length > 2 ? 10 : 18;
  const baselines = panel.lines.filter((line) => line.colour === BASELINE_GREY);
  const lines = [...new Set([...baselines, ...panel.lines])].filter((line) => !line.dotMarker);
  const scale = (column) => column?.map((value) => (value === null ? null : value / panel.scale.factor));
  return lines.map((line) => {
    const colour = chooseColour(line);
    return {
      times: line.times,
      values: scale(line.values),
      low: scale(line.low),
      high: scale(line.high),
      steps: line.steps,
      colour: () => (line.hasStroke ? fade(colour, isDimmed(line, panel, figure) ? 15 : 100) : "transparent"),
      bandColour: () => fade(colour, isDimmed(line, panel, figure) ? 0 : bandPercent),
      ...measureStroke(line),
    };
  });
}

function weighPanel(panel) {
  return panel.lines.some((line) => line.dotMarker) ? DOTS_HEIGHT : 1;
}

function choosePlotHeight(panel, figure) {
  const count = figure.panels.length;
  const total = FIGURE_PX - figure.rows.offsetHeight - 2 * TIME_AXIS_PX - count * (HEADING_PX + 2 * PADDING_PX);
  const room = total / figure.panels.reduce((sum, other) => sum + weighPanel(other), 0);
  const height = Math.max(MIN_PLOT_PX, Math.min(room, MAX_PLOT_PX[count - 1] ?? MAX_PLOT_PX.at(-1)));
  return Math.round(weighPanel(panel) * height);
}

function createChart(panel, figure, parent) {
  const isLast = panel === figure.panels.at(-1);
  const plotHeight = choosePlotHeight(panel, figure);
  const [lowest, high] = panel.limits.map((limit) => limit / panel.scale.factor);
  const values = panel.lines.flatMap((line) => line.values).filter((value) => value !== null);
  const low = panel.axis === "log" || values.some((value) => value < 0) ? lowest : 0;
  return createTimeChart(parent, {
    width: figure.width,
    height: PADDING_PX + plotHeight + (isLast ? TIME_AXIS_PX : PADDING_PX),
    padding: [PADDING_PX, EDGE_PX, 0, 0],
    curves: listCurves(panel, figure),
    timeAxis: {
      size: isLast ? TIME_AXIS_PX : PADDING_PX,
      getRange: () => getRange(figure),
      getStep: () => roundDuration(zoom ? 80 : 54, figure),
      formatTick: (time) => (isLast ? labelTime(time, figure) : ""),
    },
    valueAxis: {
      size: AXIS_PX,
      kind: panel.axis,
      getLimits: () => [low, high],
      tickCount: Math.min(6, Math.max(4, Math.floor(plotHeight / 22))),
      isCount: !panel.scale.unit && values.every(Number.isInteger),
      formatTick: (tick) => formatTick(tick, panel),
    },
    paintBehind: (chart) => paintSpans(chart, figure),
    paintOver: (chart) => paintMarkers(chart, panel, figure),
    onZoom: setZoom,
  });
}

function listLabels(panel) {
  return JSON.stringify(panel?.lines.map((line) => [line.label, line.colour, line.dash]));
}

function createLegendEntry(line, figure) {
  const entry = createEntry(line, line.label);
  const highlight = (label) => {
    figure.highlighted = label;
    for (const panel of figure.panels) panel.chart.redraw(false);
  };
  entry.addEventListener("pointerenter", () => highlight(line.label));
  entry.addEventListener("pointerleave", () => highlight(null));
  return entry;
}

function drawPanel(panel, index, figure) {
  const unitName = hasUnitsOnTicks(panel) ? "" : panel.scale.unit.replace(/^1\/s$/, "per second");
  const remarks = [unitName, panel.axis === "linear" ? "" : "log scale"].filter(Boolean);
  const unit = create("span", "tp-unit", remarks.length ? ` (${remarks.join(", ")})` : "");
  const legend = create("div", "tp-legend");
  const isSingleLine = panel.lines.length === 1 && !panel.lines[0].dotMarker;
  const isExplained = isSingleLine || listLabels(panel) === listLabels(figure.panels[index - 1]);
  if (!isExplained) legend.append(...panel.lines.map((line) => createLegendEntry(line, figure)));
  const title = create("div", "tp-title", panel.label, unit);
  const element = create("div", "tp-panel", create("div", "tp-heading", title, legend));
  element.dataset.panel = panel.name;
  figure.body.append(element);
  panel.chart?.destroy();
  panel.chart = createChart(panel, figure, element);
  panel.marks = panel.chart.over.appendChild(create("div", "tp-marks"));
  panel.chart.over.addEventListener("pointermove", (event) => hover(event, panel, figure));
  panel.chart.over.addEventListener("pointerleave", clearCursor);
}

function createFooter(figure) {
  const footer = create("div", "tp-footer");
  if (figure.panels.some((panel) => panel.lines.some((line) => line.bounds.size))) {
    footer.append(create("span", "tp-entry", create("span", "tp-hollow"), "lower bound: few or unanswered requests"));
  }
  footer.append(create("span", "tp-hint", "Drag to zoom, double-click to reset"));
  return footer;
}

/** Draw a figure anew, for its present width and the present theme. A folded figure waits until it has a width. */
function drawFigure(figure) {
  figure.width = figure.element.clientWidth;
  if (getPlotWidth(figure) <= 0) return;
  figure.rows.style.minHeight = "";
  figure.crowdedLabels = new Set();
  figure.highlighted = null; // The label of the legend's entry under the pointer.
  figure.body.replaceChildren(figure.rows);
  drawRows(figure);
  figure.panels.forEach((panel, index) => drawPanel(panel, index, figure));
  figure.body.append(createFooter(figure));
}

function listDrawnFigures() {
  return figures.filter((figure) => getPlotWidth(figure) > 0);
}

// Zoom

function setZoom(range) {
  zoom = range;
  clearCursor();
  for (const figure of figures) figure.element.classList.toggle("tp-zoomed", zoom !== null);
  for (const figure of listDrawnFigures()) {
    const [min, max] = getRange(figure);
    drawRows(figure);
    for (const panel of figure.panels) panel.chart.setScale("x", { min, max });
  }
}

// Hover

/** Return the index of the highest dot near a time, or -1. */
function findDot(line, time, figure) {
  const [start, end] = getRange(figure);
  const reach = (DOT_REACH_PX * (end - start)) / getPlotWidth(figure);
  let found = -1;
  line.times.forEach((other, index) => {
    if (Math.abs(other - time) <= reach && (found < 0 || line.values[index] > line.values[found])) found = index;
  });
  return found;
}

/** Return the index of the point that a line shows at a time: the step that holds, or the nearest point. Else -1. */
function findPoint(line, time, figure) {
  if (line.dotMarker) return findDot(line, time, figure);
  const { times } = line;
  const before = times.findLastIndex((other) => other <= time);
  if (line.steps) return time > times.at(-1) ? -1 : before;
  // A point in the middle of a window stands for half a window beyond each end of the line.
  if (before < 0) return times[0] - time <= ((times[1] ?? Infinity) - times[0]) / 2 ? 0 : -1;
  if (before === times.length - 1) return time - times.at(-1) <= (times.at(-1) - (times.at(-2) ?? 0)) / 2 ? before : -1;
  return time - times[before] <= times[before + 1] - time ? before : before + 1;
}

function createCursor(time, figure) {
  const cursor = create("div", "chart-cursor");
  cursor.style.left = `${placeTime(time, figure)}px`;
  return cursor;
}

function markTime(time, panel, figure) {
  panel.marks.append(createCursor(time, figure));
  for (const line of panel.lines) {
    const index = findPoint(line, time, figure);
    if (line.values[index] == null) continue;
    const left = placeTime(line.steps ? time : line.times[index], figure);
    const top = panel.chart.valToPos(placeValue(line.values[index], panel), "y");
    if (left < 0 || left > getPlotWidth(figure) || top < 0 || top > panel.chart.bbox.height / uPlot.pxRatio + 1) continue;
    const dot = panel.marks.appendChild(create("div", "tp-dot"));
    Object.assign(dot.style, { left: `${left}px`, top: `${top}px`, background: chooseColour(line) });
  }
}

/** Return a line's value at a time, with its band, and with the time of its point if that is another. */
function createReading(line, time, panel, figure) {
  const index = findPoint(line, time, figure);
  const value = line.values[index];
  if (value == null) return create("div", "tp-reading tp-remark", "no value");
  const text = (line.bounds.has(index) ? "≥ " : "") + formatValue(value, panel);
  const reading = create("div", "tp-reading", create("span", "tp-value", text));
  const low = line.low?.[index];
  const high = line.high?.[index];
  if (low != null && high != null && low < high) {
    reading.append(create("span", "tp-remark", ` (${formatValue(low, panel)} to ${formatValue(high, panel)})`));
  }
  const pointTime = formatTime(line.times[index], figure);
  const isElsewhere = !line.steps && pointTime !== formatTime(time, figure);
  if (isElsewhere) reading.append(create("span", "tp-remark", ` at ${pointTime}`));
  return reading;
}

function fillTooltip(time, hovered, figure) {
  const { tooltip } = figure;
  tooltip.append(create("div", "tp-time", formatTime(time, figure)));
  const reach = roundDuration(1, figure);
  const active = figure.spans.filter((span) => span.isNamed && span.start - reach < time && time < span.end + reach);
  active.sort((first, second) => (first.kind === "strip") - (second.kind === "strip"));
  for (const span of [...new Map(active.map((span) => [span.label, span])).values()].slice(0, MAX_TOOLTIP_SPANS)) {
    tooltip.append(create("div", `tp-active tp-${span.kind}`, span.label));
  }
  const lineCount = figure.panels.flatMap((panel) => panel.lines).length;
  for (const panel of lineCount > MAX_TOOLTIP_LINES ? [hovered] : figure.panels) {
    const isSingle = panel.lines.length === 1;
    if (!isSingle) tooltip.append(create("div", "tp-group", panel.label));
    for (const line of panel.lines) {
      if (line.dotMarker && findDot(line, time, figure) < 0) continue;
      const reading = createReading(line, time, panel, figure);
      Object.assign(reading.dataset, { panel: panel.name, series: line.label });
      const entry = createEntry(line, isSingle ? panel.label : line.label);
      for (const cell of [entry, reading]) cell.classList.toggle("tp-single", isSingle);
      tooltip.append(entry, reading);
    }
  }
}

/** Put the tooltip beside the pointer, within the figure. */
function moveTooltip(event, figure) {
  const { tooltip } = figure;
  const box = figure.element.getBoundingClientRect();
  const x = event.clientX - box.left;
  const left = x + 18 + tooltip.offsetWidth <= box.width ? x + 18 : x - 18 - tooltip.offsetWidth;
  const top = Math.min(event.clientY - box.top - 20, Math.min(box.height, innerHeight - box.top) - tooltip.offsetHeight);
  tooltip.style.left = `${Math.max(0, left)}px`;
  tooltip.style.top = `${Math.max(0, top)}px`;
}

/** Return the time of the point nearest to the pointer, or a round time if the panel has steps or no point there. */
function findPointedTime(event, panel, figure) {
  const pointed = readPointedTime(panel.chart, event);
  const [start, end] = getRange(figure);
  const nearest = panel.lines.map((line) => line.times[findPoint(line, pointed, figure)]);
  const times = nearest.filter((time) => time >= start && time <= end);
  if (times.length && !panel.lines.some((line) => line.steps)) {
    return times.sort((first, second) => Math.abs(first - pointed) - Math.abs(second - pointed))[0];
  }
  const step = roundDuration(1, figure);
  return Number((Math.round(pointed / step) * step).toPrecision(11));
}

function hover(event, hovered, hoveredFigure) {
  clearCursor();
  if (event.buttons && event.pointerType === "mouse") return;
  const time = findPointedTime(event, hovered, hoveredFigure);
  for (const figure of listDrawnFigures()) {
    const [start, end] = getRange(figure);
    if (time < start || time > end) continue;
    for (const panel of figure.panels) markTime(time, panel, figure);
  }
  fillTooltip(time, hovered, hoveredFigure);
  moveTooltip(event, hoveredFigure);
}

function clearCursor() {
  for (const figure of listDrawnFigures()) {
    figure.tooltip.replaceChildren();
    for (const panel of figure.panels) panel.marks.replaceChildren();
  }
}

// Start

function readFigure(element) {
  const figure = JSON.parse(element.querySelector("script").textContent);
  for (const line of figure.panels.flatMap((panel) => panel.lines)) line.bounds = new Set(line.bounds);
  figure.element = element;
  figure.width = 0;
  figure.rows = create("div", "tp-rows");
  figure.body = element.appendChild(create("div", "tp-body"));
  figure.tooltip = element.appendChild(create("div", "tp-tooltip"));
  return figure;
}

for (const element of document.querySelectorAll(".time-plot")) {
  const figure = readFigure(element);
  figures.push(figure);
  element.style.setProperty("--axis", `${AXIS_PX}px`);
  element.style.setProperty("--edge", `${EDGE_PX}px`);
  element.addEventListener("dblclick", () => setZoom(null));
  drawFigure(figure);
  // Drawing changes the height, which an observer must not do at once.
  const fitWidth = () => element.clientWidth !== figure.width && drawFigure(figure);
  new ResizeObserver(() => requestAnimationFrame(fitWidth)).observe(element);
}

const drawAll = () => figures.forEach(drawFigure);
new MutationObserver(drawAll).observe(document.documentElement, { attributeFilter: ["data-theme"] });
DARK_PREFERENCE.addEventListener("change", drawAll);
