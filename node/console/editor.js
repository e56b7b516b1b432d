// SPDX-License-Identifier: Apache-2.0
// The SQL editor: highlighting, completion, and the mark at an error's position.
import { quoteName } from './catalog.js';
import { HIDDEN_CHARACTERS, element, visible } from './dom.js';

const words = text => text.trim().split(/\s+/);
const KEYWORDS = words(`
  select from where group by order having limit offset as and or not in is between like ilike distinct on join left right
  full inner outer cross lateral natural using union intersect except all any some case when then else end with over partition
  window filter asc desc interval cast exists insert into values update set delete conflict do nothing create alter drop add
  table tables database databases column columns tags primary key retentions if show explain analyze begin commit rollback
  truncate grant revoke to user users token cardinality nodes cluster setting settings vacuum checkpoint
  array both check collate constraint default fetch for foreign leading only references returning similar trailing unique
  current_date current_time current_timestamp current_user session_user`);
const FUNCTIONS = words(`
  avg count sum min max first last stddev percentile_cont twa time_bucket time_bucket_gapfill locf interpolate
  date_trunc extract now coalesce round abs lag lead generate_series`);
const TYPES = words('timestamptz timestamp bigint integer smallint float8 double precision real numeric boolean text varchar bytea');
const ATOMS = words('true false null');
const CHOICES_MAX = 50;

const setOf = list => Object.fromEntries(list.map(word => [word, true]));

const MODE = {
  name: 'sql',
  keywords: setOf(KEYWORDS),
  builtin: setOf([...FUNCTIONS, ...TYPES]),
  atoms: setOf(ATOMS),
  client: {},
  dateSQL: {},
  backslashStringEscapes: false,
  hooks: { '"': stream => stream.match(/^[^"]*"?/) && 'variable' },
};

const isPlain = name => /^[a-z_][a-z0-9_]*$/.test(name) && !KEYWORDS.includes(name) && !ATOMS.includes(name);
const nameChoice = name => ({ text: isPlain(name) ? name : quoteName(name), displayText: visible(name), name });
const wordChoice = word => ({ text: word, name: word });

// A CodeMirror with the console's keys. 'hint' returns the completions.
export const newEditorView = (parent, { mode, label, hint, onRun }) => CodeMirror(parent, {
  mode,
  theme: 'console',
  lineNumbers: true,
  lineWrapping: true,
  inputStyle: 'textarea',
  screenReaderLabel: label,
  specialChars: HIDDEN_CHARACTERS,
  specialCharPlaceholder: character => element('span.cm-invalidchar', character),
  hintOptions: { hint, completeSingle: false },
  extraKeys: { 'Ctrl-Enter': onRun, 'Cmd-Enter': onRun, 'Ctrl-Space': 'autocomplete', Tab: false, 'Shift-Tab': false },
});

export class Editor {
  // 'databases' returns those of catalog.js, and 'chosen' the name of the chosen one.
  constructor(parent, { databases, chosen, onRun }) {
    this.databases = databases;
    this.chosen = chosen;
    this.mark = null;
    this.view = newEditorView(parent, { mode: MODE, label: 'SQL editor', hint: () => this.complete(), onRun });
    this.view.on('change', () => this.clearMark());
    this.view.on('inputRead', (view, change) => {
      if (change.origin === '+input' && !view.state.completionActive && this.wordAtCursor().length >= 2) {
        view.showHint();
      }
    });
  }

  get text() {
    return this.view.getValue();
  }

  set text(text) {
    this.view.setValue(text);
    this.view.setCursor(this.view.lineCount(), 0, { scroll: false });
  }

  // The selection or else the whole text, and where it starts.
  statement() {
    this.view.closeHint();
    return this.view.somethingSelected()
      ? { sql: this.view.getSelection(), start: this.view.indexFromPos(this.view.getCursor('from')) }
      : { sql: this.text, start: 0 };
  }

  clearMark() {
    if (this.mark) {
      this.mark.clear();
      this.mark = null;
    }
  }

  // Marks the token at an index of the text, and returns its place in words.
  markError(index) {
    const at = Math.min(index, this.text.trimEnd().length - 1);
    const token = /^("[^"]*"|[\p{L}\p{N}_]+|.)/su.exec(this.text.slice(at));
    const from = this.view.posFromIndex(at);
    this.mark = this.view.markText(from, this.view.posFromIndex(at + token[0].length), { className: 'fault' });
    this.view.scrollIntoView(from);
    return `line ${from.line + 1}, column ${from.ch + 1}`;
  }

  wordAtCursor() {
    const cursor = this.view.getCursor();
    const before = this.view.getLine(cursor.line).slice(Math.max(cursor.ch - 200, 0), cursor.ch);
    const isInText = /string|comment|variable$/.test(this.view.getTokenTypeAt(cursor));
    return isInText ? '' : /[\p{L}\p{N}_]*$/u.exec(before)[0];
  }

  // The name before the dot that precedes the word at the cursor, or null.
  qualifier() {
    const cursor = this.view.getCursor();
    const before = this.view.getLine(cursor.line).slice(Math.max(cursor.ch - 400, 0), cursor.ch);
    const [, quoted, plain] = /(?:"((?:[^"]|"")+)"|([\p{L}\p{N}_]+))\.[\p{L}\p{N}_]*$/u.exec(before) || [];
    return quoted ? quoted.replaceAll('""', '"') : plain ? plain.toLowerCase() : null;
  }

  // After the name of a database, offers its tables. Otherwise offers the columns of the tables that the text names,
  // and then tables, databases, keywords and functions.
  choices() {
    const text = this.text.toLowerCase();
    const isNamed = ({ name }) => text.includes(name.toLowerCase());
    const namesOf = list => [...new Set(list.map(({ name }) => name))].map(nameChoice);
    const tablesOf = name => this.databases().filter(each => each.name === name).flatMap(each => each.tables);
    const qualifier = this.qualifier();
    if (qualifier === 'public' || this.databases().some(({ name }) => name === qualifier)) {
      return namesOf(tablesOf(qualifier === 'public' ? this.chosen() : qualifier));
    }
    const named = [...tablesOf(this.chosen()), ...this.databases().filter(isNamed).flatMap(each => each.tables)].filter(isNamed);
    const qualified = named.filter(({ name }) => name === qualifier);
    const columns = (qualified.length > 0 ? qualified : named).flatMap(table => table.columns);
    return qualifier !== null ? namesOf(columns) : [
      ...namesOf([...columns, ...tablesOf(this.chosen()), ...this.databases()]),
      ...[...KEYWORDS.map(keyword => keyword.toUpperCase()), ...FUNCTIONS, ...TYPES].map(wordChoice),
    ];
  }

  complete() {
    const word = this.wordAtCursor().toLowerCase();
    const choices = this.choices().filter(choice => choice.name.toLowerCase().startsWith(word));
    // After a whole word, Enter must start a new line.
    const isWhole = choices.some(choice => choice.text.toLowerCase() === word);
    const to = this.view.getCursor();
    return { list: isWhole ? [] : choices.slice(0, CHOICES_MAX), from: { line: to.line, ch: to.ch - word.length }, to };
  }
}
