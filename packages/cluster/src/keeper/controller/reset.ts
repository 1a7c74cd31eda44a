// A cluster as it was after its boot: every node runs, nothing is broken, and the store is empty.
import { ClusterError, errorMessage, poll } from '@corral/kit';
import { emptyStore } from '../../model/ask-stores/contents.js';
import { bootLimitMs } from '../../model/runtime/time-limit.js';
import { judge, leaderOf } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { prove } from './boot.js';
import type { Boot } from './boot.js';

export type Reset = Omit<Boot, 'steps' | 'emit'> & {
  readonly healAll: () => Promise<void>;
  readonly start: (node: string) => Promise<void>;
  /** root:PASSWORD, for a store that has authentication on. */
  readonly user?: string | undefined;
};

/** Throws ClusterError, also where the store asks for a password and `user` does not fit. */
export async function resetCluster(reset: Reset): Promise<void> {
  const { plan, handle, clock, signal } = reset;
  await reset.healAll();
  await Promise.all(
    plan.nodes.map(async ({ name }) => {
      const { state } = await handle(name).inspect({ units: false });
      if (state !== 'running') await reset.start(name);
    }),
  );
  const status = await poll(
    async () => {
      const now = await reset.status();
      // An alarm ends when the store is emptied.
      return judge(now.nodes, now.otherMembers).state === 'healthy' ? now : undefined;
    },
    { clock, what: 'all nodes to be healthy', timeoutMs: bootLimitMs, intervalMaxMs: 50, signal },
  ).catch((error: unknown) => {
    throw new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  });
  await emptyStore(urlsOf(status), reset.user);
  await prove(reset);
}

/** Of the members, the leader's first. */
function urlsOf({ nodes }: ClusterStatus): readonly string[] {
  const leader = leaderOf(nodes);
  const central = nodes.filter((node) => node.role === 'central' && node !== leader);
  return [leader, ...central].flatMap((node) => node?.clientUrls.slice(0, 1) ?? []);
}
