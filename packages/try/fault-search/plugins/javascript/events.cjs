// Connects a test runner plug-in to Corral (see src/runners/javascript/events.ts). Corral passes
// its request in an environment variable. The plug-in replies by appending events to a file. The
// writes are synchronous, so no event is lost if the process dies.
//
// The CommonJS files that mocha and jest load avoid `?.`, `??` and the `node:` prefix, because old
// projects run them with old versions of Node or with the `esm` loader.
'use strict';

/** @import { PluginEvent, PluginRequest } from '../../src/runners/javascript/events.js' */

// Save these at startup, because tests may replace the originals with stubs.
const { appendFileSync } = require('fs');
const exit = process.exit.bind(process);
const now = Date.now;
const startDir = process.cwd();

/** @type {PluginRequest} */
const request = JSON.parse(process.env['CORRAL_TEST_REQUEST'] || '{}');

/** @param {PluginEvent} event */
function emit(event) {
  appendFileSync(request.path, `${JSON.stringify(event)}\n`);
}

/**
 * Returns a function that normalizes a test's titles for use in its ID. It removes line breaks and
 * the project's absolute path. If a title occurs more than once in `scope`, it appends a number,
 * such as `#2`.
 *
 * @returns {(scope: string, titles: readonly unknown[]) => string[]}
 */
function createTitleNormalizer() {
  const usedKeys = new Set();
  return (scope, titles) => {
    const suiteTitles = titles.map(cleanTitle);
    const title = suiteTitles.pop() || '';
    for (let count = 1; ; count++) {
      const uniqueTitles = suiteTitles.concat(count === 1 ? title : `${title} #${count}`);
      const key = [scope].concat(uniqueTitles).join(' > ');
      if (usedKeys.has(key)) continue;
      usedKeys.add(key);
      return uniqueTitles;
    }
  };
}

/** @param {unknown} title */
function cleanTitle(title) {
  const text = startDir === '/' ? String(title) : String(title).split(`${startDir}/`).join('');
  return text.replace(/[\0-\x1f]+/g, ' ');
}

/** @param {{ file: string, titles: readonly string[] } | undefined} test */
function isSelected(test) {
  const { selected } = request;
  if (test === undefined || selected === undefined) return false;
  return (
    test.file === selected.file && JSON.stringify(test.titles) === JSON.stringify(selected.titles)
  );
}

module.exports = { createTitleNormalizer, emit, exit, isSelected, now, request, startDir };
