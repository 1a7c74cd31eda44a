// Implements the Kubernetes protocol for `corral run` and `corral try`.
import { bootTemporaryCluster } from '../../temporary-cluster/boot.js';
import type { CommandProtocol } from '../../temporary-cluster/protocol.js';
import { findControlPlaneBinaries } from './testbed.js';
import { listUserClusters } from './user-clusters.js';

export const kubernetes: CommandProtocol = {
  listForeignServers: listUserClusters,

  async prepareRun(flags, context) {
    const programs = findControlPlaneBinaries(flags, context);
    const { createKubernetesHarness } = await import('./run-harness.js');
    return { createHarness: (cluster) => createKubernetesHarness(cluster, programs, context) };
  },

  async prepareSearch(flags, options) {
    const programs = findControlPlaneBinaries(flags, options.context);
    const [{ kubernetesProtocol }, { KubernetesTestEnvironment }] = await Promise.all([
      import('@corral/fault-search/kubernetes'),
      import('./test-environment.js'),
    ]);
    // One member is enough, because Kubernetes faults never target the etcd members.
    const boot = () => bootTemporaryCluster('try', { central: '1', ...flags }, options.context);
    return {
      protocol: kubernetesProtocol({ operator: flags.operator }),
      openTestEnvironment: () => KubernetesTestEnvironment.open({ ...options, boot }, programs),
    };
  },
};
