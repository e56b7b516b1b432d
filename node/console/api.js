// SPDX-License-Identifier: Apache-2.0
// Requests to the node that served the page. The login lives only in this module's memory.

const STATUS_TIMEOUT_MS = 8000;

let authorization = null;

// Dispatches 'unauthorized' when the node refuses the login.
export const session = new EventTarget();

export function usePassword(user, password) {
  authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;
}

export function useToken(token) {
  authorization = `Bearer ${encodeURI(token.trim())}`;
}

export const isAbort = error => error.name === 'AbortError';

// Throws an Error with the keys of the node's error response, and 'status' (0: no response).
async function request(path, options) {
  const sent = authorization;
  let response, body;
  try {
    // Without credentials: 'omit', the browser would answer a 401 with its own dialog, and remember the password.
    response = await fetch(`../api/v1/${path}`, {
      ...options,
      credentials: 'omit',
      cache: 'no-store',
      headers: { ...options.headers, ...(sent && { Authorization: sent }) },
    });
    body = await response.json();
  } catch (error) {
    if (isAbort(error)) {
      throw error;
    }
    throw Object.assign(new Error('The node does not answer.'),
      { status: 0, hint: 'Check that it runs, or open the console of another node.' });
  }
  if (response.status === 401 && sent === authorization) {
    authorization = null;
    session.dispatchEvent(new Event('unauthorized'));
  }
  if (!response.ok) {
    throw Object.assign(new Error(), body, { status: response.status });
  }
  return body;
}

export const getStatus = path => request(path, { signal: AbortSignal.timeout(STATUS_TIMEOUT_MS) });

// Only for a statement that the user has asked to run. Aborting the signal cancels it.
export const execute = (sql, { signal, ...options }) => request('sql', {
  method: 'POST',
  headers: { 'Content-Type': 'application/json' },
  body: JSON.stringify({ sql, ...options }),
  signal,
});

// For the statements that the console writes itself. By default they need no leader.
// The node refuses a text with several statements, so none can make the transaction writable.
export const read = (sql, options) => execute(sql, { stale: true, ...options, read_only: true });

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
