// The commands of the v3 API in the log. Those of clients are their requests in protobuf, as they came; the
// member's own have lists of 64-bit numbers. Where there are users, a command has before it who sent it.
import { WireError, requestHeader } from '@corral/etcd3';
import { nobody } from '@corral/mvcc';
import type { Asker } from '@corral/mvcc';
import type { V3Command } from '../../../disk/request-codec.js';

/** The kinds of commands: these numbers stay for good. */
export const commandType = {
  put: 1,
  deleteRange: 2,
  txn: 3,
  compact: 4,
  leaseGrant: 5,
  leaseRevoke: 6,
  /** A list of leases that clients keep alive. */
  leaseRenew: 7,
  /** The term in which the leader found them over, the last place in the log that it had seen, and leases. */
  leaseExpire: 8,
  alarm: 9,
  /** The sender of another command, and that command. */
  asked: 10,
  /** A log-in whose password was right. */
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

/** The command as `requester` sends it: the length of a RequestHeader, that header, the type, the command. */
export function asked({ name, revision }: Asker, { type, bytes }: V3Command): V3Command {
  const header = requestHeader.encode({ username: name, authRevision: revision });
  const numbers = Buffer.alloc(4);
  numbers.writeUInt32BE(header.length);
  const all = Buffer.concat([numbers, header, Buffer.from([type]), bytes]);
  return { type: commandType.asked, bytes: all };
}

type AskedCommand = V3Command & {
  readonly asker: Asker;
  /** It does not say who sends it: a member itself does, or a client of one that knows no users. */
  readonly isPlain: boolean;
};

export function readAsked(command: V3Command): AskedCommand {
  const { bytes } = command;
  if (command.type !== commandType.asked) {
    // No spread: with more properties behind one, V8 makes new hidden classes each time, which only a full
    // collection frees.
    return { asker: nobody, isPlain: true, type: command.type, bytes };
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const end = bytes.length < 4 ? Infinity : 4 + view.getUint32(0);
  const type = bytes[end];
  if (type === undefined || type === commandType.asked) throw new WireError('no command');
  const { username, authRevision } = requestHeader.decode(bytes.subarray(4, end));
  return {
    asker: { name: username, revision: authRevision },
    isPlain: false,
    type,
    bytes: bytes.subarray(end + 1),
  };
}

export function encodeNumbers(numbers: readonly bigint[]): Buffer {
  const bytes = Buffer.allocUnsafe(8 * numbers.length);
  numbers.forEach((number, i) => bytes.writeBigInt64BE(BigInt.asIntN(64, number), 8 * i));
  return bytes;
}

export function decodeNumbers(bytes: Uint8Array): bigint[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return Array.from({ length: bytes.length / 8 }, (_, i) => view.getBigInt64(8 * i));
}
