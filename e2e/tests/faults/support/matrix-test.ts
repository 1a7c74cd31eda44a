// The `test` of the fault matrix: `failoverTest` with a standard client load and with time limits.
import { acknowledgedChanges, checkWatch } from '@corral/history-checker';
import type { Cluster, Workload, WorkloadOptions } from '@corral/cluster';
import type { EtcdClient } from '@corral/etcd-client';
import { seededPrng } from '@corral/kit';
import { expect, failoverTest } from 'corral/vitest';
import type { TestSpec } from 'corral/vitest';
import { createClient } from '../../../support/helpers.js';
import { parseChoice, parsePositive } from '../../../support/parse-options.js';
import { Limits } from './limits.js';

export const usesContainers =
  parseChoice('CORRAL_RUNTIME', process.env['CORRAL_RUNTIME'] || 'process', [
    'process',
    'docker',
  ]) === 'docker';

export const failoverMode = parseChoice(
  'CORRAL_FAILOVER',
  process.env['CORRAL_FAILOVER'] || 'etcd',
  ['etcd', 'quick'],
);
const isQuick = failoverMode === 'quick';
const baseSpec: TestSpec = isQuick ? { store: 'corral', failover: 'quick' } : {};

/** For anything that must happen eventually. It is generous, because the tests check their limits separately. */
export const eventually = { within: 60_000 };

/** A follower starts an election after 1 to 2 s without a leader. */
export const electionMsMax = 2_000;
/**
 * A write that was sent to a lost leader fails only after 7 s. Clients that give up sooner reveal when
 * the cluster accepts writes again.
 */
export const shortTimeout = { timeoutMs: 500 };
/** The longest write gap that clients with `shortTimeout` see. Without quick failover, it allows for a split vote. */
export const failoverMsMax = isQuick ? 3_000 : 2 * electionMsMax + shortTimeout.timeoutMs;
/** For an isolated leader, a full disk or a membership change, which take longer to notice than a crash. */
export const slowFailoverMsMax = Math.max(failoverMsMax, 4_000);
/** A leader that can send but not receive must step down before the others campaign. */
export const deafLeaderMsMax = isQuick ? 4_500 : failoverMsMax + electionMsMax;
/** For tests that count failed requests, in which a slow response on a busy host must not count. */
export const longTimeout = { timeoutMs: 30_000 };

export const test = failoverTest
  .extend('spec', baseSpec)
  .extend('prng', ({ seed }) => seededPrng(seed))
  .extend('limits', ({ task }) => new Limits(task.name))
  /** Starts a workload with watchers, and with v3 also a lock workload. It uses v2 unless that is ruled out. */
  .extend('startLoad', ({ monitor, limits, onTestFinished }) => {
    // The tests count the leader changes since a fault.
    monitor.leaders.pollIntervalMs = 100;
    // This hook runs after the monitor's checks.
    onTestFinished(() => limits.expectDuration('convergence', monitor.convergenceMs ?? 0, 10_000));
    const [api] = monitor.client.histories.keys();
    return async (options: WorkloadOptions = {}): Promise<Workload> => {
      const workload = await monitor.startWorkload({ api, watchers: 2, rate: 200, ...options });
      const { through } = options;
      const locks =
        api === 'v3'
          ? await monitor.startWorkload({ api, keys: 'lock', ...(through && { through }) })
          : undefined;
      onTestFinished(({ task }) => {
        if (task.result?.state === 'pass') expectActivity(workload, locks);
      });
      await waitForWrites(workload, 20);
      return workload;
    };
  })
  /** Creates a v2 client whose requests are not recorded. */
  .extend('connect', ({ cluster }, { onCleanup }) => {
    const clients: EtcdClient[] = [];
    onCleanup(() => {
      for (const client of clients) client.close();
    });
    return async (nodes?: readonly string[], timeoutMs?: number): Promise<EtcdClient> => {
      const client = await createClient(cluster, nodes, timeoutMs);
      clients.push(client);
      return client;
    };
  });

/** Unlike `test.extend('spec', spec)`, keeps the selected failover mode. */
export function testWith(spec: TestSpec): typeof test {
  return test.extend('spec', { ...baseSpec, ...spec });
}

/** For tests that a real etcd cannot run, because they need the v2 API, Corral's files or a machine fault. */
export const corralTest = testWith({ store: 'corral' });

/** The checks of watches and locks would also pass if nothing had happened. */
function expectActivity({ history }: Workload, locks: Workload | undefined): void {
  if (history.watchers !== undefined && history.watchers.length > 0) {
    const verdict = checkWatch(history.watchers, acknowledgedChanges(history), {
      transactions: true,
    });
    if (verdict.kind === 'complete') expect(verdict.changes, 'changes watched').toBeGreaterThan(0);
  }
  if (locks === undefined) return;
  const holds = locks.history.holds?.filter(({ heldFrom }) => heldFrom !== undefined) ?? [];
  expect(holds.length, 'locks held').toBeGreaterThan(0);
}

export function waitForWrites(workload: Workload, count: number): Promise<void> {
  return workload.progress(count, eventually.within + count * 30);
}

/** Lists the members, with the leader first. */
export async function listMembers(
  cluster: Cluster,
): Promise<[string, string, string, ...string[]]> {
  const { leader, followers } = await cluster.waitFor.roles(eventually);
  return [leader, ...followers];
}

/** Returns the duration that CORRAL_MINUTES sets, in milliseconds. */
export function readDurationMs(defaultMinutes: number): number {
  const text = process.env['CORRAL_MINUTES'] ?? '';
  return 60_000 * (text === '' ? defaultMinutes : parsePositive('CORRAL_MINUTES', text));
}
