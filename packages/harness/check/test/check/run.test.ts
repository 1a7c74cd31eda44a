// After a violation, or after a fault's recovery has timed out, a check must not wait for the cluster again.
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import { expect, it } from 'vitest';
import type { CheckedCluster } from '../../src/check/checked-cluster.js';
import { runCheck, runClients } from '../../src/check/run.js';
import type { Workload } from '../../src/workload/workload.js';

function createBrokenCluster(): {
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
    const plan = {
      first: [{ kind: 'kill', victims: [0], restMs: 0, holdMs: 0, degree: 0 }],
      nameOf: () => 'nemesis',
      strike: () => Promise.reject(error),
    } as const;
    const onProgress = (step: Step): void => void steps.push(`${step.name} ${step.state}`);
    const options = { workload: 'register', timeMs: 1, seed: 1, clients: 1, onProgress } as const;
    const run = await runCheck(cluster, options, plan);

    expect(run.trouble).toBe(error);
    expect(waits).toEqual(expected);
    // The step never reaches 'done', so the progress output shows it as failed.
    expect(steps).toEqual(['nemesis started']);
  },
);

it('after a violation, only makes the final reads, and does not claim that the cluster recovered', async () => {
  const { waits, cluster } = createBrokenCluster();
  const plan = { first: [], nameOf: () => 'nemesis', strike: () => Promise.resolve('') };
  const clients = {
    workloads: [cluster.workload({})],
    apis: [undefined],
    violated: AbortSignal.abort(),
  };

  const run = await runClients(cluster, { clients: 1, timeMs: 0 }, plan, clients);

  expect(waits).toEqual(['stop within 10000']);
  expect(run).toMatchObject({ equalAfterMs: undefined, trouble: undefined });
});
