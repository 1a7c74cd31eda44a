// Records answers anew in a file of sequences.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseSequences, renderSequences } from './sequence.js';
import type { Sequence, Step } from './sequence.js';

/** UPDATE_GOLDENS=1 records: what is marked from ours, all else from etcd where it is installed. */
export const recording = process.env['UPDATE_GOLDENS'] === '1';

/** Takes the answers of the chosen steps from `actual`; the others stay as they are in the file. */
export function record(
  path: string,
  told: readonly Sequence[],
  chosen: (step: Step) => boolean,
): void {
  if (!recording) return;
  const kept = parseSequences(readFileSync(path, 'utf8')).map(({ name, steps }) => {
    const played = told.find((one) => one.name === name);
    return {
      name,
      steps: steps.map((step, i) => (chosen(step) ? (played?.steps[i] ?? step) : step)),
    };
  });
  writeFileSync(path, renderSequences(kept));
}
