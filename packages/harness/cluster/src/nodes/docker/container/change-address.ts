// Gives the container of a Compose node the address that an `ip-change` fault has put into its plan. Each start
// compares the two, so a daemon that dies in the middle of a change leaves nothing to repair.
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { hasSpareAddress } from '../../../model/plan/addresses.js';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ArchiveFile } from '../archive/tar.js';
import { resourceName } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';
import { toDropIn } from './nat-files.js';
import { toEndpointConfig } from './node-container.js';

const scriptPath = '/etc/corral/update-hosts';

/** Connects a stopped container to the cluster's network at the node's address, unless it has that address. */
export async function applyAddress(
  { engine, key, node }: { engine: Engine; key: ClusterKey; node: NodePlan },
  { Id, NetworkSettings }: Docker.ContainerInspectInfo,
): Promise<void> {
  if (!hasSpareAddress(node)) return;
  const name = resourceName(key, undefined);
  const endpoint: Docker.EndpointSettings | undefined = NetworkSettings.Networks[name];
  if (endpoint?.IPAMConfig?.IPv4Address === node.address) return;
  const network = engine.docker.getNetwork(name);
  if (endpoint !== undefined) await network.disconnect({ Container: Id, Force: true });
  await network.connect({ Container: Id, EndpointConfig: toEndpointConfig(node) });
}

/**
 * Returns the files that put a new address into the hosts files of the node and of its service's container.
 * The container's own line is the last of its `ExtraHosts` (see `compose` in docker/node). Docker's API cannot
 * change those, and a new container would lose the files in its layer, so the script edits Docker's record of
 * the container before Docker starts.
 */
export function addressFiles(node: NodePlan): readonly ArchiveFile[] {
  if (!hasSpareAddress(node)) return [];
  const anyNode = node.address.replace(/\d+$/, '[0-9]+').replaceAll('.', '[.]');
  const text = `#!/bin/sh
sed -i -E '/discovery[.]etcd[.]io/! s/^${anyNode}/${node.address}/' /etc/hosts
for file in /var/lib/docker/containers/*/hostconfig.json; do
  [ ! -e "$file" ] || sed -i -E 's/:${anyNode}"]/:${node.address}"]/' "$file"
done
`;
  return [
    { path: scriptPath, text, mode: 0o755 },
    toDropIn(scriptPath, 'docker.service', `[Service]\nExecStartPre=${scriptPath}\n`),
  ];
}
