// Enforces the storage quota before a request is proposed, so that a rejected write is never
// stored. The NOSPACE alarm stays active until it is disarmed.
import { rpcs } from '@corral/etcd3';
import type { PutRequest, RequestOp, TxnRequest } from '@corral/mvcc';
import { alarmAction, alarmKind } from '../machine/alarms.js';
import { commandType } from '../machine/commands.js';
import { etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';

/** etcd's estimates for the overhead of a key and the size of a lease. */
const keyOverheadBytes = 256;
export const leaseBytes = 64;

/** Rejects all changes while the CORRUPT alarm, which means that the members' data differs, is active. */
export function requireNoCorruption({ machine: { alarms } }: V3Member): void {
  if (alarms.all.length > 0 && alarms.has(alarmKind.corrupt)) throw etcdError('corruptCluster');
}

/** `bytes` is the space that the request needs. With 0, the quota is not checked. */
export function requireSpace(member: V3Member, bytes: number): void {
  const { alarms } = member.machine;
  requireNoCorruption(member);
  if (bytes === 0) return;
  if (alarms.all.length > 0 && alarms.has(alarmKind.noSpace)) throw etcdError('noSpace');
  if (member.databaseBytes + bytes < member.limits.storeBytes) return;
  const alarm = { memberId: member.id, alarm: alarmKind.noSpace, action: alarmAction.activate };
  // If the proposal fails, the next request over the quota raises the alarm again.
  member.propose(commandType.alarm, rpcs.alarm.request.encode(alarm)).catch(() => undefined);
  throw etcdError('noSpace');
}

export function estimatePutBytes({ key, value }: PutRequest): number {
  return keyOverheadBytes + key.length + value.length;
}

/** The size of the larger branch. */
export function estimateTxnBytes({ success, failure }: TxnRequest): number {
  return Math.max(estimateBranchBytes(success), estimateBranchBytes(failure));
}

function estimateBranchBytes(operations: readonly RequestOp[]): number {
  let bytes = 0;
  for (const { requestPut, requestTxn } of operations) {
    if (requestPut !== undefined) bytes += estimatePutBytes(requestPut);
    else if (requestTxn !== undefined) bytes += estimateTxnBytes(requestTxn);
  }
  return bytes;
}
