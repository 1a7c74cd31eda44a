// Long-running scenarios: a soak test, and a linearizability check of one million operations.
import type { Workload } from '@corral/cluster';
import { generateRandomFaults, runFaultCycle } from '@corral/cluster/check';
import type { PlannedFault, FaultOutcome } from '@corral/cluster/check';
import { systemClock } from '@corral/kit';
import { bootTestCluster, destroyTestCluster } from '../../../support/test-cluster.js';
import { countCompleted } from '../harness/invariants.js';
import type { ScenarioContext } from '../harness/context.js';
import { writeLatencyMs } from './latency.js';
import type { Scenario } from './scenario.js';
import { trackResourceGrowth } from './resource-growth.js';

const minuteMs = 60_000;
/** The fault kinds that both runtimes support on any kernel, and with any store. */
const faultKinds = ['kill', 'pause', 'stop', 'partition', 'one-way', 'refuse', 'reset'] as const;
const soakMinutes = 60;
/** Requests per second, across all clients. It is low so that the host stays usable. */
const soakRate = 100;
const millionOperations = 1_000_000;

export const enduranceScenarios: readonly Scenario[] = [
  {
    id: 'E30',
    fault: `soak: a random fault every minute (--minutes M, default ${soakMinutes})`,
    guarantee: 'no data is lost; memory, open files, files on disk and latency do not grow',
    isOptIn: true,
    run: runSoak,
  },
  {
    id: 'million',
    fault:
      'a random fault every few seconds until a million operations are done (--minutes M at most)',
    guarantee: 'the whole history is linearizable',
    isOptIn: true,
    run: runMillionOperations,
  },
];

const soakWorkloadOptions = { clients: 6, keys: 100, rate: soakRate } as const;

async function runSoak(context: ScenarioContext): Promise<void> {
  const startMs = systemClock.now();
  const deadline = startMs + (context.minutes ?? soakMinutes) * minuteMs;
  const workload = await context.startWorkload(soakWorkloadOptions);
  const faultGenerator = createFaultGenerator(context, 3);
  const checkResourceGrowth = trackResourceGrowth(context);
  let faultCount = 0;
  let slowestRecoveryMs = 0;
  for (let nextFaultAt = startMs; systemClock.now() < deadline; nextFaultAt += minuteMs) {
    await context.sleep(Math.max(0, nextFaultAt - systemClock.now()));
    const fault = { ...faultGenerator.next().value, holdMs: 1_000 + context.prng.below(14_000) };
    const { victims: targets, healthyAfterMs } = await runFault(context, fault);
    faultCount += 1;
    slowestRecoveryMs = Math.max(slowestRecoveryMs, healthyAfterMs);
    const recoveryText = `healthy again after ${Math.round(healthyAfterMs)} ms`;
    context.log(`${fault.kind} ${targets}: ${recoveryText}${formatProgress(workload)}`);
    if (systemClock.now() + minuteMs / 4 > deadline) break;
  }
  await context.sleep(Math.max(0, deadline - systemClock.now()));
  context.recordMetric('faults', faultCount);
  context.recordMetric('recovered after', slowestRecoveryMs, 'ms', { max: 30_000 });
  await checkResourceGrowth();
  await compareWithFreshCluster(context, workload);
}

/**
 * Runs the fresh cluster alongside the soaked one, so that the host's load affects their write
 * latencies equally.
 */
async function compareWithFreshCluster(
  context: ScenarioContext,
  workload: Workload,
): Promise<void> {
  const freshCluster = await bootTestCluster(context.cluster.spec);
  context.defer(() => destroyTestCluster(freshCluster));
  const freshWorkload = freshCluster.workload({
    api: context.api,
    seed: context.seed,
    ...soakWorkloadOptions,
  });
  await freshWorkload.start();
  await context.sleep(minuteMs / 2);
  const from = systemClock.now();
  await context.sleep(minuteMs);
  await freshWorkload.halt();
  const freshP50 = writeLatencyMs(freshWorkload.history, { from }).p50;
  context.recordMetric('p50 of a new cluster', freshP50, 'ms');
  context.recordMetric('p50 at the end', writeLatencyMs(workload.history, { from }).p50, 'ms', {
    max: 2 * freshP50 + 10,
  });
}

async function runMillionOperations(context: ScenarioContext): Promise<void> {
  const startMs = systemClock.now();
  const deadline = startMs + (context.minutes ?? Infinity) * minuteMs;
  // Use many clients to keep all members busy, because responses are slow on a host with few cores.
  // Use many keys to keep the linearizability check fast, because each write without a response
  // stays pending forever.
  const workload = await context.startWorkload({
    clients: 256,
    keys: 2_000,
    through: await context.memberNames(),
    hasWatchers: false,
  });
  // Affect only one member at a time, so that the cluster keeps its quorum and operations keep
  // completing.
  const faultGenerator = createFaultGenerator(context, 1);
  let faultCount = 0;
  while (countCompleted(workload.counts) < millionOperations && systemClock.now() < deadline) {
    const fault = faultGenerator.next().value;
    const { victims: targets } = await runFault(context, fault);
    faultCount += 1;
    context.log(`${fault.kind} ${targets}${formatProgress(workload)}`);
    await context.sleep(fault.restMs);
  }
  context.recordMetric('faults', faultCount);
  context.recordMetric(
    'operations per second',
    (countCompleted(workload.counts) * 1_000) / (systemClock.now() - startMs),
  );
}

function createFaultGenerator(
  { prng }: ScenarioContext,
  targetsMax: number,
): Generator<PlannedFault, never> {
  return generateRandomFaults(prng, { kinds: faultKinds, central: 3, victimsMax: targetsMax });
}

function runFault(context: ScenarioContext, fault: PlannedFault): Promise<FaultOutcome> {
  return runFaultCycle(context.cluster, fault, {
    inject: (spec) => context.inject(spec),
    hold: (ms) => context.sleep(ms),
  });
}

function formatProgress({ counts }: Workload): string {
  return `; ${countCompleted(counts)} operations so far, ${counts.unknown} with an unknown outcome`;
}
