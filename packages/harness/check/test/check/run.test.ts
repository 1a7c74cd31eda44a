// Tests what a check reports about the cluster's recovery. After a violation, or after a fault's recovery
// has timed out, it must not wait for the cluster again.
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { toEtcdLayout } from '../../src/check/etcd-target.js';
import { runClients, runWorkloads } from '../../src/check/run.js';
import type { CheckedCluster } from '../../src/check/run.js';
import type { Workload } from '../../src/workload/workload.js';
import { toRound } from '../support/fake-service.js';
import { createFakeTarget } from '../support/fake-target.js';

const round = { ...toRound('kill w1'), restMs: 0, holdMs: 0 };
const prepare = () => ({ target: createFakeTarget(), plan: { first: [round, round] } });

function createBrokenCluster(workloadOverrides: Partial<Workload> = {}): {
  readonly waits: readonly string[];
  readonly cluster: CheckedCluster;
} {
  const waits: string[] = [];
  const workload = {
    directory: '/check',
    history: { operations: [], marks: [] },
    settledHistory: { operations: [], marks: [] },
    counts: { operations: 0 },
    start: () => Promise.resolve(),
    progress: () => Promise.resolve(void waits.push('progress')),
    stop: (ms: number) => Promise.resolve(void waits.push(`stop within ${ms}`)),
    halt: () => Promise.resolve(),
    ...workloadOverrides,
  };
  const cluster = {
    workload: () => workload as unknown as Workload,
    heal: () => Promise.resolve(),
    waitFor: { converged: () => Promise.reject(new Error(String(waits.push('converged')))) },
  } satisfies CheckedCluster;
  return { waits, cluster };
}

it.each([
  ['E_TIMEOUT', ['stop within 10000']],
  ['E_FAILED', ['converged', 'stop within 10000']],
] as const)(
  'after a fault cycle fails with %s, performs only these waits: %j',
  async (code, expected) => {
    const { waits, cluster } = createBrokenCluster();
    const steps: string[] = [];
    const error = new ClusterError(code, 'b did not come back');
    const target = createFakeTarget({
      layout: toEtcdLayout({ nodes: [] }),
      steps: { nemesis: () => Promise.reject(error) },
    });
    const plan = { first: [{ step: 'nemesis', restMs: 0, holdMs: 0, faults: [] }] };
    const onProgress = (step: Step): void => {
      if (!('progress' in step)) steps.push(`${step.name} ${step.state}`);
    };
    const options = { workload: 'register', timeMs: 1, seed: 1, clients: 1, onProgress } as const;
    const run = await runWorkloads(cluster, options, () => ({ target, plan }));

    expect(run.trouble).toBe(error);
    expect(waits).toEqual(expected);
    // The step never reaches 'done', so the progress output shows it as failed.
    expect(steps).toEqual(['nemesis started']);
  },
);

it('after a violation, only makes the final reads, and does not claim that the cluster recovered', async () => {
  const { waits, cluster } = createBrokenCluster();
  const clients = {
    workloads: [cluster.workload({})],
    apis: [undefined],
    violated: AbortSignal.abort(),
  };

  const run = await runClients(cluster, { seed: 1, clients: 1, timeMs: 0 }, prepare, clients);

  expect(waits).toEqual(['stop within 10000']);
  expect(run).toMatchObject({ equalAfterMs: undefined, trouble: undefined });
});

it('names the round after which a member is found to have crashed, and runs no other', async () => {
  const { cluster } = createBrokenCluster();
  const options = { seed: 1, clients: 1, timeMs: 0, hasCrashed: () => Promise.resolve(true) };

  const run = await runClients(
    cluster,
    options,
    ({ hasAnomaly }) => ({ ...prepare(), target: createFakeTarget({ hasAnomaly }) }),
    { workloads: [cluster.workload({})], apis: [] },
  );

  expect(run.failedRound).toMatch(/^round 1: kill w1/);
  expect(run.faults).toEqual({ kill: 1 });
});

describe('after the last fault', () => {
  const error = new ClusterError('E_TIMEOUT', 'a step failed');
  const fail = (): Promise<never> => Promise.reject(error);

  function run(failingStep?: 'heal' | 'progress' | 'v2' | 'v3' | 'stop' | 'finish') {
    const step = (name: string | undefined): Promise<never> =>
      name === failingStep ? fail() : Promise.resolve(undefined as never);
    const { cluster } = createBrokenCluster({
      progress: () => step('progress'),
      stop: () => step('stop'),
    });
    return runClients(
      {
        ...cluster,
        heal: () => step('heal'),
        waitFor: { converged: (options) => step(options?.api) },
      },
      { seed: 1, clients: 1, timeMs: 0 },
      prepare,
      { workloads: [cluster.workload({})], apis: ['v2', 'v3'], finish: () => step('finish') },
    );
  }

  it('reports the injected faults, and that the members converged', async () => {
    expect(await run()).toMatchObject({
      faults: { kill: 2 },
      failedRound: undefined,
      equalAfterMs: expect.any(Number) as number,
      trouble: undefined,
    });
  });

  it.each([
    ['healing fails', 'heal'],
    ['writes do not resume', 'progress'],
    ['the v2 data does not converge', 'v2'],
    ['the v3 data does not converge', 'v3'],
    ['the final reads fail', 'stop'],
    ['the final requests of other clients fail', 'finish'],
  ] as const)('reports no recovery if %s', async (_name, failingStep) => {
    expect(await run(failingStep)).toMatchObject({ equalAfterMs: undefined, trouble: error });
  });
});
