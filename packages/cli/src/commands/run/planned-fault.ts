// A fault for the time in which a command runs: `kill leader @2s`, in the words of `corral fault`.
import { parseDuration, shellQuote } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { linkFaultKinds, nodeFaultKinds } from '@corral/trials/faults';
import { UsageError } from '../../render/error.js';

export type PlannedFault = {
  /** Behind `corral fault`. */
  readonly words: readonly string[];
  /** After the start of the command; undefined: chance says. */
  readonly atMs: number | undefined;
};

const known = [...nodeFaultKinds, 'partition', 'isolate', 'no-leader', ...linkFaultKinds, 'heal'];

/** Throws UsageError. */
export function readPlannedFault(text: string): PlannedFault {
  const [, order = '', , time] = /^\s*(.*?)\s*(@\s*(\S+))?\s*$/s.exec(text) ?? [];
  const words = order.split(/\s+/);
  const [kind = ''] = words;
  if (!known.includes(kind)) {
    throw new UsageError(
      `--fault '${text}': unknown fault. Use one of ${known.join(', ')}, for example 'kill leader @2s'`,
    );
  }
  const [, , extra] = words;
  if (nodeFaultKinds.some((one) => one === kind) && extra !== undefined && !extra.startsWith('-')) {
    throw new UsageError(
      `--fault '${text}': unexpected argument ${extra}; a time must start with @, such as @2s`,
    );
  }
  const atMs = time === undefined ? undefined : parseDuration(time);
  if (time === undefined || atMs !== undefined) return { words, atMs };
  throw new UsageError(
    `--fault '${text}': @${time} is not a valid time; use a duration such as @250ms or @2s`,
  );
}

/** With times by chance where none were given: a run may be quicker than the one that took `runDurationMs`. */
export function timed(
  faults: readonly PlannedFault[],
  lengthMs: number,
  prng: Prng,
): readonly Required<PlannedFault>[] {
  return faults
    .map(({ words, atMs = prng.below(Math.max(1, Math.round(lengthMs / 2))) }) => ({ words, atMs }))
    .toSorted((a, b) => a.atMs - b.atMs);
}

/** As an option that gives it again. */
export function asOption({ words, atMs }: PlannedFault): string {
  const whole = atMs === undefined || atMs % 1000 > 0 ? `${atMs}ms` : `${atMs / 1000}s`;
  const time = atMs === undefined ? [] : [`@${whole}`];
  return `--fault ${shellQuote([...words, ...time].join(' '))}`;
}
