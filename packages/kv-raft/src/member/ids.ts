// Member and cluster ids as etcd reckons them: the first eight bytes of a SHA-1, printed as hex
// without leading zeros. (etcd 2.3, etcdserver/member.go and cluster.go)
import { createHash } from 'node:crypto';
import { CodedError } from '@corral/kit';
import type { NodeId } from '@corral/raft';

/** Ends the start: exit 1, with etcd's own words in the message. */
export class LostDataError extends CodedError<'E_BOOTSTRAPPED_BEFORE'> {}

/** The id of a member of a new cluster; the token is the cluster's token or its discovery URL. */
export function memberId(peerUrls: readonly string[], token: string): NodeId {
  return firstBytes([...peerUrls].sort().join('') + token);
}

/** The id of a member that is added to a running cluster at `wallTime` (epoch milliseconds). */
export function runtimeMemberId(peerUrls: readonly string[], wallTime: number): NodeId {
  return firstBytes([...peerUrls].sort().join('') + String(Math.floor(wallTime / 1000)));
}

/** The id of the cluster that these members begin. */
export function clusterId(memberIds: readonly NodeId[]): string {
  const sorted = memberIds.map((id) => BigInt(`0x${id}`)).sort((a, b) => (a < b ? -1 : 1));
  const bytes = Buffer.alloc(8 * sorted.length);
  for (const [i, id] of sorted.entries()) bytes.writeBigUInt64BE(id, 8 * i);
  return firstBytes(bytes);
}

/**
 * The id of a cluster that begins with data. Members that were given different ones never agree on a state, so
 * they must not meet; nor must members of the cluster from which the data are.
 */
export function clusterIdWithData(id: string, data: Iterable<Uint8Array>): string {
  const hash = createHash('sha1').update(id);
  for (const chunk of data) hash.update(chunk);
  return idIn(hash.digest());
}

function firstBytes(data: string | Buffer): string {
  return idIn(createHash('sha1').update(data).digest());
}

function idIn(digest: Buffer): string {
  return digest.readBigUInt64BE(0).toString(16);
}

/** Order of hex ids by their numeric value. */
export function compareIds(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : a > b ? 1 : 0);
}

/** For a member that others know, and whose own log is empty. */
export function bootstrappedBefore(memberId: NodeId): LostDataError {
  return new LostDataError(
    'E_BOOTSTRAPPED_BEFORE',
    `member ${memberId} has already been bootstrapped, and its data is gone, so it must ` +
      `rejoin as a new member: run etcdctl member remove ${memberId} and etcdctl member ` +
      'add, then start it with an empty data directory and --initial-cluster-state existing',
  );
}
