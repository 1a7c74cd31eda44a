// A request that gave nothing, as the history has it.
import { ClientError } from '@corral/etcd-client';
import { CodedError, errorMessage } from '@corral/kit';
import type { Performed } from './store-api.js';

/** `isNotTaken`: the request changes nothing, or the cluster refused it. Anything else may have happened. */
export function failureOf(error: unknown, isUntaken: boolean): Performed {
  const asked = error instanceof CodedError ? error.details['endpoint'] : undefined;
  const endpoint = typeof asked === 'string' ? asked : undefined;
  const isUnsent = error instanceof ClientError && error.code === 'E_NO_ENDPOINT';
  const kind = isUntaken || isUnsent ? 'not-taken' : 'unknown';
  return { outcome: { kind }, endpoint, failure: errorMessage(error) };
}
