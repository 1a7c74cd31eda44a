// Scenarios that pause a node with SIGSTOP or `docker pause`, and later resume it.
import { systemClock } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import { readMemberMemoryMiB } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { longestGapMs } from './latency.js';
import type { Scenario } from './scenario.js';

export const pauseScenarios: readonly Scenario[] = [
  {
    id: 'E5',
    fault: 'the leader is paused for 0.5, 2 and 20 s',
    guarantee:
      'a new leader is elected; the old one serves nothing stale when it resumes; at most 2 new terms per pause',
    async run(context) {
      for (const seconds of [0.5, 2, 20]) await pauseLeader(context, seconds);
    },
  },
  {
    id: 'E5b',
    fault: 'the leader is paused for 3 s',
    guarantee: 'same as E5, with a single pause',
    run: (context) => pauseLeader(context, 3),
  },
  {
    id: 'E6',
    needsCorral: true,
    fault: 'a follower is paused until the log entries that it needs are compacted',
    guarantee: "the follower catches up from a snapshot; the leader's memory stays bounded",
    cluster: { cloudConfigs: { central: centralConfig({ etcd2: { 'snapshot-count': 200 } }) } },
    async run(context) {
      const [leader = '', follower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 16, through: [leader] });
      const memoryBefore = await readMemberMemoryMiB(context, leader);
      await context.pause(follower);
      // Force log compaction by writing more than `snapshot-count` plus the 5,000 entries that are
      // kept after a snapshot.
      await context.waitForWrites(workload, 7_000);
      const memoryAfter = await readMemberMemoryMiB(context, leader);
      await context.cluster.heal();
      await context.waitForHealthy();
      await context.expectReplicated('/corral/ready', await writeMarker(context));
      const log = await context.readLog(follower, 400);
      context.check(
        'caught up by snapshot',
        log.includes('restored snapshot of the leader'),
        'the log of the follower mentions no snapshot',
      );
      context.recordMetric('memory of the leader before', memoryBefore, 'MiB');
      context.recordMetric('with 7,000 writes behind', memoryAfter, 'MiB', {
        max: memoryBefore + 150,
      });
    },
  },
];

/**
 * Pauses the leader while each client is pinned to one node. The old leader's clients receive its
 * first responses after it resumes, so the history shows whether those are stale.
 */
async function pauseLeader(context: ScenarioContext, seconds: number): Promise<void> {
  const names = await context.memberNames();
  const [leader = ''] = names;
  const workload =
    context.workloads[0] ?? (await context.startWorkload({ clients: 6, through: names }));
  const term = context.leaders.highestTerm;
  const from = systemClock.now();
  await context.pause(leader);
  await context.sleep(seconds * 1_000);
  await context.cluster.heal({ node: leader });
  await context.waitForWrites(workload, 20);
  await context.waitForHealthy();
  const label = `${seconds} s:`;
  context.recordMetric(
    `${label} longest write gap`,
    longestGapMs(workload.history, { from }),
    'ms',
    {
      max: 3_000,
    },
  );
  context.recordElections(`${label} new terms`, context.leaders.highestTerm - term, 2);
}

async function writeMarker(context: ScenarioContext): Promise<string> {
  const client = await context.createClient();
  return (await client.keys.set('/corral/ready', String(context.seed))).node.value ?? '';
}
