// SPDX-License-Identifier: Apache-2.0
// A chart of lines over time. A line is {label, points}, with points {x, y} in the order of x.
import { blank, button, element, fill, visible } from './dom.js';
import { DAY, MINUTE, SECOND, clip, compareNames, isNumberType, isTimeType, parseTime, roundStep, timeText } from './format.js';

export const LINES_MAX = 100;
const DOTS_MAX = 40; // a line with more points has no dots
const TICK_WIDTH = 110;
const DRAG_MIN = 8;

const style = name => getComputedStyle(document.body).getPropertyValue(name).trim();

// The first time column is the x axis. Each number column gives a line for each combination of the
// other columns' values. Returns [] for a result that cannot be drawn.
export function linesOf({ columns, types, rows }) {
  const places = test => types.flatMap((type, i) => test(type) ? [i] : []);
  const [time] = places(isTimeType);
  const values = places(isNumberType);
  const tags = places(type => !isTimeType(type) && !isNumberType(type));
  const groups = new Map();
  for (const row of time === undefined ? [] : rows) {
    const key = JSON.stringify(tags.map(i => row[i]));
    groups.set(key, groups.get(key) || []).get(key).push(row);
  }
  return [...groups.values()].flatMap(group => values.map(value => ({
    label: [
      ...tags.map(i => group[0][i] === null ? 'null' : group[0][i] || '(empty)'),
      ...(values.length > 1 || tags.length === 0 ? [columns[value]] : []),
    ].join(' · '),
    points: group.map(row => ({ x: parseTime(row[time]), y: parseFloat(row[value]) }))
      .filter(point => Number.isFinite(point.x) && Number.isFinite(point.y))
      .sort((a, b) => a.x - b.x),
  }))).filter(line => line.points.length > 0).sort((a, b) => compareNames(a.label, b.label));
}

// Chart.js has no time axis without a date library, so a linear axis gets round times as its ticks.
function placeTicks(axis) {
  const step = roundStep(axis.max - axis.min, Math.max(axis.chart.width / TICK_WIDTH, 3));
  axis.ticks = [];
  for (let value = Math.ceil(axis.min / step) * step; value <= axis.max; value += step) {
    axis.ticks.push({ value, step });
  }
}

function tickText(value, index, ticks) {
  const [date, time] = new Date(value).toISOString().split('T');
  const { step } = ticks[index];
  return value % DAY === 0 ? date : time.slice(0, step >= MINUTE ? 5 : step >= SECOND ? 8 : 12);
}

function valueText(value) {
  const isExtreme = Math.abs(value) >= 1e15 || (value !== 0 && Math.abs(value) < 1e-4);
  return value.toLocaleString('en-US', { maximumSignificantDigits: 12, notation: isExtreme ? 'scientific' : 'standard' });
}

function chartOptions(isRate) {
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
      x: { ...axis({ callback: tickText, maxRotation: 0 }), afterBuildTicks: placeTicks },
      y: { ...axis({ callback: valueText, maxTicksLimit: 6 }), ...(isRate && { min: 0, suggestedMax: 5 }) },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        filter: (item, index) => index < 8,
        callbacks: {
          title: ([item]) => item ? `${timeText(item.raw.x)} UTC` : '',
          label: item => ` ${item.dataset.label}: ${valueText(item.raw.y)}`,
        },
      },
    },
  };
}

export class Plot {
  // A rate has one line, and its axis starts at zero.
  // onZoom({from, to}) is called when the user has dragged across the chart.
  constructor(parent, { label, empty, isRate = false, onZoom = null }) {
    const canvas = element('canvas');
    canvas.setAttribute('role', 'img');
    canvas.setAttribute('aria-label', label);
    this.empty = blank(empty);
    this.area = element('div.plot', canvas, this.empty);
    this.legend = Object.assign(element('div.legend'), { hidden: isRate });
    fill(parent, this.area, this.legend);
    Chart.defaults.font.family = style('font-family');
    this.chart = new Chart(canvas, { type: 'line', data: { datasets: [] }, options: chartOptions(isRate) });
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.paint());
    if (onZoom) {
      this.watchDrags(onZoom);
    }
  }

  show(lines, range) {
    this.chart.data.datasets = lines.slice(0, LINES_MAX).map(line => ({
      label: clip(visible(line.label), 80),
      data: line.points,
      borderWidth: 1.5,
      borderJoinStyle: 'round',
      pointRadius: line.points.length <= DOTS_MAX ? 2 : 0,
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
