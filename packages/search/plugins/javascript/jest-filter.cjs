// The module for jest's `--filter`. It narrows the user's files to that of the selected test, so
// that Corral need not understand the rest of the command line.
'use strict';
const { request } = require('./events.cjs');

const { selected, jestMajor = 0 } = request;

/** @param {readonly string[]} files */
module.exports = (files) => ({
  filtered: files
    .filter((file) => selected && file === selected.file)
    .map((file) => (jestMajor < 30 ? { test: file } : file)),
});
