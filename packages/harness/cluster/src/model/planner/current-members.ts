// Points a worker's proxy at the members that the cluster has now. A discovery token or a static list only
// names the founding members, at their first URLs. Does no I/O.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { withoutRemovedNodes } from '../status/membership.js';
import type { Membership } from '../status/membership.js';
import { isCentral } from '../status/status.js';
import { currentUrls } from '../store-settings/observed-store.js';
import { isProxy, nodeUrls } from '../store-settings/store-urls.js';

/**
 * Returns a worker's plan with the current members as its `initial-cluster`, or `node` itself if it needs no
 * change. As long as all founding members remain, a worker joins as its cloud-config says. With a real etcd,
 * `storeCommand` always passes the current members to the worker.
 */
export function withCurrentMembers(
  plan: ClusterPlan,
  membership: Membership,
  node: NodePlan,
): NodePlan {
  const runsProxy = node.role === 'worker' && !isCentral(node) && nodeUrls(node).client.length > 0;
  const mayProxyOutside = plan.outsideEtcd === 'keep' && plan.meeting.by === 'file';
  if (!runsProxy || mayProxyOutside || plan.etcd !== undefined) return node;
  const members = withoutRemovedNodes(plan, membership).nodes.filter(isCentral);
  const previousList = node.environment['ETCD_INITIAL_CLUSTER'];
  if (previousList === undefined && members.filter(isUnchangedFounder).length === plan.size)
    return node;
  const list = [
    ...members.map((member) => ({ name: member.name, peerUrls: currentUrls(member).peer })),
    ...membership.others.filter(({ name }) => name !== ''),
  ]
    .flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`))
    .join();
  if (list === '' || list === previousList) return node;
  const environment = {
    ...node.environment,
    ...(!isProxy(node) && { ETCD_PROXY: 'on' }),
    ETCD_INITIAL_CLUSTER: list,
    ETCD_DISCOVERY: '',
    ETCD_DISCOVERY_SRV: '',
  };
  return { ...node, environment };
}

function isUnchangedFounder(node: NodePlan): boolean {
  const wasAdded = node.environment['ETCD_INITIAL_CLUSTER_STATE'] === 'existing';
  return (
    node.role === 'central' &&
    !wasAdded &&
    currentUrls(node).peer.join() === nodeUrls(node).peer.join()
  );
}
