// Failures, and what became of requests, in words for people.
import type { FailureKind, Seen } from '@corral/witness';
import { etcdDialect } from '../etcd/dialect.js';
import { kubernetesDialect } from '../kubernetes/dialect.js';
import type { Attempt } from '../runs/attempt.js';
import type { Outcome } from '../runs/examine.js';
import type { Dialect, FailureWords } from '../runs/protocol.js';

export const shortWords: Readonly<Record<FailureKind, string>> = {
  'answer-lost': 'answer lost',
  refused: 'refused',
  'lease-expired': 'lease expired',
  'watch-ended': 'watch ended',
  'renewal-lost': 'renewal lost',
  'watch-compacted': 'watch compacted',
  'leader-killed': 'leader killed',
  'no-leader': 'no leader',
  unavailable: 'unavailable',
  overtaken: 'overtaken',
  'killed-before': 'process killed before',
  'killed-after': 'process killed after',
  'late-start': 'store up late',
  throttled: 'throttled',
  conflict: 'conflict',
  'stale-cache': 'stale cache',
  'watch-expired': 'watch expired',
  restarted: 'server away',
};

export const ofTestSaid = 'not tried, since your test seems to send them itself';

export function dialectOf(run: Attempt | undefined): Dialect {
  return run?.protocol === 'kubernetes' ? kubernetesDialect : etcdDialect;
}

export function wordsOf({ failure: { kind }, shown }: Outcome): FailureWords {
  const hit = shown.seen.find(({ failure }) => failure !== undefined);
  const words = dialectOf(shown).wordsOf(kind, hit);
  if (words === undefined) throw new Error(`${kind} is no failure of this protocol`);
  return words;
}

export function ratesOf({ failed, tries, plainFailed, plainTries }: Outcome): string {
  return `failed ${failed} of ${tries} times with it, ${plainFailed} of ${plainTries} without`;
}

export function saidOf({ answer, failure }: Seen): string {
  const said = [answer, failure === undefined ? undefined : shortWords[failure]];
  return said.filter((one) => one !== undefined).join(', ') || 'no answer';
}
