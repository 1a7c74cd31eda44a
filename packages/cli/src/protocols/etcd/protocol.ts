// Implements the etcd protocol for `corral run` and `corral try`.
import { whole } from '../../options/options.js';
import { UsageError } from '../../render/error.js';
import { bootTemporaryCluster } from '../../temporary-cluster/boot.js';
import type { CommandProtocol } from '../../temporary-cluster/protocol.js';
import { membersToLoseOne } from './leader-death.js';

export const etcd: CommandProtocol = {
  forRun: async (flags, context) => (await import('./around-run.js')).prepareRun(flags, context),

  async forSearch(flags, { only, ...options }) {
    if (flags.operator !== undefined) {
      throw new UsageError('--operator requires --kubernetes');
    }
    const canLoseLeader = whole('--central', flags.central ?? '3') >= membersToLoseOne;
    if (!canLoseLeader && only.some(({ kind }) => kind === 'leader-killed')) {
      throw new UsageError(`leader-killed needs --central ${membersToLoseOne} or more`);
    }
    const hasFixedPort = flags.port !== undefined;
    if (hasFixedPort && whole('--jobs', flags.jobs ?? '1') > 1) {
      throw new UsageError(
        `--jobs ${flags.jobs}: only one cluster can listen on the port given with --port. Use --jobs 1, or --env instead of --port`,
      );
    }
    const [{ etcdProtocol }, { EtcdStage }] = await Promise.all([
      import('@corral/search'),
      import('./stage.js'),
    ]);
    const boot = () => bootTemporaryCluster('try', flags, options.context);
    return {
      protocol: etcdProtocol({ canLoseLeader }),
      openStage: () => EtcdStage.open({ ...options, boot, flags }),
      ...(hasFixedPort && { jobsMax: 1 }),
    };
  },
};
