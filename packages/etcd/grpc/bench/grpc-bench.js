// Measures the CPU time per small unary call, for this server and for Node's own HTTP/2 server.
// Requires h2load, from Debian's nghttp2-client. Build first, then run:
//   node packages/etcd/grpc/bench/grpc-bench.js
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@corral/kit';
import { serveGrpc } from '@corral/grpc';

/** @import { AddressInfo, Server } from 'node:net' */

const calls = 100_000;
const runs = 7;
const response = Buffer.alloc(67, 'a');
const services = new Map([
  ['/s.S/AtOnce', { unary: () => response }],
  ['/s.S/Later', { unary: () => Promise.resolve(response) }],
]);
const dir = mkdtempSync(join(tmpdir(), 'grpc-bench-'));
const request = join(dir, 'request');
writeFileSync(request, Buffer.from('00000000050a03666f6f', 'hex'));

const corralServer = createServer((socket) => {
  socket.once('data', (/** @type {Buffer} */ firstBytes) => {
    socket.pause();
    serveGrpc(socket, firstBytes, { services, clock: systemClock, onError: console.error });
  });
});
const framedResponse = Buffer.concat([Buffer.from([0, 0, 0, 0, response.length]), response]);
const nodeServer = createHttp2Server().on(
  'stream',
  (/** @type {import('node:http2').ServerHttp2Stream} */ stream) => {
    stream.resume();
    stream.respond(
      { ':status': 200, 'content-type': 'application/grpc' },
      { waitForTrailers: true },
    );
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
    stream.end(framedResponse);
  },
);

try {
  await measure('node:http2', nodeServer, '/s.S/AtOnce');
  await measure('corral, synchronous method', corralServer, '/s.S/AtOnce');
  await measure('corral, asynchronous method', corralServer, '/s.S/Later');
} finally {
  rmSync(dir, { recursive: true });
  process.exit();
}

/** @param {string} name @param {Server} server @param {string} path */
async function measure(name, server, path) {
  if (!server.listening) await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = /** @type {AddressInfo} */ (server.address());
  const url = `http://127.0.0.1:${port}${path}`;
  const headers = ['content-type: application/grpc', 'te: trailers'].flatMap((header) => [
    '-H',
    header,
  ]);
  const args = ['-n', String(calls), '-c', '4', '-m', '16', '-d', request, ...headers, url];
  const micros = [];
  for (let run = 0; run < runs; run += 1) {
    const before = process.cpuUsage();
    const { stdout } = await promisify(execFile)('h2load', args);
    const { user, system } = process.cpuUsage(before);
    if (!stdout.includes(`${calls} succeeded`)) throw new Error(stdout);
    micros.push((user + system) / calls);
  }
  micros.sort((a, b) => a - b);
  const [best, median] = [micros[0], micros[(runs - 1) / 2]].map((value) => value?.toFixed(1));
  console.log(`${name}: ${median} µs of CPU per call, best ${best}`);
}
