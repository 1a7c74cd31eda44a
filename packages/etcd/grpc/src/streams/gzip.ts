// Decompresses request messages. Responses are sent uncompressed, which every client accepts.
import { gunzipSync } from 'node:zlib';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { GrpcError, grpcStatus } from '../api/status.js';

/**
 * Decompresses a message. Throws a `GrpcError` if it is not valid gzip, or if the result would
 * exceed `bytesMax` bytes.
 */
export function gunzip(message: Buffer, bytesMax: number): Buffer {
  // The last four bytes declare the uncompressed length. If that exceeds the limit, reject the
  // message without decompressing it.
  const length = message.length < 4 ? 0 : message.readUInt32LE(message.length - 4);
  if (length > bytesMax) throw tooLargeError(length, bytesMax);
  try {
    return gunzipSync(message, { maxOutputLength: Math.max(bytesMax, 1) });
  } catch (error) {
    if (systemErrorCode(error) === 'ERR_BUFFER_TOO_LARGE')
      throw tooLargeError(bytesMax + 1, bytesMax);
    const reason = errorMessage(error);
    throw new GrpcError(
      grpcStatus.internal,
      `grpc: failed to decompress the received message: ${reason}`,
    );
  }
}

function tooLargeError(length: number, bytesMax: number): GrpcError {
  const limit = `larger than max (${length} vs. ${bytesMax})`;
  return new GrpcError(
    grpcStatus.resourceExhausted,
    `grpc: received message after decompression ${limit}`,
  );
}
