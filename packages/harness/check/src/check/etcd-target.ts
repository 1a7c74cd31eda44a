// The etcd on a Corral cluster as the target of a schedule.
import { ClusterError, systemClock } from '@corral/kit';
import { votersOf } from '../cluster-view.js';
import type { ClusterView } from '../cluster-view.js';
import type { ClusterWaiter } from '../cluster-waiter.js';
import type { Layout } from '../engine/layout.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { FaultInjector, Target } from '../engine/target.js';
import { withoutWarnings } from '../inject-options.js';
import { isAcknowledgedWrite, listSentSince, listWriters } from '../workload/traffic.js';
import { delayAbort, eventually, unlessAborted } from '../workload/waits.js';
import type { TargetContext } from './run.js';
import type { SequenceCluster } from './sequences/sequence.js';
import type { Workload } from '../workload/workload.js';

/** A cluster into which Corral can inject faults itself. */
export interface EtcdCluster extends FaultInjector, Pick<SequenceCluster, 'status'> {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'healthy'>;
  /** Resolves when no election is in progress, or after `withinMs`. */
  settle(options: {
    readonly withinMs: number;
    readonly signal: AbortSignal;
  }): Promise<ClusterView>;
}

/** A workload that has clients on each of the nodes in `through`. */
export type PinnedWorkload = {
  readonly workload: Pick<Workload, 'history'>;
  readonly api: string;
  readonly through: readonly string[];
};

/** After a violation, a node may never get ready, so its healing is only given time to start. */
const healAfterViolationMs = 1_000;

export function toEtcdLayout({ nodes }: Pick<ClusterView, 'nodes'>): Layout {
  const targets = votersOf(nodes).map(({ name }) => name);
  const others = nodes.filter(({ name, removed }) => removed !== true && !targets.includes(name));
  return { targets, diskTargets: targets, others: others.map(({ name }) => name), central: [] };
}

export function createEtcdTarget(
  cluster: EtcdCluster,
  layout: Layout,
  context: TargetContext,
  pinned: readonly PinnedWorkload[] = [],
): Target {
  const { violated: signal, clients, hasAnomaly } = context;
  const fetchStatus = (): Promise<ClusterView> => cluster.status({ units: false });
  const fetchRaft = async (node: string) =>
    (await fetchStatus()).nodes.find(({ name }) => name === node)?.raft ?? undefined;
  const endOfHealing = delayAbort(signal, healAfterViolationMs);
  return {
    layout,
    clients,
    hasAnomaly,
    control: {
      inject: (spec, { forMs }) => cluster.inject(spec, withoutWarnings(forMs)),
      heal: (faults) => unlessAborted(cluster.heal(faults), endOfHealing),
      async isReplaced({ nodes, since }) {
        const { leader } = await fetchStatus();
        return leader !== null && !nodes.includes(leader) && listWriters(clients, since).length > 0;
      },
      async isUp(node, isHealed) {
        const { nodes, etcd } = await fetchStatus();
        const { raft = null, slowToAnswer = false } = nodes.find(({ name }) => name === node) ?? {};
        // Without a quorum, a real etcd accepts connections, but does not respond.
        return isHealed || raft !== null || (etcd !== undefined && slowToAnswer);
      },
      async createCatchUpTest() {
        const applied = Math.max(
          ...(await fetchStatus()).nodes.map(({ raft }) => raft?.applied ?? 0),
        );
        return async (node) => ((await fetchRaft(node))?.applied ?? -1) >= applied;
      },
    },
    async findPrimaries() {
      const { leader } = await cluster.settle({ withinMs: recoveryTimeoutMs, signal });
      return [leader ?? []].flat();
    },
    async waitUntilReady(after) {
      const since = systemClock.now();
      await cluster.waitFor.healthy({ within: recoveryTimeoutMs, signal });
      await waitForWrites(context, { since, after }, pinned);
    },
  };
}

/** A healthy status is not enough, because a member or a proxy can report it without serving its clients. */
export async function waitForWrites(
  { clients, violated }: Pick<TargetContext, 'clients' | 'violated'>,
  { since, after }: { readonly since: number; readonly after: string },
  pinned: readonly PinnedWorkload[] = [],
): Promise<void> {
  let silent: readonly string[] = [];
  const areServed = (): boolean => {
    silent = pinned.flatMap(({ workload, api, through }) => {
      const writers = listWriters([workload], since);
      return through.flatMap((node) => (writers.includes(node) ? [] : `${node} (${api})`));
    });
    return silent.length === 0 && listSentSince(clients, since).some(isAcknowledgedWrite);
  };
  if (await eventually(areServed, recoveryTimeoutMs, violated)) return;
  violated.throwIfAborted();
  throw new ClusterError(
    'E_TIMEOUT',
    `the cluster did not recover after ${after}: no write via ${silent.join(', ') || 'any member'} was acknowledged within ${recoveryTimeoutMs / 1_000} s`,
  );
}
