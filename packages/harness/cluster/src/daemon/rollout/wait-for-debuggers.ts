// Holds a rollout while a program is paused in a debugger. Restarting that program would end the
// user's session, and a health check would mistake the pause for a failure of the new code.
import type { RolloutEnvironment } from './environment.js';

const intervalMs = 50;

/** Waits until no program is paused in a debugger, or the rollout is aborted. Returns whether it had to wait. */
export async function waitForDebuggers({
  debuggers,
  emit,
  clock,
  signal,
}: Pick<RolloutEnvironment, 'debuggers' | 'emit' | 'clock' | 'signal'>): Promise<boolean> {
  const [node] = debuggers.listPaused();
  if (node === undefined) return false;
  const text = `${node} is paused in a debugger: waiting until you resume it or disconnect`;
  emit({ kind: 'warning', text });
  while (debuggers.listPaused().length > 0 && !signal.aborted) await clock.sleep(intervalMs);
  return true;
}
