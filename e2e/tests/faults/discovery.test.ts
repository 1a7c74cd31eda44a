// A discovery service that is down, or has a missing or mismatched token.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, ClusterError } from '@corral/cluster';
import { startDiscoveryService } from '@corral/discovery-service';
import { errorMessage, randomPrng, silentLogger, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { expect, testHome } from 'corral/vitest';
import { centralConfig } from './support/cloud-config.js';
import { interrupt } from './support/faults.js';
import {
  eventually,
  listMembers,
  test,
  testWith,
  usesContainers,
  waitForWrites,
} from './support/matrix-test.js';

testWith({ workers: 1 })(
  'no node needs the discovery service after the first boot',
  async ({ cluster, startLoad }) => {
    const nodes = [...(await listMembers(cluster)), 'w1'];
    const workload = await startLoad({ through: nodes });
    const { discovery } = await cluster.status({ units: false });
    await cluster.inject({ kind: 'discovery' });
    await expect(fetch(new URL(discovery!.url))).rejects.toThrow();

    for (const node of nodes) {
      await interrupt(cluster, 'kill', node);
      await cluster.act(node, 'start');
      await cluster.waitFor.roles(eventually);
    }

    await waitForWrites(workload, 30);
  },
);

/** These tests judge the boot itself, so they cannot use the `cluster` fixture. */
const bootTest = test.extend('port', ({ skip }) => {
  skip(usesContainers, "containers cannot reach a service on the host's loopback address");
  skip(process.env['CORRAL_STORE'] === 'etcd', 'this test needs the store "corral"');
  return freePort();
});

bootTest(
  'a boot with an unknown discovery token fails at once, and says why',
  async ({ port, limits }) => {
    await using _service = await serveToken(port, undefined);
    const from = systemClock.now();

    expect(await describeBoot(port)).toContain('token not found or expired');
    limits.expectDuration('the failure', systemClock.now() - from, 10_000);
  },
);

bootTest(
  'a boot with a token for more members times out, and says what it was waiting for',
  async ({ port }) => {
    await using _service = await serveToken(port, 5);

    expect(await describeBoot(port)).toContain('waiting for 2 more');
  },
);

function bootWithDiscovery(port: number): Promise<Cluster> {
  const central = centralConfig({ etcd2: { discovery: `http://127.0.0.1:${port}/matrix` } });
  return Cluster.up({
    home: testHome,
    environment: process.env,
    isTemporary: true,
    spec: {
      name: `discovery-${port}`,
      runtime: 'process',
      central: 3,
      workers: 0,
      failover: 'etcd',
      cloudConfigs: { central },
      ignoreUnknown: false,
    },
  });
}

/** Returns the boot's error with its details, which include the node's log lines. */
async function describeBoot(port: number): Promise<string> {
  try {
    await using _cluster = await bootWithDiscovery(port);
    return 'the cluster booted';
  } catch (error) {
    return `${errorMessage(error)}\n${error instanceof ClusterError ? JSON.stringify(error.details) : ''}`;
  }
}

/** If `size` is undefined, the token is not registered. */
async function serveToken(port: number, size: number | undefined): Promise<AsyncDisposable> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-discovery-'));
  const service = await startDiscoveryService({
    listen: { host: '127.0.0.1', port },
    dataDir,
    tokens: size === undefined ? [] : [{ name: 'matrix', size }],
    strict: false,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    onFatal: (error) => expect.unreachable(errorMessage(error)),
  });
  return {
    async [Symbol.asyncDispose]() {
      await service.close();
      rmSync(dataDir, { recursive: true });
    },
  };
}
