// Tests network faults between the host's applications and the cluster, as seen by a real gRPC
// client and a keep-alive HTTP client. The clients should observe what they would on a faulty
// network.
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { connect } from 'node:net';
import { Client, credentials, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError } from '@grpc/grpc-js';
import { rpcs } from '@corral/etcd3';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { World, runtimes, usual } from '../../support/world.js';

type Clients = {
  readonly world: World;
  /** The name of the leader. */
  readonly node: string;
  readonly url: URL;
  /** `put` (gRPC) and `get` (HTTP) resolve with `ok`, or with the error code if the request failed. */
  readonly put: () => Promise<string>;
  readonly get: (path?: string) => Promise<string>;
};

/** Creates a gRPC client and an HTTP client, and sends one request with each to open its connection. */
async function clientsOf(runtime: (typeof runtimes)[number]): Promise<Clients> {
  const world = await World.share({ ...usual(runtime), enableV3: true });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const node = (await world.leader()).name;
  const [address = ''] = await world.cluster.endpoints();
  const url = new URL(address);
  const grpc = new Client(url.host, credentials.createInsecure(), { 'grpc.enable_retries': 0 });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => {
    grpc.close();
    agent.destroy();
  });
  const put = (): Promise<string> =>
    new Promise((resolve) => {
      const message = rpcs.put.request.encode({ key: 'a', value: 'b' });
      grpc.makeUnaryRequest(rpcs.put.path, asIs, asIs, message, (error: ServiceError | null) =>
        resolve(error === null ? 'ok' : status[error.code]),
      );
    });
  const get = (path = '/version'): Promise<string> =>
    new Promise((resolve) => {
      const asked = request(new URL(path, url), { agent });
      const fail = (error: NodeJS.ErrnoException): void => resolve(error.code ?? '');
      asked.on('error', fail);
      // A v2 watch receives its response headers immediately, so wait for the end of the body.
      asked.on('response', (answer) => {
        answer.on('error', fail);
        answer.resume().on('end', () => resolve('ok'));
      });
      asked.end();
    });
  expect([await put(), await get()]).toEqual(['ok', 'ok']);
  return { world, node, url, put, get };
}

const asIs = (bytes: Buffer): Buffer => bytes;

describe.each(runtimes)('host clients of a cluster on the %s runtime', (runtime) => {
  it('block during a partition and resume without errors once it heals', async () => {
    const { world, node, url, put, get } = await clientsOf(runtime);

    await world.cluster.partition('client', node);
    const asked = Promise.all([put(), get()]);
    const late = connect(Number(url.port), url.hostname);
    const connected = once(late, 'connect');
    const first = await Promise.race([
      asked.then(() => 'answered'),
      connected.then(() => 'connected'),
      world.cluster.status().then(({ leader }) => leader),
    ]);
    await world.cluster.heal();
    await connected;
    late.destroy();

    // The status call wins the race, because the partition does not affect Corral's own requests.
    expect(first).toBe(node);
    expect(await asked).toEqual(['ok', 'ok']);
  });

  it('lose open connections on a reset and can reconnect', async () => {
    const { world, node, url, put, get } = await clientsOf(runtime);
    const watch = openWatch(url);
    await watch.isOpen;
    const waiting = get('/v2/keys/nothing?wait=true');

    await world.cluster.resetConnections('client', node);

    expect([await watch.end, await waiting]).toEqual(['UNAVAILABLE', 'ECONNRESET']);
    expect(await get()).toBe('ok');
    await expect.poll(put, { timeout: 10_000 }).toBe('ok');
  });

  it('get connection refused until the refuse fault is healed', async () => {
    const { world, node, get, put } = await clientsOf(runtime);

    await world.cluster.refuse('client', 'leader');
    const refused = [await get(), await put()];
    await world.cluster.heal({ node });

    expect(refused).toEqual(['ECONNREFUSED', 'UNAVAILABLE']);
    expect(await get()).toBe('ok');
  });

  it('see the sum of the delays in both directions', async () => {
    const { world, get, put } = await clientsOf(runtime);

    await world.cluster.slow('client', 'leader', { delayMs: 300 });
    await world.cluster.slow('leader', 'client', { delayMs: 200 });
    const begun = systemClock.now();
    expect(await put()).toBe('ok');
    const ms = systemClock.now() - begun;
    await world.cluster.heal();

    expect(ms).toBeGreaterThanOrEqual(499);
    expect(await get()).toBe('ok');
  });

  it.runIf(runtime === 'docker')(
    'complete a request by retransmission after packet loss is healed',
    async () => {
      const { world, node, get } = await clientsOf(runtime);

      await world.cluster.drop('client', node, { lossRatio: 1 });
      const asked = get();
      const first = await Promise.race([asked, world.run(node, ['echo', 'silent'])]);
      await world.cluster.heal();

      expect(first).toMatchObject({ stdout: 'silent\n' });
      expect(await asked).toBe('ok');
    },
  );

  it.runIf(runtime === 'process')(
    'get the same endpoints from /v2/machines as from Corral',
    async () => {
      const { world, url } = await clientsOf(runtime);

      const text = await (await fetch(new URL('/v2/machines', url))).text();

      expect(text.split(', ').sort()).toEqual([...(await world.cluster.endpoints())].sort());
    },
  );
});

/**
 * Opens a v3 watch stream. `opened` resolves on its first response, and `closeStatus` resolves with
 * the gRPC status that ends it.
 */
function openWatch(url: URL): { readonly isOpen: Promise<unknown>; readonly end: Promise<string> } {
  const client = new Client(url.host, credentials.createInsecure());
  const { path, request: asked } = rpcs.watch;
  const stream: ClientDuplexStream<Buffer, Buffer> = client.makeBidiStreamRequest(path, asIs, asIs);
  onTestFinished(() => {
    stream.cancel();
    client.close();
  });
  stream.write(asked.encode({ createRequest: { key: 'a' } }));
  return {
    isOpen: once(stream, 'data'),
    end: new Promise((resolve) => {
      stream.on('error', (error: ServiceError) => resolve(status[error.code]));
    }),
  };
}
