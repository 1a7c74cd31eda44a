// Scenarios with disks that are full, return errors, or are slow.
import type { EtcdClient } from '@corral/etcd-client';
import { errorMessage, systemClock } from '@corral/kit';
import { centralConfig } from '../means/cloud-config.js';
import { disturb, straceMissing } from '../means/strace.js';
import { Volume, volumeMissing } from '../means/volume.js';
import { storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { longestGapMs, writeTimesMs } from './latency.js';
import type { Row } from './row.js';

/** Restarts etcd after one second. CoreOS's ten-second delay would only make these scenarios slower. */
const fastRestartConfig = centralConfig({ service: ['RestartSec=1s', 'StartLimitInterval=0'] });
const diskMiB = 48;

export const disks: readonly Row[] = [
  {
    id: 'E15',
    needsCorral: true,
    fault: "a follower's disk is full",
    promise: 'the others go on; with room again the member is back by itself',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, ([, follower = '']) => [follower]),
  },
  {
    id: 'E15b',
    needsCorral: true,
    fault: "the leader's disk is full",
    promise: 'writes go on; with room again the member is back by itself',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, ([leader = '']) => [leader]),
  },
  {
    id: 'E15c',
    needsCorral: true,
    fault: 'every disk is full',
    promise: 'writes are refused in clear words, reads go on; with room again writes do too',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: (context) => fillDisks(context, (names) => names),
  },
  {
    id: 'E16',
    needsCorral: true,
    fault: 'one write of the leader to its log fails with EIO',
    promise: 'its store ends within 1 s; another leads; started again it is whole',
    short: true,
    missing: straceMissing,
    cluster: { cloudConfigs: { central: fastRestartConfig } },
    run: failWalWrite,
  },
  {
    id: 'E17',
    needsCorral: true,
    fault: "a follower's write to its log takes 100 ms, 2 s, for ever",
    promise: "nobody else notices: the leader's writes stay as quick",
    missing: straceMissing,
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.names();
      const workload = await context.load({ clients: 6, through: [leader, otherFollower] });
      const baselineP50 = await measureWriteP50(context, 2_000);
      context.saw('p50 before', baselineP50, 'ms');
      for (const [label, delayUs] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
        ['for ever', 600_000_000],
      ] as const) {
        const diskFault = await disturb(context, follower, `pwrite64:delay_enter=${delayUs}`);
        const p50 = await measureWriteP50(context, 4_000);
        await diskFault.release();
        context.saw(`${label}: p50`, p50, 'ms', { most: Math.max(20, 3 * baselineP50) });
      }
      await context.progress(workload, 20);
    },
  },
  {
    id: 'E17b',
    needsCorral: true,
    fault: "the leader's write to its log takes 100 ms, 2 s",
    promise: 'writes go on: the others are a majority without its disk',
    missing: straceMissing,
    async run(context) {
      const [leader = ''] = await context.names();
      const workload = await context.load({ clients: 6 });
      for (const [label, delayUs] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
      ] as const) {
        const diskFault = await disturb(context, leader, `pwrite64:delay_enter=${delayUs}`);
        const from = systemClock.now();
        context.saw(`${label}: p50`, await measureWriteP50(context, 4_000), 'ms');
        context.saw(`${label}: no write for`, longestGapMs(workload.history, { from }), 'ms', {
          most: 5_000,
        });
        await diskFault.release();
      }
    },
  },
];

async function failWalWrite(context: Stage): Promise<void> {
  const [leader = ''] = await context.names();
  const workload = await context.load({ clients: 6 });
  const pid = await storePid(context, leader);
  const from = systemClock.now();
  await disturb(context, leader, 'pwrite64:error=EIO:when=1');
  const exitMs = await context.time(() =>
    context.world.until(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft === null ? true : undefined,
      'etcd to exit',
    ),
  );
  await context.progress(workload, 50);
  context.saw('its store ended after', exitMs, 'ms', { most: 1_000 });
  context.saw('no write for', longestGapMs(workload.history, { from }), 'ms', { most: 3_000 });
  await context.world.healthy();
  const log = await context.world.log(leader);
  context.holds('its log names EIO', log.includes('EIO'), 'its log says nothing of it');
  context.holds('it was started again', (await storePid(context, leader)) !== pid);
}

/** Returns the median write latency over the next `durationMs`. */
async function measureWriteP50(context: Stage, durationMs: number): Promise<number> {
  const from = systemClock.now();
  await context.sleep(durationMs);
  const [workload] = context.loads;
  return workload === undefined ? Number.NaN : writeTimesMs(workload.history, { from }).p50;
}

/** Fills the disks of the selected nodes, then writes more than the members have preallocated. */
async function fillDisks(
  context: Stage,
  selectNodes: (names: string[]) => string[],
): Promise<void> {
  const fullNodes = selectNodes(await context.names());
  const volumes = new Map<string, Volume>();
  for (const name of fullNodes) volumes.set(name, await Volume.small(context, name, diskMiB));
  await context.world.healthy();
  const isMinority = fullNodes.length === 1;
  const workload = await context.load({ clients: 4 });
  for (const volume of volumes.values()) volume.fill();
  const from = systemClock.now();
  // If only one disk is full, send the writes to the other members, because the full member would
  // reject them.
  const clientNodes = (await context.names()).filter(
    (name) => !isMinority || !fullNodes.includes(name),
  );
  const client = await context.world.client(clientNodes, 3_000);
  const writeErrors = await writeLargeValues(client, 40);
  if (isMinority) {
    await context.progress(workload, 50);
    context.saw('no write for', longestGapMs(workload.history, { from }), 'ms', { most: 4_000 });
    const log = await context.world.log(fullNodes[0] ?? '', 400);
    context.holds(
      'its log says that the disk is full',
      // If the member has restarted in the meantime, it logs the system's error text instead of its
      // own.
      /disk is full|no space left/.test(log),
      log.slice(-300),
    );
  } else {
    context.holds(
      'writes are refused in clear words',
      writeErrors.some((text) => /disk|space/i.test(text)),
      writeErrors.at(-1) ?? 'none was refused',
    );
    const readError = await client.keys.get('/large').then(() => '', errorMessage);
    context.holds('reads go on', readError === '', readError);
  }
  for (const volume of volumes.values()) volume.free();
  const recoveryMs = await context.time(async () => {
    await context.world.healthy(30_000);
    await context.progress(workload, 10);
  });
  context.saw('whole again after', recoveryMs, 'ms', { most: 30_000 });
}

/** Grows the log by overwriting one key with large values, and returns the errors of the writes that failed. */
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
