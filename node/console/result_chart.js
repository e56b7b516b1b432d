// SPDX-License-Identifier: Apache-2.0
// The chart of the Query page, with its controls.
//
// Zooming the chart of a table asks for a new query. Zooming the result of the user's own statement
// only changes the axis, because that statement must not run again unasked.
import { byId, fill, notice, setOptions } from './dom.js';
import { MINUTE, count, timeText } from './format.js';
import { LINES_MAX, Plot, linesOf } from './plot.js';

const SPAN_MIN = 10;
const TIME_MIN = Date.UTC(1678, 0, 1), TIME_MAX = Date.UTC(2262, 0, 1); // every table can hold these times

function extentOf(lines) {
  const from = Math.min(...lines.map(line => line.points[0].x));
  const to = Math.max(...lines.map(line => line.points[line.points.length - 1].x));
  return from < to ? { from, to } : { from: from - MINUTE, to: to + MINUTE };
}

function rangeText({ from, to }) {
  const [start, end] = [from, to].map(time => timeText(to - from > MINUTE ? time - time % 1000 : time));
  return `${start} to ${start.slice(0, 10) === end.slice(0, 10) ? end.slice(11) : end} UTC`;
}

export class ResultChart {
  // Both callbacks get the view (table_chart.js) that the user wants to see.
  constructor({ onChange, onNewest }) {
    this.onChange = onChange;
    this.view = null; // null: the result is of the user's statement
    this.plot = new Plot(byId('chart'), {
      label: 'Chart of the result. The table below has its values.',
      empty: 'There are no values in this range. Zoom out, or go back to the newest rows.',
      onZoom: range => this.moveTo(range),
    });
    // Each button moves the two ends by these parts of the span.
    const moves = { earlier: [-0.5, -0.5], later: [0.5, 0.5], in: [0.25, -0.25], out: [-0.5, 0.5] };
    for (const [name, [left, right]] of Object.entries(moves)) {
      byId(`chart-${name}`).addEventListener('click', () => {
        const { from, to } = this.range;
        this.moveTo({ from: from + left * (to - from), to: to + right * (to - from) });
      });
    }
    byId('chart-reset').addEventListener('click', () => this.view ? onNewest(this.view) : this.moveTo(this.extent));
    byId('chart-value').addEventListener('change', event => onChange({ ...this.view, value: Number(event.target.value) }));
    byId('chart-lines').addEventListener('change', event => onChange({ ...this.view, grouping: Number(event.target.value) }));
  }

  moveTo(wanted) {
    const min = Math.min(TIME_MIN, this.range.from), max = Math.max(TIME_MAX, this.range.to);
    const from = Math.min(Math.max(Math.floor(wanted.from), min), max);
    this.setRange({ from, to: Math.max(Math.min(Math.ceil(wanted.to), max), from + SPAN_MIN) });
    this.plot.showRange(this.range);
    if (this.view) {
      this.onChange({ ...this.view, range: this.range });
    }
  }

  setRange(range) {
    this.range = range;
    fill(byId('chart-range'), rangeText(range));
  }

  showChoices() {
    const { view } = this;
    fill(byId('chart-title'), view ? view.table.name : 'Chart');
    fill(byId('chart-reset'), view ? 'Newest' : 'All');
    byId('chart-choices').hidden = !view;
    if (view) {
      const values = view.values.length > 0 ? view.values : ['number of rows'];
      setOptions(byId('chart-value'), values.map((name, i) => [i, name]), view.value);
      setOptions(byId('chart-lines'), view.groupings.map((grouping, i) => [i, grouping.label]), view.grouping);
    }
  }

  // Hides the chart if the result cannot be drawn. Returns a message for the user, or null.
  show(result, source) {
    const lines = linesOf(result);
    this.view = source && source.view;
    byId('chart-card').hidden = !source && lines.length === 0;
    if (byId('chart-card').hidden) {
      return null;
    }
    this.extent = source ? source.range : extentOf(lines.slice(0, LINES_MAX));
    this.setRange(this.extent);
    this.showChoices();
    this.plot.show(lines, this.extent);
    if (source) {
      this.range = source.view.range; // the axis starts earlier, at a whole bucket, so moves from there would drift
    }
    return lines.length <= LINES_MAX ? null
      : notice('warn', `The chart shows ${LINES_MAX} of ${count(lines.length)} lines`, 'Filter by a tag, or select fewer columns.');
  }
}
