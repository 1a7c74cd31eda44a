// Reports a call of a shim to Corral, and waits for the response (see src/wrapper/shim-server.ts). It prints the exit
// code for the shim, or nothing if the shim must run the real program.
'use strict';

const { spawnSync } = require('child_process');
const { fstatSync, readFileSync, readlinkSync } = require('fs');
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

// This process's own stdout carries the exit code.
const [stdoutFd, stderrFd] = [3, 2];

/** Corral reads the wrapper's output through sockets, so a pipe or a file is the wrapper's own redirection. */
function describeOutput() {
  const streams = [stdoutFd, stderrFd].map((fd) => ({ fd, stats: fstatSync(fd) }));
  // `make --output-sync` collects the output in deleted files.
  const files = streams.filter(({ stats }) => stats.isFile() && stats.nlink > 0);
  return {
    isCaptured: files.length > 0 || streams.some(({ stats }) => stats.isFIFO()),
    isMerged: new Set(streams.map(({ stats }) => `${stats.dev} ${stats.ino}`)).size === 1,
    files: files.flatMap(({ fd }) => findPath(fd)),
  };
}

/** @param {number} fd */
function findPath(fd) {
  try {
    if (process.platform === 'linux') return [readlinkSync(`/proc/self/fd/${fd}`)];
    const { stdout } = spawnSync('lsof', ['-w', '-Fn', '-a', `-p${process.pid}`, `-d${fd}`], {
      env: { PATH: `/usr/sbin:/usr/bin:${process.env['PATH'] ?? ''}`, LC_CTYPE: 'en_US.UTF-8' },
      encoding: 'utf8',
    });
    return /^n(\/.*)$/m.exec(stdout)?.slice(1) ?? [];
  } catch {
    return [];
  }
}

/**
 * `cat` waits for a slow reader, and ends if the reader has gone.
 * @param {string | undefined} file
 * @param {number} fd
 */
function copyFile(file, fd) {
  if (file !== undefined) spawnSync('cat', [file], { stdio: ['ignore', fd, 'ignore'] });
}

// A wrapper's time limit, as in `timeout 60 pytest`, is meant for one run and must not end the search.
process.on('SIGTERM', () => undefined);

let response = '';
let isConnected = false;
const socket = connect(port, '127.0.0.1', () => (isConnected = true));
const call = { secret, words, cwd: process.cwd(), env, output: describeOutput() };
socket.write(`${JSON.stringify(call)}\n`);
socket.on('data', (chunk) => (response += String(chunk)));
socket.on('error', () => undefined);
socket.on('close', () => {
  if (!isConnected) return;
  // If Corral has died, the wrapper must not continue as if the tests had passed.
  const { code = '', stdoutFile, stderrFile } = JSON.parse(response || '{"code":1}');
  copyFile(stdoutFile, stdoutFd);
  copyFile(stderrFile, stderrFd);
  process.stdout.write(String(code));
});
