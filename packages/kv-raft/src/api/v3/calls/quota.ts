// Enforces the storage quota before a request is proposed, so that a rejected write is never
// stored. The NOSPACE alarm stays active until it is disarmed.
import { rpcs } from '@corral/v3-protocol';
import type { PutRequest, RequestOp, TxnRequest } from '@corral/mvcc';
import { alarmAction, alarmKind } from '../machine/alarms.js';
import { commandType } from '../machine/commands.js';
import { etcdError } from './errors.js';
import type { V3Member } from './v3-member.js';

/** etcd's estimates for the overhead of a key and the size of a lease. */
const keyOverheadBytes = 256;
export const leaseBytes = 64;

/** Throws if the CORRUPT alarm is active. The members' data has then diverged, so no changes are allowed. */
export function requireNoCorruption({ machine: { alarms } }: V3Member): void {
  if (alarms.all.length > 0 && alarms.has(alarmKind.corrupt)) throw etcdError('corruptCluster');
}

/**
 * Throws if the store has no room for `bytes` more bytes, and in that case also raises the NOSPACE
 * alarm. A request that needs 0 bytes is exempt from the quota.
 */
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

/** Estimates the space that a transaction needs, which is that of its larger branch. */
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
