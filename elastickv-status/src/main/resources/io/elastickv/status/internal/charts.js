'use strict';
// Draws the charts and tables of the status page and of the demos' report. All text is inserted as text nodes or drawn
// on a canvas, so no name or key is ever parsed as markup.

const SLOTS = 16384;
// All charts have the same margins, so that their time axes line up.
const LEFT = 64;
const RIGHT = 76;
// The heat map's scale is logarithmic and covers this many powers of ten.
const DECADES = 3;

const byId = id => document.getElementById(id);
const themeColor = name => getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim();
const count = value => Math.round(value).toLocaleString('en-US');
const compact = value => value.toLocaleString('en-US', { notation: 'compact', maximumSignificantDigits: 2 });
const words = constant => constant.toLowerCase().replaceAll('_', ' ');
const clamp = (value, low, high) => Math.max(low, Math.min(high, value));

/** Creates an element. Children that are strings become text nodes. */
function element(tag, className, ...children) {
  const created = document.createElement(tag);
  if (className) created.className = className;
  created.append(...children);
  return created;
}

/** Fills a table. Each column is [heading, function that returns the content for a row, optional CSS class]. */
function fillTable(table, columns, rows, emptyText) {
  const head = element('thead', '', element('tr', '', ...columns.map(([title, , type]) => element('th', type, title))));
  const body = element('tbody', '', ...rows.map(row =>
    element('tr', '', ...columns.map(([, content, type]) => element('td', type, ...[content(row) ?? ''].flat())))));
  if (!rows.length) {
    const cell = element('td', 'empty', emptyText);
    cell.colSpan = columns.length;
    body.append(element('tr', '', cell));
  }
  // Replacing the rows would discard text that the user has selected in order to copy it.
  const selection = getSelection();
  if (selection.isCollapsed || !table.contains(selection.anchorNode)) table.replaceChildren(head, body);
}

/** Fills a table with placement operations and their reasons. */
function fillOperations(table, operations, timeLabel, emptyText) {
  const colors = { DONE: 'good', RUNNING: 'running', UNDONE: 'warn', FAILED: 'bad' };
  fillTable(table, [
    ['Started', o => timeLabel(o.from)],
    ['Decision', o => o.what, 'text'],
    ['Reason', o => o.why, 'text'],
    ['Rule', o => words(o.by)],
    ['Outcome', o => [element('span', 'badge ' + colors[o.outcome], words(o.outcome)), o.note && ' ' + o.note], 'text'],
    ['Took', o => o.to === undefined ? '' : ((o.to - o.from) / 1000).toFixed(1) + ' s', 'number'],
  ], operations, emptyText);
}

/** Shows the text that describe(x, y) returns for the position of the pointer on a canvas. */
function addTooltip(canvas, describe) {
  const tip = byId('tip');
  canvas.onpointerleave = () => { tip.hidden = true; };
  canvas.onpointermove = event => {
    const text = describe(event.offsetX, event.offsetY);
    tip.hidden = !text;
    tip.textContent = text ?? '';
    tip.style.left = Math.min(event.clientX + 14, innerWidth - tip.offsetWidth - 8) + 'px';
    tip.style.top = Math.min(event.clientY + 14, innerHeight - tip.offsetHeight - 8) + 'px';
  };
}

/**
 * A canvas with a time axis. The axis is { from, to, origin, label(time), marks }. Ticks are placed at round distances
 * from the origin, and each optional mark is [time, text].
 */
class Plot {
  constructor(canvas, axis, top, height, footer) {
    const ratio = devicePixelRatio || 1;
    canvas.style.height = top + height + footer + 'px';
    canvas.width = canvas.clientWidth * ratio;
    canvas.height = (top + height + footer) * ratio;
    Object.assign(this, { axis, top, height, bottom: top + height, right: canvas.clientWidth - RIGHT });
    this.width = this.right - LEFT;
    this.context = canvas.getContext('2d');
    this.context.scale(ratio, ratio);
    this.context.font = '11px system-ui, sans-serif';
    this.context.textBaseline = 'middle';
    this.colors = { dim: themeColor('dim'), ink: themeColor('ink'), line: themeColor('line') };
  }

  x(time) {
    return Math.round(LEFT + clamp((time - this.axis.from) / (this.axis.to - this.axis.from), 0, 1) * this.width);
  }

  text(text, x, y, align = 'left', color = this.colors.dim) {
    this.context.fillStyle = color;
    this.context.textAlign = align;
    this.context.fillText(text, x, y);
  }

