// Scenarios with disks that are full, return errors, or are slow.
import type { EtcdClient } from '@corral/etcd-client';
import { errorMessage, systemClock } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import { injectSyscallFault, straceSkipReason } from '../faults/strace.js';
import { Volume, volumeSkipReason } from '../faults/volume.js';
import { findMemberPid } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { longestGapMs, writeLatencyMs } from './latency.js';
import type { Scenario } from './scenario.js';

/** CoreOS's default restart delay of ten seconds would only slow these scenarios down. */
const fastRestartConfig = centralConfig({ service: ['RestartSec=1s', 'StartLimitInterval=0'] });
const diskMiB = 48;

export const diskScenarios: readonly Scenario[] = [
  {
    id: 'E15',
    needsCorral: true,
    fault: "a follower's disk is full",
    guarantee: 'the others continue; the member recovers by itself once space is freed',
    skipReason: volumeSkipReason,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, ([, follower = '']) => [follower]),
  },
  {
    id: 'E15b',
    needsCorral: true,
    fault: "the leader's disk is full",
    guarantee: 'writes continue; the member recovers by itself once space is freed',
    skipReason: volumeSkipReason,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, ([leader = '']) => [leader]),
  },
  {
    id: 'E15c',
    needsCorral: true,
    fault: 'every disk is full',
    guarantee:
      'writes are rejected with a clear error and reads continue; writes resume once space is freed',
    skipReason: volumeSkipReason,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, (names) => names),
  },
  {
    id: 'E16',
    needsCorral: true,
    fault: 'one log write on the leader fails with EIO',
    guarantee:
      'the member exits within 1 s; a new leader is elected; the member is intact after a restart',
    isShort: true,
    skipReason: straceSkipReason,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: failWalWrite,
  },
  {
    id: 'E17',
    needsCorral: true,
    fault: "a follower's log writes take 100 ms, 2 s, or forever",
    guarantee: "the other members are unaffected: the leader's write latency stays the same",
    skipReason: straceSkipReason,
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
      const workload = await context.startWorkload({
        clients: 6,
        through: [leader, otherFollower],
      });
      const baselineP50 = await measureWriteP50(context, 2_000);
      context.recordMetric('p50 before', baselineP50, 'ms');
      for (const [label, delayUs] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
        ['forever', 600_000_000],
      ] as const) {
        const diskFault = await injectSyscallFault(
          context,
          follower,
          `pwrite64:delay_enter=${delayUs}`,
        );
        const p50 = await measureWriteP50(context, 4_000);
        await diskFault.release();
        context.recordMetric(`${label}: p50`, p50, 'ms', { max: Math.max(20, 3 * baselineP50) });
      }
      await context.waitForWrites(workload, 20);
    },
  },
  {
    id: 'E17b',
    needsCorral: true,
    fault: "the leader's log writes take 100 ms or 2 s, with quick failover",
    guarantee: 'writes continue, because the followers form a majority without that disk',
    skipReason: straceSkipReason,
    cluster: { failover: 'quick' },
    async run(context) {
      const [leader = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 6 });
      for (const [label, delayUs] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
      ] as const) {
        const diskFault = await injectSyscallFault(
          context,
          leader,
          `pwrite64:delay_enter=${delayUs}`,
        );
        const from = systemClock.now();
        context.recordMetric(`${label}: p50`, await measureWriteP50(context, 4_000), 'ms');
        context.recordMetric(
          `${label}: longest write gap`,
          longestGapMs(workload.history, { from }),
          'ms',
          {
            max: 5_000,
          },
        );
        await diskFault.release();
      }
    },
  },
];

async function failWalWrite(context: ScenarioContext): Promise<void> {
  const [leader = ''] = await context.memberNames();
  const workload = await context.startWorkload({ clients: 6 });
  const pid = await findMemberPid(context, leader);
  const from = systemClock.now();
  await injectSyscallFault(context, leader, 'pwrite64:error=EIO:when=1');
  const exitMs = await context.measureMs(() =>
    context.waitUntil(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft === null ? true : undefined,
      'etcd to exit',
    ),
  );
  await context.waitForWrites(workload, 50);
  context.recordMetric('member exited after', exitMs, 'ms', { max: 1_000 });
  context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
    max: 3_000,
  });
  await context.waitForHealthy();
  const log = await context.readLog(leader);
  context.check('the member logs EIO', log.includes('EIO'), 'its log does not mention it');
  context.check('it was restarted', (await findMemberPid(context, leader)) !== pid);
}

async function measureWriteP50(context: ScenarioContext, durationMs: number): Promise<number> {
  const from = systemClock.now();
  await context.sleep(durationMs);
  const [workload] = context.workloads;
  return workload === undefined ? Number.NaN : writeLatencyMs(workload.history, { from }).p50;
}

/** Fills the disks of the selected nodes, then writes enough to exhaust the members' preallocated WAL space. */
async function fillDisks(
  context: ScenarioContext,
  selectNodes: (names: string[]) => string[],
): Promise<void> {
  const fullNodes = selectNodes(await context.memberNames());
  const volumes = new Map<string, Volume>();
  for (const name of fullNodes) volumes.set(name, await Volume.mountTmpfs(context, name, diskMiB));
  await context.waitForHealthy();
  const isMinority = fullNodes.length === 1;
  const workload = await context.startWorkload({ clients: 4 });
  for (const volume of volumes.values()) volume.fill();
  const from = systemClock.now();
  // If only one disk is full, send the writes to the other members, because the full member would
  // reject them.
  const clientNodes = (await context.memberNames()).filter(
    (name) => !isMinority || !fullNodes.includes(name),
  );
  const client = await context.createClient(clientNodes, 3_000);
  const writeErrors = await writeLargeValues(client, 40);
  if (isMinority) {
    await context.waitForWrites(workload, 50);
    context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
      max: 4_000,
    });
    const log = await context.readLog(fullNodes[0] ?? '', 400);
    context.check(
      'the member logs that the disk is full',
      // Accept both messages. A member that has restarted on the full disk logs the operating
      // system's error instead of its own.
      /disk is full|no space left/.test(log),
      log.slice(-300),
    );
  } else {
    context.check(
      'writes are rejected with a clear error',
      writeErrors.some((text) => /disk|space/i.test(text)),
      writeErrors.at(-1) ?? 'none was rejected',
    );
    const readError = await client.keys.get('/large').then(() => '', errorMessage);
    context.check('reads continue', readError === '', readError);
  }
  for (const volume of volumes.values()) volume.freeSpace();
  const recoveryMs = await context.measureMs(async () => {
    await context.waitForHealthy(30_000);
    await context.waitForWrites(workload, 10);
  });
  context.recordMetric('recovered after', recoveryMs, 'ms', { max: 30_000 });
}

/** Grows the WAL by `mebibytes`, and returns the errors of failed writes. Gives up after 20 errors. */
async function writeLargeValues(client: EtcdClient, mebibytes: number): Promise<readonly string[]> {
  const value = 'x'.repeat(256 * 1024);
  const writeErrors: string[] = [];
  for (let i = 0; i < mebibytes * 4 && writeErrors.length < 20; i += 1) {
    await client.keys.set('/large', value).catch((error: unknown) => {
      writeErrors.push(errorMessage(error));
    });
  }
  return writeErrors;
}
