// Reports a call of a shim to Corral, and waits for the response (see src/wrapper/shim-server.ts). It prints the exit
// code for the shim, or nothing if the shim must run the real program.
'use strict';

const { readFileSync } = require('fs');
const { connect } = require('net');
const path = require('path');

const { port, secret } = JSON.parse(readFileSync(path.join(__dirname, 'server.json'), 'utf8'));
// The shim passes Node's own variables as arguments, so that they do not affect this process.
const [nodeOptions, coverageDir, ...words] = process.argv.slice(2);
const env = {
  ...process.env,
  NODE_OPTIONS: nodeOptions || undefined,
  NODE_V8_COVERAGE: coverageDir || undefined,
};

// A wrapper's time limit, as in `timeout 60 pytest`, is meant for one run and must not end the search.
process.on('SIGTERM', () => undefined);

let response = '';
let isConnected = false;
const socket = connect(port, '127.0.0.1', () => (isConnected = true));
socket.write(`${JSON.stringify({ secret, words, cwd: process.cwd(), env })}\n`);
socket.on('data', (chunk) => (response += String(chunk)));
socket.on('error', () => undefined);
// If Corral has died, the wrapper must not continue as if the tests had passed.
socket.on('close', () => process.stdout.write(isConnected && response === '' ? '1' : response));