  box(x, y, width, height, color) {
    this.context.fillStyle = color;
    this.context.fillRect(x, y, width, height);
  }

  /** Fills an area with diagonal lines, which stand for a period without samples. */
  hatch(x, y, width, height) {
    const context = this.context;
    context.save();
    context.beginPath();
    context.rect(x, y, width, height);
    context.clip();
    context.beginPath();
    for (let start = x - height; start < x + width; start += 7) {
      context.moveTo(start, y + height);
      context.lineTo(start + height, y);
    }
    context.globalAlpha = .3;
    context.strokeStyle = this.colors.dim;
    context.stroke();
    context.restore();
  }

  /** Hatches the periods that none of the intervals { from, to } covers. */
  gaps(intervals) {
    let covered = this.axis.from;
    for (const { from, to } of [...intervals, { from: this.axis.to }]) {
      const x = this.x(covered), width = this.x(from) - x;
      if (width > 0) this.hatch(x, this.top, width, this.height);
      if (width > 90) this.text('not sampled', x + width / 2, this.top + this.height / 2 - 8, 'center');
      covered = to;
    }
  }

  verticalTitle(title) {
    this.context.save();
    this.context.translate(7, this.top + this.height / 2);
    this.context.rotate(-Math.PI / 2);
    this.text(title, 0, 0, 'center');
    this.context.restore();
  }

  timeAxis() {
    const { from, to, origin, label, marks } = this.axis;
    const seconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600].find(s => s * 1000 / (to - from) * this.width >= 80);
    const step = 1000 * (seconds ?? 1800);
    this.box(LEFT, this.bottom, this.width, 1, this.colors.line);
    for (let time = origin + Math.ceil((from - origin) / step) * step; time <= to; time += step) {
      this.box(this.x(time), this.bottom, 1, 4, this.colors.dim);
      this.text(label(time), this.x(time), this.bottom + 13, 'center');
    }
    for (const [time] of marks ?? []) {
      for (let y = this.top; y < this.bottom; y += 6) this.box(this.x(time), y, 1, 3, this.colors.dim);
    }
  }
}

/** Returns a function that converts a heat from 0 to 1 to a color of the current theme. */
function heatColors() {
  const stops = themeColor('heat').split(/\s+/).map(hex => [1, 3, 5].map(at => parseInt(hex.slice(at, at + 2), 16)));
  return heat => {
    const position = heat * (stops.length - 1), index = Math.min(stops.length - 2, Math.floor(position));
    const mix = (low, channel) => Math.round(low + (stops[index + 1][channel] - low) * (position - index));
    return 'rgb(' + stops[index].map(mix).join(',') + ')';
  };
}

/** Gives each sample its shard boundaries. The JSON omits the boundaries while they do not change. */
function completeSamples(samples) {
  samples.forEach((sample, index) => { sample.shards ??= samples[index - 1].shards; });
  return samples;
}

/** Draws the traffic on the slots over time, with the shard boundaries and a marker for each placement operation. */
function drawHeatMap(canvas, axis, allSamples, allOperations) {
  const plot = new Plot(canvas, axis, 14, 256, 62);
  const samples = allSamples.filter(sample => sample.to > axis.from);
  const operations = allOperations.filter(operation => operation.from >= axis.from);
  const y = slot => Math.round(plot.top + slot / SLOTS * plot.height);
  const color = heatColors();
  // The minimum keeps the background activity of an idle cluster from looking like a hot spot.
  const peak = samples.reduce((most, sample) => Math.max(most, ...sample.bands), 100);
  const heat = rate => clamp(1 + Math.log10(rate / peak) / DECADES, .08, 1);

  plot.gaps(samples);
  for (const sample of samples) {
    const x = plot.x(sample.from), width = plot.x(sample.to) - x, bandHeight = plot.height / sample.bands.length;
    plot.box(x, plot.top, width, plot.height, color(0));
    sample.bands.forEach((rate, band) => {
      if (rate > 0) plot.box(x, plot.top + band * bandHeight, width, bandHeight, color(heat(rate)));
    });
    // Boundaries are translucent, so that they do not hide a hot band that has been split off into a narrow shard.
    const rows = new Set(sample.shards.slice(1).map(([firstSlot]) => y(firstSlot)));
    rows.forEach(row => plot.box(x, row, width, 1, plot.colors.ink + '70'));
  }
  for (const slot of [0, 4096, 8192, 12288, SLOTS - 1]) plot.text(slot, LEFT - 6, y(slot), 'right');
  plot.verticalTitle('Slot');
  labelShards(plot, samples.at(-1)?.shards ?? [], y);
  operations.forEach(operation => plot.text('\u25bc', plot.x(operation.from), 7, 'center', themeColor('accent')));
  plot.timeAxis();
  drawHeatLegend(plot, color, peak);

  addTooltip(canvas, (px, py) => {
    if (py < plot.top) {
      const near = operations.filter(operation => Math.abs(plot.x(operation.from) - px) < 7);
      return near.slice(0, 5).map(operation => operation.what + ': ' + operation.why).join('\n');
    }
    if (px < LEFT || px >= plot.right || py >= plot.bottom) return null;
    const sample = samples.find(each => px >= plot.x(each.from) && px < plot.x(each.to));
    if (!sample) return 'No sample was taken at this time.';
    const size = SLOTS / sample.bands.length, band = Math.floor((py - plot.top) / plot.height * sample.bands.length);
    const first = band * size, last = first + size - 1;
    const owners = sample.shards.filter(([start], i) => start <= last && (sample.shards[i + 1]?.[0] ?? SLOTS) > first);
    return `${count(sample.bands[band])} operations/s at ${axis.label(sample.to)}\n`
      + `slots ${first}-${last}, shard ${owners.map(([, id]) => id).join(', ')}`;
  });
}

