// The schedule of the default check: the aimed sequences, a crash of the leader and, if allowed, of a
// majority, then random faults.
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
  /** The number of voting members, and how many of them may be faulty at the same time. */
  readonly central: number;
  readonly faultyNodesMax: number;
  /** Whether the cluster has three or more voting members, all on its own nodes. */
  readonly canRunSequences: boolean;
  readonly workers: readonly string[];
  readonly signal?: AbortSignal | undefined;
};

/** The estimated time for one sequence. It decides how many fit, however slow the host is. */
const sequenceMs = 4_000;
const attempts = 2;
/** The sequences already pause and isolate the leader. */
const crashKinds: ReadonlySet<CheckFaultKind> = new Set(['kill', 'power-loss']);

export class DefaultSchedule {
  readonly plan: NemesisPlan;
  readonly violations: string[] = [];
  readonly #cluster: BreakableCluster & SequenceCluster;
  readonly #client: SequenceClient;
  readonly #signal: AbortSignal | undefined;
  readonly #violated = new AbortController();
  /** Why each sequence that has not passed or failed yet is not covered. */
  readonly #gaps = new Map<string, string>();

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
    for (const [name] of sequences) this.#gaps.set(name, 'did not run');
    const fitting = sequences.slice(0, Math.max(1, Math.floor(timeMs / sequenceMs)));
    const timeLeftMs = timeMs - fitting.length * sequenceMs;
    const initialKinds = canRunSequences ? faults.filter((kind) => crashKinds.has(kind)) : faults;
    // The fewest nodes whose loss leaves no majority.
    const victims = Array.from({ length: Math.ceil(central / 2) }, (_, i) => i);
    const quorumLoss =
      victims.length > faultyNodesMax
        ? []
        : planInitialFaults(faults.slice(0, 1), 0).map((fault) => ({ ...fault, victims }));
    const plan = createNemesisPlan(cluster, options, faultyNodesMax, central);
    this.plan = {
      ...plan,
      steps: fitting.map(([name, sequence]) => ({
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

  /** Aborts at the first violation, because further faults would only delay the verdict. */
  get signal(): AbortSignal {
    return this.#violated.signal;
  }

  get notCovered(): readonly string[] {
    const sequences = [...this.#gaps].map(([name, reason]) => `${name} (${reason})`);
    return this.#hasLostQuorum ? sequences : [...sequences, 'loss of quorum'];
  }

  async #run(name: string, sequence: Sequence, violated: AbortSignal): Promise<string> {
    const [cluster, client] = abortWaitsOn(violated, this.#cluster, this.#client);
    this.#gaps.set(name, 'did not finish');
    const result = await runSequence(sequence, cluster, client, {
      attempts,
      signal: this.#signal,
    });
    if (result.kind === 'not-covered') this.#gaps.set(name, result.reason);
    else this.#gaps.delete(name);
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
  // This one comes first, because a proxy avoids a member for a while after a fault.
  if (worker !== undefined)
    sequences.unshift([
      'lost-response',
      (cluster, client) => loseResponseToWorker(cluster, client, worker),
    ]);
  return sequences;
}
