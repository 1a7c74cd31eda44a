// Creates the gRPC errors of the v3 API, with etcd's code and message for each failure.
import { failures } from '@corral/v3-protocol';
import type { FailureName } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { RequestFailure } from '../../../member/common/backend.js';

export function etcdError(failureName: FailureName): GrpcError {
  const { code, message } = failures[failureName];
  return new GrpcError(code, message);
}

export function throwIfRejected(failureName: FailureName | undefined): void {
  if (failureName !== undefined) throw etcdError(failureName);
}

/** Formats an error like grpc-go, because watch clients compare this string. */
export function formatGoError({ code, message }: GrpcError): string {
  return `rpc error: code = ${goCodeNames.get(code) ?? 'Unknown'} desc = ${message}`;
}

/** Go's names for the status codes with which a watch can be rejected. */
const goCodeNames: ReadonlyMap<number, string> = new Map([
  [grpcStatus.invalidArgument, 'InvalidArgument'],
  [grpcStatus.permissionDenied, 'PermissionDenied'],
  [grpcStatus.unauthenticated, 'Unauthenticated'],
]);

export function raftError(failure: RequestFailure, detail?: string): GrpcError {
  // Report a full disk as UNAVAILABLE, so that clients try another member, as they do when etcd exits on a full
  // disk. The error `noSpace` would make them look for an alarm and compact the store.
  if (failure === 'E_DISK_FULL')
    return new GrpcError(grpcStatus.unavailable, 'etcdserver: the disk of this member is full');
  const error = etcdError(failureNamesByRaftCode[failure]);
  return detail === undefined ? error : new GrpcError(error.code, `${error.message}: ${detail}`);
}

const failureNamesByRaftCode: Readonly<
  Record<Exclude<RequestFailure, 'E_DISK_FULL'>, FailureName>
> = {
  E_RAFT_TIMEOUT: 'timedOut',
  E_RAFT_TIMEOUT_LEADER_FAILED: 'timedOutLeaderFailed',
  E_RAFT_TIMEOUT_CONNECTION_LOST: 'timedOutConnectionLost',
  E_RAFT_NO_LEADER: 'timedOut',
  E_RAFT_NEVER_SENT: 'deadlineExceeded',
  E_RAFT_DROPPED: 'proposalDropped',
  E_RAFT_LEADER_CHANGED: 'leaderChanged',
  E_RAFT_STOPPED: 'serverStopped',
  E_RAFT_REMOVED: 'serverStopped',
  E_RAFT_CANCELLED: 'requestCanceled',
  E_RAFT_TOO_MANY_REQUESTS: 'tooManyRequests',
  E_V3_MEMBERS: 'notCapable',
};
