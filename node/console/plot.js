// SPDX-License-Identifier: Apache-2.0
// A chart of lines (lines.js) over time.
import { blank, button, element, fill, visible } from './dom.js';
import { clip } from './format.js';
import { timeTicks } from './time_axis.js';
import { wallText, withZone } from './zone.js';

const DOTS_MAX = 40; // a line with more points has a dot only where a point stands alone
const TICK_WIDTH = 110;
const DRAG_MIN = 8;
const RATE_AXIS = { min: 0, suggestedMax: 5 };

const style = name => getComputedStyle(document.body).getPropertyValue(name).trim();

const isValue = point => point !== undefined && point.y !== null;
const hasSpread = point => isValue(point) && Number.isFinite(point.low) && Number.isFinite(point.high);

// The runs of points between the breaks of a line.
function runsOf(points) {
  const runs = [[]];
  points.forEach(point => hasSpread(point) ? runs[runs.length - 1].push(point) : runs.push([]));
  return runs.filter(run => run.some(point => point.low < point.high));
}

// Shades each line from the lowest to the highest value of its buckets. The outline keeps a narrow spike visible.
function drawSpreads({ ctx, chartArea, scales, data }) {
  ctx.save();
  ctx.beginPath();
  ctx.rect(chartArea.left, chartArea.top, chartArea.width, chartArea.height);
  ctx.clip();
  for (const dataset of data.datasets.filter(each => !each.hidden)) {
    ctx.fillStyle = ctx.strokeStyle = dataset.borderColor;
    for (const run of runsOf(dataset.data)) {
      ctx.beginPath();
      [...run.map(point => [point.x, point.high]), ...run.map(point => [point.x, point.low]).reverse()]
        .forEach(([x, y]) => ctx.lineTo(scales.x.getPixelForValue(x), scales.y.getPixelForValue(y)));
      ctx.closePath();
      ctx.globalAlpha = 0.13;
      ctx.fill();
      ctx.globalAlpha = 0.35;
      ctx.stroke();
    }
  }
  ctx.restore();
}

// Marks where each level of a table's history ends.
function drawBoundaries({ ctx, chartArea, scales }, resolutions) {
  ctx.save();
  ctx.fillStyle = ctx.strokeStyle = style('--muted');
  ctx.textAlign = 'right';
  ctx.setLineDash([4, 4]);
  resolutions.filter(({ end }) => end > scales.x.min && end < scales.x.max).forEach(({ name, end }, i) => {
    const x = scales.x.getPixelForValue(end);
    ctx.beginPath();
    ctx.moveTo(x, chartArea.top);
    ctx.lineTo(x, chartArea.bottom);
    ctx.stroke();
    ctx.fillText(`${name} history`, x - 6, chartArea.top + 14 * (i + 1));
  });
  ctx.restore();
}

function includeSpreads(axis) {
  const { data, options } = axis.chart;
  const { min, max } = options.scales.x;
  for (const point of data.datasets.filter(each => !each.hidden).flatMap(each => each.data)) {
    if (hasSpread(point) && point.x >= min && point.x <= max) {
      axis.min = Math.min(axis.min, point.low);
      axis.max = Math.max(axis.max, point.high);
    }
  }
}

function valueText(value) {
  const isExtreme = Math.abs(value) >= 1e15 || (value !== 0 && Math.abs(value) < 1e-4);
  return value.toLocaleString('en-US', { maximumSignificantDigits: 12, notation: isExtreme ? 'scientific' : 'standard' });
}

const tickText = value => Math.abs(value) >= 1e6 && Math.abs(value) < 1e15
  ? value.toLocaleString('en-US', { maximumSignificantDigits: 12, notation: 'compact' }) : valueText(value);
const pointText = ({ y, low, high }) => valueText(y) + (low < high ? ` (${valueText(low)} to ${valueText(high)})` : '');

// Chart.js has no time axis without a date library, so a linear axis gets times as its ticks.
function chartOptions(isRate, zone) {
  const placeTicks = scale => {
    scale.ticks = timeTicks(scale.min, scale.max, Math.max(scale.chart.width / TICK_WIDTH, 4.1), zone());
  };
  const axis = ticks => ({
    type: 'linear',
    grid: { color: () => style('--line'), drawBorder: false, tickLength: 0 },
    ticks: { color: () => style('--muted'), padding: 8, ...ticks },
  });
  return {
    animation: false,
    parsing: false,
    maintainAspectRatio: false,
    interaction: { mode: 'nearest', intersect: false },
    scales: {
      x: { ...axis({ callback: (value, i, ticks) => ticks[i].text, maxRotation: 0 }), afterBuildTicks: placeTicks },
      y: { ...axis({ callback: tickText, maxTicksLimit: 6 }), afterDataLimits: includeSpreads, ...(isRate && RATE_AXIS) },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        filter: (item, index) => index < 8 && isValue(item.raw),
        callbacks: {
          title: ([item]) => item ? withZone(wallText(item.raw.x, zone()), zone()) : '',
          label: item => ` ${item.dataset.label}: ${pointText(item.raw)}`,
        },
      },
    },
  };
}

