// SPDX-License-Identifier: Apache-2.0
// The PromQL editor: highlighting, and completion of metrics, labels and their values.
import { visible } from './dom.js';
import { newEditorView } from './editor.js';

const words = text => text.trim().split(/\s+/);
const KEYWORDS = words('by without on ignoring group_left group_right offset and or unless bool');
const FUNCTIONS = words(`
  rate irate increase delta idelta deriv predict_linear changes resets sum avg min max count count_values group stddev stdvar topk bottomk
  quantile histogram_quantile histogram_count histogram_sum histogram_avg histogram_fraction
  avg_over_time min_over_time max_over_time sum_over_time count_over_time last_over_time quantile_over_time
  stddev_over_time present_over_time absent absent_over_time abs ceil floor round clamp clamp_min clamp_max sqrt exp ln log2 log10
  label_replace label_join sort sort_desc scalar vector time timestamp`);
const CHOICES_MAX = 50;
const NAME = '[a-zA-Z_:][\\w:]*';
const STRING = '"(?:[^"\\\\]|\\\\.)*"';
const IN_SELECTOR = new RegExp(`(${NAME})?\\s*\\{((?:[^{}"]|${STRING})*?)(?:(\\w+)\\s*(?:=~?|![=~])\\s*"((?:[^"\\\\]|\\\\.)*)|(\\w*))$`);

CodeMirror.defineMode('promql', () => ({
  token(stream) {
    if (stream.match(/^("(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?)/)) {
      return 'string';
    }
    if (stream.match(/^#.*/)) {
      return 'comment';
    }
    const [word] = stream.match(/^[\w:.]+/) || [stream.next()];
    return /^\d/.test(word) ? 'number' : KEYWORDS.includes(word) ? 'keyword' : FUNCTIONS.includes(word) ? 'builtin' : null;
  },
}));

const choice = (name, text = name) => ({ name, text, displayText: visible(name) });
const isPlain = name => new RegExp(`^${NAME}$`).test(name);

// Returns what is typed of the word at the end of 'before', and its choices. list(path, metric) asks the node for names.
async function choicesAt(before, after, list) {
  const [inSelector, metric, , label, value, name] = IN_SELECTOR.exec(before) || [];
  const labels = async of => (await list('labels', of)).filter(each => each !== '__name__').map(each => choice(each));
  if (label) {
    const quoted = text => JSON.stringify(text).slice(1, after.startsWith('"') ? -1 : undefined);
    return [value, (await list(`label/${label}/values`, metric)).map(each => choice(each, quoted(each)))];
  }
  if (inSelector) {
    return [name, await labels(metric)];
  }
  const [word] = /[\w:]*$/.exec(before);
  const metrics = await list('label/__name__/values');
  if (/\b(by|without|on|ignoring|group_left|group_right)\s*\([\w\s,]*$/.test(before)) {
    return [word, await labels((before + after).split(/[^\w:]+/).find(each => metrics.includes(each)))];
  }
  return [word, /^\d/.test(word) ? [] : [
    ...metrics.map(each => choice(each, isPlain(each) ? each : `{__name__=${JSON.stringify(each)}}`)),
    ...[...FUNCTIONS, ...KEYWORDS].map(each => choice(each)),
  ]];
}

export function newPromqlEditor(parent, { list, onRun }) {
  async function hint(view) {
    const to = view.getCursor();
    const index = view.indexFromPos(to);
    const [word, all] = await choicesAt(view.getValue().slice(0, index), view.getValue().slice(index), list);
    const found = all.filter(each => each.name.includes(word)).sort((a, b) => b.name.startsWith(word) - a.name.startsWith(word));
    const isWhole = found.some(each => each.text === word); // Enter must then start a new line
    return { list: isWhole ? [] : found.slice(0, CHOICES_MAX), from: { line: to.line, ch: to.ch - word.length }, to };
  }
  const editor = newEditorView(parent, { mode: 'promql', label: 'PromQL editor', hint, onRun });
  editor.on('inputRead', (view, change) => {
    const before = view.getRange({ line: 0, ch: 0 }, view.getCursor());
    if (change.origin === '+input' && /([{,]|[=~]"|[a-zA-Z_]\w)$/.test(before)) {
      view.showHint();
    }
  });
  return editor;
}
