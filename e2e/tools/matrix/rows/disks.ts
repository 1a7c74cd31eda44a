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
const restartSoon = centralConfig({ service: ['RestartSec=1s', 'StartLimitInterval=0'] });
const diskMiB = 48;

export const disks: readonly Row[] = [
  {
    id: 'E15',
    needsCorral: true,
    fault: "a follower's disk is full",
    promise: 'the others go on; with room again the member is back by itself',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: restartSoon } },
    run: (stage) => fillDisks(stage, ([, follower = '']) => [follower]),
  },
  {
    id: 'E15b',
    needsCorral: true,
    fault: "the leader's disk is full",
    promise: 'writes go on; with room again the member is back by itself',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: restartSoon } },
    run: (stage) => fillDisks(stage, ([leader = '']) => [leader]),
  },
  {
    id: 'E15c',
    needsCorral: true,
    fault: 'every disk is full',
    promise: 'writes are refused in clear words, reads go on; with room again writes do too',
    missing: volumeMissing,
    cluster: { cloudConfigs: { central: restartSoon } },
    run: (stage) => fillDisks(stage, (names) => names),
  },
  {
    id: 'E16',
    needsCorral: true,
    fault: 'one write of the leader to its log fails with EIO',
    promise: 'its store ends within 1 s; another leads; started again it is whole',
    short: true,
    missing: straceMissing,
    cluster: { cloudConfigs: { central: restartSoon } },
    run: failSync,
  },
  {
    id: 'E17',
    needsCorral: true,
    fault: "a follower's write to its log takes 100 ms, 2 s, for ever",
    promise: "nobody else notices: the leader's writes stay as quick",
    missing: straceMissing,
    async run(stage) {
      const [leader = '', follower = '', other = ''] = await stage.names();
      const load = await stage.load({ clients: 6, through: [leader, other] });
      const calm = await p50Of(stage, 2_000);
      stage.saw('p50 before', calm, 'ms');
      for (const [name, us] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
        ['for ever', 600_000_000],
      ] as const) {
        const disk = await disturb(stage, follower, `pwrite64:delay_enter=${us}`);
        const p50 = await p50Of(stage, 4_000);
        await disk.release();
        stage.saw(`${name}: p50`, p50, 'ms', { most: Math.max(20, 3 * calm) });
      }
      await stage.progress(load, 20);
    },
  },
  {
    id: 'E17b',
    needsCorral: true,
    fault: "the leader's write to its log takes 100 ms, 2 s",
    promise: 'writes go on: the others are a majority without its disk',
    missing: straceMissing,
    async run(stage) {
      const [leader = ''] = await stage.names();
      const load = await stage.load({ clients: 6 });
      for (const [name, us] of [
        ['100 ms', 100_000],
        ['2 s', 2_000_000],
      ] as const) {
        const disk = await disturb(stage, leader, `pwrite64:delay_enter=${us}`);
        const from = systemClock.now();
        stage.saw(`${name}: p50`, await p50Of(stage, 4_000), 'ms');
        stage.saw(`${name}: no write for`, longestGapMs(load.history, { from }), 'ms', {
          most: 5_000,
        });
        await disk.release();
      }
    },
  },
];

async function failSync(stage: Stage): Promise<void> {
  const [leader = ''] = await stage.names();
  const load = await stage.load({ clients: 6 });
  const pid = await storePid(stage, leader);
  const from = systemClock.now();
  await disturb(stage, leader, 'pwrite64:error=EIO:when=1');
  const ended = await stage.time(() =>
    stage.world.until(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft === null ? true : undefined,
      'etcd to exit',
    ),
  );
  await stage.progress(load, 50);
  stage.saw('its store ended after', ended, 'ms', { most: 1_000 });
  stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 3_000 });
  await stage.world.healthy();
  const log = await stage.world.log(leader);
  stage.holds('its log names EIO', log.includes('EIO'), 'its log says nothing of it');
  stage.holds('it was started again', (await storePid(stage, leader)) !== pid);
}

/** Returns the median write latency over the next `durationMs`. */
async function p50Of(stage: Stage, ms: number): Promise<number> {
  const from = systemClock.now();
  await stage.sleep(ms);
  const [load] = stage.loads;
  return load === undefined ? Number.NaN : writeTimesMs(load.history, { from }).p50;
}

/** Fills the disks of the selected nodes, then writes more than the members have preallocated. */
async function fillDisks(stage: Stage, who: (names: string[]) => string[]): Promise<void> {
  const full = who(await stage.names());
  const volumes = new Map<string, Volume>();
  for (const name of full) volumes.set(name, await Volume.small(stage, name, diskMiB));
  await stage.world.healthy();
  const isMinority = full.length === 1;
  const load = await stage.load({ clients: 4 });
  for (const volume of volumes.values()) volume.fill();
  const from = systemClock.now();
  // If only one disk is full, send the writes to the other members, because the full member would
  // reject them.
  const others = (await stage.names()).filter((name) => !isMinority || !full.includes(name));
  const client = await stage.world.client(others, 3_000);
  const refusals = await writeMuch(client, 40);
  if (isMinority) {
    await stage.progress(load, 50);
    stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 4_000 });
    const log = await stage.world.log(full[0] ?? '', 400);
    stage.holds(
      'its log says that the disk is full',
      // If the member has restarted in the meantime, it logs the system's error text instead of its
      // own.
      /disk is full|no space left/.test(log),
      log.slice(-300),
    );
  } else {
    stage.holds(
      'writes are refused in clear words',
      refusals.some((text) => /disk|space/i.test(text)),
      refusals.at(-1) ?? 'none was refused',
    );
    const read = await client.keys.get('/large').then(() => '', errorMessage);
    stage.holds('reads go on', read === '', read);
  }
  for (const volume of volumes.values()) volume.free();
  const back = await stage.time(async () => {
    await stage.world.healthy(30_000);
    await stage.progress(load, 10);
  });
  stage.saw('whole again after', back, 'ms', { most: 30_000 });
}

/** Grows the log by overwriting one key with large values, and returns the errors of the writes that failed. */
async function writeMuch(client: EtcdClient, mebibytes: number): Promise<readonly string[]> {
  const value = 'x'.repeat(256 * 1024);
  const refusals: string[] = [];
  for (let i = 0; i < mebibytes * 4 && refusals.length < 20; i += 1) {
    await client.keys.set('/large', value).catch((error: unknown) => {
      refusals.push(errorMessage(error));
    });
  }
  return refusals;
}
