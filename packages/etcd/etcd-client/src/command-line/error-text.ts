// Formats a failed call for the command line.
import { errorMessage } from '@corral/kit';
import type { FailedAttempt } from '../sender.js';
import { ClientError } from '../errors.js';

/** Returns a one-line error message, which is the server's own message if there is one. */
export function errorText(error: unknown): string {
  if (!(error instanceof ClientError)) return errorMessage(error);
  const { message } = error.details;
  if (typeof message === 'string') return message;
  if (error.code !== 'E_NO_ENDPOINT' || !('attempts' in error.details)) return error.message;
  const [firstCause] = failedAttempts(error).flatMap(({ cause }) =>
    typeof cause === 'string' ? [cause] : [],
  );
  return firstCause === undefined ? 'context deadline exceeded' : extractMessage(firstCause);
}

/**
 * Returns one line per endpoint with the reason why it did not accept the request. Returns no lines
 * if they would all repeat `errorText`. The original etcdctl does not print these reasons.
 */
export function formatEndpointErrors(error: unknown): readonly string[] {
  const reasons = failedAttempts(error).map(({ endpoint, cause }) => {
    return { endpoint, reason: extractMessage(errorMessage(cause)) };
  });
  const summary = errorText(error);
  if (reasons.every(({ reason }) => reason === summary)) return [];
  return reasons.map(({ endpoint, reason }) => `${endpoint}: ${reason}`);
}

function failedAttempts(error: unknown): readonly FailedAttempt[] {
  if (!(error instanceof ClientError)) return [];
  return (error.details['attempts'] ?? []) as readonly FailedAttempt[];
}

/**
 * Extracts the `message` field from text that contains a JSON error of the v3 gateway. Other text
 * is returned unchanged.
 */
function extractMessage(text: string): string {
  return /"message":"((?:[^"\\]|\\.)*)"/.exec(text)?.[1] ?? text;
}
