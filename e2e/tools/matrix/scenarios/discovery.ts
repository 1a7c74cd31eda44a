// Scenarios in which the discovery service is down, starts late, or has a missing or mismatched token.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { ClusterError } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import { startDiscoveryService } from '@corral/discovery-service';
import { errorMessage, silentLogger, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { readMemberLog } from '../../../support/helpers.js';
import { bootTestCluster } from '../../../support/test-cluster.js';
import type { TestCluster } from '../../../support/test-cluster.js';
import { centralConfig } from '../faults/cloud-config.js';
import type { ScenarioContext } from '../harness/context.js';
import type { Scenario } from './scenario.js';

const token = 'matrix';

function localServiceSkipReason(runtime: RuntimeKind): string | undefined {
  if (runtime === 'process') return undefined;
  return "containers cannot reach a service on the host's loopback address";
}

export const discoveryScenarios: readonly Scenario[] = [
  {
    id: 'E24',
    fault: 'the discovery service stops after the boot, then every node is killed and restarted',
    guarantee: 'no node needs the discovery service after the boot',
    cluster: { workers: 1 },
    async run(context) {
      const names = [...(await context.memberNames()), 'w1'];
      const workload = await context.startWorkload({ through: names });
      await context.cluster.inject({ kind: 'discovery' });
      const { discovery: service } = await context.cluster.status({ units: false });
      const serviceState = await fetch(service?.url ?? '').then(
        () => 'it responds',
        () => 'gone',
      );
      context.check('the discovery service is down', serviceState === 'gone', serviceState);
      for (const name of names) {
        await context.kill(name);
        await context.cluster.act(name, 'start');
        await context.waitUntil(
          ({ nodes }) =>
            nodes.every(({ raft, role }) => role === 'worker' || raft !== null) ? true : undefined,
          'all members to respond',
        );
      }
      await context.waitForWrites(workload, 30);
    },
  },
  {
    id: 'E24b',
    needsCorral: true,
    fault: 'the discovery service starts only after a booting node has failed to reach it',
    guarantee: 'nodes retry, log the retries, and boot',
    skipReason: localServiceSkipReason,
    run: (context) =>
      withDiscoveryService(context, { isLate: true, size: 3 }, async (boot) => {
        const elapsedMs = await context.measureMs(async () => {
          await using cluster = await boot();
          const logs = await Promise.all(
            ['n1', 'n2', 'n3'].map((name) => readMemberLog(cluster, name, 200)),
          );
          context.check(
            'the node logs its retry',
            logs.some((log) => log.includes('retrying')),
          );
        });
        context.recordMetric('booted after', elapsedMs, 'ms', { max: 20_000 });
      }),
  },
  {
    id: 'E24c',
    needsCorral: true,
    fault: 'the discovery token is unknown',
    guarantee: 'the boot fails immediately and reports why',
    skipReason: localServiceSkipReason,
    run: (context) =>
      withDiscoveryService(context, { isLate: false, size: undefined }, async (boot) => {
        let bootError = 'it booted';
        const elapsedMs = await context.measureMs(async () => {
          bootError = await boot().then(() => 'it booted', formatErrorWithDetails);
        });
        context.check(
          'the error gives the reason',
          /token not found or expired/.test(bootError),
          bootError,
        );
        context.recordMetric('after', elapsedMs, 'ms', { max: 10_000 });
      }),
  },
  {
    id: 'E24d',
    needsCorral: true,
    fault: 'the discovery token expects more members than start',
    guarantee: 'the boot times out and reports what it was waiting for',
    skipReason: localServiceSkipReason,
    run: (context) =>
      withDiscoveryService(context, { isLate: false, size: 5 }, async (boot) => {
        const bootError = await boot().then(() => 'it booted', formatErrorWithDetails);
        context.check(
          'the error says what the boot was waiting for',
          /waiting for 2 more/.test(bootError),
          bootError,
        );
      }),
  },
];

/**
 * Calls `body` with a function that boots a cluster against a local discovery service. With
 * `isLate`, the service starts only after a node has failed to connect. If `size` is undefined, the
 * discovery token is not registered.
 */
async function withDiscoveryService(
  context: ScenarioContext,
  service: { readonly isLate: boolean; readonly size: number | undefined },
  body: (boot: () => Promise<TestCluster>) => Promise<void>,
): Promise<void> {
  await context.startWorkload();
  const port = await freePort();
  const dataDir = mkdtempSync(join(context.cluster.home, 'discovery-'));
  const { isLate, size } = service;
  const servicePromise = (isLate ? dropFirstConnection(port) : Promise.resolve()).then(() =>
    startDiscoveryService({
      listen: { host: '127.0.0.1', port },
      dataDir,
      tokens: size === undefined ? [] : [{ name: token, size }],
      strict: false,
      clock: systemClock,
      prng: context.prng,
      logger: silentLogger,
      pid: process.pid,
      onFatal: (error) => context.violations.push(errorMessage(error)),
    }),
  );
  const central = centralConfig({ etcd2: { discovery: `http://127.0.0.1:${port}/${token}` } });
  try {
    if (!isLate) await servicePromise;
    await body(() => bootTestCluster({ workers: 0, cloudConfigs: { central } }));
  } finally {
    await (await servicePromise).close();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

async function dropFirstConnection(port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  await once(server, 'connection');
  server.close();
  await once(server, 'close');
}

/** The details include the node's log lines. */
function formatErrorWithDetails(error: unknown): string {
  const details = error instanceof ClusterError ? JSON.stringify(error.details) : '';
  return `${errorMessage(error)}\n${details}`;
}
