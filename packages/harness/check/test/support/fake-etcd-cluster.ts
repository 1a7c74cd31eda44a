// A healthy cluster of three members and a worker that records its faults. Its leader is n2.
import { systemClock } from '@corral/kit';
import type { EtcdCluster } from '../../src/check/etcd-target.js';
import type { CheckedCluster } from '../../src/check/run.js';
import type { ClusterView } from '../../src/cluster-view.js';
import type { Workload } from '../../src/workload/workload.js';

/** `applied` has the applied index of each member, or null for a member that is down. */
export function createView(
  leader: string | null = 'n2',
  applied: readonly (number | null)[] = [5, 5, 5],
): ClusterView {
  const nodes = ['n1', 'n2', 'n3', 'w1'].map((name, i) => {
    const index = applied[i] ?? null;
    const raft =
      index === null
        ? null
        : { role: name === leader ? 'leader' : 'follower', term: 1, applied: index };
    return {
      name,
      role: name === 'w1' ? 'worker' : 'central',
      state: 'up',
      clientUrls: [],
      raft,
      faults: [],
    } as const;
  });
  return { state: 'healthy', leader, nodes };
}

export function createFakeEtcdCluster(
  getView: () => ClusterView = createView,
): EtcdCluster & CheckedCluster & { readonly events: readonly string[] } {
  const events: string[] = [];
  let injectedAt = 0;
  const status = () => Promise.resolve(getView());
  const skip = () => Promise.resolve(undefined as never);
  const history = { operations: [], marks: [] };
  const workload = {
    history,
    settledHistory: history,
    counts: { operations: 0 },
    start: skip,
    progress: skip,
    stop: skip,
    halt: skip,
  };
  return {
    events,
    status,
    settle: status,
    waitFor: { healthy: status, converged: skip },
    workload: () => workload as unknown as Workload,
    inject(spec) {
      const links = 'links' in spec && { links: spec.links.map(({ from, to }) => `${from}>${to}`) };
      events.push(
        Object.entries({ ...spec, ...links })
          .map((field) => field.join('='))
          .join(' '),
      );
      injectedAt = systemClock.now();
      return skip();
    },
    heal: () => Promise.resolve(events.push(`held for ${systemClock.now() - injectedAt} ms`)),
  };
}
