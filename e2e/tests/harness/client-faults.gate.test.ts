// Tests network faults between applications on the host and the cluster. A real gRPC client and a
// keep-alive HTTP client must see the same effects as on a faulty network.
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { connect } from 'node:net';
import { Client, credentials, status } from '@grpc/grpc-js';
import type { ClientDuplexStream, ServiceError } from '@grpc/grpc-js';
import type { Cluster, RuntimeKind } from '@corral/cluster';
import { rpcs } from '@corral/v3-protocol';
import { systemClock } from '@corral/kit';
import { sharedTest } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { stableLeader } from '../../support/stable-leader.js';
import { fastRestartSpec } from './fast-restart.js';

type ConnectedClients = {
  /** The name of the leader, which both clients are connected to. */
  readonly node: string;
  readonly url: URL;
  /** Sends a gRPC put. Resolves with `ok`, or with the name of the gRPC status code on failure. */
  readonly put: () => Promise<string>;
  /** Sends an HTTP GET. Resolves with `ok`, or with the error code if the connection failed. */
  readonly get: (path?: string) => Promise<string>;
};

type Route = 'endpoint' | 'advertised URL';

async function findUrl(cluster: Cluster, node: string, route: Route): Promise<URL> {
  const [endpoint = ''] = await cluster.endpoints();
  if (route === 'endpoint') return new URL(endpoint);
  const response = await fetch(new URL('/v2/members', endpoint));
  const { members } = (await response.json()) as {
    members: readonly { id: string; clientURLs: readonly string[] }[];
  };
  const { memberId } = await cluster.resolve(node);
  return new URL(members.find(({ id }) => id === memberId)!.clientURLs[0]!);
}

/** Sends one request with each client, so that both have an open connection. */
async function connectClients(
  cluster: Cluster,
  route: Route = 'endpoint',
): Promise<ConnectedClients> {
  const node = (await cluster.waitFor.leader()).name;
  const url = await findUrl(cluster, node, route);
  const grpcClient = new Client(url.host, credentials.createInsecure(), {
    'grpc.enable_retries': 0,
  });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => {
    grpcClient.close();
    agent.destroy();
  });
  const put = (): Promise<string> =>
    new Promise((resolve) => {
      const message = rpcs.put.request.encode({ key: 'a', value: 'b' });
      grpcClient.makeUnaryRequest(
        rpcs.put.path,
        passThrough,
        passThrough,
        message,
        (error: ServiceError | null) => resolve(error === null ? 'ok' : status[error.code]),
      );
    });
  const get = (path = '/version'): Promise<string> =>
    new Promise((resolve) => {
      const httpRequest = request(new URL(path, url), { agent });
      const fail = (error: NodeJS.ErrnoException): void => resolve(error.code ?? '');
      httpRequest.on('error', fail);
      // A v2 watch receives its response headers immediately, so wait for the end of the body.
      httpRequest.on('response', (response) => {
        response.on('error', fail);
        response.resume().on('end', () => resolve('ok'));
      });
      httpRequest.end();
    });
  expect([await put(), await get()]).toEqual(['ok', 'ok']);
  return { node, url, put, get };
}

const passThrough = (bytes: Buffer): Buffer => bytes;

function createSpec(runtime: RuntimeKind): TestSpec {
  const spec = fastRestartSpec(runtime);
  return { ...spec, enableV3: true, set: { ...spec.set, ...stableLeader } };
}

// vitest accepts a file's fixtures only outside `describe`.
const sharedTests = {
  process: sharedTest.extend('spec', { scope: 'file' }, createSpec('process')),
  docker: sharedTest.extend('spec', { scope: 'file' }, createSpec('docker')),
};

