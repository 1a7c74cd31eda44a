import { readdirSync } from 'node:fs';
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { findMemberPid, readMemberMemoryMiB } from '../../support/member-process.js';
import { findDataDir } from './support/data-dir.js';
import { compareThirds, writeLatencyMs } from './support/latency.js';
import {
  failoverMode,
  listMembers,
  readDurationMs,
  test,
  usesContainers,
} from './support/matrix-test.js';
import { planFaults, runFault } from './support/random-faults.js';

const minuteMs = 60_000;
/** The rate is low so that the host stays usable. */
const load = { clients: 6, keys: 100, rate: 100 };
/** How much each resource may grow, on top of half of its initial use. */
const allowedGrowth = { memoryMiB: 60, openFiles: 30, filesOnDisk: 6 };
type Sample = typeof allowedGrowth;

test('with a random fault every minute, memory, open files, files on disk and latency do not grow', async ({
  cluster,
  client,
  startLoad,
  prng,
  seed,
  limits,
  pool,
}) => {
  const members = await listMembers(cluster);
  const workload = await startLoad(load);
  const faults = planFaults(prng, 3);
  const samples: Sample[] = [];
  const deadline = systemClock.now() + readDurationMs(3);

  while (systemClock.now() < deadline) {
    const nextFaultAt = Math.min(systemClock.now() + minuteMs, deadline);
    const fault = { ...faults.next().value, holdMs: 1_000 + prng.below(14_000) };
    limits.expectDuration('the recovery', await runFault(cluster, fault, workload), 30_000);
    do {
      for (const node of members) samples.push(await sampleResources(cluster, node));
      await systemClock.sleep(5_000);
    } while (systemClock.now() < nextFaultAt);
  }

  for (const resource of ['memoryMiB', 'openFiles', 'filesOnDisk'] as const) {
    const { first, last } = compareThirds(samples.map((sample) => sample[resource]));
    expect(last, resource).toBeLessThanOrEqual(1.5 * first + allowedGrowth[resource]);
  }
  // A new cluster runs alongside, so that the host's load affects both latencies equally.
  await using newCluster = await pool.acquire({
    workers: 0,
    runtime: usesContainers ? 'docker' : 'process',
    ...(process.env['CORRAL_STORE'] === 'etcd' ? { store: 'etcd' } : { failover: failoverMode }),
  });
  const [api] = client.histories.keys();
  await using newWorkload = newCluster.workload({ ...load, api, seed });
  await newWorkload.start();
  await systemClock.sleep(minuteMs / 2);
  const from = systemClock.now();
  await systemClock.sleep(minuteMs);
  const baseline = writeLatencyMs(newWorkload.history, { from });
  limits.expectDuration(
    'p50',
    writeLatencyMs(workload.history, { from }).p50,
    2 * baseline.p50 + 10,
  );
});

async function sampleResources(cluster: Cluster, node: string): Promise<Sample> {
  return {
    memoryMiB: await readMemberMemoryMiB(cluster, node),
    openFiles: readdirSync(`/proc/${await findMemberPid(cluster, node)}/fd`).length,
    filesOnDisk: readdirSync(await findDataDir(cluster, node), { recursive: true }).length,
  };
}
