// A failover test. It runs a workload, isolates the leader, kills the next leader, and then checks
// what the clients observed.
//
//     npx vitest run examples/failover
import { expect, test } from 'corral/vitest';

test(
  'loses no acknowledged write when two leaders fail in a row',
  { timeout: 120_000 },
  async ({ cluster, seed }) => {
    const workload = cluster.workload({ clients: 4, keys: 6, rate: 400, seed });
    await workload.start();

    const firstLeader = await cluster.waitFor.leader();
    await cluster.isolate(firstLeader.name);
    const secondLeader = await cluster.waitFor.leader({ not: firstLeader });
    await workload.progress(50);
    await cluster.kill(secondLeader.name);
    await cluster.heal();
    await cluster.waitFor.converged({ within: '30s' });

    const history = await workload.stop();
    expect(history).toHaveLostNoAcknowledgedWrite();
    expect(history).toBeLinearizable();
    expect(history).toHaveWriteGapBelow('30s');
  },
);
