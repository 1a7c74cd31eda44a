// Validates a command, regardless of its sender, before it enters the log. A logged command that
// cannot be applied would crash the member on every start.
import {
  WireError,
  compactionRequest,
  deleteRangeRequest,
  internalAuthenticateRequest,
  leaseGrantRequest,
  leaseRevokeRequest,
  putRequest,
  rpcs,
  txnRequest,
} from '@corral/v3-protocol';
import { checkDeleteRange, checkLeaseGrant, checkPut, checkTxn } from '@corral/mvcc';
import type { V3Command } from '../../../disk/request-codec.js';
import { decodeAuthChange } from './auth-changes.js';
import { commandType, unwrapSender } from './commands.js';

export function isValidCommand(command: V3Command): boolean {
  try {
    const { type, bytes } = unwrapSender(command);
    return checks.get(type)?.(bytes) ?? decodeAuthChange(type, bytes) !== undefined;
  } catch (error) {
    if (error instanceof WireError) return false;
    throw error;
  }
}

const isInt64List = (bytes: Uint8Array): boolean => bytes.length % 8 === 0;

/**
 * The validator for each command type. Request limits are not checked here, because the member that
 * received the request has already enforced them.
 */
const checks: ReadonlyMap<number, (bytes: Uint8Array) => boolean> = new Map([
  [commandType.put, (bytes) => checkPut(putRequest.decode(bytes)) === undefined],
  [
    commandType.deleteRange,
    (bytes) => checkDeleteRange(deleteRangeRequest.decode(bytes)) === undefined,
  ],
  [commandType.txn, (bytes) => checkTxn(txnRequest.decode(bytes), Infinity) === undefined],
  [commandType.compact, (bytes) => Boolean(compactionRequest.decode(bytes))],
  [
    commandType.leaseGrant,
    (bytes) => checkLeaseGrant(leaseGrantRequest.decode(bytes)) === undefined,
  ],
  [commandType.leaseRevoke, (bytes) => Boolean(leaseRevokeRequest.decode(bytes))],
  [commandType.leaseRenew, isInt64List],
  [commandType.leaseExpire, isInt64List],
  [commandType.alarm, (bytes) => Boolean(rpcs.alarm.request.decode(bytes))],
  [commandType.authenticate, (bytes) => Boolean(internalAuthenticateRequest.decode(bytes))],
] as const satisfies readonly [number, (bytes: Uint8Array) => boolean][]);
