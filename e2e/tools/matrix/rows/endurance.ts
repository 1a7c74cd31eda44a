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
const faultKinds = strikeKinds.filter((kind) => kind !== 'slow' && kind !== 'drop');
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
    run: runSoak,
  },
  {
    id: 'million',
    fault:
      'a random fault every few seconds until a million operations are done (--minutes M at most)',
    promise: 'all of it is linearizable',
    onlyNamed: true,
    run: runMillionOperations,
  },
];

const soakWorkloadOptions = { clients: 6, keys: 100, rate: soakRate } as const;

async function runSoak(context: Stage): Promise<void> {
  const startMs = systemClock.now();
  const deadline = startMs + (context.minutes ?? soakMinutes) * minuteMs;
  const workload = await context.load(soakWorkloadOptions);
  const faultGenerator = createFaultGenerator(context, 3);
  const finishTrend = followTrend(context);
  let faultCount = 0;
  let slowestRecoveryMs = 0;
  for (let nextFaultAt = startMs; systemClock.now() < deadline; nextFaultAt += minuteMs) {
    await context.sleep(Math.max(0, nextFaultAt - systemClock.now()));
    const fault = { ...faultGenerator.next().value, holdMs: 1_000 + context.prng.below(14_000) };
    const { victims: targets, healthyAfterMs } = await runFault(context, fault);
    faultCount += 1;
    slowestRecoveryMs = Math.max(slowestRecoveryMs, healthyAfterMs);
    const recoveryText = `healthy again after ${Math.round(healthyAfterMs)} ms`;
    context.say(`${fault.kind} ${targets}: ${recoveryText}${formatProgress(workload)}`);
    if (systemClock.now() + minuteMs / 4 > deadline) break;
  }
  await context.sleep(Math.max(0, deadline - systemClock.now()));
  context.saw('faults', faultCount);
  context.saw('whole again after', slowestRecoveryMs, 'ms', { most: 30_000 });
  await finishTrend();
  await compareWithFreshCluster(context, workload);
}

/**
 * Compares the final latency with that of a fresh cluster. Both run at the same time, so the host's
 * load affects them equally.
 */
async function compareWithFreshCluster(context: Stage, workload: Workload): Promise<void> {
  const freshFixture = await World.boot(context.world.spec);
  context.undo(() => freshFixture.end());
  const freshWorkload = freshFixture.cluster.workload({
    api: context.api,
    seed: context.seed,
    ...soakWorkloadOptions,
  });
  await freshWorkload.start();
  await context.sleep(minuteMs / 2);
  const from = systemClock.now();
  await context.sleep(minuteMs);
  await freshWorkload.halt();
  const freshP50 = writeTimesMs(freshWorkload.history, { from }).p50;
  context.saw('p50 of a new cluster', freshP50, 'ms');
  context.saw('p50 at last', writeTimesMs(workload.history, { from }).p50, 'ms', {
    most: 2 * freshP50 + 10,
  });
}

async function runMillionOperations(context: Stage): Promise<void> {
  const startMs = systemClock.now();
  const deadline = startMs + (context.minutes ?? Infinity) * minuteMs;
  // On a host with few cores, responses are slow and it takes many clients to keep all members
  // busy. A write without a response stays pending in the history forever, so spread the writes
  // over many keys to keep the check fast.
  const workload = await context.load({
    clients: 256,
    keys: 2_000,
    through: await context.names(),
    watched: false,
  });
  // Target one member at a time, because no operation completes without a majority.
  const faultGenerator = createFaultGenerator(context, 1);
  let faultCount = 0;
  while (answered(workload.counts) < millionOperations && systemClock.now() < deadline) {
    const fault = faultGenerator.next().value;
    const { victims: targets } = await runFault(context, fault);
    faultCount += 1;
    context.say(`${fault.kind} ${targets}${formatProgress(workload)}`);
    await context.sleep(fault.restMs);
  }
  context.saw('faults', faultCount);
  context.saw(
    'operations a second',
    (answered(workload.counts) * 1_000) / (systemClock.now() - startMs),
  );
}

/** Generates random faults as `corral check` does. Each affects at most `targetsMax` of the three members. */
function createFaultGenerator({ prng }: Stage, targetsMax: number): Generator<Strike, never> {
  return drawStrikes(prng, { kinds: faultKinds, central: 3, victimsMax: targetsMax });
}

function runFault(context: Stage, fault: Strike): Promise<Struck> {
  return strikeOnce(context.cluster, fault, {
    inject: (spec) => context.inject(spec),
    hold: (ms) => context.sleep(ms),
  });
}

function formatProgress({ counts }: Workload): string {
  return `; ${answered(counts)} operations so far, ${counts.unknown} with an unknown outcome`;
}
