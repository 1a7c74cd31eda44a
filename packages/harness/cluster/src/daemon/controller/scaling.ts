// Adds nodes to a running cluster, and removes them.
import { errorMessage } from '@corral/kit';
import { adjustRemediesAfterRollback } from '../../model/status/boot-errors.js';
import { verifyAddedNode } from './boot.js';
import { findInheritedCode } from '../dev/inherited-code.js';
import { requirePossibleQuorum } from './node-damage.js';
import { checkNewWorker } from './new-member.js';
import { findUnstartedMember, registerMember, unregisterMember } from './membership.js';
import type { MembershipView } from './membership.js';
import { prepareAddedNode } from '../../model/planner/added-node.js';
import type { NodeFileRequest } from '../../model/planner/added-node.js';
import type { Role } from '../../model/plan/cluster-plan.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import { currentRole, isCentral, isElecting, membersOf } from '../../model/status/status.js';
import type { Warn } from '../../model/runtime/stop-node.js';
import { requireMounts } from '../../model/mounts/check-mounts.js';
import type { ControllerParts } from './parts.js';
import { listCapacityWarnings } from '../../model/runtime/capacity.js';
import { requireNoHostEtcd } from '../../nodes/host/host-etcd-units.js';
import { installReplacement } from '../dev/install-replacements.js';

/** How long a membership change waits for a leader. This covers several election timeouts. */
const electionWaitMs = 10_000;
const pollIntervalMs = 50;

/**
 * Adds a node, boots it and waits until it accepts a write. A central node joins as an etcd
 * member. The node is removed again if it fails to come up or if `signal` aborts. Throws
 * ClusterError.
 */
export function addNode(
  parts: ControllerParts,
  role: Role,
  signal: AbortSignal = new AbortController().signal,
  user?: string,
  {
    nodeFile,
    warn,
  }: { readonly nodeFile?: NodeFileRequest | undefined; readonly warn?: Warn } = {},
): Promise<string> {
  const { options, nodes, lifecycle, changes } = parts;
  return changes.run(async () => {
    const { runtime, clock } = options;
    const startedAt = clock.wallTime();
    const status = await nodes.status({ units: false });
    const running = status.nodes.filter(({ state }) => state === 'running');
    const code = await findInheritedCode(
      running.map(({ name }) => nodes.getHandle(name)),
      role,
    );
    const { node, warnings } = prepareAddedNode(nodes.plan, role, nodeFile, code);
    requireMounts(nodes.plan, [node]);
    requireNoHostEtcd(nodes.plan, [node]);
    requirePossibleQuorum(status);
    if (role === 'worker') checkNewWorker(node, nodes.plan, status);
    for (const text of warnings) warn?.(text);
    const capacity = await runtime.readCapacity?.();
    if (capacity !== undefined) {
      const grownPlan = { ...nodes.plan, nodes: [...nodes.plan.nodes, node] };
      for (const { text } of listCapacityWarnings(grownPlan, capacity)) warn?.(text);
    }
    // A caller that has given up finds no new node in the plan, and so does not wait for its removal.
    signal.throwIfAborted();
    const placedNode = await runtime.allocate(node);
    const environment =
      role === 'central'
        ? await registerMember(placedNode, await readMembershipView(parts, user), nodes.store)
        : placedNode.environment;
    const plan = { ...placedNode, environment };
    nodes.handles.set(plan.name, runtime.create(plan));
    try {
      await nodes.setPlan({ ...nodes.plan, nodes: [...nodes.plan.nodes, plan] });
      await nodes.publisher.publish();
      code.copyTo(nodes.getHandle(plan.name));
      installReplacement(nodes.plan, nodes.getHandle(plan.name), nodes.list());
      await lifecycle.start(plan.name, { signal });
      const handle = nodes.getHandle(plan.name);
      const warning = await nodes.watchDisks(
        signal,
        (writeSignal) => verifyAddedNode(lifecycle.bootContext(writeSignal), handle),
        plan.name,
      );
      if (warning !== undefined)
        nodes.warnings.set(plan.name, [...(nodes.warnings.get(plan.name) ?? []), warning]);
      // Query the status, which records the new member, so that a later removal can be recognized.
      if (role === 'central') await nodes.status({ units: false });
    } catch (error) {
      await dropNode(parts, nodes.getHandle(plan.name), user).catch((cause: unknown) => {
        warn?.(`${plan.name} could not be removed again: ${errorMessage(cause)}`);
        throw error;
      });
      throw adjustRemediesAfterRollback(error);
    }
    options.recordEvent?.({ kind: 'member', node: plan.name, role, change: 'added' }, startedAt);
    return plan.name;
  });
}

/**
 * Stops a node and deletes it. A central node is removed from the etcd membership before it is stopped.
 * Throws ClusterError.
 */
export function removeNode(
  parts: ControllerParts,
  name: string,
  warn: Warn = () => undefined,
  user?: string,
): Promise<void> {
  const { options, nodes, changes } = parts;
  return changes.run(async () => {
    const startedAt = options.clock.wallTime();
    const handle = nodes.getHandle(name);
    await dropNode(parts, handle, user, warn);
    const role = currentRole(handle.plan);
    options.recordEvent?.({ kind: 'member', node: name, role, change: 'removed' }, startedAt);
  });
}

async function dropNode(
  parts: ControllerParts,
  handle: NodeHandle,
  user: string | undefined,
  warn: Warn = () => undefined,
): Promise<void> {
  const { options, nodes, lifecycle, faults } = parts;
  const { name } = handle.plan;
  const status = await nodes.status({ units: false });
  // If no member can be queried, check the node's log to see whether its member was already removed with
  // etcdctl.
  if (
    membersOf(status.nodes).every(({ raft }) => raft === null) &&
    status.nodes.some((node) => node.unreachable)
  )
    await nodes.detectRemoval(name);
  const isMember = isCentral(handle.plan) && !nodes.membership.isRemoved(name);
  if (isMember || findUnstartedMember(handle.plan, status.otherMembers) !== undefined) {
    requirePossibleQuorum(status);
    await unregisterMember(handle.plan, await readMembershipView(parts, user), nodes.store);
  }
  faults.forgetNode(name);
  await faults.releaseLinks(name);
  await faults.releaseMachine(name);
  // Stop gracefully, so that the node's units can still report their shutdown to the remaining
  // cluster.
  await lifecycle.stop(handle, warn);
  await options.runtime.remove(handle);
  nodes.handles.delete(name);
  await nodes.setPlan({
    ...nodes.plan,
    nodes: nodes.plan.nodes.filter((node) => node.name !== name),
  });
  nodes.membership.forget(name);
  nodes.damage.forget(name);
  await nodes.publisher.publish();
}

/**
 * Returns the state of the cluster for a membership change. First waits for an ongoing election or a slow
 * leader, since both are temporary.
 */
async function readMembershipView(
  parts: ControllerParts,
  user: string | undefined,
): Promise<MembershipView> {
  const { options, nodes, faults } = parts;
  const { clock } = options;
  const deadline = clock.now() + electionWaitMs;
  let status = await nodes.status({ units: false });
  const areAllReachable = status.nodes.every(({ unreachable }) => unreachable === undefined);
  while (areAllReachable && isElecting(status) && clock.now() < deadline) {
    await clock.sleep(pollIntervalMs);
    status = await nodes.status({ units: false });
  }
  return { status, faults: faults.list(), wallTime: clock.wallTime(), user };
}
