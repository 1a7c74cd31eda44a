// Re-records the responses in a sequence file.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseSequences, renderSequences } from './sequence.js';
import type { Sequence, Step } from './sequence.js';

/**
 * Whether to re-record the expected responses (UPDATE_GOLDENS=1). Steps marked with `~` are
 * recorded from Corral, and all others from etcd if it is installed.
 */
export const isRecording = process.env['UPDATE_GOLDENS'] === '1';

/** Replaces the responses of the selected steps with those in `actual`. The other steps stay unchanged. */
export function record(
  path: string,
  actual: readonly Sequence[],
  isSelected: (step: Step) => boolean,
): void {
  if (!isRecording) return;
  const updated = parseSequences(readFileSync(path, 'utf8')).map(({ name, steps }) => {
    const played = actual.find((sequence) => sequence.name === name);
    return {
      name,
      steps: steps.map((step, i) => (isSelected(step) ? (played?.steps[i] ?? step) : step)),
    };
  });
  writeFileSync(path, renderSequences(updated));
}
