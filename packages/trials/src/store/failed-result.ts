// Converts a failed request into its outcome in the history.
import { ClientError } from '@corral/etcd-client';
import { CodedError, errorMessage } from '@corral/kit';
import type { OperationResult } from './store-api.js';

/**
 * `isNotTaken` means that the request changes nothing, or that the cluster rejected it. Any other
 * request that was sent may have taken effect.
 */
export function toFailedResult(error: unknown, isNotTaken: boolean): OperationResult {
  const errorEndpoint = error instanceof CodedError ? error.details['endpoint'] : undefined;
  const endpoint = typeof errorEndpoint === 'string' ? errorEndpoint : undefined;
  const isUnsent = error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
  const kind = isNotTaken || isUnsent ? 'not-taken' : 'unknown';
  return { outcome: { kind }, endpoint, failure: errorMessage(error) };
}
