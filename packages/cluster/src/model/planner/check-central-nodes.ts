// Checks, before anything is created, that all central nodes are configured as members of one etcd
// cluster. Does no I/O.
import { ClusterError } from '@corral/kit';
import { locateSetting } from '../plan/cloud-config.js';
import { cloudConfigOption } from '../plan/node-slots.js';
import { isProxy, nodeUrls } from '../store-settings/store-urls.js';
import { centralNodes } from './plan.js';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { listsOnlyItself } from '../store-settings/store-plan.js';

/** Throws ClusterError E_CLOUD_CONFIG, with the location in the file. */
export function checkCentralNodes({ nodes }: Pick<ClusterPlan, 'nodes'>): void {
  const central = centralNodes(nodes);
  for (const node of central) {
    const { file } = node.cloudConfig;
    if (nodeUrls(node).client.length === 0) {
      throw new ClusterError(
        'E_CLOUD_CONFIG',
        `${file} has no settings under coreos.etcd2, but a central node must be an etcd member`,
        {
          remedies: [
            'add this line under "coreos:"  etcd2: {advertise-client-urls: "http://$private_ipv4:2379"}',
          ],
        },
      );
    }
    if (isProxy(node)) {
      throw new ClusterError(
        'E_CLOUD_CONFIG',
        `${locateSetting(node, 'ETCD_PROXY')} configures etcd2 as a proxy, but a central node must be an etcd member`,
        {
          remedies: [
            node.ownCloudConfig === undefined
              ? cloudConfigOption('worker', file)
              : 'use the file for a worker',
            'remove the proxy option',
          ],
        },
      );
    }
    if (central.length === 1 || !listsOnlyItself(node)) continue;
    if (node.ownCloudConfig !== undefined) {
      throw new ClusterError(
        'E_CLOUD_CONFIG',
        `${locateSetting(node, 'ETCD_INITIAL_CLUSTER')} lists only one member, so ${node.name} would form a separate cluster`,
        {
          remedies: [
            'add the other central nodes to initial-cluster',
            'start with --central 1, and add each other member with corral node add --role central --cloud-config FILE',
          ],
        },
      );
    }
    throw new ClusterError(
      'E_CLOUD_CONFIG',
      `${locateSetting(node, 'ETCD_INITIAL_CLUSTER')} lists only one member, so each of the ` +
        `${central.length} central nodes would form a separate cluster`,
      {
        remedies: ['--central 1', 'remove initial-cluster, so that the nodes discover each other'],
      },
    );
  }
}
