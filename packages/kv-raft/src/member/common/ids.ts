// Computes member and cluster IDs as etcd does: the first eight bytes of a SHA-1 hash, in hex
// without leading zeros. (etcd 2.3, etcdserver/member.go and cluster.go)
import { createHash } from 'node:crypto';
import { CodedError } from '@corral/kit';
import type { NodeId } from '@corral/raft';

/** Aborts startup with exit code 1. The message includes etcd's wording. */
export class LostDataError extends CodedError<'E_BOOTSTRAPPED_BEFORE'> {}

/** Computes the ID of a founding member. `token` is the cluster token or the discovery URL. */
export function memberId(peerUrls: readonly string[], token: string): NodeId {
  return hashToId([...peerUrls].sort().join('') + token);
}

/** Computes the ID of a member that is added to a running cluster at `wallTime` (epoch milliseconds). */
export function runtimeMemberId(peerUrls: readonly string[], wallTime: number): NodeId {
  return hashToId([...peerUrls].sort().join('') + String(Math.floor(wallTime / 1000)));
}

/** Computes the cluster ID from the IDs of the founding members. */
export function clusterId(memberIds: readonly NodeId[]): string {
  const sorted = memberIds.map((id) => BigInt(`0x${id}`)).sort((a, b) => (a < b ? -1 : 1));
  const bytes = Buffer.alloc(8 * sorted.length);
  for (const [i, id] of sorted.entries()) bytes.writeBigUInt64BE(id, 8 * i);
  return hashToId(bytes);
}

/**
 * Computes the ID of a cluster that starts with existing data. The data is part of the hash, so the
 * ID differs from that of the source cluster, and from that of members that start with other data.
 * Such members must not connect, because their states would never converge.
 */
export function clusterIdWithData(id: string, data: Iterable<Uint8Array>): string {
  const hash = createHash('sha1').update(id);
  for (const chunk of data) hash.update(chunk);
  return digestToId(hash.digest());
}

function hashToId(data: string | Buffer): string {
  return digestToId(createHash('sha1').update(data).digest());
}

function digestToId(digest: Buffer): string {
  return digest.readBigUInt64BE(0).toString(16);
}

/** Compares hex IDs by numeric value. */
export function compareIds(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : a > b ? 1 : 0);
}

/** The error for a member that its peers have seen before, but whose log is empty. */
export function alreadyBootstrappedError(memberId: NodeId): LostDataError {
  return new LostDataError(
    'E_BOOTSTRAPPED_BEFORE',
    `member ${memberId} has already been bootstrapped, and its data is gone, so it must ` +
      `rejoin as a new member: run etcdctl member remove ${memberId} and etcdctl member ` +
      'add, then start it with an empty data directory and --initial-cluster-state existing',
  );
}
