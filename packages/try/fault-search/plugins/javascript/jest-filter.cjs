// Corral passes this module to jest's `--filter` option. It keeps only the file that contains the
// selected test, so Corral does not have to parse the file patterns in the user's command.
'use strict';
const { request } = require('./events.cjs');

const { selected, jestMajor = 0 } = request;

/** @param {readonly string[]} files */
module.exports = (files) => {
  protectResultCache();
  return {
    filtered: files
      .filter((file) => selected && file === selected.file)
      .map((file) => (jestMajor < 30 ? { test: file } : file)),
  };
};

/**
 * Keeps an injected fault from changing which tests the user's next `--onlyFailures` run selects. jest loads the
 * sequencer, which writes that cache, just before it calls the filter.
 */
function protectResultCache() {
  for (const [path, loaded] of Object.entries(require.cache)) {
    const sequencer = path.includes('test-sequencer') && loaded && loaded.exports.default;
    if (typeof sequencer === 'function') sequencer.prototype.cacheResults = () => undefined;
  }
}
