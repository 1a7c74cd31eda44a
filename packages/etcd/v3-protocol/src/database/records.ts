// Encodes and decodes the records in the buckets of etcd's database: key revisions, leases,
// members, auth data and the applied index.
import type { AuthData, KeyValue } from '@corral/mvcc';
import type { MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { decodeRole, decodeUser, encodeRole, encodeUser } from '../messages/internal.js';
import { keyValue } from '../messages/key-value.js';
import { id, int } from '../wire/field.js';
import type { KeyValuePair } from './layout.js';
import { DatabaseError } from './layout.js';

/**
 * A key's state at one revision. There are two special cases:
 * - For a deletion, `kv` has only the key and the mod revision.
 * - For the marker that `snapshot restore --bump-revision` writes, `kv` has an empty key and only a
 *   mod revision.
 */
export type StoredRevision = {
  /** The zero-based position of the change within its revision. */
  readonly sub: number;
  readonly deleted: boolean;
  readonly kv: KeyValue;
};

const leaseRecord = new MessageType('Lease', {
  id: id(1, 'ID'),
  ttl: int(2, 'TTL'),
  remainingTtl: int(3, 'RemainingTTL'),
});
/** A stored lease. TTLs are in seconds, and a `remainingTtl` of 0 means that the full `ttl` remains. */
export type StoredLease = MessageOf<typeof leaseRecord>;

export type DatabaseProgress = {
  /** Revisions below this one have been compacted. 0 if there has been no compaction. */
  readonly compactRevision: number;
  /** The index of the last log entry that the data reflects. */
  readonly appliedIndex: number;
  /** The term of the entry at `appliedIndex`. */
  readonly appliedTerm: number;
};

const tombstone = 't'.charCodeAt(0);

export function encodeRevision({ sub, deleted, kv }: StoredRevision): KeyValuePair {
  const key = Buffer.allocUnsafe(deleted ? 18 : 17);
  writeRevision(key, kv.modRevision, sub);
  if (deleted) key[17] = tombstone;
  if (kv.key === '' && !deleted) return { key, value: Buffer.alloc(0) };
  return { key, value: keyValue.encode(deleted ? { key: kv.key } : kv) };
}

export function decodeRevision({ key, value }: KeyValuePair): StoredRevision {
  if (key.length < 17) throw new DatabaseError('E_DATABASE_DAMAGED', 'A revision has no number.');
  const deleted = key[17] === tombstone;
  const kv = keyValue.decode(value);
  const sub = Number(key.readBigUInt64BE(9));
  // The values of deletions and revision-bump markers have no mod revision, so take it from the
  // record's key.
  const lacksRevision = deleted || value.length === 0;
  return { sub, deleted, kv: lacksRevision ? { ...kv, modRevision: readUint64(key) } : kv };
}

export function encodeLease(lease: StoredLease): KeyValuePair {
  return { key: encodeUint64(lease.id), value: leaseRecord.encode(lease) };
}

export function decodeLease({ value }: KeyValuePair): StoredLease {
  return leaseRecord.decode(value);
}

/** A voting member. */
export type StoredMember = {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
};

export function encodeMembers(members: readonly StoredMember[]): readonly KeyValuePair[] {
  return sortByKey(
    members.map((member) => ({
      key: Buffer.from(member.id.toString(16)),
      value: Buffer.from(formatMemberJson(member)),
    })),
  );
}

/**
 * Formats a member as JSON, as etcd does in its database and its log. The ID is formatted by hand,
 * because it may be too large for a JavaScript number.
 */
export function formatMemberJson({ id, name, peerUrls }: StoredMember): string {
  const attributes = JSON.stringify({ peerURLs: peerUrls, name });
  return `{"id":${id},${attributes.slice(1)}`;
}

export function encodeProgress(
  progress: DatabaseProgress,
  members: readonly StoredMember[] = [],
): readonly KeyValuePair[] {
  const voters = members.map(({ id }) => String(id)).join(',');
  const confState = `{"voters":[${voters}],"auto_leave":false}`;
  const pairs = [
    ...(members.length === 0
      ? []
      : [{ key: Buffer.from('confState'), value: Buffer.from(confState) }]),
    { key: Buffer.from('consistent_index'), value: encodeUint64(progress.appliedIndex) },
    { key: Buffer.from('term'), value: encodeUint64(progress.appliedTerm) },
  ];
  if (progress.compactRevision <= 0) return pairs;
  const value = Buffer.alloc(17);
  writeRevision(value, progress.compactRevision, 0);
  const names = ['finishedCompactRev', 'scheduledCompactRev'];
  const compacted = names.map((name) => ({ key: Buffer.from(name), value }));
  return sortByKey([...pairs, ...compacted]);
}

export function decodeProgress(pairs: Iterable<KeyValuePair>): DatabaseProgress {
  const values = new Map(Array.from(pairs, ({ key, value }) => [key.toString(), value]));
  const readNumber = (name: string): number => {
    const value = values.get(name);
    return value === undefined || value.length < 8 ? 0 : readUint64(value);
  };
  return {
    // Include a compaction that was scheduled but not finished, because etcd would resume it.
    compactRevision: Math.max(readNumber('scheduledCompactRev'), readNumber('finishedCompactRev')),
    appliedIndex: readNumber('consistent_index'),
    appliedTerm: readNumber('term'),
  };
}

/** The content of the three auth buckets. */
type AuthPairs = {
  readonly [bucket in 'auth' | 'authRoles' | 'authUsers']: readonly KeyValuePair[];
};

export function encodeAuthBuckets({ enabled, revision, users, roles }: AuthData): AuthPairs {
  return {
    auth: [
      { key: Buffer.from('authEnabled'), value: Buffer.from([enabled ? 1 : 0]) },
      { key: Buffer.from('authRevision'), value: encodeUint64(revision) },
    ],
    authRoles: sortByKey(
      roles.map((role) => ({ key: Buffer.from(role.name), value: encodeRole(role) })),
    ),
    authUsers: sortByKey(
      users.map((user) => ({ key: Buffer.from(user.name), value: encodeUser(user) })),
    ),
  };
}

export function decodeAuthBuckets({ auth, authRoles, authUsers }: AuthPairs): AuthData {
  const values = new Map(auth.map(({ key, value }) => [key.toString(), value]));
  const revision = values.get('authRevision');
  return {
    enabled: values.get('authEnabled')?.[0] === 1,
    revision: revision === undefined || revision.length < 8 ? 1 : readUint64(revision),
    users: authUsers.map(({ value }) => decodeUser(value)),
    roles: authRoles.map(({ value }) => decodeRole(value)),
  };
}

function sortByKey(pairs: readonly KeyValuePair[]): readonly KeyValuePair[] {
  return [...pairs].sort((a, b) => a.key.compare(b.key));
}

function writeRevision(target: Buffer, main: number, sub: number): void {
  target.writeBigUInt64BE(BigInt(main), 0);
  target.write('_', 8);
  target.writeBigUInt64BE(BigInt(sub), 9);
}

function readUint64(key: Buffer): number {
  return Number(key.readBigUInt64BE(0));
}

function encodeUint64(value: number | bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)));
  return bytes;
}
