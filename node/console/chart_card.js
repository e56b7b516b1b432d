// SPDX-License-Identifier: Apache-2.0
// A chart with its time picker, refresh and search. It only shows a state (address.js), and tells its page what the user wants changed.
import { AlertForm } from './alert_form.js';
import { byId, fill, setOptions } from './dom.js';
import { DAY, MINUTE, count } from './format.js';
import { LINES_MAX } from './lines.js';
import { Plot } from './plot.js';
import { resolutionsOf } from './resolution.js';
import { PAUSES, fixedRange } from './time_range.js';
import { timeOfWall, wallOf, wallText, withZone } from './zone.js';

const SPAN_MIN = 10;
const TIME_MIN = Date.UTC(1678, 0, 1), TIME_MAX = Date.UTC(2262, 0, 1); // every table can hold these times
const TYPING_PAUSE_MS = 300;
const OMITTED = [[60 * DAY, / .*/], [30 * MINUTE, /:[\d.]+$/], [MINUTE, /\.\d+$/], [-Infinity, /$/]]; // above a span
// Each button moves the two ends by these parts of the span.
const MOVES = { earlier: [-0.5, -0.5], later: [0.5, 0.5], in: [0.25, -0.25], out: [-0.5, 0.5] };

// The longer the range, the fewer digits it shows.
function rangeText({ from, to }, zone) {
  const [, omitted] = OMITTED.find(([span]) => to - from > span);
  const [start, end] = [from, to].map(time => wallText(time, zone).replace(omitted, ''));
  return withZone(`${start} to ${start.slice(0, 10) === end.slice(0, 10) ? end.slice(11) : end}`, zone);
}

const countText = (shown, total) => shown < LINES_MAX ? `${shown} of ${count(total)} series have values in this range`
  : `The ${shown} highest of ${count(total)} series`;

export class ChartCard {
  // Fills the element 'id'-card. Its parts get ids such as 'id'-title. onChange() gets a patch of the state.
  constructor(id, onChange) {
    this.card = fill(byId(`${id}-card`), byId('chart-template').content.cloneNode(true));
    this.parts = {};
    for (const part of this.card.querySelectorAll('[data-part]')) {
      this.parts[part.dataset.part] = Object.assign(part, { id: `${id}-${part.dataset.part}` });
    }
    this.onChange = onChange;
    this.plot = new Plot(Object.assign(this.parts.plot, { id }), {
      label: 'Chart of the result. The table below has its values.',
      empty: 'There are no values in this range. Choose another one.',
      onZoom: range => this.moveTo(range),
      onHide: hide => onChange({ hide }),
    });
    this.alertForm = new AlertForm(this.parts);
    this.listen();
  }

  listen() {
    const { span, range, ends, from, to, refresh, search } = this.parts;
    for (const [name, [left, right]] of Object.entries(MOVES)) {
      this.parts[name].addEventListener('click', () => {
        const length = this.range.to - this.range.from;
        this.moveTo({ from: this.range.from + left * length, to: this.range.to + right * length });
      });
    }
    span.addEventListener('change', () => {
      this.showEnds(span.value === 'custom');
      if (span.value !== 'custom') {
        this.onChange({ range: span.value, from: null, to: null });
      }
    });
    range.addEventListener('click', () => this.showEnds(ends.hidden));
    ends.addEventListener('input', () => to.setCustomValidity(from.valueAsNumber >= to.valueAsNumber ? 'Choose a later end.' : ''));
    ends.addEventListener('submit', event => {
      event.preventDefault();
      this.showEnds(false);
      this.onChange(fixedRange({ from: timeOfWall(from.valueAsNumber, this.zone), to: timeOfWall(to.valueAsNumber, this.zone) }));
    });
    refresh.addEventListener('change', () => this.onChange({ refresh: refresh.value }));
    search.addEventListener('input', () => {
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.onChange({ search: search.value }), TYPING_PAUSE_MS);
    });
  }

  showEnds(isShown) {
    this.parts.ends.hidden = !isShown;
    this.parts.to.setCustomValidity('');
    for (const end of isShown && this.range ? ['from', 'to'] : []) {
      this.parts[end].valueAsNumber = Math.floor(wallOf(this.range[end], this.zone) / 1000) * 1000;
    }
  }

  moveTo(wanted) {
    const min = Math.min(TIME_MIN, this.range.from), max = Math.max(TIME_MAX, this.range.to);
    const from = Math.min(Math.max(Math.floor(wanted.from), min), max);
    this.range = { from, to: Math.max(Math.min(Math.ceil(wanted.to), max), from + SPAN_MIN) };
    this.plot.showRange(this.range);
    this.onChange(fixedRange(this.range));
  }

  // 'spans' are the picker's choices, of which the first is the default; null: there is no time.
  // 'range' is null if it is not known. 'start' is where the axis begins, if that is earlier.
  // 'lines' is null if there is no chart. They are the highest of 'total'. 'alert' is a subject of alert_form.js.
  show(state, { title, spans, range, start, zone, lines, total = 0, alert = null, response = null }) {
    const { parts } = this;
    const subject = JSON.stringify([title, range, zone]);
    if (subject !== this.subject && !(state.has('refresh') && parts.ends.contains(document.activeElement))) {
      parts.ends.hidden = true; // its times are those of another chart
    }
    Object.assign(this, { range, zone, subject });
    this.card.hidden = false;
    this.alertForm.show(alert);
    fill(parts.title, title);
    fill(parts.range, range && rangeText(range, zone));
    parts.range.hidden = parts.moves.hidden = !range;
    parts.span.hidden = !spans;
    if (spans) {
      const [name] = spans.find(([each]) => each === state.get('range')) || spans[0];
      setOptions(parts.span, [...spans, ['custom', 'From … to …']], state.has('from') || !parts.ends.hidden ? 'custom' : name);
    }
    setOptions(parts.refresh, [['', 'No refresh'], ...PAUSES], state.get('refresh') || '');
    if (document.activeElement !== parts.search) {
      parts.search.value = state.get('search') || '';
    }
    const isCut = Boolean(lines) && total > lines.length && lines.length > 0;
    parts.many.hidden = !isCut && !state.has('search') && document.activeElement !== parts.search;
    fill(parts.count, isCut && countText(lines.length, total));
    parts.plot.hidden = !lines || !range;
    if (!parts.plot.hidden) {
      this.plot.show(lines, { from: start === undefined ? range.from : start, to: range.to }, zone, state.getAll('hide'),
        response ? resolutionsOf(response) : []);
    }
  }
}
