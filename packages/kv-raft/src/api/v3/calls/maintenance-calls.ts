// The Maintenance service. Most of its calls require root.
import type { AlarmMember } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import { storageVersion, v3ServerVersion } from '../../../config/version.js';
import { alarmAction, alarmKind } from '../machine/alarms.js';
import type { UnaryCalls } from './calls.js';
import { commandType } from '../machine/commands.js';
import { etcdError } from './errors.js';
import { parseHexId } from './v3-member.js';
import type { V3Member } from './v3-member.js';

const downgradeAction = { cancel: 2 } as const;
/** The major and minor version, as reported in a Downgrade response. */
const clusterVersion = v3ServerVersion.replace(/\.\d+$/, '');

export function maintenanceCalls(member: V3Member) {
  const { backend, authenticator, machine, limits, durations } = member;
  const { store, alarms, scheduler } = machine;
  return {
    status(_request, _bytes, caller) {
      authenticator.requireUser(caller);
      const { leaderId, term, commitIndex, appliedIndex } = backend.raft;
      return {
        header: member.header(store.revision),
        version: v3ServerVersion,
        dbSize: member.databaseBytes,
        dbSizeInUse: member.databaseBytesInUse,
        leader: leaderId === undefined ? 0n : parseHexId(leaderId),
        raftIndex: commitIndex,
        raftTerm: term,
        raftAppliedIndex: appliedIndex,
        errors: [
          ...(leaderId === undefined ? ['etcdserver: no leader'] : []),
          ...alarms.all.map(formatAlarm),
        ],
        isLearner: backend.isLearner,
        storageVersion,
        dbSizeQuota: Number.isFinite(limits.storeBytes) ? limits.storeBytes : -1,
        // A downgrade is never in progress.
        downgradeInfo: { enabled: false, targetVersion: '' },
      };
    },
    async alarm(request, bytes, caller) {
      const currentHeader = () => member.header(store.revision);
      if (request.action === alarmAction.get) {
        authenticator.requireUser(caller);
        return { header: currentHeader(), alarms: alarms.list(request.alarm) };
      }
      const changed = await member.proposeAsRoot<readonly AlarmMember[]>(
        commandType.alarm,
        bytes,
        caller,
      );
      return { header: currentHeader(), alarms: changed };
    },
    async hashKv({ revision }, _bytes, caller) {
      authenticator.requireRoot(caller);
      const startedAt = durations.now();
      const result = await scheduler.run(store.hashInParts(revision), caller);
      if (result.ok) durations.revisionHashes.add(durations.now() - startedAt);
      return member.toResponse(result);
    },
    /** Hashes the store up to the current revision. */
    async hash(_request, _bytes, caller) {
      authenticator.requireRoot(caller);
      const startedAt = durations.now();
      const result = await scheduler.run(store.hashInParts(0), caller);
      durations.hashes.add(durations.now() - startedAt);
      const { header, hash } = member.toResponse(result);
      return { header, hash };
    },
    /** No older version can read the data, so every downgrade is rejected. */
    downgrade({ action, version }, _bytes, caller) {
      authenticator.requireRoot(caller);
      // Like etcd, report success even though there is no downgrade to cancel.
      if (action === downgradeAction.cancel) {
        return { header: member.header(store.revision), version: clusterVersion };
      }
      if (action > downgradeAction.cancel) {
        throw new GrpcError(grpcStatus.unknown, 'etcdserver: unknown method');
      }
      const isVersion = /^\d+\.\d+(\.\d+)?$/.test(version);
      throw etcdError(isVersion ? 'invalidDowngradeVersion' : 'wrongDowngradeVersionFormat');
    },
    async moveLeader({ targetId }, _bytes, caller) {
      authenticator.requireRoot(caller);
      const { leaderId } = backend.raft;
      if (leaderId === undefined || parseHexId(leaderId) !== member.id)
        throw etcdError('notLeader');
      const target = backend.members().find(({ id }) => parseHexId(id) === targetId);
      if (target === undefined || target.isLearner === true) throw etcdError('badLeaderTransferee');
      const isMoved = target.id === leaderId || (await backend.moveLeader(target.id));
      if (!isMoved) throw etcdError('timedOut');
      return {};
    },
    async defragment(_request, _bytes, caller) {
      authenticator.requireRoot(caller);
      const startedAt = durations.now();
      durations.activeDefragmentations += 1;
      await machine.freed();
      machine.defragment();
      durations.activeDefragmentations -= 1;
      durations.defragmentations.add(durations.now() - startedAt);
      return {};
    },
  } satisfies UnaryCalls;
}

/** Formats an alarm exactly as etcd does, including the trailing space. */
function formatAlarm({ memberId, alarm }: AlarmMember): string {
  return `memberID:${memberId} alarm:${alarm === alarmKind.noSpace ? 'NOSPACE' : 'CORRUPT'} `;
}
