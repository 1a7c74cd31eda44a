// The table of all v3 calls, keyed by their names in `rpcs` of @corral/v3-protocol. Each call is listed
// explicitly, so that "Go to definition" finds its implementation. gRPC and the JSON gateway both
// serve this table, and run each call through `Admission`.
import type { Prng } from '@corral/kit';
import type { PasswordVerifier } from '../../auth/passwords.js';
import { authCalls } from './calls/auth-calls.js';
import type { CallTable } from './calls/calls.js';
import { clusterCalls } from './calls/cluster-calls.js';
import { kvCalls } from './calls/kv-calls.js';
import { keepAliveCall, leaseCalls } from './calls/lease-calls.js';
import type { LeaseManager } from './calls/lease-manager.js';
import { maintenanceCalls } from './calls/maintenance-calls.js';
import { SnapshotStream } from './calls/snapshot-call.js';
import type { V3Member } from './calls/v3-member.js';
import type { WatchRegistry } from './calls/watches.js';
import type { JwtProvider } from './calls/jwt.js';
import { ObserveStream } from './locks/observe-call.js';
import { electionCalls, lockCalls } from './locks/queue-calls.js';
import { LockQueue } from './locks/queue.js';
import type { LockQueueDependencies } from './locks/queue.js';

type CallDependencies = {
  readonly member: V3Member;
  readonly watches: WatchRegistry;
  readonly leaseManager: LeaseManager;
  readonly passwords: PasswordVerifier;
  readonly jwtProvider: JwtProvider | undefined;
  readonly prng: Prng;
  readonly electionMs: number;
};

export function createCallTable(dependencies: CallDependencies): CallTable {
  const { member, watches, leaseManager, prng, electionMs } = dependencies;
  const kv = kvCalls(member);
  const leases = leaseCalls(member, {
    prng,
    ttlMin: Math.ceil((1.5 * electionMs) / 1000),
    readBarrier: () => leaseManager.readBarrier(),
  });
  const queueDependencies = { member, kv, leases, watches };
  return {
    unary: unaryCalls(dependencies, queueDependencies),
    streams: {
      watch: (client, caller) => watches.open(client, caller),
      leaseKeepAlive: keepAliveCall(member, leaseManager),
      snapshot(client, caller) {
        member.authenticator.requireRoot(caller);
        return new SnapshotStream(member, client);
      },
      observe: (client, caller) => new ObserveStream(queueDependencies, client, caller),
    },
  };
}

function unaryCalls(
  { passwords, jwtProvider }: CallDependencies,
  queueDependencies: LockQueueDependencies,
): CallTable['unary'] {
  const { member, kv, leases } = queueDependencies;
  const cluster = clusterCalls(member);
  const maintenance = maintenanceCalls(member);
  const auth = authCalls(member, passwords, jwtProvider);
  const queue = new LockQueue(queueDependencies);
  const locks = lockCalls(queueDependencies, queue);
  const elections = electionCalls(queueDependencies, queue);
  return {
    range: kv.range,
    put: kv.put,
    deleteRange: kv.deleteRange,
    txn: kv.txn,
    compact: kv.compact,

    leaseGrant: leases.leaseGrant,
    leaseRevoke: leases.leaseRevoke,
    leaseTimeToLive: leases.leaseTimeToLive,
    leaseLeases: leases.leaseLeases,

    memberList: cluster.memberList,
    memberAdd: cluster.memberAdd,
    memberRemove: cluster.memberRemove,
    memberUpdate: cluster.memberUpdate,
    memberPromote: cluster.memberPromote,

    status: maintenance.status,
    alarm: maintenance.alarm,
    moveLeader: maintenance.moveLeader,
    hash: maintenance.hash,
    hashKv: maintenance.hashKv,
    defragment: maintenance.defragment,
    downgrade: maintenance.downgrade,

    authenticate: auth.authenticate,
    authStatus: auth.authStatus,
    authEnable: auth.authEnable,
    authDisable: auth.authDisable,
    userAdd: auth.userAdd,
    userGet: auth.userGet,
    userList: auth.userList,
    userDelete: auth.userDelete,
    userChangePassword: auth.userChangePassword,
    userGrantRole: auth.userGrantRole,
    userRevokeRole: auth.userRevokeRole,
    roleAdd: auth.roleAdd,
    roleGet: auth.roleGet,
    roleList: auth.roleList,
    roleDelete: auth.roleDelete,
    roleGrantPermission: auth.roleGrantPermission,
    roleRevokePermission: auth.roleRevokePermission,

    lock: locks.lock,
    unlock: locks.unlock,

    campaign: elections.campaign,
    proclaim: elections.proclaim,
    leader: elections.leader,
    resign: elections.resign,
  };
}
