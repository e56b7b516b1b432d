// SPDX-License-Identifier: Apache-2.0
// Shows a result on the Query page: its chart, its rows or its plan, and their download.
//
// A result is {response, elapsedMs, options}, with the 'sql' that has produced it. One of explorer.js has more keys.
import { isAbort, readAll } from './api.js';
import { ChartCard } from './chart_card.js';
import { byId, failure, fill, on } from './dom.js';
import { CsvFile } from './download.js';
import { ROWS_LISTED, spansOf } from './explorer.js';
import { ExplorerBar } from './explorer_bar.js';
import { MINUTE, count, counted, duration, hasZone, isTimeType } from './format.js';
import { orderOf, showGrid, sorted } from './grid.js';
import { highestLines, linesOf } from './lines.js';
import { planOf, showPlan } from './plan_tree.js';
import { alertOf } from './table_query.js';
import { rangeOf } from './time_range.js';
import { currentZone } from './zone.js';

function extentOf(lines) {
  const from = lines.reduce((min, { points }) => Math.min(min, points[0].x), Infinity);
  const to = lines.reduce((max, { points }) => Math.max(max, points[points.length - 1].x), -Infinity);
  return from < to ? { from, to } : { from: from - MINUTE, to: to + MINUTE };
}

const lacksRows = ({ response, allRows }) => response.truncated || (Boolean(allRows) && response.rows.length === ROWS_LISTED);

export class ResultView {
  // onChange() gets a patch of the state.
  constructor(onChange) {
    this.onChange = onChange;
    this.card = new ChartCard('chart', onChange);
    this.card.parts.plot.before(byId('explorer'), this.card.parts.many);
    this.bar = new ExplorerBar(onChange);
    this.download = null; // the AbortController of the one in progress
    on('download', 'click', () => this.download ? this.download.abort() : this.save());
  }

  // Zooming the user's own result only changes the axis.
  showOwnChart(state, response) {
    const all = linesOf(response);
    byId('chart-card').hidden = all.length === 0;
    if (all.length > 0) {
      this.card.show(state, {
        title: 'Chart',
        response,
        spans: [['all', 'All rows']],
        range: rangeOf(state) || extentOf(all),
        zone: hasZone(response.types.find(isTimeType)) ? currentZone() : null,
        ...highestLines(all, state.get('search') || ''),
      });
    }
  }

  showRows(state, result) {
    const { response, elapsedMs, allRows } = result;
    const order = orderOf(state, response.columns);
    const rows = counted(response.rows.length, 'row');
    this.rows = allRows ? response : sorted(response, order);
    fill(byId('grid-title'), result.lines ? 'Buckets' : 'Rows');
    fill(byId('summary'), `${lacksRows(result) ? `the first ${rows}` : rows} in ${duration(elapsedMs)}`);
    showGrid(byId('grid'), this.rows, { order, onSort: this.onChange });
  }

  // 'result' may be null. 'view' is that of the explored table, or null.
  show(state, result, view) {
    const response = result && result.response;
    const plan = response && planOf(response);
    this.result = result;
    this.fileName = `${view ? view.table.name.replace(/[^\p{L}\p{N}]+/gu, '_') : 'result'}.csv`;
    this.bar.show(view);
    byId('query').classList.toggle('exploring', Boolean(view));
    byId('chart-card').hidden = true;
    byId('plan-card').hidden = !plan;
    byId('grid-card').hidden = !response || response.columns.length === 0 || Boolean(plan);
    if (view) {
      this.card.show(state,
        { range: null, ...result, title: view.table.name, spans: spansOf(view.table), zone: view.zone, alert: alertOf(view) });
    } else if (response) {
      this.showOwnChart(state, response);
    }
    if (plan) {
      showPlan(byId('plan'), byId('plan-summary'), plan);
    }
    if (!byId('grid-card').hidden) {
      this.showRows(state, result);
    }
  }

  // If the page lacks rows, the query runs again, in a way that cannot change anything.
  async save() {
    const { result, fileName } = this;
    const file = new CsvFile();
    const label = text => fill(byId('download'), text);
    fill(byId('download-error'));
    this.download = new AbortController();
    try {
      label('Cancel the download');
      file.add(!lacksRows(result) ? this.rows : await readAll(result.allRows || result.sql,
        { ...result.options, signal: this.download.signal }, piece => label(`Cancel (${count(file.add(piece).rowCount)} rows so far)`)));
      file.save(fileName);
    } catch (error) {
      const hint = ['25006', '42601'].includes(error.sqlstate)
        ? 'To get all rows, the download runs the text again, so it must be a single query that changes nothing.' : error.hint;
      fill(byId('download-error'), !isAbort(error) && failure('Nothing was downloaded', Object.assign(error, { hint })));
    }
    this.download = null;
    label('Download CSV');
  }
}
