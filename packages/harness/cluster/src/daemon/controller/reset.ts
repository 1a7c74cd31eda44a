// Resets a cluster to its state after the boot: all nodes run, no fault is active, and the store is
// empty. With `--disk`, the user's units also start again on empty disks. Damaged nodes stay damaged.
import { ClusterError, errorMessage, poll } from '@corral/kit';
import { clearStore } from '../../model/store-adapters/contents.js';
import { bootTimeoutMs, withProgressTimeout } from '../../model/runtime/boot-timeout.js';
import { assessHealth, leaderOf, votersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { opensInspector } from '../../model/installation/inspector-code.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { toUnitStatus } from '../../model/status/unit-status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import { isStoreWaitingForDebugger } from '../dev/start-for-debugger.js';
import { BootTracker } from './boot-tracker.js';
import { verifyCluster } from './boot.js';
import { ComposeStart } from './compose-start.js';
import { unreachableError } from './membership.js';
import type { NodeSetOptions } from './node-set.js';
import type { BootContext } from './boot.js';
import type { ApplicationControl, PreservedDir } from '../../model/runtime/application.js';

export type ResetContext = Omit<BootContext, 'steps' | 'emit'> & {
  readonly healAll: () => Promise<void>;
  readonly resetRecord?: NodeSetOptions['resetRecord'] | undefined;
  /** root:PASSWORD, needed if authentication is enabled. */
  readonly user?: string | undefined;
};

/**
 * Resets the cluster, and returns the data on the disks that was not deleted. Throws ClusterError, for
 * example if the store requires a password and `user` is missing or wrong.
 */
export async function resetCluster(context: ResetContext): Promise<readonly PreservedDir[]> {
  const { plan, getHandle, clock, signal } = context;
  // A fault that cannot be healed fails the reset, but only after the nodes have been started.
  const healing = context.healAll();
  await healing.catch(() => undefined);
  const tracker = new BootTracker({
    ...context,
    // Include the removed nodes. `context.start` does not start them, but resumes them if they are paused.
    isRemoved: () => false,
    start: async (name) => {
      const { state } = await getHandle(name).inspect({ units: false });
      await (state === 'running' ? endWaitForDebugger(getHandle(name)) : context.start(name));
    },
  });
  await tracker.waitForStarts(plan.nodes, 'the nodes to start').finally(() => healing);
  const isExpected = ({ name }: NodeStatus): boolean => tracker.includes(name);
  const status = await poll(
    async () => {
      const current = await tracker.refresh();
      return isReady(current, isExpected) ? current : undefined;
    },
    { clock, what: 'all nodes to be healthy', timeoutMs: bootTimeoutMs, intervalMaxMs: 50, signal },
  ).catch((error: unknown) => {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('E_TIMEOUT', errorMessage(error), { cause: error });
  });
  const urls = listMemberUrls(status.nodes.filter(isExpected));
  if (urls.length === 0) throw unreachableError('cannot delete the keys', status);
  const clearKeys = (): Promise<void> => clearStore(urls, context.user);
  const spared =
    plan.disk === undefined
      ? await recordDeletion(context, () => clearKeys().then(() => []))
      : await resetApplication(context, status, clearKeys);
  const verifiedNodes = new BootTracker(context);
  await verifiedNodes.refresh();
  await verifyCluster(context, verifiedNodes);
  await new ComposeStart(verifiedNodes.handles, clock).run(signal);
  return spared;
}

/**
 * Runs `deletion` and then `restart`, and leaves a record if the daemon dies meanwhile, or if `restart` fails. A
 * deletion that fails restores the earlier record, because it reports its own error, and the units run again.
 */
async function recordDeletion<T>(
  { resetRecord = { hasUnfinishedReset: false } }: ResetContext,
  deletion: () => Promise<T>,
  restart?: () => Promise<unknown>,
): Promise<T> {
  let remainsUnfinished = resetRecord.hasUnfinishedReset;
  resetRecord.hasUnfinishedReset = true;
  try {
    const result = await deletion();
    remainsUnfinished = false;
    return result;
  } finally {
    await restart?.();
    resetRecord.hasUnfinishedReset = remainsUnfinished;
  }
}

/** Restarts a store that is waiting for a debugger. Only the start that `corral dev` causes waits. */
async function endWaitForDebugger(node: NodeHandle): Promise<void> {
  if (!opensInspector(node.devDir, 'etcd2')) return;
  const { units } = await node.inspect({ units: true, fresh: true });
  if (isStoreWaitingForDebugger({ units: units.map(toUnitStatus) }))
    await node.restartUnit(storeUnit);
}

/**
 * Stops the user's units, clears the keys, empties the disks, and starts the units again. Each step ends on
 * all nodes before the next begins, so that no replica can bring old data back.
 */
async function resetApplication(
  context: ResetContext,
  { nodes }: ClusterStatus,
  clearKeys: () => Promise<void>,
): Promise<readonly PreservedDir[]> {
  const { getHandle, clock, signal } = context;
  const controls = nodes
    .filter(({ state }) => state === 'running')
    .flatMap(({ name }) => getHandle(name).application ?? []);
  const runStep = async <T>(
    step: (control: ApplicationControl) => Promise<T>,
    what: string,
    stepSignal = new AbortController().signal,
  ): Promise<readonly T[]> => {
    const results = controls.map(step);
    const settled = results.map((result) => result.catch(() => undefined));
    await withProgressTimeout(clock, settled, what, stepSignal);
    return Promise.all(results);
  };
  await runStep((control) => control.checkDisks(), 'the disks to be inspected');
  signal.throwIfAborted();
  return recordDeletion(
    context,
    async () => {
      await runStep((control) => control.stop(), 'the units to stop');
      await clearKeys();
      return (await runStep((control) => control.emptyDisks(), 'the disks to be emptied')).flat();
    },
    // Only this last step gets the abort signal. An earlier step that was abandoned could still be running
    // when the units start.
    () => runStep((control) => control.start(), 'the units to start', signal),
  );
}

function isReady(status: ClusterStatus, isExpected: (node: NodeStatus) => boolean): boolean {
  const nodes = status.nodes.filter(isExpected);
  // The leader may be a member that cannot be queried. So only require that the other voters respond and are
  // not candidates.
  if (status.nodes.some(({ unreachable }) => unreachable !== undefined))
    return votersOf(nodes).every(({ raft }) => raft !== null && raft.role !== 'candidate');
  // Ignore alarms here, because clearing the store also clears them. Also ignore external
  // members that are down, because Corral cannot start them.
  const externalMembers = status.otherMembers?.filter(({ raft }) => raft !== null);
  return assessHealth(nodes, externalMembers).state === 'healthy';
}

/** Returns one client URL for each voter. The leader comes first. */
function listMemberUrls(nodes: readonly NodeStatus[]): readonly string[] {
  const leader = leaderOf(nodes);
  const central = votersOf(nodes).filter((node) => node !== leader);
  return [leader, ...central].flatMap((node) => node?.clientUrls.slice(0, 1) ?? []);
}
