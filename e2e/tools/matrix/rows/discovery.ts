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
import { World } from '../../../support/world.js';
import { centralConfig } from '../means/cloud-config.js';
import type { Stage } from '../stage/stage.js';
import type { Row } from './row.js';

const token = 'matrix';

function ownService(runtime: RuntimeKind): string | undefined {
  if (runtime === 'process') return undefined;
  return "containers cannot reach a service on the host's loopback address";
}

export const discovery: readonly Row[] = [
  {
    id: 'E24',
    fault: 'the discovery service is gone after boot; every node is killed and started',
    promise: 'nobody needs it any more',
    cluster: { workers: 1 },
    async run(stage) {
      const names = [...(await stage.names()), 'w1'];
      const load = await stage.load({ through: names });
      await stage.cluster.inject({ kind: 'discovery' });
      const { discovery: service } = await stage.cluster.status({ units: false });
      const answer = await fetch(service?.url ?? '').then(
        () => 'it answers',
        () => 'gone',
      );
      stage.holds('the service is gone', answer === 'gone', answer);
      for (const name of names) {
        await stage.kill(name);
        await stage.cluster.act(name, 'start');
        await stage.world.until(
          ({ nodes }) =>
            nodes.every(({ raft, role }) => role === 'worker' || raft !== null) ? true : undefined,
          'all members to respond',
        );
      }
      await stage.progress(load, 30);
    },
  },
  {
    id: 'E24b',
    needsCorral: true,
    fault: 'the discovery service comes when a node that boots has asked for it in vain',
    promise: 'nodes ask again, say so in their logs, and boot',
    missing: ownService,
    run: (stage) =>
      withService(stage, { isLate: true, size: 3 }, async (boot) => {
        const ms = await stage.time(async () => {
          await using world = await boot();
          const logs = await Promise.all(['n1', 'n2', 'n3'].map((name) => world.log(name, 200)));
          stage.holds(
            'its log says that it tries again',
            logs.some((log) => log.includes('retrying')),
          );
        });
        stage.saw('booted after', ms, 'ms', { most: 20_000 });
      }),
  },
  {
    id: 'E24c',
    needsCorral: true,
    fault: 'the discovery token is not known',
    promise: 'the boot ends at once and says why',
    missing: ownService,
    run: (stage) =>
      withService(stage, { isLate: false, size: undefined }, async (boot) => {
        let why = 'it booted';
        const ms = await stage.time(async () => {
          why = await boot().then(() => 'it booted', explained);
        });
        stage.holds('it says why', /token not found or expired/.test(why), why);
        stage.saw('after', ms, 'ms', { most: 10_000 });
      }),
  },
  {
    id: 'E24d',
    needsCorral: true,
    fault: 'the discovery token is for more members than come',
    promise: 'the boot ends in time and says whom it waits for',
    missing: ownService,
    run: (stage) =>
      withService(stage, { isLate: false, size: 5 }, async (boot) => {
        const why = await boot().then(() => 'it booted', explained);
        stage.holds('it says whom it waits for', /waiting for 2 more/.test(why), why);
      }),
  },
];

/**
 * Starts a local discovery service, and passes `body` a function that boots a cluster against it.
 * With `isLate`, the service starts only after a node's first attempt fails. Without `size`, the
 * service does not know the token.
 */
async function withService(
  stage: Stage,
  service: { readonly isLate: boolean; readonly size: number | undefined },
  act: (boot: () => Promise<World>) => Promise<void>,
): Promise<void> {
  await stage.load();
  const port = await freePort();
  const dataDir = mkdtempSync(join(stage.world.home, 'discovery-'));
  const { isLate, size } = service;
  const running = (isLate ? askedInVain(port) : Promise.resolve()).then(() =>
    startDiscoveryService({
      listen: { host: '127.0.0.1', port },
      dataDir,
      tokens: size === undefined ? [] : [{ name: token, size }],
      strict: false,
      clock: systemClock,
      prng: stage.prng,
      logger: silentLogger,
      pid: process.pid,
      onFatal: (error) => stage.reasons.push(errorMessage(error)),
    }),
  );
  const central = centralConfig({ etcd2: { discovery: `http://127.0.0.1:${port}/${token}` } });
  try {
    if (!isLate) await running;
    await act(() => World.boot({ workers: 0, cloudConfigs: { central } }));
  } finally {
    await (await running).close();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

/** Listens on `port`, drops the first connection, and then frees the port. */
async function askedInVain(port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  await once(server, 'connection');
  server.close();
  await once(server, 'close');
}

/** Returns the error's message and its details, which include the node's log lines. */
function explained(error: unknown): string {
  const details = error instanceof ClusterError ? JSON.stringify(error.details) : '';
  return `${errorMessage(error)}\n${details}`;
}
