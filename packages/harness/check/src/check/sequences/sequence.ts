// The types and helpers of the scripted fault sequences in this directory. A sequence steers a healthy
// cluster into one situation that random faults rarely reach, without giving up quorum. It then checks the
// guarantee that is at risk in that situation.
import { randomBytes } from 'node:crypto';
import { withArgumentCheck } from '../../arguments/unused-arguments.js';
import type { ClusterView } from '../../cluster-view.js';
import type { ClusterWaiter } from '../../cluster-waiter.js';
import type { FaultSpec } from '../../faults.js';
import { linksBetween } from '../../faults.js';
import type { RecordingClient } from '../../workload/recording-client.js';
import { withoutWarnings } from '../../inject-options.js';
import type { InjectOptions } from '../../inject-options.js';

/**
 * The part of a cluster's interface that a sequence needs. The cluster must have at least three voting
 * members.
 */
export interface SequenceCluster {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'healthy' | 'leader' | 'roles' | 'until'>;
  status(options: { readonly units: false }): Promise<ClusterView>;
  inject(fault: FaultSpec, options: InjectOptions): Promise<{ readonly id: number } | undefined>;
  heal(target?: { readonly id: number }): Promise<unknown>;
}

export type SequenceClient = Pick<RecordingClient, 'histories' | 'via'>;

export type SequenceResult =
  | { readonly kind: 'passed' }
  | { readonly kind: 'violation'; readonly reason: string }
  /**
   * The sequence did not reach the situation that it tests, for example because of an unplanned election.
   * Nothing was proven.
   */
  | { readonly kind: 'not-covered'; readonly reason: string };

/**
 * A script of faults and requests that tests one guarantee. It may leave faults active, and it rejects if the
 * cluster stops making progress.
 */
export type Sequence = (
  cluster: SequenceCluster,
  client: SequenceClient,
) => Promise<SequenceResult>;

/** The time limit for each wait in a sequence. It is enough for an election or a restart on a busy machine. */
export const sequenceWait = { within: 60_000 } as const;

/**
 * The time after which a sequence's faults heal by themselves. It is longer than any sequence, so it matters
 * only if this process dies before it heals a fault.
 */
const autoHealMs = 180_000;

/**
 * Runs a sequence on a healthy cluster, and heals its faults. If the result is `not-covered` and `signal` has
 * not aborted, the sequence is retried, up to `attempts` runs in total. A violation is never retried.
 */
export const runSequence = withArgumentCheck(
  'runSequence',
  [true, true, true, { attempts: true, signal: true }],
  attemptSequence,
);

async function attemptSequence(
  sequence: Sequence,
  cluster: SequenceCluster,
  client: SequenceClient,
  {
    attempts = 5,
    signal,
  }: { readonly attempts?: number; readonly signal?: AbortSignal | undefined } = {},
): Promise<SequenceResult> {
  await cluster.waitFor.healthy(sequenceWait);
  const result = await sequence(cluster, client).finally(() => cluster.heal());
  if (result.kind !== 'not-covered' || attempts <= 1 || signal?.aborted === true) return result;
  return attemptSequence(sequence, cluster, client, { attempts: attempts - 1, signal });
}

/** Returns wrappers of `cluster` and `client` whose waiting methods reject when `signal` aborts. */
export function abortWaitsOn(
  signal: AbortSignal,
  cluster: SequenceCluster,
  client: SequenceClient,
): readonly [SequenceCluster, SequenceClient] {
  const { waitFor } = cluster;
  return [
    {
      waitFor: {
        healthy: (options) => waitFor.healthy({ ...options, signal }),
        leader: (options) => waitFor.leader({ ...options, signal }),
        roles: (options) => waitFor.roles({ ...options, signal }),
        until: (description, check, options) =>
          waitFor.until(description, check, { ...options, signal }),
      },
      status: (options) => cluster.status(options),
      inject: (fault, options) => cluster.inject(fault, options),
      heal: (...args) => cluster.heal(...args),
    },
    {
      get histories() {
        return client.histories;
      },
      via: (node, options) => client.via(node, { ...options, signal }),
    },
  ];
}

/** Injects `fault`, and returns a function that heals it. */
export async function inject(
  cluster: SequenceCluster,
  fault: FaultSpec,
): Promise<() => Promise<unknown>> {
  // Give a `reset` fault no duration, because it is instantaneous and `cluster.inject` would print a warning.
  const forMs = fault.kind === 'reset' ? 0 : autoHealMs;
  const record = await cluster.inject(fault, withoutWarnings(forMs));
  return async () => record && cluster.heal({ id: record.id });
}

/** Cuts `node` off from all other nodes. Returns a function that heals the cut. */
export async function isolate(
  cluster: SequenceCluster,
  node: string,
): Promise<() => Promise<unknown>> {
  return inject(cluster, await planIsolation(cluster, node));
}

/** Returns the fault that cuts `node` off from all other nodes. */
export async function planIsolation(cluster: SequenceCluster, node: string): Promise<FaultSpec> {
  const { nodes } = await cluster.status({ units: false });
  const others = nodes.filter(({ name, removed }) => name !== node && removed !== true);
  const names = others.map(({ name }) => name);
  return { kind: 'cut', links: linksBetween([node], names) };
}

/** Returns the Raft role that the member itself reports, or undefined if it does not respond. */
export function findRaftRole({ nodes }: ClusterView, node: string): string | undefined {
  return nodes.find(({ name }) => name === node)?.raft?.role;
}

/**
 * Appends a random suffix to `name`. Each run of a sequence has its own keys, because a write of an earlier
 * run may still take effect.
 */
export function uniqueKey(name: string): string {
  return `${name}-${randomBytes(2).toString('hex')}`;
}

/** Returns a violation if a linearizable read returned anything but `expected`. */
export function findStaleRead(
  reader: string,
  values: readonly (string | undefined)[],
  expected: string,
): SequenceResult | undefined {
  const index = values.findIndex((value) => value !== expected);
  if (index < 0) return undefined;
  const value = values[index] === undefined ? 'no value' : `"${values[index]}"`;
  const reason = `a linearizable read via ${reader} returned ${value} after a write of "${expected}" was acknowledged`;
  return { kind: 'violation', reason };
}
