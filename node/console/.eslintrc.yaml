# SPDX-License-Identifier: Apache-2.0
# For the eslint of Debian 12 and 13, which scripts/check runs.
root: true
extends: eslint:recommended
env: {browser: true, es6: true}
parserOptions: {ecmaVersion: 2020, sourceType: module}
globals: {BigInt: readonly, Chart: readonly, CodeMirror: readonly, TextDecoderStream: readonly}
rules:
  curly: error
  eqeqeq: error
  max-len: [error, 140]
  max-lines-per-function: [error, 70]
  no-shadow: error
  no-var: error
  prefer-const: error
  quotes: [error, single, avoid-escape]
  semi: error
  require-atomic-updates: "off" # it reports every assignment after an await

  # No string may become markup or code, and no secret may outlive the page.
  no-eval: error
  no-implied-eval: error
  no-new-func: error
  no-script-url: error
  no-restricted-globals: [error, localStorage, indexedDB, DOMParser]
  no-restricted-properties:
    - error
    - {property: innerHTML}
    - {property: outerHTML}
    - {property: insertAdjacentHTML}
    - {property: setHTMLUnsafe}
    - {property: createContextualFragment}
    - {property: srcdoc}
    - {property: localStorage}
    - {object: document, property: write}
    - {object: document, property: writeln}
    - {object: document, property: cookie}
