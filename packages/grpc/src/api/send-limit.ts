// The size limit on messages that etcd's server sends, including those to its own JSON gateway.
import { GrpcError, grpcStatus } from './status.js';

const sentBytesMax = 2 ** 31 - 1;

/** Returns the error that a client gets if a message of this length is too large to send. */
export function checkSendLength(length: number): GrpcError | undefined {
  if (length <= sentBytesMax) return undefined;
  const sizes = `(${length} vs. ${sentBytesMax})`;
  const message = `grpc: trying to send message larger than max ${sizes}`;
  return new GrpcError(grpcStatus.resourceExhausted, message);
}
