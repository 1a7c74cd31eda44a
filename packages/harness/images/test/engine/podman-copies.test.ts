// Tests copies from and to a container that Podman has not yet unmounted.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { expect, it, onTestFinished } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';

/** Serves a container that passes through `states`, one for each inspection, and then no longer exists. */
async function connect(engineName: string, states: string[]) {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    const path = new URL(request.url!, 'http://engine').pathname.replace('/v1.44', '');
    const send = (code: number, body: object) => response.writeHead(code).end(JSON.stringify(body));
    if (path === '/libpod/containers/a/json') {
      const state = states.shift();
      requests.push(state ?? 'missing');
      send(state === undefined ? 404 : 200, { State: { Status: state } });
    } else if (path === '/containers/a/archive') {
      requests.push(request.method!);
      request.resume().on('end', () => send(200, {}));
    } else send(200, { Version: '5.8.6', ApiVersion: '1.44', Components: [{ Name: engineName }] });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const { docker } = await connectEngine({ DOCKER_HOST: `tcp://127.0.0.1:${port}` });
  return { container: docker.getContainer('a'), requests };
}

const upload = (container: Docker.Container) =>
  container.putArchive(Buffer.alloc(1024), { path: '/' });
const download = (container: Docker.Container) => container.getArchive({ path: '/a' });

it.each([
  ['PUT', upload],
  ['GET', download],
])('sends a %s only after Podman has cleaned the container up', async (method, copy) => {
  const { container, requests } = await connect('Podman Engine', ['stopped', 'stopped', 'exited']);

  await copy(container);

  expect(requests).toEqual(['stopped', 'stopped', 'exited', method]);
});

it.each([
  ['Podman Engine', ['running'], ['running', 'PUT']],
  ['Podman Engine', [], ['missing', 'PUT']],
  ['Engine', ['stopped'], ['PUT']],
])('does not wait on "%s" with the states %j', async (engineName, states, expected) => {
  const { container, requests } = await connect(engineName, states);

  await upload(container);

  expect(requests).toEqual(expected);
});

it('fails an upload whose body fails during the wait', async () => {
  const { container } = await connect('Podman Engine', ['stopped', 'exited']);
  const body = new PassThrough();

  const result = container.putArchive(body, { path: '/' });
  body.destroy(new Error('the file is unreadable'));

  await expect(result).rejects.toThrow('the file is unreadable');
});
