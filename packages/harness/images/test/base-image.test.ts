import { globalAgent } from 'node:http';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { pullBaseImage, inspectBaseImage } from '../src/base-image.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const containerRoutes = {
  'GET /images/mine:1/json': { json: { Id: 'sha256:b', Size: 1, Config: { Labels: null } } },
  'POST /containers/create': { status: 201, json: { Id: 'c1' } },
  'DELETE /containers/c1': { status: 204, json: undefined },
};

/** Ignores connections to other servers, which may belong to other tests in this process. */
function countBusyConnections({ engine }: FakeEngine): number {
  const { port } = new URL(engine.address);
  const hosts = Object.entries(globalAgent.sockets).filter(([name]) => name.includes(`:${port}:`));
  return hosts.flatMap(([, sockets = []]) => sockets).length;
}

describe('inspecting a base image', () => {
  it('reports a missing image without pulling it', async () => {
    await using fake = await FakeEngine.start({});

    const error = await catchClusterError(() => inspectBaseImage(fake.engine, 'mine:1'));

    expect(error).toMatchObject({ code: 'E_IMAGE_MISSING', exitCode: 5 });
    expect(error.message).toContain('the base image mine:1 is not on this machine');
    expect(error.remedies).toContain('corral image build --base mine:1 --pull');
    expect(fake.routes).toEqual(['GET /images/mine:1/json']);
  });

  it('rejects an image without Node and removes the probe container', async () => {
    await using fake = await FakeEngine.start(containerRoutes);

    const error = await catchClusterError(() => inspectBaseImage(fake.engine, 'mine:1'));

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.message).toContain('mine:1 does not contain Node');
    expect(fake.routes.at(-1)).toBe('DELETE /containers/c1');
  });

  it('finds Node at the path used by the official images', async () => {
    await using fake = await FakeEngine.start({
      ...containerRoutes,
      'HEAD /containers/c1/archive?path=/usr/local/bin/node': { json: undefined },
    });

    const base = await inspectBaseImage(fake.engine, 'mine:1');

    expect(base).toEqual({ name: 'mine:1', id: 'sha256:b', nodePath: '/usr/local/bin/node' });
    expect(fake.routes.at(-1)).toBe('DELETE /containers/c1');
    // An unread response would keep its connection open, and the process alive.
    await poll(() => (countBusyConnections(fake) === 0 ? true : undefined), {
      clock: systemClock,
      what: 'all responses to be read',
      timeoutMs: 10_000,
    });
  });
});

describe('pulling a base image', () => {
  it('pulls only the `latest` tag, instead of all tags, when no tag is given', async () => {
    await using fake = await FakeEngine.start({
      'POST /images/create': { lines: [{ status: 'Pulling' }] },
    });
    const lines: string[] = [];

    await pullBaseImage(fake.engine, 'registry:5000/mine', { onLine: (line) => lines.push(line) });

    expect(fake.requests[0]!.query).toEqual({
      fromImage: 'registry:5000/mine',
      tag: 'latest',
    });
    expect(lines).toEqual(['Pulling']);
  });

  it.each([
    [{ status: 500, json: { message: 'dial tcp: no such host' } }],
    [{ lines: [{ status: 'Pulling' }, { error: 'dial tcp: no such host' }] }],
  ])(
    'reports the cause and suggests a way to avoid the registry when Docker responds with %j',
    async (response) => {
      await using fake = await FakeEngine.start({ 'POST /images/create': response });

      const error = await catchClusterError(() => pullBaseImage(fake.engine, 'node:20', {}));

      expect(error.code).toBe('E_IMAGE_BUILD');
      expect(error.message).toBe('cannot pull node:20: dial tcp: no such host');
      expect(error.remedies.join('\n')).toContain('corral image load FILE.tar');
    },
  );
});
