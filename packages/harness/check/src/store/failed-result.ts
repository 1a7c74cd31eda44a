// Converts a failed request into its outcome in the history.
import { ClientError } from '@corral/etcd-client';
import { CodedError, errorMessage } from '@corral/kit';
import type { OperationResult } from './store-api.js';

/**
 * Classifies a failed request as `not-taken` (it certainly had no effect) or `unknown`. Set
 * `isNotTaken` for a read, or for a request that the cluster rejected.
 */
export function toFailedResult(error: unknown, isNotTaken: boolean): OperationResult {
  const errorEndpoint = error instanceof CodedError ? error.details['endpoint'] : undefined;
  const endpoint = typeof errorEndpoint === 'string' ? errorEndpoint : undefined;
  const isUnsent = error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
  const kind = isNotTaken || isUnsent ? 'not-taken' : 'unknown';
  return { outcome: { kind }, endpoint, failure: errorMessage(error) };
}
