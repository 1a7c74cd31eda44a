// Implements the Kubernetes protocol for `corral run` and `corral try`.
import { bootTemporaryCluster } from '../../temporary-cluster/boot.js';
import type { CommandProtocol } from '../../temporary-cluster/protocol.js';
import { programsFor } from './testbed.js';

export const kubernetes: CommandProtocol = {
  async forRun(flags, context) {
    const programs = programsFor(flags, context);
    const { surroundWithKubernetes } = await import('./around-run.js');
    return { surround: (cluster) => surroundWithKubernetes(cluster, programs, context) };
  },

  async forSearch(flags, options) {
    const programs = programsFor(flags, options.context);
    const [{ kubernetesProtocol }, { KubernetesStage }] = await Promise.all([
      import('@corral/search/kubernetes'),
      import('./stage.js'),
    ]);
    // One member is enough, because Kubernetes faults never target the etcd members.
    const boot = () => bootTemporaryCluster('try', { central: '1', ...flags }, options.context);
    return {
      protocol: kubernetesProtocol({ operator: flags.operator }),
      openStage: () => KubernetesStage.open({ ...options, boot }, programs),
    };
  },
};
