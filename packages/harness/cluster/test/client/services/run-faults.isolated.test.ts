// Tests what `runFaults` adds to the check's engine, which a scripted run replaces.
import { prepareFaults } from '@corral/check/service';
import type { RunningWorkload } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import { expect, it, vi } from 'vitest';
import { runFaults } from '../../../src/client/services/run-faults.js';
import type { RunFaultsOptions } from '../../../src/client/services/run-faults.js';
import type { HostCluster } from '../../../src/client/services/service-cluster.js';

type FaultRun = Awaited<ReturnType<ReturnType<typeof prepareFaults>>>;

vi.mock('@corral/check/service', { spy: true });
vi.mock('../../../src/client/services/checked-service.js', () => ({
  openService: () =>
    Promise.resolve({
      syncDisks: () => Promise.resolve(),
      requireRoom: () => Promise.reject(new ClusterError('E_DISK_LOW', 'the disk of db is full')),
    }),
}));

function run(options: RunFaultsOptions, ending: Partial<FaultRun> = {}) {
  const result = { gaps: [], notes: [], damage: [], injected: [], hasAnomaly: false, ...ending };
  vi.mocked(prepareFaults).mockReturnValue(() => Promise.resolve(result as unknown as FaultRun));
  const workload = { progress: () => Promise.resolve() } as unknown as RunningWorkload;
  return runFaults({} as HostCluster, [workload], options, {});
}

it.for([
  [{}, true],
  [{ forMs: 5_000 }, false],
] as const)('runs every planned round with %j: %s', async ([options, runsAllSituations]) => {
  await run(options);

  expect(vi.mocked(prepareFaults).mock.lastCall?.[1]).toMatchObject({ runsAllSituations });
});

it.for([{ hasAnomaly: true }, { runError: new ClusterError('E_TIMEOUT', 'no recovery') }])(
  'blames a full disk instead of the service',
  async (ending) => {
    await expect(run({}, ending)).rejects.toMatchObject({ code: 'E_DISK_LOW' });
  },
);
