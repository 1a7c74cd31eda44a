// Reads the argument of `Cluster.heal`. An argument that names nothing is an error, because healing
// everything instead would let a test pass without the faults that it meant to keep.
import type { FaultRecord, NodeRef, NodeRefs } from '@corral/check';
import { clientEndpoint } from '@corral/check/faults';
import { formatArgument, isNodeRef, toNodeName, toNodeNames } from '@corral/check';
import { ClusterError } from '@corral/kit';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import type { HealTarget } from '../model/runtime/runtime.js';
import { expandWorkers } from '../model/status/targets.js';

/**
 * Selects what to heal: a fault, a fault's ID, or nodes in the syntax of `corral fault heal`, such as `w1`,
 * `n1,n2`, `leader` or `client`.
 */
type Selector = HealTarget | FaultRecord | number | NodeRef | { readonly node: NodeRefs };

export type HealSelector = Selector | readonly Selector[];

type HealContext = {
  readonly plan: () => ClusterPlan;
  readonly resolveNames: (targets: string) => Promise<readonly string[]>;
  /** Whether the fault is active, or is known to have ended. */
  readonly isKnownId: (id: number) => Promise<boolean>;
};

/**
 * Converts the argument of `heal` to a list of targets, one for each `heal` call to the daemon. The target
 * `{}` stands for all faults. Throws ClusterError E_CONFIG or E_UNKNOWN_NODE.
 */
export async function resolveHealTargets(
  selector: unknown,
  context: HealContext,
): Promise<readonly HealTarget[]> {
  const selectors: readonly unknown[] = Array.isArray(selector) ? selector : [selector];
  const targets = await Promise.all(selectors.map((item) => toTarget(item, context)));
  if (targets.some(({ id, node }) => id === undefined && node === undefined)) return [{}];
  const ids = new Set(targets.flatMap(({ id }) => id ?? []));
  const ends = targets.flatMap(({ node }) =>
    node === undefined ? [] : expandWorkers(node, context.plan()).split(','),
  );
  const nodes = ends.filter((end) => end !== clientEndpoint);
  const names = [
    ...(nodes.length > 0 ? await context.resolveNames(nodes.join(',')) : []),
    ...(ends.includes(clientEndpoint) ? [clientEndpoint] : []),
  ];
  return [...[...ids].map((id) => ({ id })), ...names.map((node) => ({ node }))];
}

async function toTarget(selector: unknown, { plan, isKnownId }: HealContext): Promise<HealTarget> {
  if (typeof selector !== 'string' && typeof selector !== 'number')
    return parseObjectSelector(selector);
  const text = String(selector);
  const digits = /^#?(\d+)$/.exec(text)?.[1];
  if (digits !== undefined) {
    if (await isKnownId(Number(digits))) return { id: Number(digits) };
    throw new ClusterError(
      'E_CONFIG',
      `cannot heal ${text}: no active fault has that ID; faults() lists the active ones`,
    );
  }
  if (typeof selector === 'number') throw createSelectorError(selector);
  return text === 'all' && plan().nodes.every(({ name }) => name !== text) ? {} : { node: text };
}

function parseObjectSelector(selector: unknown): HealTarget {
  // Reject objects such as promises. A promise has no keys, and would be mistaken for `{}`, which heals all faults.
  if (Object.prototype.toString.call(selector) !== '[object Object]')
    throw createSelectorError(selector);
  const fields = selector as Readonly<Record<string, unknown>>;
  const { id, node } = fields;
  if (id === undefined && node === undefined) {
    if (isNodeRef(selector)) return { node: toNodeName(selector) };
    if (Object.keys(fields).length === 0) return {};
  }
  if (Number.isSafeInteger(id) && node === undefined) return { id: Number(id) };
  const nodes: readonly unknown[] = [node].flat();
  if (id === undefined && nodes.length > 0 && nodes.every(isNodeRef))
    return { node: toNodeNames(nodes).join(',') };
  throw createSelectorError(selector);
}

function createSelectorError(selector: unknown): ClusterError {
  return new ClusterError(
    'E_CONFIG',
    `cannot heal ${formatArgument(selector)}: expected a fault, its ID, a node, or a list of those; to heal all faults, call heal() without an argument`,
  );
}