/** Writes the shards' names to the right of the heat map, and skips names that would overlap. */
function labelShards(plot, shards, y) {
  let free = 0;
  shards.forEach(([firstSlot, id], index) => {
    const middle = (y(firstSlot) + y(shards[index + 1]?.[0] ?? SLOTS)) / 2;
    plot.box(plot.right, y(firstSlot), 5, 1, plot.colors.dim);
    if (middle >= free) {
      plot.text('shard ' + id, plot.right + 9, middle);
      free = middle + 11;
    }
  });
}

function drawHeatLegend(plot, color, peak) {
  const y = plot.bottom + 38, rampWidth = 180;
  let x = LEFT;
  const label = text => {
    plot.text(text, x, y);
    x += plot.context.measureText(text).width + 18;
  };
  for (let i = 0; i < rampWidth; i++) plot.box(x + i, y - 5, 2, 10, color(i / (rampWidth - 1)));
  plot.text('0', x, y + 15, 'center');
  for (let decade = 1; decade <= DECADES; decade++) {
    plot.text(compact(peak / 10 ** (DECADES - decade)), x + rampWidth * decade / DECADES, y + 15, 'center');
  }
  x += rampWidth + 10;
  label('operations/s per 128 slots');
  plot.box(x, y, 16, 1, plot.colors.ink);
  x += 22;
  label('shard boundary');
  plot.text('\u25bc', x, y, 'left', themeColor('accent'));
  x += 14;
  label('placement decision');
  plot.hatch(x, y - 6, 18, 12);
  x += 24;
  label('not sampled');
}

/**
 * Draws lines. Each line is { color, points }, and each point is { from, to, value }. A point is drawn as a step over
 * its own interval, and points are connected only if their intervals touch, so a gap never looks like a slope.
 */
function drawLines(canvas, axis, title, lines, height) {
  const plot = new Plot(canvas, axis, 8, height, 22), context = plot.context;
  const visible = lines.map(line => line.points.filter(point => point.to > axis.from));
  const most = visible.flat().reduce((so, point) => Math.max(so, point.value), 1);
  const unit = 10 ** Math.floor(Math.log10(most)), top = Math.ceil(most / unit) * unit;
  const y = value => plot.bottom - value / top * height;
  plot.gaps(visible.flat().sort((a, b) => a.from - b.from));
  for (const value of [0, top / 2, top]) {
    plot.box(LEFT, Math.round(y(value)), plot.width, 1, plot.colors.line);
    plot.text(compact(value), LEFT - 6, y(value), 'right');
  }
  plot.verticalTitle(title);
  plot.timeAxis();
  visible.forEach((points, index) => {
    context.beginPath();
    points.forEach((point, i) => {
      if (points[i - 1]?.to === point.from) context.lineTo(plot.x(point.from), y(point.value));
      else context.moveTo(plot.x(point.from), y(point.value));
      context.lineTo(plot.x(point.to), y(point.value));
    });
    context.strokeStyle = lines[index].color;
    context.lineWidth = 1.6;
    context.stroke();
  });
}

/** Calls draw again when the size of the window or the color scheme changes. */
function redrawOnChange(draw) {
  addEventListener('resize', draw);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
}
