// Reports the progress of a check's steps.
import { systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';

/** Reports the start of a step, and returns the function that reports its end. */
export function startStep(
  name: string,
  { onProgress }: { readonly onProgress?: ((step: Step) => void) | undefined },
): (text: string) => void {
  const startedAt = systemClock.now();
  onProgress?.({ kind: 'step', name, state: 'started' });
  return (text) =>
    onProgress?.({
      kind: 'step',
      name,
      state: 'done',
      ms: Math.round(systemClock.now() - startedAt),
      text,
    });
}
