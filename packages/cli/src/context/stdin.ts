// Reads stdin in a way that Ctrl-C can end.
import { PassThrough, addAbortSignal } from 'node:stream';
import type { Readable } from 'node:stream';

/**
 * Passes `consume` a copy of stdin that fails when `signal` aborts. The copy is needed because an
 * error on stdin itself would crash the process. Closes stdin afterward, so that a pipe that stays
 * open does not keep the process alive.
 */
export async function consumeStdin<T>(
  stdin: Readable,
  signal: AbortSignal,
  consume: (input: Readable) => Promise<T>,
): Promise<T> {
  const input = addAbortSignal(signal, stdin.pipe(new PassThrough()));
  // Ignore the error event, which would be unhandled if the signal aborts before `consume` starts reading.
  // A later read still reports the error.
  input.on('error', () => undefined);
  try {
    return await consume(input);
  } finally {
    stdin.destroy();
  }
}
