// Decides whether the `agent_ttl` that Corral chose for a cluster applies to a node. Does no I/O.
import type { NodePlan } from '../plan/cluster-plan.js';
import { builtInName, presets } from '../plan/presets.js';

export const agentTtlOption = 'fleet.agent-ttl';

/** Returns the node's `--set` options, and the automatic TTL unless the user has set a TTL. */
export function effectiveOptions(node: NodePlan): NodePlan['options'] {
  const { automaticAgentTtl, options } = node;
  if (automaticAgentTtl === undefined) return options;
  return { ...(!hasUserAgentTtl(node) && { [agentTtlOption]: automaticAgentTtl }), ...options };
}

/** Whether the node has a cloud-config that sets a TTL and does not come from a preset. */
export function hasUserAgentTtl({ role, cloudConfig: { file, text } }: NodePlan): boolean {
  return setsAgentTtl(text) && !presets.some((preset) => file === builtInName(role, preset));
}

/** Whether a cloud-config sets `agent_ttl`: in its fleet section, in fleet.conf, or as a variable in a drop-in. */
export function setsAgentTtl(cloudConfigText: string): boolean {
  return /^[^#\n]*agent[-_]ttl/im.test(cloudConfigText);
}
