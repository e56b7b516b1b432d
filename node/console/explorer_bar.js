// SPDX-License-Identifier: Apache-2.0
// The controls of explorer.js: chart or rows, the value, the lines, and the filters by tag.
import { isAbort, read } from './api.js';
import { button, byId, element, fill, on, setOptions, visible } from './dom.js';
import { groupingsOf, valuesOf } from './explorer.js';
import { valuesQuery } from './table_query.js';

const TYPING_PAUSE_MS = 150;

export class ExplorerBar {
  // onChange() gets a patch of the state.
  constructor(onChange) {
    this.onChange = onChange;
    this.view = null;
    this.completion = new AbortController();
    on('show-chart', 'click', () => onChange({ show: 'chart', sort: null, order: null }));
    on('show-rows', 'click', () => onChange({ show: 'rows', sort: null, order: null }));
    on('chart-value', 'change', event => onChange({ value: event.target.value }));
    on('chart-lines', 'change', event => onChange({ by: event.target.value, search: null, hide: null }));
    on('filter-tag', 'change', () => byId('filter-value').focus());
    on('filter-value', 'focus', () => this.complete());
    on('filter-value', 'input', event => {
      // A choice from the list is not typed.
      const isChoice = !event.inputType || event.inputType === 'insertReplacementText';
      clearTimeout(this.timer);
      this.timer = setTimeout(() => isChoice ? this.addFilter() : this.complete(), isChoice ? 0 : TYPING_PAUSE_MS);
    });
    on('filter', 'submit', event => {
      event.preventDefault();
      this.addFilter();
    });
  }

  // Offers the values that contain what is typed. Without them, the user can still type a whole one.
  async complete() {
    this.completion.abort();
    this.completion = new AbortController();
    const sql = valuesQuery(this.view, byId('filter-tag').value, byId('filter-value').value);
    try {
      const { rows } = await read(sql, { database: this.view.table.database, signal: this.completion.signal });
      fill(byId('filter-values'), rows.map(([value]) => Object.assign(element('option'), { value })));
    } catch (error) {
      if (!isAbort(error)) {
        fill(byId('filter-values'));
      }
    }
  }

  setFilter(tag, value, isOn) {
    const others = this.view.filters.filter(([each, other]) => each === tag && other !== value).map(([, other]) => other);
    this.onChange({ [`tag.${tag}`]: isOn ? [...others, value] : others });
  }

  addFilter() {
    const { value } = byId('filter-value');
    byId('filter-value').value = '';
    if (value !== '') {
      this.setFilter(byId('filter-tag').value, value, true);
    }
  }

  chip(tag, value) {
    const chip = button('chip', `${tag} = ${value}`, () => this.setFilter(tag, value, false));
    chip.title = `Remove the filter ${visible(`${tag} = ${value}`)}`;
    return chip;
  }

  // 'view' is null for the result of the user's own statement.
  show(view) {
    this.view = view;
    byId('explorer').hidden = !view;
    if (!view) {
      return;
    }
    const { table } = view;
    byId('show').hidden = !table.time;
    byId('show-chart').setAttribute('aria-pressed', view.show === 'chart');
    byId('show-rows').setAttribute('aria-pressed', view.show === 'rows');
    byId('chart-choices').hidden = view.show !== 'chart';
    const values = valuesOf(table).map(name => [name, name]);
    setOptions(byId('chart-value'), values.length > 0 ? values : [['', 'number of rows']], view.value || '');
    setOptions(byId('chart-lines'), groupingsOf(table), view.grouping);
    byId('filter').hidden = table.tags.length === 0;
    const chosen = byId('filter-tag').value;
    setOptions(byId('filter-tag'), table.tags.map(tag => [tag, tag]), table.tags.includes(chosen) ? chosen : table.tags[0]);
    fill(byId('filters'), view.filters.map(([tag, value]) => this.chip(tag, value)));
  }
}
