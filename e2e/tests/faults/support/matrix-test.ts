// The `test` of the fault matrix: `failoverTest` with a standard client load and with time limits.
import type { Cluster, Workload, WorkloadOptions } from '@corral/cluster';
import type { EtcdClient } from '@corral/etcd-client';
import { seededPrng } from '@corral/kit';
import { failoverTest } from 'corral/vitest';
import { createClient, stopClients } from '../../../support/helpers.js';
import { parseChoice, parsePositive } from '../../../support/parse-options.js';
import { Limits } from './limits.js';

export const usesContainers =
  parseChoice('CORRAL_RUNTIME', process.env['CORRAL_RUNTIME'] || 'process', [
    'process',
    'docker',
  ]) === 'docker';

/** For anything that must happen eventually. It is generous, because the tests check their limits separately. */
export const eventually = { within: 60_000 };

/** A follower starts an election after 1 to 2 s without a leader. */
export const electionMsMax = 2_000;
/**
 * A write that was sent to a lost leader fails only after 7 s. Clients that give up sooner reveal when
 * the cluster accepts writes again.
 */
export const shortTimeout = { timeoutMs: 500 };
/** The longest write gap that clients with `shortTimeout` see if the first election ends in a split vote. */
export const failoverMsMax = 2 * electionMsMax + shortTimeout.timeoutMs;
/** For tests that count failed requests, in which a slow response on a busy host must not count. */
export const longTimeout = { timeoutMs: 30_000 };

export const test = failoverTest
  .extend('prng', ({ seed }) => seededPrng(seed))
  .extend('limits', ({ task }) => new Limits(task.name))
  /** Starts a workload with watchers, and with v3 also a lock workload. It uses v2 unless that is ruled out. */
  .extend('startLoad', ({ monitor, limits, onTestFinished }) => {
    // This hook runs after the monitor's checks.
    onTestFinished(() => limits.expectDuration('convergence', monitor.convergenceMs ?? 0, 10_000));
    const [api] = monitor.client.histories.keys();
    return async (options: WorkloadOptions = {}): Promise<Workload> => {
      const workload = await monitor.startWorkload({ api, watchers: 2, rate: 200, ...options });
      const { through } = options;
      if (api === 'v3')
        await monitor.startWorkload({ api, keys: 'lock', ...(through && { through }) });
      await waitForWrites(workload, 20);
      return workload;
    };
  })
  /** Creates a v2 client whose requests are not recorded. */
  .extend('connect', ({ cluster }, { onCleanup }) => {
    onCleanup(() => stopClients(cluster));
    return (nodes?: readonly string[], timeoutMs?: number): Promise<EtcdClient> =>
      createClient(cluster, nodes, timeoutMs);
  });

/** For tests that a real etcd cannot run, because they need the v2 API, Corral's files or a machine fault. */
export const corralTest = test.extend('spec', { store: 'corral' });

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
