// Resets a cluster to its state after the boot: all nodes run, no fault is active, and the store is
// empty. Damaged nodes stay damaged.
import { ClusterError, errorMessage, poll } from '@corral/kit';
import { clearStore } from '../../model/store-adapters/contents.js';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import { assessHealth, leaderOf, votersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { BootRoster } from './boot-roster.js';
import { verifyCluster } from './boot.js';
import { unreachableError } from './membership.js';
import type { BootContext } from './boot.js';

export type ResetContext = Omit<BootContext, 'steps' | 'emit'> & {
  readonly healAll: () => Promise<void>;
  /** root:PASSWORD, needed if authentication is enabled. */
  readonly user?: string | undefined;
};

/** Throws ClusterError, for example if the store requires a password and `user` is missing or wrong. */
export async function resetCluster(context: ResetContext): Promise<void> {
  const { plan, getHandle, clock, signal } = context;
  await context.healAll();
  const roster = new BootRoster({
    ...context,
    // `start` leaves out the removed nodes itself, except that it resumes them.
    isRemoved: () => false,
    start: async (name) => {
      const { state } = await getHandle(name).inspect({ units: false });
      if (state !== 'running') await context.start(name);
    },
  });
  await roster.waitForStarts(plan.nodes, 'the nodes to start');
  const isExpected = ({ name }: NodeStatus): boolean => roster.includes(name);
  const status = await poll(
    async () => {
      const current = await roster.refresh();
      return isReady(current, isExpected) ? current : undefined;
    },
    { clock, what: 'all nodes to be healthy', timeoutMs: bootTimeoutMs, intervalMaxMs: 50, signal },
  ).catch((error: unknown) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  });
  const urls = listMemberUrls(status.nodes.filter(isExpected));
  if (urls.length === 0) throw unreachableError('cannot delete the keys', status);
  await clearStore(urls, context.user);
  const verifiedNodes = new BootRoster(context);
  await verifiedNodes.refresh();
  await verifyCluster(context, verifiedNodes);
}

function isReady(status: ClusterStatus, isExpected: (node: NodeStatus) => boolean): boolean {
  const nodes = status.nodes.filter(isExpected);
  // A leader that cannot be queried only shows in its followers.
  if (status.nodes.some(({ unreachable }) => unreachable !== undefined))
    return votersOf(nodes).every(({ raft }) => raft !== null && raft.role !== 'candidate');
  // Ignore alarms here, because clearing the store also clears them. Also ignore external
  // members that are down, because Corral cannot start them.
  const externalMembers = status.otherMembers?.filter(({ raft }) => raft !== null);
  return assessHealth(nodes, externalMembers).state === 'healthy';
}

/** The leader comes first. */
function listMemberUrls(nodes: readonly NodeStatus[]): readonly string[] {
  const leader = leaderOf(nodes);
  const central = votersOf(nodes).filter((node) => node !== leader);
  return [leader, ...central].flatMap((node) => node?.clientUrls.slice(0, 1) ?? []);
}
