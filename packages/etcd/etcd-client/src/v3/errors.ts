// Errors of the v3 API. A request that no endpoint accepted, or whose outcome is unknown, fails
// with the `ClientError` that both APIs share.
import { failures } from '@corral/v3-protocol';
import { CodedError } from '@corral/kit';
import { ClientError } from '../errors.js';

/** The cluster rejected a call with a gRPC status code and a message. Nothing was changed. */
export class Etcd3ApiError extends CodedError<'E_ETCD3_API'> {
  /** The gRPC status code, for example 11 (OutOfRange) for a compacted revision. */
  readonly status: number;

  constructor(status: number, message: string, endpoint: string) {
    super('E_ETCD3_API', message, { details: { endpoint } });
    this.status = status;
  }
}

export function isEtcd3Failure(
  error: unknown,
  failure: { readonly message: string },
): error is Etcd3ApiError {
  return error instanceof Etcd3ApiError && error.message === failure.message;
}

/** The errors of a request whose token is missing or out of date. Logging in again fixes them. */
export const staleTokenMessages: readonly string[] = [
  failures.invalidAuthToken.message,
  failures.emptyUserName.message,
  failures.oldAuthRevision.message,
];

/**
 * Creates the error for a write that the server reported as failed but may still apply. `message`
 * is the server's error message.
 */
export function unknownOutcomeError(
  endpoint: string,
  status: number,
  message: string,
): ClientError {
  return new ClientError(
    'E_UNKNOWN_OUTCOME',
    `${endpoint} returned no result: ${message}. The write may still be applied; check ` +
      'before you retry',
    { details: { endpoint, status, message } },
  );
}
