// Enforces a timeout on synchronous work that never yields to the event loop.
import { Script } from 'node:vm';

const script = new Script('work()');

/**
 * Returns undefined if `work` timed out. It can be interrupted at any point, so it must not leave
 * shared state half updated.
 */
export function runWithTimeout<T extends object>(timeoutMs: number, work: () => T): T | undefined {
  let result: T | undefined;
  const runAndStore = (): void => {
    result = work();
  };
  try {
    script.runInNewContext({ work: runAndStore }, { timeout: timeoutMs });
  } catch (error) {
    // The timeout error is created in the new context, so it is not an instance of our `Error`.
    const { code } = error as { readonly code?: unknown };
    if (code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
  }
  return result;
}
