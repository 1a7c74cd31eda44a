import { systemClock } from '@corral/kit';
import { listMembers, readDurationMs, test } from '../faults/support/matrix-test.js';
import { countCompleted, planFaults, runFault } from './support/random-faults.js';

test('up to a million operations under random faults are linearizable', async ({
  cluster,
  startLoad,
  prng,
}) => {
  const deadline = systemClock.now() + readDurationMs(2);
  // Many clients keep all members busy. Many keys keep the linearizability check fast, because each
  // write without a response stays pending forever.
  const workload = await startLoad({
    clients: 256,
    keys: 2_000,
    rate: undefined,
    watchers: 0,
    through: await listMembers(cluster),
  });
  // Each fault affects one member, so that the cluster keeps its quorum.
  const faults = planFaults(prng, 1);

  do {
    const fault = faults.next().value;
    await runFault(cluster, fault, workload);
    await systemClock.sleep(fault.restMs);
  } while (countCompleted(workload) < 1_000_000 && systemClock.now() < deadline);
});
