// SPDX-License-Identifier: Apache-2.0
// The login form.
import { getStatus, usePassword, useToken } from './api.js';
import { byId, fill, notice } from './dom.js';

const user = byId('login-user');
const secret = byId('login-secret');
const submit = byId('login-submit');

let withToken = false;

const isLoopback = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);
if (location.protocol !== 'https:' && !isLoopback) {
  byId('login-insecure').hidden = false;
  fill(submit, 'Log in without TLS');
}

const focusFirstField = () => (withToken ? secret : user).focus();

byId('login-switch').addEventListener('click', () => {
  withToken = !withToken;
  byId('login-user-field').hidden = user.disabled = withToken;
  secret.value = '';
  fill(byId('login-secret-label'), withToken ? 'Token' : 'Password');
  fill(byId('login-switch'), withToken ? 'Use a password instead' : 'Use a token instead');
  focusFirstField();
});

// Returns the node's status, or null after it has shown why the login failed.
async function tryLogin() {
  if (withToken) {
    useToken(secret.value);
  } else {
    usePassword(user.value, secret.value);
  }
  secret.value = '';
  submit.disabled = true;
  try {
    return await getStatus('status');
  } catch (error) {
    const wrong = withToken ? 'The token is wrong or was revoked.' : 'The user or the password is wrong.';
    fill(byId('login-error'), notice('bad', '', error.status === 401 ? wrong : error.message, error.hint));
    secret.focus();
    return null;
  } finally {
    submit.disabled = false;
  }
}

// Resolves to {status, user} when the node has accepted a login. 'reason' may be null.
export function askForLogin(reason) {
  fill(byId('login-error'), reason && notice('warn', '', reason));
  focusFirstField();
  return new Promise(resolve => {
    byId('login-form').onsubmit = async event => {
      event.preventDefault();
      const status = await tryLogin();
      if (status) {
        resolve({ status, user: withToken ? 'token' : user.value });
      }
    };
  });
}
