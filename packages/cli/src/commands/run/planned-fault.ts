// Parses and schedules the `--fault` options of `corral run`. Each has the syntax of `corral fault`
// plus a time, as in `kill leader @2s`.
import { parseDuration, shellQuote } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { isNodeKind, linkFaultKinds, nodeFaultKinds } from '@corral/check/faults';
import { UsageError } from '../../render/error.js';

export type PlannedFault = {
  /** The arguments for `corral fault`. */
  readonly args: readonly string[];
  /** The delay between the start of the command and the fault. Undefined means a random time. */
  readonly atMs: number | undefined;
};

const plannableFaults = [
  ...nodeFaultKinds,
  'partition',
  'isolate',
  'no-leader',
  ...linkFaultKinds,
  'heal',
];

/** Parses the value of one `--fault` option. Throws UsageError if it is invalid. */
export function readPlannedFault(text: string): PlannedFault {
  const [, faultText = '', , time] = /^\s*(.*?)\s*(@\s*(\S+))?\s*$/s.exec(text) ?? [];
  const args = faultText.split(/\s+/);
  const [kind = ''] = args;
  if (!plannableFaults.includes(kind)) {
    throw new UsageError(
      `--fault '${text}': unknown fault. Use one of ${plannableFaults.join(', ')}, for example 'kill leader @2s'`,
    );
  }
  const firstFlag = args.findIndex((arg) => arg.startsWith('-'));
  const extra = args.slice(2, firstFlag < 0 ? undefined : firstFlag).find((arg) => /^\d/.test(arg));
  if (isNodeKind(kind) && extra !== undefined) {
    throw new UsageError(
      `--fault '${text}': unexpected argument ${extra}; a time must start with @, such as @2s`,
    );
  }
  const atMs = time === undefined ? undefined : parseDuration(time);
  if (time === undefined || atMs !== undefined) return { args, atMs };
  throw new UsageError(
    `--fault '${text}': @${time} is not a valid time; use a duration such as @250ms or @2s`,
  );
}

/**
 * Gives every fault a time, and sorts them by it. Random times fall in the first half of
 * `runDurationMs`, because the next run may be faster than the measured one.
 */
export function scheduleFaults(
  faults: readonly PlannedFault[],
  runDurationMs: number,
  prng: Prng,
): readonly Required<PlannedFault>[] {
  return faults
    .map(({ args, atMs = prng.below(Math.max(1, Math.round(runDurationMs / 2))) }) => ({
      args,
      atMs,
    }))
    .toSorted((a, b) => a.atMs - b.atMs);
}

export function formatFaultOption({ args, atMs }: PlannedFault): string {
  const duration = atMs === undefined || atMs % 1000 > 0 ? `${atMs}ms` : `${atMs / 1000}s`;
  const time = atMs === undefined ? [] : [`@${duration}`];
  return `--fault ${shellQuote([...args, ...time].join(' '))}`;
}
