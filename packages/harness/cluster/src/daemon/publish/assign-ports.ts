// Turns the `publish` rules of a plan into host ports.
import type { ClusterPlan, PublishedPort } from '../../model/plan/cluster-plan.js';
import { selectRules } from '../../model/plan/node-rules.js';
import { reservedPorts } from '../../nodes/host/reserved-ports.js';
import { allocatePort } from '../../nodes/host/plan-inputs.js';

/**
 * Returns the host ports for all published ports of all nodes. If a rule names a host port, other rules
 * without one add nothing for the same port of the node. If no rule names a host port, the earlier host port
 * is kept if `canKeep` allows that, and otherwise a free one is chosen. `readReservedPorts` returns the ports
 * of the other clusters, and is called only if a port has to be chosen.
 */
export async function assignHostPorts(
  plan: ClusterPlan,
  canKeep: (hostPort: number) => Promise<boolean>,
  readReservedPorts: () => ReadonlySet<number>,
): Promise<readonly PublishedPort[]> {
  const fixedPorts = [
    ...(plan.ports ?? []),
    ...(plan.publish ?? []).flatMap(({ hostPort }) => hostPort ?? []),
  ];
  let usedPorts: Set<number> | undefined;
  const choose = async (node: string, port: number): Promise<number> => {
    const { hostPort } =
      plan.publishedPorts?.find((earlier) => earlier.node === node && earlier.port === port) ?? {};
    if (hostPort !== undefined && !fixedPorts.includes(hostPort) && (await canKeep(hostPort)))
      return hostPort;
    usedPorts ??= new Set([...reservedPorts(plan), ...fixedPorts, ...readReservedPorts()]);
    return allocatePort(plan.discoveryPort, usedPorts);
  };
  const assigned: PublishedPort[] = [];
  for (const node of plan.nodes) {
    const rules = selectRules(plan.publish, node);
    for (const port of new Set(rules.map((rule) => rule.port))) {
      const fixed = rules.flatMap((rule) => (rule.port === port ? (rule.hostPort ?? []) : []));
      const hostPorts = fixed.length > 0 ? new Set(fixed) : [await choose(node.name, port)];
      for (const hostPort of hostPorts) assigned.push({ node: node.name, port, hostPort });
    }
  }
  return assigned;
}
