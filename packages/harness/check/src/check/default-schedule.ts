// The fault schedule of the default check. It first runs the scripted fault sequences in sequences/. It then
// crashes the leader and, if allowed, enough members to lose quorum. Random faults fill the remaining time.
import type { BreakableCluster } from './checked-cluster.js';
import { planInitialFaults } from './fault-schedule.js';
import type { CheckFaultKind } from './fault-schedule.js';
import { createNemesisPlan } from './nemesis.js';
import type { NemesisPlan } from './nemesis.js';
import { readFromDeposedLeader } from './sequences/deposed-leader.js';
import { writeToIsolatedLeader } from './sequences/isolated-leader.js';
import { readFromLaggingFollower } from './sequences/lagging-follower.js';
import { loseResponseToWorker } from './sequences/lost-response.js';
import { abortWaitsOn, runSequence, sequenceWait } from './sequences/sequence.js';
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
  readonly signal?: AbortSignal | undefined;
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

export class DefaultSchedule {
  readonly plan: NemesisPlan;
  readonly violations: string[] = [];
  readonly #cluster: BreakableCluster & SequenceCluster;
  readonly #client: SequenceClient;
  readonly #signal: AbortSignal | undefined;
  readonly #violated = new AbortController();
  /** For each sequence that has neither passed nor found a violation, the reason to report it as not covered. */
  readonly #notCoveredReasons = new Map<string, string>();

  #hasLostQuorum = false;

  constructor(
    cluster: BreakableCluster & SequenceCluster,
    client: SequenceClient,
    options: ScheduleOptions,
  ) {
    this.#cluster = cluster;
    this.#client = client;
    this.#signal = options.signal;
    const { timeMs, faults, central, faultyNodesMax, canRunSequences, workers } = options;
    const sequences = canRunSequences ? listSequences(workers[0]) : [];
    for (const [name] of sequences) this.#notCoveredReasons.set(name, 'did not run');
    const scheduledSequences = sequences.slice(0, Math.max(1, Math.floor(timeMs / sequenceMs)));
    const timeLeftMs = timeMs - scheduledSequences.length * sequenceMs;
    const initialKinds = canRunSequences ? faults.filter((kind) => crashKinds.has(kind)) : faults;
    // To lose quorum, target the smallest number of nodes that leaves the others without a majority.
    const victims = Array.from({ length: Math.ceil(central / 2) }, (_, i) => i);
    const quorumLoss =
      victims.length > faultyNodesMax
        ? []
        : planInitialFaults(faults.slice(0, 1), 0).map((fault) => ({ ...fault, victims }));
    const plan = createNemesisPlan(cluster, options, faultyNodesMax, central);
    this.plan = {
      ...plan,
      steps: scheduledSequences.map(([name, sequence]) => ({
        name,
        run: (violated) => this.#run(name, sequence, violated),
      })),
      first: [
        ...(timeLeftMs > 0 ? planInitialFaults(initialKinds, timeLeftMs) : []),
        ...quorumLoss,
      ],
      strike: async (fault, context) => {
        const text = await plan.strike(fault, context);
        this.#hasLostQuorum ||= fault.victims.length >= victims.length;
        return text;
      },
    };
  }

  /** A signal that aborts when a sequence finds a violation. Further faults would only delay the verdict. */
  get signal(): AbortSignal {
    return this.#violated.signal;
  }

  get notCovered(): readonly string[] {
    const sequences = [...this.#notCoveredReasons].map(([name, reason]) => `${name} (${reason})`);
    return this.#hasLostQuorum ? sequences : [...sequences, 'loss of quorum'];
  }

  async #run(name: string, sequence: Sequence, violated: AbortSignal): Promise<string> {
    const [cluster, client] = abortWaitsOn(violated, this.#cluster, this.#client);
    this.#notCoveredReasons.set(name, 'did not finish');
    const result = await runSequence(sequence, cluster, client, {
      attempts,
      signal: this.#signal,
    });
    if (result.kind === 'not-covered') this.#notCoveredReasons.set(name, result.reason);
    else this.#notCoveredReasons.delete(name);
    if (result.kind === 'violation') {
      this.violations.push(result.reason);
      this.#violated.abort();
      return `violation: ${result.reason}`;
    }
    await cluster.waitFor.healthy(sequenceWait);
    return result.kind === 'passed' ? 'passed' : `not covered: ${result.reason}`;
  }
}

function listSequences(worker: string | undefined): readonly (readonly [string, Sequence])[] {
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
