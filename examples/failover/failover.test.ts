// A failover test. It runs a workload, isolates the leader, kills the next leader, and then checks
// what the clients observed.
//
//     npx vitest run examples/failover
import { expect, test } from 'corral/vitest';

test(
  'loses no acknowledged write when two leaders fail in a row',
  { timeout: 120_000 },
  async ({ cluster, seed }) => {
    const load = cluster.workload({ clients: 4, keys: 6, rate: 400, seed });
    await load.start();

    const old = await cluster.waitFor.leader();
    await cluster.isolate(old.name);
    const next = await cluster.waitFor.leader({ not: old });
    await load.progress(50);
    await cluster.kill(next.name);
    await cluster.heal();
    await cluster.waitFor.converged({ within: '30s' });

    const history = await load.stop();
    expect(history).toHaveLostNoAcknowledgedWrite();
    expect(history).toBeLinearizable();
    expect(history).toHaveWriteGapBelow('30s');
  },
);
