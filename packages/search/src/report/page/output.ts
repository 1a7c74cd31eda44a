// What the command printed, beside the steps at which it did.
import type { TestRun, OutputLine } from '../../runs/test-run.js';
import type { Step } from './steps.js';

/** Each line belongs to the last step before it, or to none: `undefined`. */
export type Output = ReadonlyMap<Step | undefined, readonly OutputLine[]>;

export function outputBeside({ output, from }: TestRun, steps: readonly Step[]): Output {
  const beside = new Map<Step | undefined, OutputLine[]>();
  let next = 0;
  for (const said of output) {
    while ((steps[next]?.at ?? Infinity) <= said.at - from) next += 1;
    const step = steps[next - 1];
    beside.set(step, [...(beside.get(step) ?? []), said]);
  }
  return beside;
}
