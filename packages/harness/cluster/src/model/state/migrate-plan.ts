// Completes the plan that an earlier release has stored, so that no other code has to allow for a field that can
// be derived. Does no I/O.
import { tryOrUndefined } from '@corral/kit';
import type { Bootstrap, ClusterPlan } from '../plan/cluster-plan.js';
import type { ComposePlan } from '../plan/compose-plan.js';
import { buildDiscoveryUrl } from '../plan/discovery-url.js';
import { planBootstrap } from '../store-settings/store-plan.js';

type WithOptional<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;

/** A plan from plan.json or from Docker's labels, which an earlier release may have written. */
export type StoredPlan = WithOptional<Omit<ClusterPlan, 'compose'>, 'runtime' | 'meeting'> & {
  readonly compose?: WithOptional<ComposePlan, 'layout'> & { readonly sharesMounts?: boolean };
};

/** Only adds fields, and never changes a stored value. */
export function migratePlan({ compose, ...stored }: StoredPlan): ClusterPlan {
  const plan = { ...stored, runtime: stored.runtime ?? 'process' };
  return {
    ...plan,
    meeting: plan.meeting ?? deriveBootstrap(plan),
    ...(compose && { compose: { layout: compose.sharesMounts === true ? 2 : 1, ...compose } }),
  };
}

/**
 * Derives the bootstrap from the cloud-configs of the central nodes. A file that this release rejects must not
 * make the plan count as damaged, so the bootstrap is then left to that file.
 */
function deriveBootstrap(plan: Omit<ClusterPlan, 'meeting'>): Bootstrap {
  const central = plan.nodes.filter(({ role }) => role === 'central');
  const derived = tryOrUndefined(() => planBootstrap(central, buildDiscoveryUrl(plan), 'keep'));
  return derived?.bootstrap ?? { by: 'file' };
}
