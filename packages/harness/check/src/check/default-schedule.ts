// The fault schedule of the default check. It first runs the scripted fault sequences in sequences/. It then
// crashes the leader and, if allowed, enough members to lose quorum. Random faults fill the remaining time.
import type { RoundPlan } from '../engine/runner.js';
import type { NamedStep } from '../engine/target.js';
import { planInitialFaults, planSeededFaults, toRound } from './fault-schedule.js';
import type { CheckFaultKind } from './fault-schedule.js';
import { readFromDeposedLeader } from './sequences/deposed-leader.js';
import { writeToIsolatedLeader } from './sequences/isolated-leader.js';
import { readFromLaggingFollower } from './sequences/lagging-follower.js';
import { loseResponseToWorker } from './sequences/lost-response.js';
import { abortWaitsOn, runSequence } from './sequences/sequence.js';
import type { Sequence, SequenceClient, SequenceCluster } from './sequences/sequence.js';

export type ScheduleOptions = {
  readonly seed: number;
  readonly timeMs: number;
  /** The kinds of the random faults. */
  readonly faults: readonly CheckFaultKind[];
  /**
   * `central` is the number of voting members. At most `faultyNodesMax` of them may be faulty at the same
   * time.
   */
  readonly central: number;
  readonly faultyNodesMax: number;
  /** Whether the cluster has three or more voting members, and all of them run on the cluster's own nodes. */
  readonly canRunSequences: boolean;
  readonly workers: readonly string[];
};

/**
 * The estimated duration of one fault sequence. The number of sequences to run is computed from this
 * estimate, so that number does not depend on the speed of the host.
 */
const sequenceMs = 4_000;
const attempts = 2;
/**
 * The fault kinds that are aimed at the leader after the scripted sequences. Only crashes are needed, because
 * the sequences already pause and isolate the leader.
 */
const crashKinds: ReadonlySet<CheckFaultKind> = new Set(['kill', 'power-loss']);

export function planDefaultRounds(options: ScheduleOptions): RoundPlan {
  const { timeMs, faults, central, faultyNodesMax, canRunSequences } = options;
  const plan = planSeededFaults(options, { central, victimsMax: faultyNodesMax });
  if (faults.length === 0) return plan;
  const sequences = listSequences(options).slice(0, Math.max(1, Math.floor(timeMs / sequenceMs)));
  const timeLeftMs = timeMs - sequences.length * sequenceMs;
  const initialKinds = canRunSequences ? faults.filter((kind) => crashKinds.has(kind)) : faults;
  // To lose quorum, target the smallest number of nodes that leaves the others without a majority.
  const victims = Array.from({ length: Math.ceil(central / 2) }, (_, i) => i);
  const quorumLoss = victims.length > faultyNodesMax ? [] : planInitialFaults(faults, 0);
  return {
    ...plan,
    first: [
      ...sequences.map(([step]) => ({ step, restMs: 0, holdMs: 0, faults: [] })),
      ...(timeLeftMs > 0 ? planInitialFaults(initialKinds, timeLeftMs) : []).map(toRound),
      ...quorumLoss.map((fault) => toRound({ ...fault, victims })),
    ],
  };
}

export function toNamedStep(
  sequence: Sequence,
  context: {
    readonly cluster: SequenceCluster;
    readonly client: SequenceClient;
    readonly violated: AbortSignal;
    readonly onViolation: (reason: string) => void;
  },
): NamedStep {
  return async () => {
    const [cluster, client] = abortWaitsOn(context.violated, context.cluster, context.client);
    const result = await runSequence(sequence, cluster, client, { attempts });
    if (result.kind === 'not-covered') return { text: 'ran', missed: result.reason };
    if (result.kind === 'violation') context.onViolation(result.reason);
    return { text: result.kind };
  };
}

export function listSequences({
  canRunSequences,
  workers: [worker],
}: ScheduleOptions): readonly (readonly [string, Sequence])[] {
  if (!canRunSequences) return [];
  const sequences: [string, Sequence][] = [
    ['lagging-follower', readFromLaggingFollower],
    ['deposed-leader', readFromDeposedLeader],
    ['isolated-leader', writeToIsolatedLeader],
  ];
  // Run `lost-response` before any other fault, because after a fault the worker's proxy avoids the affected
  // member for a while.
  if (worker !== undefined)
    sequences.unshift([
      'lost-response',
      (cluster, client) => loseResponseToWorker(cluster, client, worker),
    ]);
  return sequences;
}
