// The encoding of v3 commands in the log. A client's command is its protobuf request, unchanged.
// The member's internal commands are lists of 64-bit integers. With auth enabled, a command is
// prefixed with its sender.
import { WireError, requestHeader } from '@corral/v3-protocol';
import { anonymous } from '@corral/mvcc';
import type { Requester } from '@corral/mvcc';
import type { V3Command } from '../../../disk/request-codec.js';

/** These numbers are stored in the log and must never change. */
export const commandType = {
  put: 1,
  deleteRange: 2,
  txn: 3,
  compact: 4,
  leaseGrant: 5,
  leaseRevoke: 6,
  /** Payload: the IDs of the renewed leases. */
  leaseRenew: 7,
  /**
   * Payload: the leader's term when it found the expired leases, then its last applied log index,
   * then the lease IDs.
   */
  leaseExpire: 8,
  alarm: 9,
  /** Wraps another command together with its sender. */
  withSender: 10,
  /** A login whose password was verified. */
  authenticate: 11,
  authEnable: 12,
  authDisable: 13,
  userAdd: 14,
  userDelete: 15,
  userChangePassword: 16,
  userGrantRole: 17,
  userRevokeRole: 18,
  roleAdd: 19,
  roleDelete: 20,
  roleGrantPermission: 21,
  roleRevokePermission: 22,
} as const;

/**
 * Wraps a command with its sender. Layout: the length of a RequestHeader, the header, the command's
 * type, and its bytes.
 */
export function wrapWithSender(
  { name, revision }: Requester,
  { type, bytes }: V3Command,
): V3Command {
  const header = requestHeader.encode({ username: name, authRevision: revision });
  const lengthPrefix = Buffer.alloc(4);
  lengthPrefix.writeUInt32BE(header.length);
  const wrapped = Buffer.concat([lengthPrefix, header, Buffer.from([type]), bytes]);
  return { type: commandType.withSender, bytes: wrapped };
}

type UnwrappedCommand = V3Command & {
  readonly requester: Requester;
  /**
   * True if the command has no sender. It was either proposed by a member itself, or received while
   * auth was disabled.
   */
  readonly isAnonymous: boolean;
};

export function unwrapSender(command: V3Command): UnwrappedCommand {
  const { bytes } = command;
  if (command.type !== commandType.withSender) {
    // Avoid object spread here. If properties follow a spread, V8 creates new hidden classes on
    // each call, and only a full GC frees them.
    return { requester: anonymous, isAnonymous: true, type: command.type, bytes };
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const headerEnd = bytes.length < 4 ? Infinity : 4 + view.getUint32(0);
  const type = bytes[headerEnd];
  if (type === undefined || type === commandType.withSender) throw new WireError('no command');
  const { username, authRevision } = requestHeader.decode(bytes.subarray(4, headerEnd));
  return {
    requester: { name: username, revision: authRevision },
    isAnonymous: false,
    type,
    bytes: bytes.subarray(headerEnd + 1),
  };
}

export function encodeInt64List(numbers: readonly bigint[]): Buffer {
  const bytes = Buffer.allocUnsafe(8 * numbers.length);
  numbers.forEach((number, i) => bytes.writeBigInt64BE(BigInt.asIntN(64, number), 8 * i));
  return bytes;
}

export function decodeInt64List(bytes: Uint8Array): bigint[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return Array.from({ length: bytes.length / 8 }, (_, i) => view.getBigInt64(8 * i));
}
