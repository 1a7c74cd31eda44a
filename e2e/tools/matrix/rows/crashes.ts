// Scenarios that kill the leader, a minority, all nodes at once, or random nodes repeatedly.
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';
import { failures, longestGapMs, median, writeTimesMs } from './latency.js';
import type { Row } from './row.js';

const minuteMs = 60_000;

export const crashes: readonly Row[] = [
  {
    id: 'E1',
    fault: 'kill -9 of the leader',
    promise: 'another leads within 3 s (etcd: 2 election time-outs); nothing is lost',
    async run(stage) {
      const load = await stage.load();
      const gaps: number[] = [];
      for (let i = 0; i < 3; i += 1) {
        const { name } = await stage.world.leader();
        const from = systemClock.now();
        await stage.kill(name);
        await stage.progress(load, 50);
        gaps.push(longestGapMs(load.history, { from }));
        await stage.cluster.heal();
        await stage.world.healthy();
      }
      stage.saw('no write for', Math.max(...gaps), 'ms', { most: 3_000 });
    },
  },
  {
    id: 'E2',
    fault: 'kill -9 of two followers of five',
    promise: 'no write through the others fails; p99 at most doubles',
    cluster: { central: 5 },
    async run(stage) {
      const [leader = '', first = '', second = '', ...others] = await stage.names();
      const load = await stage.load({ through: [leader, ...others] });
      const before = systemClock.now();
      await stage.progress(load, 500);
      const from = systemClock.now();
      await stage.kill(first);
      await stage.kill(second);
      await stage.progress(load, 500);
      const to = systemClock.now();
      stage.saw('failed', failures(load.history, { from, to }).length, '', { most: 0 });
      const calm = writeTimesMs(load.history, { from: before, to: from }).p99;
      const { p99 } = writeTimesMs(load.history, { from, to });
      stage.saw('p99 before', calm, 'ms');
      // Always allow 50 ms, because smaller differences are noise from the host.
      stage.saw('p99 after', p99, 'ms', { most: Math.max(50, 2 * calm) });
    },
  },
  {
    id: 'E3',
    fault: 'kill -9 of all at once; a majority starts, then the last',
    promise: 'every acknowledged write is back; service within 3 s of the majority',
    short: true,
    async run(stage) {
      const names = await stage.names();
      const load = await stage.load();
      await stage.progress(load, 200);
      await Promise.all(names.map((name) => stage.kill(name)));
      const start = names.slice(1).map((name) => () => stage.cluster.act(name, 'start'));
      const startMs = await stage.time(() => Promise.all(start.map((act) => act())));
      stage.saw('the majority was up after', startMs, 'ms');
      stage.saw('service after', await stage.time(() => stage.progress(load, 1)), 'ms', {
        most: 3_000,
      });
    },
  },
  {
    id: 'E4',
    fault: 'kill -9 of any member, again and again',
    promise: 'nothing is lost; recovery does not get slower',
    run: killAgainAndAgain,
  },
];

/**
 * Kills and restarts a random member until the time is up. Only one member is down at a time, but
 * the previous one may still be catching up when the next is killed.
 */
async function killAgainAndAgain(stage: Stage): Promise<void> {
  const { prng, cluster, minutes = 0.5 } = stage;
  const names = await stage.names();
  const load = await stage.load();
  const until = systemClock.now() + minutes * minuteMs;
  const recoveries: number[] = [];
  while (systemClock.now() < until) {
    const name = names[prng.below(names.length)] ?? '';
    await stage.kill(name);
    await stage.sleep(500 + prng.below(1_500));
    recoveries.push(await stage.time(() => cluster.act(name, 'start')));
    await stage.world.healthy();
    await stage.sleep(prng.below(1_000));
  }
  await stage.progress(load, 50);
  const third = Math.ceil(recoveries.length / 3);
  const early = median(recoveries.slice(0, third));
  const late = median(recoveries.slice(-third));
  stage.saw('kills', recoveries.length);
  stage.saw('start of a killed node, first third', early, 'ms');
  stage.saw('last third', late, 'ms', { most: Math.max(2 * early, early + 500) });
}
