#!/usr/bin/env node
// Starts Chromium for the browser tests in its own network namespace, where that is possible.
// Chromium aborts all requests, even those to localhost, whenever an IP address in its network
// changes, and containers change addresses all the time. Requests leave the namespace through an
// HTTP proxy in this process, which forwards only to 127.0.0.1.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createServer, request as httpRequest } from 'node:http';
import { createServer as createSocketServer } from 'node:net';

const flag = '--program=';
const words = process.argv.slice(2);
/** The path of the real browser. It arrives as a flag, because the launcher can pass nothing else to a browser. */
const program = words.find((word) => word.startsWith(flag)).slice(flag.length);
const apart = [...(process.getuid() === 0 ? [] : ['--map-root-user']), '--net'];
/** File descriptors 3 and 4 are the pipes to the process that launched the browser. */
const stdio = ['inherit', 'inherit', 'inherit', 3, 4];

if (process.send !== undefined) startInside();
else if (spawnSync('unshare', [...apart, 'ip', 'link', 'set', 'lo', 'up']).status === 0)
  startApart();
else endWith(spawn(program, words, { stdio }));

function startApart() {
  const proxy = createServer(forward);
  const self = [process.execPath, import.meta.filename, ...words];
  const inside = spawn('unshare', [...apart, ...self], { stdio: [...stdio, 'ipc'] });
  inside.on('message', (_message, door) => {
    door.on('connection', (socket) => proxy.emit('connection', socket));
    inside.send('ready');
  });
  endWith(inside);
}

function startInside() {
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  const door = createSocketServer().listen(0, '127.0.0.1', () => {
    const { port } = door.address();
    process.send('listener', door);
    process.once('message', () => {
      process.disconnect();
      door.close();
      const proxy = [`--proxy-server=127.0.0.1:${port}`, '--proxy-bypass-list=<-loopback>'];
      endWith(spawn(program, [...proxy, ...words], { stdio }));
    });
  });
}

function forward(request, response) {
  const { method, headers, url } = request;
  if (new URL(url).hostname !== '127.0.0.1') {
    response.writeHead(403).end();
    return;
  }
  const asked = httpRequest(url, { method, headers, agent: false }, (answer) => {
    response.writeHead(answer.statusCode, answer.rawHeaders);
    answer.pipe(response);
    answer.on('error', () => response.destroy());
  });
  asked.on('error', () => response.destroy());
  response.on('close', () => asked.destroy());
  request.pipe(asked);
}

function endWith(child) {
  child.on('exit', (code) => process.exit(code ?? 1));
}
