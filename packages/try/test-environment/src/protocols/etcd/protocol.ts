// Implements the etcd protocol for `corral run` and `corral try`.
import { readInteger, readPorts, UsageError } from '@corral/kit/internal';
import type { ForeignServer } from '../../foreign-servers/foreign-servers.js';
import { bootTemporaryCluster, etcdClientPort } from '../../temporary-cluster/boot.js';
import type { CommandProtocol } from '../../temporary-cluster/protocol.js';
import { failoverMembersMin } from './leader-killer.js';
import { readUserCertificate } from './user-certificate.js';

const userEtcd: ForeignServer = {
  host: '127.0.0.1',
  port: etcdClientPort,
  name: 'your own etcd',
  remedies: [
    'make every test read the address from ETCD_ENDPOINTS',
    `stop that server and add --port ${etcdClientPort}, so that Corral's cluster takes its place`,
  ],
  needsSerialRuns: true,
};

export const etcd: CommandProtocol = {
  listForeignServers: ({ port }) =>
    Promise.resolve(readPorts(port)?.includes(etcdClientPort) === true ? [] : [userEtcd]),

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