export class Plot {
  // A rate has one line, and its axis starts at zero.
  // onZoom({from, to}) is called when the user has dragged across the chart, and onHide(labels) after a click on the legend.
  constructor(parent, { label, empty, isRate = false, onZoom = null, onHide = null }) {
    const canvas = element('canvas');
    canvas.setAttribute('role', 'img');
    canvas.setAttribute('aria-label', label);
    this.empty = blank(empty);
    this.area = element('div.plot', canvas, this.empty);
    this.legend = Object.assign(element('div.legend'), { hidden: isRate });
    fill(parent, this.area, this.legend);
    Chart.defaults.font.family = style('font-family');
    this.onHide = onHide;
    this.zone = null;
    this.resolutions = [];
    this.chart = new Chart(canvas, {
      type: 'line',
      data: { datasets: [] },
      options: chartOptions(isRate, () => this.zone),
      plugins: [{ id: 'spreads', beforeDatasetsDraw: drawSpreads },
        { id: 'boundaries', afterDatasetsDraw: chart => drawBoundaries(chart, this.resolutions) }],
    });
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.paint());
    if (onZoom) {
      this.watchDrags(onZoom);
    }
  }

  // 'hidden' has the labels of the lines that the user has switched off. For 'resolutions' see resolution.js.
  show(lines, range, zone, hidden = [], resolutions = []) {
    this.resolutions = resolutions;
    this.chart.resize(); // a chart that was hidden would learn its size only in a later frame
    this.zone = zone;
    this.chart.data.datasets = lines.map(({ label, points }) => ({
      name: label,
      label: clip(visible(label), 80),
      data: points,
      hidden: hidden.includes(label),
      borderWidth: 1.5,
      borderJoinStyle: 'round',
      pointRadius: points.map((_, i) => points.length <= DOTS_MAX || !(isValue(points[i - 1]) || isValue(points[i + 1])) ? 2 : 0),
    }));
    this.empty.hidden = lines.length > 0;
    this.chart.options.scales.y.display = lines.length > 0;
    this.showRange(range);
  }

  showRange({ from, to }) {
    Object.assign(this.chart.options.scales.x, { min: from, max: to });
    this.paint();
  }

  paint() {
    const colors = style('--lines').split(' ');
    const { datasets } = this.chart.data;
    datasets.forEach((dataset, i) => {
      dataset.borderColor = dataset.backgroundColor = colors[i % colors.length];
    });
    fill(this.legend, datasets.map(dataset => this.legendEntry(dataset)));
    this.chart.update();
  }

  legendEntry(dataset) {
    const swatch = element('i');
    swatch.style.background = dataset.borderColor;
    const entry = button('', [swatch, dataset.label], () => {
      dataset.hidden = !dataset.hidden;
      entry.setAttribute('aria-pressed', !dataset.hidden);
      this.chart.update();
      this.onHide(this.chart.data.datasets.filter(each => each.hidden).map(each => each.name));
    });
    entry.setAttribute('aria-pressed', !dataset.hidden);
    return entry;
  }

  watchDrags(onZoom) {
    const { canvas } = this.chart;
    const band = Object.assign(element('div.band'), { hidden: true });
    this.area.append(band);
    this.area.classList.add('zoomable');
    let start = null;
    const place = event => Math.min(Math.max(event.offsetX, this.chart.chartArea.left), this.chart.chartArea.right);
    const ends = event => [start, place(event)].sort((a, b) => a - b);
    canvas.addEventListener('pointerdown', event => {
      start = event.button === 0 ? place(event) : null;
      canvas.setPointerCapture(event.pointerId);
    });
    canvas.addEventListener('pointermove', event => {
      if (start !== null) {
        const [left, right] = ends(event);
        const { top, height } = this.chart.chartArea;
        Object.assign(band.style, { left: `${left}px`, width: `${right - left}px`, top: `${top}px`, height: `${height}px` });
        band.hidden = false;
      }
    });
    canvas.addEventListener('pointerup', event => {
      const [left, right] = ends(event);
      if (start !== null && right - left >= DRAG_MIN) {
        const { x } = this.chart.scales;
        onZoom({ from: x.getValueForPixel(left), to: x.getValueForPixel(right) });
      }
    });
    canvas.addEventListener('lostpointercapture', () => {
      start = null;
      band.hidden = true;
    });
  }
}
