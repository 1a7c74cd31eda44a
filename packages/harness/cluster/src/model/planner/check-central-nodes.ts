// Checks, before anything is created, that all central nodes are configured as members of one etcd
// cluster. Does no I/O.
import { ClusterError } from '@corral/kit';
import { firstFinding, locateSetting } from '../plan/cloud-config.js';
import { cloudConfigOption } from '../plan/node-slots.js';
import { storeVariables } from '../store-settings/store-settings.js';
import { isProxy, nodeUrls } from '../store-settings/store-urls.js';
import { centralNodes } from './plan.js';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { listsOnlyItself } from '../store-settings/store-plan.js';

const srvVariable = 'ETCD_DISCOVERY_SRV';
const tokenVariable = 'ETCD_INITIAL_CLUSTER_TOKEN';
const defaultToken = 'etcd-cluster';

/**
 * Throws ClusterError E_CLOUD_CONFIG if the central nodes would not form one etcd cluster. The error names the
 * location in the cloud-config.
 */
export function checkCentralNodes({ nodes }: Pick<ClusterPlan, 'nodes'>): void {
  const central = centralNodes(nodes);
  for (const node of central) {
    const { file } = node.cloudConfig;
    if (nodeUrls(node).client.length === 0) {
      const etcdMember = firstFinding(node, 'etcd-member');
      if (etcdMember !== undefined) {
        throw new ClusterError(
          'E_CLOUD_CONFIG',
          `${file}:${etcdMember.line} runs etcd as etcd-member.service, but a central node must run etcd2.service`,
          { remedies: ['rename the unit to etcd2.service, which reads the same ETCD_ variables'] },
        );
      }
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
  const [first, ...others] = central;
  if (first === undefined) return;
  for (const node of others) {
    if ((first.ownCloudConfig ?? node.ownCloudConfig) !== undefined) checkSameCluster(first, node);
  }
}

/**
 * Throws if two central nodes would not join the same etcd cluster. Compares their planned settings and not
 * their files, because the planner overrides some settings on which the files disagree.
 */
function checkSameCluster(first: NodePlan, node: NodePlan): void {
  const consequence = `so ${first.name} and ${node.name} would not form one cluster`;
  const usesSrv = (member: NodePlan): boolean => storeVariables(member)?.has(srvVariable) === true;
  if (usesSrv(first) !== usesSrv(node)) {
    const [withSrv, withoutSrv] = usesSrv(first) ? [first, node] : [node, first];
    throw new ClusterError(
      'E_CLOUD_CONFIG',
      `${locateSetting(withSrv, srvVariable)} uses discovery-srv, but ${withoutSrv.cloudConfig.file} does not, ${consequence}`,
      { remedies: ['set discovery-srv in the files of all central nodes, or in none'] },
    );
  }
  // Skip comparing the tokens if discovery is used, because etcd then takes the discovery URL as its token.
  if (storeVariables(first)?.has('ETCD_DISCOVERY') === true) return;
  const [firstToken, token] = [first, node].map(
    (member) => storeVariables(member)?.get(tokenVariable) ?? defaultToken,
  );
  if (token === firstToken) return;
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${locateSetting(node, tokenVariable)} has initial-cluster-token "${token}", but ` +
      `${locateSetting(first, tokenVariable)} has "${firstToken}", ${consequence}`,
    { remedies: ['set the same initial-cluster-token in the files of all central nodes'] },
  );
}
