// Enforces a timeout on synchronous work that never yields to the event loop.
import { Script } from 'node:vm';

const script = new Script('work()');

/**
 * Runs the synchronous function `work` and returns its result, or undefined if it times out. A
 * timeout can interrupt `work` at any point, so it must not leave shared state half updated.
 */
export function runWithTimeout<T extends object>(timeoutMs: number, work: () => T): T | undefined {
  let result: T | undefined;
  const runAndStore = (): void => {
    result = work();
  };
  try {
    script.runInNewContext({ work: runAndStore }, { timeout: timeoutMs });
  } catch (error) {
    // The timeout error comes from the new VM context, so `instanceof Error` would be false. Check
    // its code instead.
    const { code } = error as { readonly code?: unknown };
    if (code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
  }
  return result;
}
