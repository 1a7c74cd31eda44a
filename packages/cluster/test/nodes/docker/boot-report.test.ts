// Tests reading the boot report from a container's output, using a fake Docker daemon.
import { createServer } from 'node:http';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectEngine } from '@corral/images/engine';
import { expect, it, onTestFinished } from 'vitest';
import { listenToBoot } from '../../../src/nodes/docker/inside/boot-report.js';
import type { BootReport } from '../../../src/nodes/docker/inside/boot-report.js';

/** Attaches to a fake container that prints `chunks` and then exits. */
async function hear(...pieces: readonly string[]): Promise<BootReport> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-boot-report-'));
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'api-version': '1.41', server: 'Docker/20.10.24 (linux)' });
    response.end('OK');
  });
  server.on('upgrade', (_request, socket) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    for (const piece of pieces) socket.write(Buffer.concat([frameHead(piece), Buffer.from(piece)]));
    socket.end();
  });
  const path = join(folder, 'docker.sock');
  await new Promise<void>((resolve) => server.listen(path, resolve));
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const engine = await connectEngine({ DOCKER_HOST: `unix://${path}` });
  return listenToBoot(engine, engine.docker.getContainer('n1'));
}

/** Returns the header of a stdout frame. (Docker Engine API, "Stream format") */
function frameHead(text: string): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt8(1);
  head.writeUInt32BE(Buffer.byteLength(text), 4);
  return head;
}

it('parses the unit list and exit code from output split across chunks', async () => {
  const { told } = await hear('a.service\tactive\nb.serv', 'ice\tfailed\nready\t1', '0\n');

  expect(await told).toEqual({
    code: 10,
    stdout: 'a.service\tactive\nb.service\tfailed\n',
    stderr: '',
  });
});

it('returns undefined if the container exits before it is ready', async () => {
  const { told } = await hear('a.service\tactive\n');

  expect(await told).toBeUndefined();
});
