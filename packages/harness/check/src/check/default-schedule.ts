// The rounds of the default check: the scripted sequences in sequences/, the engine's situations, a crash of
// the leader and a loss of quorum, as far as the cluster allows them. Random faults fill the remaining time.
import type { RoundPlan } from '../engine/runner.js';
import { toRole } from '../engine/schedule.js';
import type { CheckSettings, Round } from '../engine/schedule.js';
import {
  crashAfterCatchUp,
  crashDuringWrites,
  crashIsolatedPrimary,
  returnStaleNodeFirst,
} from '../engine/situations.js';
import type { NamedStep } from '../engine/target.js';
import { planInitialFaults, planSeededFaults, toRound } from './fault-schedule.js';
import type { CheckFaultKind } from './fault-schedule.js';
import { compactHistory } from './sequences/compaction.js';
import { deposeLeaderWithLeases, readFromDeposedLeader } from './sequences/deposed-leader.js';
import { writeToIsolatedLeader } from './sequences/isolated-leader.js';
import { readFromLaggingFollower } from './sequences/lagging-follower.js';
import { loseResponseToWorker } from './sequences/lost-response.js';
import { abortWaitsOn, runSequence } from './sequences/sequence.js';
import type { Sequence, SequenceClient, SequenceCluster } from './sequences/sequence.js';
import { installSnapshotUnderWatch } from './sequences/snapshot-install.js';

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
  /** Whether the check has booted the cluster with frequent snapshots, and may destroy its data. */
  readonly isDisposable?: boolean;
  /** The settings with which the check has booted the cluster, unless they are the fixed ones. */
  readonly settings?: CheckSettings | undefined;
  readonly isRealEtcd?: boolean;
  /** Whether a new leader restarts the TTLs of all leases, which it does not with quick failover. */
  readonly restartsLeases?: boolean;
};

/**
 * The estimated duration of an aimed round. The number of such rounds is computed from this estimate, so that
 * it does not depend on the speed of the host.
 */
const aimedRoundMs = 4_000;
/** The mean election timeout. */
const paceMs = 1_500;
/** Long enough for writes to queue up, and too short to cause an election. */
const syncDelayMs = 100;
/** The writes that an isolated leader gets through each API. They outnumber those that its successor commits. */
const uncommittedWrites = 150;

export function planDefaultRounds(options: ScheduleOptions): RoundPlan {
  const { timeMs, faults, central, faultyNodesMax, canRunSequences } = options;
  const plan = planSeededFaults(options, { central, victimsMax: faultyNodesMax });
  if (faults.length === 0) return plan;
  const members = Array.from({ length: central }, (_, i) => i);
  const crash = faults.includes('power-loss') ? 'power-loss' : 'kill';
  const mayLoseAll = faultyNodesMax >= central;
  const steps = listSequences(options)
    .filter(([step]) => step !== 'compaction' || !mayCompactContinually(options))
    .map(([step]) => ({ step, restMs: 0, holdMs: 0, faults: [] }));
  const aimed: readonly Round[] = [
    // The first sequence needs a cluster that has had no fault. The hardest test of elections follows it.
    ...steps.slice(0, 1),
    ...(canRunSequences && mayLoseAll
      ? [
          returnStaleNodeFirst(
            crash,
            central,
            paceMs,
            crash === 'power-loss' ? syncDelayMs : undefined,
          ),
        ]
      : []),
    ...steps.slice(1),
    ...(canRunSequences ? [crashAfterCatchUp(crash, paceMs)] : []),
    ...(mayLoseAll ? [crashDuringWrites(crash, members.map(toRole), paceMs)] : []),
    // The sequences already pause and isolate the leader.
    ...(canRunSequences && options.isDisposable === true
      ? [crashIsolatedPrimary(paceMs)]
      : planInitialFaults(canRunSequences ? ['kill'] : faults, Infinity).map(toRound)),
  ];
  // To lose quorum, target the smallest number of nodes that leaves the others without a majority.
  const victims = members.slice(0, Math.ceil(central / 2));
  const quorumLoss = (mayLoseAll ? planInitialFaults(['kill'], 0) : []).map((fault) => ({
    name: 'loss-of-quorum',
    ...toRound({ ...fault, victims }),
  }));
  return {
    ...plan,
    first: [...aimed.slice(0, Math.max(1, Math.floor(timeMs / aimedRoundMs))), ...quorumLoss],
    expected: [...aimed, ...quorumLoss].flatMap(({ name, step }) => name ?? step ?? []),
  };
}

/**
 * Whether the audited clients may compact during all rounds, which makes the sequence `compaction` unnecessary. A
 * real etcd keeps that sequence, because its older releases can drop a deletion at the compacted revision from a watch
 * (etcd issue 18089).
 */
export function mayCompactContinually({
  settings,
  isRealEtcd,
}: Pick<ScheduleOptions, 'settings' | 'isRealEtcd'>): boolean {
  return settings !== undefined && isRealEtcd !== true;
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
    const result = await runSequence(sequence, cluster, client, { attempts: 1 });
    if (result.kind === 'not-covered') return { text: 'ran', missed: result.reason };
    if (result.kind === 'violation') context.onViolation(result.reason);
    return { text: result.kind };
  };
}

export function listSequences({
  canRunSequences,
  isDisposable,
  restartsLeases,
  settings,
  workers: [worker],
}: ScheduleOptions): readonly (readonly [string, Sequence])[] {
  if (!canRunSequences) return [];
  const sequences: [string, Sequence][] = [
    ['lagging-follower', readFromLaggingFollower],
    [
      'deposed-leader',
      (cluster, client) =>
        restartsLeases === true && client.histories.has('v3')
          ? deposeLeaderWithLeases(cluster, client)
          : readFromDeposedLeader(cluster, client),
    ],
    [
      'isolated-leader',
      (cluster, client) =>
        writeToIsolatedLeader(
          cluster,
          client,
          undefined,
          isDisposable === true ? uncommittedWrites : 0,
        ),
    ],
  ];
  if (isDisposable === true)
    sequences.push(
      ['compaction', compactHistory],
      [
        'snapshot-install',
        (cluster, client) => installSnapshotUnderWatch(cluster, client, settings),
      ],
    );
  // Run `lost-response` before any other fault, because after a fault the worker's proxy avoids the affected
  // member for a while.
  if (worker !== undefined)
    sequences.unshift([
      'lost-response',
      (cluster, client) => loseResponseToWorker(cluster, client, worker),
    ]);
  return sequences;
}
