// The size limit on messages that etcd sends. It also applies to responses of the v3 JSON gateway.
import { GrpcError, grpcStatus } from './status.js';

const sentBytesMax = 2 ** 31 - 1;

/**
 * Returns the error to report to the client if a message of this length is too large to send, and
 * otherwise undefined.
 */
export function checkSendLength(length: number): GrpcError | undefined {
  if (length <= sentBytesMax) return undefined;
  const sizes = `(${length} vs. ${sentBytesMax})`;
  const message = `grpc: trying to send message larger than max ${sizes}`;
  return new GrpcError(grpcStatus.resourceExhausted, message);
}
