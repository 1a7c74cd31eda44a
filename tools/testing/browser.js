#!/usr/bin/env node
// Starts Chromium for the browser tests, in a separate network namespace if possible. Chromium
// aborts all requests, even to localhost, whenever an IP address on its network changes, and that
// happens constantly while containers start and stop. Requests leave the namespace through an HTTP
// proxy in this process, which forwards only to 127.0.0.1.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createServer, request as httpRequest } from 'node:http';
import { createServer as createSocketServer } from 'node:net';

/** @import { ChildProcess } from 'node:child_process' */
/** @import { IncomingMessage, ServerResponse } from 'node:http' */
/** @import { AddressInfo, Server } from 'node:net' */

const programFlag = '--program=';
const args = process.argv.slice(2);
/** The tests start this script in place of the browser, and pass the real browser's path as a flag. */
const browserPath =
  args.find((arg) => arg.startsWith(programFlag))?.slice(programFlag.length) ?? '';
const unshareFlags = [...(process.getuid?.() === 0 ? [] : ['--map-root-user']), '--net'];
/**
 * File descriptors 3 and 4 are the pipes to the process that launched the browser.
 *
 * @type {('inherit' | number)[]}
 */
const stdio = ['inherit', 'inherit', 'inherit', 3, 4];

if (process.send !== undefined) startBrowserInNamespace();
else if (spawnSync('unshare', [...unshareFlags, 'ip', 'link', 'set', 'lo', 'up']).status === 0)
  startNamespace();
else exitWithChild(spawn(browserPath, args, { stdio }));

function startNamespace() {
  const proxy = createServer(forward);
  const selfCommand = [process.execPath, import.meta.filename, ...args];
  const child = spawn('unshare', [...unshareFlags, ...selfCommand], { stdio: [...stdio, 'ipc'] });
  child.on('message', (_message, /** @type {Server} */ listener) => {
    listener.on('connection', (socket) => proxy.emit('connection', socket));
    child.send('ready');
  });
  exitWithChild(child);
}

function startBrowserInNamespace() {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  const listener = createSocketServer().listen(0, '127.0.0.1', () => {
    const { port } = /** @type {AddressInfo} */ (listener.address());
    process.send?.('listener', listener);
    process.once('message', () => {
      process.disconnect?.();
      listener.close();
      const proxyFlags = [`--proxy-server=127.0.0.1:${port}`, '--proxy-bypass-list=<-loopback>'];
      exitWithChild(spawn(browserPath, [...proxyFlags, ...args], { stdio }));
    });
  });
}

/** @param {IncomingMessage} request @param {ServerResponse} response */
function forward(request, response) {
  const { method, headers, url = '' } = request;
  if (new URL(url).hostname !== '127.0.0.1') {
    response.writeHead(403).end();
    return;
  }
  const upstreamRequest = httpRequest(
    url,
    { method, headers, agent: false },
    (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.rawHeaders);
      // A watch sends its headers long before its body.
      response.flushHeaders();
      upstreamResponse.pipe(response);
      upstreamResponse.on('error', () => response.destroy());
    },
  );
  upstreamRequest.on('error', () => response.destroy());
  response.on('close', () => upstreamRequest.destroy());
  request.pipe(upstreamRequest);
}

/** @param {ChildProcess} child */
function exitWithChild(child) {
  child.on('exit', (code) => process.exit(code ?? 1));
}
