// SPDX-License-Identifier: Apache-2.0
// What the pages show in place of data.
import { button, codeBlock, element } from './dom.js';

const EXAMPLE = `CREATE TABLE cpu (ts timestamptz NOT NULL, usage float8) TAGS (host text NOT NULL) PRIMARY TAGS (host);
INSERT INTO cpu
SELECT now() - n * interval '1 minute', 30 * h + 10 * sin(n / 6.0 + h), 'web' || h
FROM generate_series(0, 59) AS n, generate_series(1, 2) AS h;`;

function fillEditor() {
  location.hash = `query?${new URLSearchParams({ sql: EXAMPLE })}`;
}

export function firstRowsGuide() {
  const url = new URL('../write?db=demo', location.href);
  return element('div.card.guide',
    element('h2', 'There are no tables yet'),
    element('p', 'Create one with SQL:'),
    codeBlock(EXAMPLE),
    button('', 'Put it in the editor', fillEditor),
    element('p', 'Or send a row in InfluxDB line protocol, which creates its database and table:'),
    codeBlock(`curl '${url}' -d 'cpu,host=web1 usage=42.5'`),
    element('p', 'Or ', Object.assign(element('a', 'upload a CSV or JSON file'), { href: '#upload' }), '.'),
    element('p.muted', 'If the cluster has users, curl needs --user, and you see only the tables on which you have a privilege.'));
}

export const editorGuide = () => element('div.card.guide',
  element('h2', 'Choose a table, or write a query'),
  element('p', 'A click on a table charts its newest rows. Any result with a time and a number becomes a chart.'),
  element('p.muted', 'Ctrl+Enter runs the text or the selection. Ctrl+Space completes a name.'));
