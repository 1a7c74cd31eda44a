// Tests where the Docker client sends its requests, and how they fail if the connection breaks.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { finished } from 'node:stream/promises';
import { text } from 'node:stream/consumers';
import { inspect } from 'node:util';
import type Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';
import type { Engine } from '../../src/engine/engine.js';

async function connect(handle: RequestListener, pingPath = '/_ping'): Promise<Engine> {
  const server = createServer((request, response) => {
    if (request.url !== pingPath) handle(request, response);
    else response.writeHead(200, { server: 'Docker/29.0.0', 'api-version': '1.52' }).end('OK');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return connectEngine({ DOCKER_HOST: `tcp://127.0.0.1:${port}` });
}

const cutShort: RequestListener = ({ socket }, response) =>
  void response.writeHead(200).write('[', () => socket.end());

const calls: readonly [string, (docker: Docker) => Promise<unknown>][] = [
  ['GET /images/json', (docker) => docker.listImages()],
  ['POST /containers/a/wait', (docker) => docker.getContainer('a').wait()],
  ['GET /containers/a/export', (docker) => docker.getContainer('a').export().then(text)],
];

it.each(calls)('fails %s if the response is cut short or missing', async (route, call) => {
  for (const handle of [cutShort, ({ socket }) => void socket.destroy()] as RequestListener[]) {
    const { docker, address } = await connect(handle);

    await expect(call(docker)).rejects.toMatchObject({
      code: 'E_NO_DOCKER',
      message: `the connection to the Docker daemon at ${address} failed during ${route} (ECONNRESET)`,
    });
  }
});

it('fails an upload whose source is a response that has already been cut short', async () => {
  const container = (await connect(cutShort)).docker.getContainer('a');
  const archive = await container.getArchive({ path: '/' });
  await finished(archive).catch(() => undefined);

  await expect(container.putArchive(archive, { path: '/' })).rejects.toThrow(
    'during GET /containers/a/archive',
  );
});

it('does not blame the daemon for a request that its caller aborts', async () => {
  const controller = new AbortController();
  const { docker } = await connect((_, response) => response.writeHead(200).flushHeaders());
  const events = await docker.getEvents({ abortSignal: controller.signal });

  controller.abort();

  await expect(text(events)).rejects.not.toHaveProperty('code', 'E_NO_DOCKER');
});

it('cannot connect to a daemon whose version is cut short', async () => {
  await expect(connect(cutShort, '')).rejects.toThrow('cannot connect to a Docker daemon');
});

it("names the daemon's host in a request over TCP", async () => {
  const { docker, address } = await connect(({ headers, url }, response) =>
    response.end(JSON.stringify([`tcp://${headers.host}${url}`])),
  );

  expect(await docker.listImages()).toEqual([`${address}/v1.52/images/json`]);
});

it('keeps the open connections out of the debug message that docker-modem formats for each request', async () => {
  const { docker } = await connect((_, response) => response.writeHead(200).flushHeaders());
  (await docker.getEvents()).on('error', () => undefined);

  expect(inspect(docker.modem, { showHidden: true, depth: null })).not.toContain('Socket {');
});
