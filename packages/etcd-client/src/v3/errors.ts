// Refusals of the v3 API. Requests that found no endpoint, or whose outcome is unknown, fail with the
// ClientError of both APIs.
import { failures } from '@corral/etcd3';
import { CodedError } from '@corral/kit';
import { ClientError } from '../errors.js';

/** The cluster refused a call, with a code of gRPC and its own words. Nothing was changed. */
export class Etcd3ApiError extends CodedError<'E_ETCD3_API'> {
  /** For instance 11 (out of range): the revision has been compacted. */
  readonly status: number;

  constructor(status: number, message: string, endpoint: string) {
    super('E_ETCD3_API', message, { details: { endpoint } });
    this.status = status;
  }
}

/** True for a refusal with the text of `failure`. */
export function isEtcd3Failure(
  error: unknown,
  failure: { readonly message: string },
): error is Etcd3ApiError {
  return error instanceof Etcd3ApiError && error.message === failure.message;
}

/** The words for a token in whose place a new log-in gives a good one. */
export const tokenRefusals: readonly string[] = [
  failures.invalidAuthToken.message,
  failures.emptyUserName.message,
  failures.oldAuthRevision.message,
];

/** The server gave no result, in these words; the write may still happen. */
export function unknownOutcome(endpoint: string, status: number, message: string): ClientError {
  return new ClientError(
    'E_UNKNOWN_OUTCOME',
    `${endpoint} returned no result: ${message}. The write may still be applied; check ` +
      'before you retry',
    { details: { endpoint, status, message } },
  );
}
