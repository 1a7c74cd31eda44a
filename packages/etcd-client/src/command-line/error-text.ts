// How a failed call is reported on the command line.
import { errorMessage } from '@corral/kit';
import type { Attempt } from '../client.js';
import { ClientError } from '../errors.js';

/** In a line: the words of the server where it has any. */
export function errorText(error: unknown): string {
  if (!(error instanceof ClientError)) return errorMessage(error);
  const { message } = error.details;
  if (typeof message === 'string') return message;
  if (error.code !== 'E_NO_ENDPOINT' || !('attempts' in error.details)) return error.message;
  const [said] = attemptsOf(error).flatMap(({ cause }) =>
    typeof cause === 'string' ? [cause] : [],
  );
  return said === undefined ? 'context deadline exceeded' : wordsOf(said);
}

/** Why each endpoint took nothing, unless `errorText` says that of all; the original keeps it to itself. */
export function reasonsOf(error: unknown): readonly string[] {
  const reasons = attemptsOf(error).map(({ endpoint, cause }) => {
    return { endpoint, why: wordsOf(errorMessage(cause)) };
  });
  const said = errorText(error);
  if (reasons.every(({ why }) => why === said)) return [];
  return reasons.map(({ endpoint, why }) => `${endpoint}: ${why}`);
}

function attemptsOf(error: unknown): readonly Attempt[] {
  if (!(error instanceof ClientError)) return [];
  return (error.details['attempts'] ?? []) as readonly Attempt[];
}

/** A status and the gateway's JSON become the message in it. */
function wordsOf(said: string): string {
  return /"message":"((?:[^"\\]|\\.)*)"/.exec(said)?.[1] ?? said;
}
