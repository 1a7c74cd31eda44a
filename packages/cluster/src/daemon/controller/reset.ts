// Resets a cluster to its state after the boot: all nodes run, no fault is active, and the store is
// empty.
import { ClusterError, errorMessage, poll } from '@corral/kit';
import { clearStore } from '../../model/store-adapters/contents.js';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import { assessHealth, leaderOf, votersOf } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import { verifyCluster } from './boot.js';
import type { BootContext } from './boot.js';

export type ResetContext = Omit<BootContext, 'steps' | 'emit'> & {
  readonly healAll: () => Promise<void>;
  readonly start: (node: string) => Promise<void>;
  /** root:PASSWORD, needed if authentication is enabled. */
  readonly user?: string | undefined;
};

/** Throws ClusterError, for example if the store requires a password and `user` is missing or wrong. */
export async function resetCluster(context: ResetContext): Promise<void> {
  const { plan, getHandle, clock, signal } = context;
  await context.healAll();
  await Promise.all(
    plan.nodes.map(async ({ name }) => {
      const { state } = await getHandle(name).inspect({ units: false });
      if (state !== 'running') await context.start(name);
    }),
  );
  const status = await poll(
    async () => {
      const current = await context.status();
      // Ignore alarms here, because clearing the store also clears them. Also ignore external
      // members that are down, because Corral cannot start them.
      const externalMembers = current.otherMembers?.filter(({ raft }) => raft !== null);
      return assessHealth(current.nodes, externalMembers).state === 'healthy' ? current : undefined;
    },
    { clock, what: 'all nodes to be healthy', timeoutMs: bootTimeoutMs, intervalMaxMs: 50, signal },
  ).catch((error: unknown) => {
    throw new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  });
  await clearStore(listMemberUrls(status), context.user);
  await verifyCluster(context);
}

/** The leader comes first. */
function listMemberUrls({ nodes }: ClusterStatus): readonly string[] {
  const leader = leaderOf(nodes);
  const central = votersOf(nodes).filter((node) => node !== leader);
  return [leader, ...central].flatMap((node) => node?.clientUrls.slice(0, 1) ?? []);
}
