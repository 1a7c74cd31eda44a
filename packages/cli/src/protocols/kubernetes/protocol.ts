// `corral run` and `corral try` for clients of a Kubernetes API server.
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
    // No member fails below an API server, so one is enough.
    const boot = () => bootTemporaryCluster('try', { central: '1', ...flags }, options.context);
    return {
      protocol: kubernetesProtocol({ operator: flags.operator }),
      openStage: () => KubernetesStage.open({ ...options, boot }, programs),
    };
  },
};