describeEachRuntime('faults between clients and a cluster on the %s runtime', (runtime) => {
  const it = sharedTests[runtime];
  // Otherwise the cluster would keep running beside that of the next runtime.
  it.afterAll(({ booted }) => booted.down());

  describe.each(['endpoint', 'advertised URL'] as const)('at the %s', (route) => {
    it('a partition blocks requests, which succeed once it heals', async ({ cluster }) => {
      const { node, url, put, get } = await connectClients(cluster, route);

      await cluster.partition('client', node);
      const pendingRequests = Promise.all([put(), get()]);
      const newSocket = connect(Number(url.port), url.hostname);
      const connected = once(newSocket, 'connect');
      const firstToSettle = await Promise.race([
        pendingRequests.then(() => 'responded'),
        connected.then(() => 'connected'),
        cluster.status({ fresh: true }).then(({ leader }) => leader),
      ]);
      await cluster.heal();
      await connected;
      newSocket.destroy();

      // The status call wins the race, because the partition does not affect Corral's own requests.
      expect(firstToSettle).toBe(node);
      expect(await pendingRequests).toEqual(['ok', 'ok']);
    });

    it('a `reset` fault closes open connections, and clients can reconnect', async ({
      cluster,
    }) => {
      const { node, url, put, get } = await connectClients(cluster, route);
      const watch = openWatch(url);
      await watch.opened;
      const longPoll = get('/v2/keys/nothing?wait=true');

      const ownWatch = openWatch(new URL((await cluster.resolve(node)).clientUrls[0]!));
      await ownWatch.opened;

      await cluster.resetConnections('client', node);

      expect([await watch.closeStatus, await longPoll]).toEqual(['UNAVAILABLE', 'ECONNRESET']);
      expect(await get()).toBe('ok');
      await expect.poll(put, { timeout: 10_000 }).toBe('ok');
      // The fault spares the connections that Corral itself makes.
      expect(await Promise.race([ownWatch.closeStatus, Promise.resolve('open')])).toBe('open');
    });

    it('a `refuse` fault causes "connection refused" until it is healed', async ({ cluster }) => {
      const { node, get, put } = await connectClients(cluster, route);

      await cluster.refuse('client', 'leader');
      const results = [await get(), await put()];
      const { leader } = await cluster.status({ fresh: true });
      await cluster.heal({ node });

      expect(results).toEqual(['ECONNREFUSED', 'UNAVAILABLE']);
      expect(leader).toBe(node);
      expect(await get()).toBe('ok');
    });

    it('the delays in the two directions of a link add up', async ({ cluster }) => {
      const { get, put } = await connectClients(cluster, route);

      await cluster.slow('client', 'leader', { delayMs: 300 });
      await cluster.slow('leader', 'client', { delayMs: 200 });
      const startMs = systemClock.now();
      expect(await put()).toBe('ok');
      const elapsedMs = systemClock.now() - startMs;
      await cluster.heal();

      expect(elapsedMs).toBeGreaterThanOrEqual(499);
      expect(await get()).toBe('ok');
    });
  });

  it('a request that a `slow` fault has queued completes when it is healed', async ({
    cluster,
  }) => {
    const { get } = await connectClients(cluster);

    await cluster.slow('client', 'leader', { delayMs: 3_600_000 });
    const pendingRequest = get();
    // This call takes long enough for the request to be queued.
    await cluster.status();
    await cluster.heal();

    expect(await pendingRequest).toBe('ok');
  });

  it.runIf(runtime === 'docker')(
    'a request whose packets were dropped succeeds after the fault is healed',
    async ({ cluster }) => {
      const { node, get } = await connectClients(cluster);

      await cluster.drop('client', node, { lossRatio: 1 });
      const pendingRequest = get();
      const firstToSettle = await Promise.race([
        pendingRequest,
        cluster.exec(node, ['echo', 'silent']),
      ]);
      await cluster.heal();

      expect(firstToSettle).toMatchObject({ stdout: 'silent\n' });
      expect(await pendingRequest).toBe('ok');
    },
  );

  it.runIf(runtime === 'process')(
    '`/v2/machines` lists the same endpoints as `cluster.endpoints()`',
    async ({ cluster }) => {
      const { url } = await connectClients(cluster);

      const text = await (await fetch(new URL('/v2/machines', url))).text();

      expect(text.split(', ').sort()).toEqual([...(await cluster.endpoints())].sort());
    },
  );
});

/** `opened` resolves on the first response, and `closeStatus` with the gRPC status that ends the stream. */
function openWatch(url: URL): {
  readonly opened: Promise<unknown>;
  readonly closeStatus: Promise<string>;
} {
  const client = new Client(url.host, credentials.createInsecure());
  const { path, request: requestCodec } = rpcs.watch;
  const stream: ClientDuplexStream<Buffer, Buffer> = client.makeBidiStreamRequest(
    path,
    passThrough,
    passThrough,
  );
  onTestFinished(() => {
    stream.cancel();
    client.close();
  });
  stream.write(requestCodec.encode({ createRequest: { key: 'a' } }));
  return {
    opened: once(stream, 'data'),
    closeStatus: new Promise((resolve) => {
      stream.on('error', (error: ServiceError) => resolve(status[error.code]));
    }),
  };
}
