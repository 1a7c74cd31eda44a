// Reports the progress of a check's steps.
import { systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';

export type StepOutcome = Extract<Step, { state: 'done' }>['outcome'];

type RunningStep = {
  /** Says what the step is doing or waiting for. */
  readonly update: (progress: string) => void;
  readonly finish: (text: string, outcome?: StepOutcome) => void;
};

export function startStep(
  name: string,
  { onProgress }: { readonly onProgress?: ((step: Step) => void) | undefined },
): RunningStep {
  const startedAt = systemClock.now();
  onProgress?.({ kind: 'step', name, state: 'started' });
  return {
    update: (progress) => onProgress?.({ kind: 'step', name, state: 'started', progress }),
    finish: (text, outcome) =>
      onProgress?.({
        kind: 'step',
        name,
        state: 'done',
        ms: Math.round(systemClock.now() - startedAt),
        text,
        ...(outcome && { outcome }),
      }),
  };
}
