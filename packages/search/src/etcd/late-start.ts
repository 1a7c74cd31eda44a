// Tells what a program did while its store was not there yet. Refused connections leave no trace at the witness: the time of
// the program's end, and of its first request, tell what became of them.
import { outageMs } from '@corral/witness';
import type { Attempt } from '../runs/attempt.js';
import type { Moment } from '../runs/dialect.js';

export function momentsOf({ lengthMs, isHung }: Attempt): readonly [Moment, Moment] {
  const refused = { at: 0, text: 'the store refuses connections' };
  if (lengthMs >= outageMs) return [refused, { at: outageMs, text: 'the store takes connections' }];
  const how = isHung ? 'was stopped' : 'had ended';
  return [refused, { at: lengthMs, text: `your program ${how}, before the store was there` }];
}

export function explainLateStart({ lengthMs, seen: [first] }: Attempt): readonly string[] {
  if (first !== undefined) {
    const after = seconds(first.at);
    return [
      `The program asked the store for the first time after ${after}, and failed all the same.`,
    ];
  }
  return [
    lengthMs < outageMs
      ? `The program gave up after ${seconds(lengthMs)}.`
      : `The store was there after ${seconds(outageMs)}, but the program sent it no request.`,
    'After a failure, clients of some languages rest for long: a new one connects at once.',
  ];
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
