// Collects and reports the errors of injecting and healing faults, so that one failure hides no other.
import { ClusterError, attachSuggestions, errorMessage } from '@corral/kit';

export async function listErrors(tasks: readonly Promise<unknown>[]): Promise<readonly unknown[]> {
  const results = await Promise.allSettled(tasks);
  return results.flatMap((result): unknown[] =>
    result.status === 'rejected' ? [result.reason] : [],
  );
}

/** Unlike `Promise.all`, waits for the other tasks when one fails, and reports every error. */
export async function waitForAll(tasks: readonly Promise<unknown>[]): Promise<void> {
  throwAll(await listErrors(tasks));
}

/** Throws the first error, if there is one, and adds the messages of the others to it. */
export function throwAll(errors: readonly unknown[]): void {
  if (errors.length > 0) throw appendMessages(errors[0], errors.slice(1).map(errorMessage));
}

export function withRollbackErrors(error: unknown, rollbackErrors: readonly unknown[]): unknown {
  return appendMessages(
    error,
    rollbackErrors.map(
      (cause) => `the rollback failed too, so part of the fault may remain: ${errorMessage(cause)}`,
    ),
  );
}

/**
 * Returns an error with `messages` appended to the message of `error`, and with the same code, details and
 * remedies.
 */
function appendMessages(error: unknown, messages: readonly string[]): unknown {
  const lines = new Set([errorMessage(error), ...messages]);
  if (lines.size === 1) return error;
  const message = [...lines].join('\n');
  if (!(error instanceof ClusterError))
    return new ClusterError('E_FAILED', message, { cause: error });
  const { code, details } = error;
  return new ClusterError(code, message, {
    cause: error,
    details,
    remedies: attachSuggestions(error),
  });
}
