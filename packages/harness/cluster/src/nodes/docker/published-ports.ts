// Decides which ports of a node are published on 127.0.0.1, and at which host ports. They are
// chosen once and stored in the plan, because Docker would assign new ones at each start.
import { planCloudConfig } from '@corral/cloudinit';
import { clientPorts } from '../../model/store-settings/store-urls.js';
import { getUserData } from '../../model/plan/cloud-config.js';
import { hasIsolatedNetwork } from '../../model/plan/cluster-plan.js';
import type { ClusterPlan, EngineLocation, NodePlan } from '../../model/plan/cluster-plan.js';
import { getComposeSshPort } from '../../model/plan/compose-plan.js';
import { planControlPorts } from '../../model/plan/control-ports.js';
import { allocatePort, firstContainerPort } from '../host/plan-inputs.js';
import { currentUrls } from '../../model/store-settings/observed-store.js';
import { findContainerPort } from '../client-proxy/proxy-plan.js';

export function portsToPublish(node: NodePlan): readonly number[] {
  return [...new Set([...clientPorts(node), ...socketPorts(node, () => true), sshPort(node)])];
}

export function sshPort(node: NodePlan): number {
  if (node.compose !== undefined) return getComposeSshPort(node.published);
  const socketPort = socketPorts(node, (name) => name === 'sshd.socket').at(-1);
  return sshdConfigPort(node) ?? socketPort ?? 22;
}

/**
 * Returns the port from the cloud-config's `sshd_config`. Returns undefined unless the cloud-config starts
 * `sshd.service`, because socket activation ignores the port in `sshd_config`.
 */
function sshdConfigPort(node: NodePlan): number | undefined {
  const userData = getUserData(node);
  if (userData.kind !== 'cloud-config') return undefined;
  const steps = planCloudConfig(userData.config, {}, { onFailure: () => undefined });
  const isStarted = steps.some(
    (step) =>
      step.kind === 'unit-command' &&
      step.unit === 'sshd.service' &&
      /^(start|restart|reload-or-restart)$/.test(step.command),
  );
  if (!isStarted) return undefined;
  const files = steps.flatMap((step) =>
    step.kind === 'file' && step.path === '/etc/ssh/sshd_config' ? [step.bytes.toString()] : [],
  );
  const [, port = '22'] = /^\s*Port[\s=]+(\d+)/im.exec(files.at(-1) ?? '') ?? [];
  return Number(port);
}

/** Parses lines such as `ListenStream=2375` or `ListenStream=0.0.0.0:2375`. See systemd.socket(5). */
function socketPorts(node: NodePlan, matchesName: (name: string) => boolean): readonly number[] {
  const userData = getUserData(node);
  const units = userData.kind === 'cloud-config' ? userData.config.units : [];
  return units
    .filter(({ name }) => name.endsWith('.socket') && matchesName(name))
    .flatMap(({ content, dropIns }) => [content, ...dropIns.map((dropIn) => dropIn.content)])
    .flatMap((text) => [...text.matchAll(/^ListenStream=(?:.*:)?(\d{1,5})\s*$/gm)])
    .map((match) => Number(match[1]));
}

/**
 * Assigns a free host port on 127.0.0.1 to each port that the nodes publish, skipping those in
 * `reserved`. If the host cannot reach the nodes' addresses, it also assigns the ports of the client
 * proxies, and otherwise the control ports.
 */
export async function publishPorts(
  nodes: readonly NodePlan[],
  reserved: ReadonlySet<number>,
  cluster: EngineLocation & Pick<ClusterPlan, 'number'>,
): Promise<readonly NodePlan[]> {
  const usedPorts = new Set(reserved);
  const firstPort = firstContainerPort(cluster.number);
  const allocate = async (ports: readonly number[]) => {
    const hostPorts: Record<string, number> = {};
    for (const port of ports) hostPorts[port] = await allocatePort(firstPort, usedPorts);
    return hostPorts;
  };
  const publishedNodes: NodePlan[] = [];
  for (const node of nodes) {
    publishedNodes.push({
      ...node,
      published: await allocate(portsToPublish(node)),
      ...(hasIsolatedNetwork(cluster)
        ? { proxyPorts: await allocate(clientPorts(node)) }
        : planControlPorts(clientPorts(node))),
    });
  }
  return publishedNodes;
}

/** Returns the URLs at which the host reaches the client ports of a node's etcd member. */
export function publishedUrls(node: NodePlan): readonly string[] {
  return currentUrls(node).client.flatMap((url) => {
    const { port, protocol } = new URL(url);
    const target = findContainerPort(node, Number(port));
    return target === undefined ? [] : [`${protocol}//${target.host}:${target.port}`];
  });
}
