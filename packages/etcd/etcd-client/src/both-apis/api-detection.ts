// Detects whether the cluster that a command targets also serves the other API.
import { parseJson } from '../responses.js';
import { FailoverSender } from '../sender.js';
import type { FailedAttempt, EtcdClientOptions } from '../sender.js';
import { ClientError } from '../errors.js';
import { Etcd3ApiError } from '../v3/errors.js';

const grpcUnimplemented = 12;

/**
 * Whether the server reports version 3 or later. Check this before making a v3 call. A client with
 * a certificate makes v3 calls over gRPC, and cannot tell a server without gRPC from one that is
 * down.
 */
export async function isServerV3OrLater(
  options: EtcdClientOptions,
  signal: AbortSignal,
): Promise<boolean> {
  const sender = new FailoverSender({ ...options, rounds: 1 });
  try {
    const request = { method: 'GET', path: '/version', signal } as const;
    const { body } = await sender.send(request, { idempotent: true });
    const version = parseJson(body)?.['etcdserver'];
    return typeof version === 'string' && Number.parseInt(version, 10) >= 3;
  } finally {
    sender.close();
  }
}

/** Whether a call failed because the server does not serve the API, or has disabled the v3 API's JSON gateway. */
export function isApiMissingError(error: unknown): boolean {
  if (error instanceof Etcd3ApiError) return error.status === grpcUnimplemented;
  if (!(error instanceof ClientError)) return false;
  const attempts = (error.details['attempts'] ?? []) as readonly FailedAttempt[];
  return attempts.some(({ lacksApi }) => lacksApi === true);
}

export function httpStatusOf(error: unknown): unknown {
  return error instanceof ClientError ? error.details['status'] : undefined;
}
