// A scripted test for the searches that use batches.
import type { ScriptedRun } from './scripted-run.js';

/** Runs a test whose operator updates an order once. `onError` handles an error, and by default retries. */
export function runOrderTest(run: ScriptedRun, onError?: () => void, name = run.testId): void {
  const update = (): boolean => run.write('operator', 'update', `Order ${name}`, { state: 'done' });
  run.watch();
  run.write('test', 'create', `Order ${name}`);
  if (!update()) (onError ?? update)();
  run.read();
  run.cleanUp(`Order ${name}`);
}
