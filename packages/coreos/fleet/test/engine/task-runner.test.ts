import { silentLogger } from '@corral/kit';
import { expect, it } from 'vitest';
import { EngineMetrics } from '../../src/engine/metrics.js';
import { TaskRunner } from '../../src/engine/task-runner.js';
import { Placements } from '../../src/registry/placements.js';
import { TestCluster } from '../support/cluster.js';
import { StoreConnection } from '../support/store-connection.js';
import { useStore } from '../support/store.js';

const client = useStore();
const unit = 'a.service';

function createRunner(
  cluster: TestCluster,
  connection = new StoreConnection(client()),
): TaskRunner {
  return new TaskRunner({
    placements: new Placements({ etcd: connection.etcd, prefix: cluster.prefix }),
    claims: cluster.claims,
    view: { refresh: () => undefined },
    leadership: { isLeading: true },
    metrics: new EngineMetrics(),
    logger: silentLogger,
  });
}

it.each([
  ['places a unit although the list still has its revoked claim', false, 'm1'],
  ['holds a unit that was claimed again after the revocation', true, undefined],
])('%s', async (_, isClaimedAgain, target) => {
  const cluster = new TestCluster(client());
  await cluster.submit(unit, 'launched');
  await cluster.claims.write('m2', [unit]);
  const revoked = await cluster.claims.list();
  if (isClaimedAgain) await cluster.claims.write('m2', [unit]);

  await createRunner(cluster).run(
    [{ kind: 'place', unit, machineId: 'm1' }],
    await cluster.registry.assignments(),
    Promise.resolve(revoked),
  );

  expect((await cluster.registry.assignments()).jobs.get(unit)?.target).toBe(target);
});

it('gives a unit back to its machine even if the first check of that machine fails', async () => {
  const cluster = new TestCluster(client());
  await cluster.run(unit, 'm2');
  const connection = new StoreConnection(client());
  const runner = createRunner(cluster, connection);
  const outdatedView = await cluster.registry.assignments();
  const removal = { kind: 'remove', unit, machineId: 'm2', reason: '' } as const;
  const addition = { kind: 'place', unit, machineId: 'm1' } as const;
  await cluster.addMachine('m2');
  connection.cutKeys = /machines/;
  await expect(runner.run([removal, addition], outdatedView, Promise.resolve([]))).rejects.toThrow(
    'cut',
  );
  connection.cutKeys = undefined;

  await runner.run([addition], await cluster.registry.assignments(), Promise.resolve([]));

  expect((await cluster.registry.assignments()).jobs.get(unit)?.target).toBe('m2');
});
