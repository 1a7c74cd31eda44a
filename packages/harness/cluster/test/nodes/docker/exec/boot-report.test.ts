import { createServer } from 'node:http';
import { createPrivateSocketPath } from '@corral/kit';
import { connectEngine } from '@corral/images/engine';
import { expect, it, onTestFinished } from 'vitest';
import { attachBootReport } from '../../../../src/nodes/docker/exec/boot-report.js';
import type { BootReport } from '../../../../src/nodes/docker/exec/boot-report.js';

/** Attaches to a fake container that prints `chunks` and then exits. */
async function attachToFakeContainer(...chunks: readonly string[]): Promise<BootReport> {
  const { path } = createPrivateSocketPath();
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'api-version': '1.41', server: 'Docker/20.10.24 (linux)' });
    response.end('OK');
  });
  server.on('upgrade', (_request, socket) => {
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
    for (const chunk of chunks)
      socket.write(Buffer.concat([frameHeader(chunk), Buffer.from(chunk)]));
    socket.end();
  });
  await new Promise<void>((resolve) => server.listen(path, resolve));
  onTestFinished(() => {
    server.close();
  });
  const engine = await connectEngine({ DOCKER_HOST: `unix://${path}` });
  return attachBootReport(engine, engine.docker.getContainer('n1'));
}

/** Returns the header of a stdout frame. (Docker Engine API, "Stream format") */
function frameHeader(text: string): Buffer {
  const header = Buffer.alloc(8);
  header.writeUInt8(1);
  header.writeUInt32BE(Buffer.byteLength(text), 4);
  return header;
}

it('parses the unit list and exit code from output split across chunks', async () => {
  const { result } = await attachToFakeContainer(
    'a.service\tactive\nb.serv',
    'ice\tfailed\nready\t1',
    '0\n',
  );

  expect(await result).toEqual({
    code: 10,
    stdout: 'a.service\tactive\nb.service\tfailed\n',
    stderr: '',
  });
});

it('reports no boot result if the container exits before it is ready', async () => {
  const { result } = await attachToFakeContainer('a.service\tactive\n');

  expect(await result).toBeUndefined();
});
