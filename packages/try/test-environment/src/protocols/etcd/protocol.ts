// Implements the etcd protocol for `corral run` and `corral try`.
import { readInteger, UsageError } from '@corral/kit';
import { bootTemporaryCluster } from '../../temporary-cluster/boot.js';
import type { CommandProtocol } from '../../temporary-cluster/protocol.js';
import { requireSafeHost } from './host-etcd.js';
import { failoverMembersMin } from './leader-killer.js';
import { readUserCertificate } from './user-certificate.js';

export const etcd: CommandProtocol = {
  // The tests do not start beside the user's own etcd, so there are no connections to watch.
  listForeignServers: () => Promise.resolve([]),

  prepareRun: async (flags, context) =>
    (await import('./run-harness.js')).prepareRun(flags, context),

  async prepareSearch(flags, { only, ...options }) {
    if (flags.operator !== undefined) {
      throw new UsageError('--operator requires --kubernetes');
    }
    const canLoseLeader = readInteger('--central', flags.central ?? '3') >= failoverMembersMin;
    if (!canLoseLeader && only.some(({ kind }) => kind === 'leader-killed')) {
      throw new UsageError(`leader-killed needs --central ${failoverMembersMin} or more`);
    }
    const hasFixedPort = flags.port !== undefined;
    if (hasFixedPort && readInteger('--jobs', flags.jobs ?? '1') > 1) {
      throw new UsageError(
        `--jobs ${flags.jobs}: only one cluster can listen on the port given with --port. Use --jobs 1, or --env instead of --port`,
      );
    }
    const userCertificate = readUserCertificate(flags, options.context.folder);
    await requireSafeHost(flags);
    const [{ etcdProtocol }, { EtcdTestEnvironment }] = await Promise.all([
      import('@corral/fault-search'),
      import('./test-environment.js'),
    ]);
    const boot = () => bootTemporaryCluster('try', flags, options.context);
    return {
      protocol: etcdProtocol({ canLoseLeader }),
      openTestEnvironment: () =>
        EtcdTestEnvironment.open({ ...options, boot, flags, userCertificate }),
      ...(hasFixedPort && { jobsMax: 1 }),
    };
  },
};
