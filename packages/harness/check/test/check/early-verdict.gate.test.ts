// A check ends as soon as a violation is certain, and only then. Each check here has an hour, and a
// cluster that never recovers, so a test times out if the check waits.
import { checkHistory } from '@corral/history-checker';
import { ClusterError, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { CheckOptions } from '../../src/check/options.js';
import { runWorkloads } from '../../src/check/run.js';
import type { CheckedCluster } from '../../src/check/run.js';
import { abortWaitsOn } from '../../src/check/sequences/sequence.js';
import type { SequenceCluster } from '../../src/check/sequences/sequence.js';
import { evaluateHistory } from '../../src/report/report.js';
import type { WaitOptions } from '../../src/cluster-waiter.js';
import { RecordingClient } from '../../src/workload/recording-client.js';
import { Workload } from '../../src/workload/workload.js';
import { toRound } from '../support/fake-service.js';
import { FakeStore } from '../support/fake-store.js';
import { createFakeTarget } from '../support/fake-target.js';

const hourMs = 3_600_000;
const hang = ({ signal }: WaitOptions = {}): Promise<never> =>
  systemClock.sleep(hourMs, { signal }) as Promise<never>;
const listStores = (store: FakeStore) => () => Promise.resolve([{ name: 'n1', url: store.url }]);

/** `onRecovery` is called when the check starts to wait for the recovery from its first fault. */
async function checkStuckCluster(
  onRecovery: (store: FakeStore) => void,
  overrides: Partial<CheckOptions> = {},
) {
  const store = await FakeStore.start();
  const cluster: CheckedCluster = {
    workload: (options) => new Workload(options, { stores: listStores(store) }),
    heal: () => Promise.resolve(),
    waitFor: { converged: hang },
  };
  const options = {
    workload: 'register',
    timeMs: hourMs,
    seed: 1,
    clients: 2,
    rate: 100,
    ...overrides,
  } as const;
  const round = { ...toRound('kill w1'), restMs: 0, holdMs: 0 };
  return runWorkloads(cluster, options, ({ violated, hasAnomaly }) => {
    const waitUntilReady = (): Promise<never> => {
      onRecovery(store);
      return hang({ signal: violated });
    };
    return { target: createFakeTarget({ hasAnomaly, waitUntilReady }), plan: { first: [round] } };
  });
}

describe('a check whose cluster does not recover', { timeout: 45_000 }, () => {
  it('ends when the history shows a violation', async () => {
    const run = await checkStuckCluster((store) => (store.mode = 'lose-writes'));

    expect(evaluateHistory(run.history)).toMatchObject({ verdict: 'violation' });
    expect(run).toMatchObject({ faults: { kill: 1 }, equalAfterMs: undefined, trouble: undefined });
  });

  it('ends when a member has crashed, and does not pass if that is not confirmed', async () => {
    let callCount = 0;
    const hasCrashed = () => Promise.resolve((callCount += 1) === 1);

    const run = await checkStuckCluster(() => undefined, { hasCrashed });

    expect(run.trouble?.message).toContain('could not confirm');
  });
});

it('gives up the final reads once the members have diverged', { timeout: 45_000 }, async () => {
  const error = new ClusterError('E_DIVERGED', 'members have different data');
  const workload = {
    history: { operations: [], marks: [] },
    counts: { operations: Infinity },
    start: () => Promise.resolve(),
    progress: () => Promise.resolve(),
    halt: () => Promise.resolve(),
    stop: (_: number, signal: AbortSignal) => hang({ signal }),
  } as unknown as Workload;
  const cluster = {
    workload: () => workload,
    heal: () => Promise.resolve(),
    waitFor: { converged: () => Promise.reject(error) },
  };
  const options = { workload: 'register', timeMs: 0, seed: 1, clients: 1 } as const;
  const prepare = () => ({ target: createFakeTarget(), plan: { first: [] } });

  expect((await runWorkloads(cluster, options, prepare)).trouble).toBe(error);
});

it('interrupts the waits and the repeated requests of a sequence', async () => {
  const store = await FakeStore.start();
  store.mode = 'leaderless';
  const recordingClient = new RecordingClient({ apis: ['v2'], stores: listStores(store) });
  const violated = new AbortController();
  const [cluster, client] = abortWaitsOn(
    violated.signal,
    { waitFor: { leader: hang } } as unknown as SequenceCluster,
    recordingClient,
  );
  const waits = Promise.allSettled([cluster.waitFor.leader(), client.via('n1').put('a', '1')]);

  violated.abort();

  const aborted = { status: 'rejected', reason: violated.signal.reason as unknown };
  expect(await waits).toEqual([aborted, aborted]);
  await recordingClient.halt();
});

it('never finds a violation in the settled history of a correct store', async () => {
  const store = await FakeStore.start();
  const options = { seed: 1, clients: 16, keys: 1 };
  await using workload = new Workload(options, { stores: listStores(store) });
  await workload.start();
  const verdicts = new Set<string>();

  for (let round = 0; round < 100; round += 1) {
    await workload.progress(2, 50_000);
    verdicts.add(checkHistory(workload.settledHistory).kind);
  }

  expect([...verdicts]).toEqual(['linearizable']);
  expect(workload.settledHistory.operations.length).toBeGreaterThan(100);
});
