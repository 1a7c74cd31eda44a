// Corral passes this module to jest's `--filter` option. It keeps only the file that contains the
// selected test, so Corral does not have to parse the file patterns in the user's command.
'use strict';
const { request } = require('./events.cjs');

const { selected, jestMajor = 0 } = request;

/** @param {readonly string[]} files */
module.exports = (files) => ({
  filtered: files
    .filter((file) => selected && file === selected.file)
    .map((file) => (jestMajor < 30 ? { test: file } : file)),
});
