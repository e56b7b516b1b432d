// SPDX-License-Identifier: Apache-2.0
// The tree of databases, tables and columns beside the editor.
import { blank, button, element, expander, fill, visible } from './dom.js';

async function columnList(table) {
  const kindOf = column => table.isSeries && table.tags.includes(column.name) ? 'tag' : column === table.time ? 'time' : column.type;
  return element('ul', table.columns.map(column => element('li', element('span', column.name), element('span.muted', kindOf(column)))));
}

function tableItem(table, isChosen, onChoose) {
  const columns = element('div.columns');
  const toggle = expander('toggle', '', columns, () => columnList(table));
  toggle.setAttribute('aria-label', `Columns of ${visible(table.name)}`);
  const name = button('name', table.name, () => {
    for (const other of document.querySelectorAll('#tree .chosen')) {
      other.classList.remove('chosen');
    }
    name.parentNode.classList.add('chosen');
    onChoose(table);
  });
  name.title = `Show the rows of ${visible(table.name)}`;
  return element('li', element(`div.table.${isChosen ? 'chosen' : ''}`, toggle, name), columns);
}

// Shows the tables whose name, or whose database's name, contains 'filter'. 'chosen' may be null.
export function showTree(parent, databases, { filter, chosen, onChoose }) {
  const matches = name => name.toLowerCase().includes(filter.toLowerCase());
  const isChosen = table => chosen && chosen.database === table.database && chosen.name === table.name;
  const branches = databases.map(database => {
    const tables = database.tables.filter(table => matches(database.name) || matches(table.name));
    const content = tables.length > 0
      ? element('ul', tables.map(table => tableItem(table, isChosen(table), onChoose)))
      : element('p.none', 'No tables');
    return (tables.length > 0 || !filter) &&
      Object.assign(element('details', element('summary', database.name), content), { open: true });
  }).filter(Boolean);
  fill(parent, branches.length > 0 ? branches : blank('No table has this name.'));
}
