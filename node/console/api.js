// SPDX-License-Identifier: Apache-2.0
// Requests to the node that served the page. The login lives only in this module's memory.
import { load, save } from './storage.js';

const STATUS_TIMEOUT_MS = 8000;
const CLOCK_TOLERANCE_MS = 5000;

let authorization = null;
let clockOffset = 0;
let ownName = null;

// Dispatches 'unauthorized' when the node refuses the login.
export const session = new EventTarget();

export function usePassword(user, password) {
  authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;
}

export function useToken(token) {
  authorization = `Bearer ${encodeURI(token.trim())}`;
}

export const isAbort = error => error.name === 'AbortError';

const noAnswer = () => Object.assign(new Error('The node does not answer.'),
  { status: 0, hint: 'Check that it runs, or open the console of another node.' });

// The node's time. A browser with a wrong clock would otherwise miss the newest rows.
export const now = () => Date.now() + clockOffset;

function noteClock(response) {
  const offset = Date.parse(response.headers.get('Date')) - Date.now();
  clockOffset = Math.abs(offset) > CLOCK_TOLERANCE_MS ? offset + 1000 : 0; // the header has whole seconds
}

// A response is lines of JSON. Calls onPiece() with each that has the key 'more', and returns the last one.
async function readLines(response, onPiece) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  let last = null;
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = chunk.value.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop();
    for (const line of lines) {
      last = JSON.parse(line);
      if (last.more) {
        onPiece(last);
      }
    }
  }
  if (rest !== '' || last === null || last.more) {
    throw new Error('the response is incomplete');
  }
  return last;
}

// Throws an Error with the keys of the node's error response, and 'status' (0: no response).
export async function request(path, { onPiece, ...options }) {
  const sent = authorization;
  let response, body;
  try {
    // Without credentials: 'omit', the browser would answer a 401 with its own dialog, and remember the password.
    response = await fetch(`../${path}`, {
      ...options,
      credentials: 'omit',
      cache: 'no-store',
      headers: { ...options.headers, ...(sent && { Authorization: sent }) },
    });
    noteClock(response);
    body = await (onPiece ? readLines(response, onPiece) : response.json());
  } catch (error) {
    throw isAbort(error) ? error : noAnswer();
  }
  if (response.status === 401 && sent === authorization) {
    authorization = null;
    session.dispatchEvent(new Event('unauthorized'));
  }
  if (!response.ok || body.error) { // an error may follow pieces, which have had the status 200
    throw Object.assign(new Error(body.error), body, { status: response.status });
  }
  return body;
}

export const getStatus = path => request(`api/v1/${path}`, { signal: AbortSignal.timeout(STATUS_TIMEOUT_MS) });

// The status of all nodes. It notes their consoles for the time when this node is gone.
export async function getNodes() {
  ownName = ownName || (await getStatus('status')).self.name;
  const cluster = await getStatus('nodes');
  const consoles = new Map([...load('consoles') || [], ...cluster.nodes.filter(node => node.console_url)
    .map(node => [node.self.name, node.console_url])]);
  save('consoles', [...consoles].filter(([name]) => name !== ownName && cluster.nodes.some(node => node.self.name === name)).sort());
  return cluster;
}

const postSql = (path, sql, { signal, onPiece, ...options }) => request(path, {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify({ sql, ...options }),
  signal,
  onPiece,
});

// Only for a statement that the user has asked to run. Aborting the signal cancels it.
export const execute = (sql, options) => postSql('api/v1/sql', sql, options);

// For all other statements. The node refuses one that could change anything. By default they need no leader.
export const read = (sql, options) => execute(sql, { stale: true, ...options, no_effects: true });

// The same without a limit of rows. onPiece() gets all rows but those of the returned response.
export const readAll = (sql, options, onPiece) => postSql('api/v1/sql/stream', sql, { ...options, onPiece });

// The rows of a response as objects, by column name.
export const recordsOf = ({ columns, rows }) => rows.map(row => Object.fromEntries(row.map((value, i) => [columns[i], value])));

export const readRecords = async (sql, options) => recordsOf(await read(sql, options));

// Calls 'step' until the signal aborts, with a pause after each call. A hidden tab asks nothing.
export async function poll(signal, pauseMs, step) {
  while (!signal.aborted) {
    if (!document.hidden) {
      await step();
    }
    await new Promise(resolve => setTimeout(resolve, pauseMs));
  }
}
