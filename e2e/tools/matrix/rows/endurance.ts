// Long-running scenarios, namely a soak test and a run of one million checked operations.
import type { Workload } from '@corral/cluster';
import { drawStrikes, strikeKinds, strikeOnce } from '@corral/cluster/check';
import type { Strike, Struck } from '@corral/cluster/check';
import { systemClock } from '@corral/kit';
import { World } from '../../../support/world.js';
import { answered } from '../stage/judge.js';
import type { Stage } from '../stage/stage.js';
import { writeTimesMs } from './latency.js';
import type { Row } from './row.js';
import { followTrend } from './trend.js';

const minuteMs = 60_000;
/** The fault kinds that both runtimes support on any kernel. */
const kinds = strikeKinds.filter((kind) => kind !== 'slow' && kind !== 'drop');
const soakMinutes = 60;
/**
 * Requests per second for all clients together. The rate is low, so that the host stays usable
 * during the soak test.
 */
const soakRate = 100;
const millionOperations = 1_000_000;

export const endurance: readonly Row[] = [
  {
    id: 'E30',
    fault: `soak: a random fault every minute (--minutes M, ${soakMinutes} unless told)`,
    promise: 'nothing is lost; memory, open files, files on disk and latency do not grow',
    onlyNamed: true,
    run: soak,
  },
  {
    id: 'million',
    fault:
      'a random fault every few seconds until a million operations are done (--minutes M at most)',
    promise: 'all of it is linearizable',
    onlyNamed: true,
    run: million,
  },
];

const soakWork = { clients: 6, keys: 100, rate: soakRate } as const;

async function soak(stage: Stage): Promise<void> {
  const begun = systemClock.now();
  const until = begun + (stage.minutes ?? soakMinutes) * minuteMs;
  const load = await stage.load(soakWork);
  const strikes = strikesOf(stage, 3);
  const endTrend = followTrend(stage);
  let faults = 0;
  let slowest = 0;
  for (let due = begun; systemClock.now() < until; due += minuteMs) {
    await stage.sleep(Math.max(0, due - systemClock.now()));
    const strike = { ...strikes.next().value, holdMs: 1_000 + stage.prng.below(14_000) };
    const { victims, healthyAfterMs } = await play(stage, strike);
    faults += 1;
    slowest = Math.max(slowest, healthyAfterMs);
    const whole = `healthy again after ${Math.round(healthyAfterMs)} ms`;
    stage.say(`${strike.kind} ${victims}: ${whole}${progressOf(load)}`);
    if (systemClock.now() + minuteMs / 4 > until) break;
  }
  await stage.sleep(Math.max(0, until - systemClock.now()));
  stage.saw('faults', faults);
  stage.saw('whole again after', slowest, 'ms', { most: 30_000 });
  await endTrend();
  await compareWithNew(stage, load);
}

/**
 * Compares the final latency with that of a fresh cluster. Both run at the same time, so the host's
 * load affects them equally.
 */
async function compareWithNew(stage: Stage, load: Workload): Promise<void> {
  const fresh = await World.boot(stage.world.spec);
  stage.undo(() => fresh.end());
  const beside = fresh.cluster.workload({ api: stage.api, seed: stage.seed, ...soakWork });
  await beside.start();
  await stage.sleep(minuteMs / 2);
  const from = systemClock.now();
  await stage.sleep(minuteMs);
  await beside.halt();
  const newMs = writeTimesMs(beside.history, { from }).p50;
  stage.saw('p50 of a new cluster', newMs, 'ms');
  stage.saw('p50 at last', writeTimesMs(load.history, { from }).p50, 'ms', {
    most: 2 * newMs + 10,
  });
}

async function million(stage: Stage): Promise<void> {
  const begun = systemClock.now();
  const until = begun + (stage.minutes ?? Infinity) * minuteMs;
  // On a host with few cores, responses are slow and it takes many clients to keep all members
  // busy. A write without a response stays pending in the history forever, so spread the writes
  // over many keys to keep the check fast.
  const load = await stage.load({
    clients: 256,
    keys: 2_000,
    through: await stage.names(),
    watched: false,
  });
  // Target one member at a time, because no operation completes without a majority.
  const strikes = strikesOf(stage, 1);
  let faults = 0;
  while (answered(load.counts) < millionOperations && systemClock.now() < until) {
    const strike = strikes.next().value;
    const { victims } = await play(stage, strike);
    faults += 1;
    stage.say(`${strike.kind} ${victims}${progressOf(load)}`);
    await stage.sleep(strike.restMs);
  }
  stage.saw('faults', faults);
  stage.saw('operations a second', (answered(load.counts) * 1_000) / (systemClock.now() - begun));
}

/** Generates random faults as `corral check` does. Each affects at most `targetsMax` of the three members. */
function strikesOf({ prng }: Stage, victimsMax: number): Generator<Strike, never> {
  return drawStrikes(prng, { kinds, central: 3, victimsMax });
}

function play(stage: Stage, strike: Strike): Promise<Struck> {
  return strikeOnce(stage.cluster, strike, {
    inject: (spec) => stage.inject(spec),
    hold: (ms) => stage.sleep(ms),
  });
}

function progressOf({ counts }: Workload): string {
  return `; ${answered(counts)} operations so far, ${counts.unknown} with an unknown outcome`;
}
