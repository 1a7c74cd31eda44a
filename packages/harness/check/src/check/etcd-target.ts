// The etcd on a Corral cluster as the target of a schedule.
import { votersOf } from '../cluster-view.js';
import type { ClusterView } from '../cluster-view.js';
import type { Layout } from '../engine/layout.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { FaultInjector, Target } from '../engine/target.js';
import { withoutWarnings } from '../inject-options.js';
import type { BreakableCluster } from './checked-cluster.js';
import type { TargetContext } from './run.js';

export type EtcdCluster = FaultInjector & Pick<BreakableCluster, 'settle' | 'waitFor'>;

export function toEtcdLayout({ nodes }: Pick<ClusterView, 'nodes'>): Layout {
  const targets = votersOf(nodes).map(({ name }) => name);
  const others = nodes.filter(({ name, removed }) => removed !== true && !targets.includes(name));
  return { targets, diskTargets: targets, others: others.map(({ name }) => name), central: [] };
}

export function createEtcdTarget(
  cluster: EtcdCluster,
  layout: Layout,
  { violated: signal }: TargetContext,
): Target {
  return {
    layout,
    injector: {
      inject: (spec, { forMs }) => cluster.inject(spec, withoutWarnings(forMs)),
      heal: (faults) => cluster.heal(faults),
    },
    findPrimary: async () =>
      (await cluster.settle({ withinMs: recoveryTimeoutMs, signal })).leader ?? undefined,
    waitUntilReady: () => cluster.waitFor.healthy({ within: recoveryTimeoutMs, signal }),
  };
}
