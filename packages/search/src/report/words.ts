// Faults, and what became of requests, in words for people.
import type { ProtocolName, Seen } from '@corral/witness';
import { etcdDialect } from '../etcd/dialect.js';
import { kubernetesDialect } from '../kubernetes/dialect.js';
import type { Attempt } from '../runs/attempt.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';
import type { Outcome } from '../runs/examine.js';

const dialects: Readonly<Record<ProtocolName, Dialect>> = {
  etcd: etcdDialect,
  kubernetes: kubernetesDialect,
};

export const ofTestSaid = 'not tried, since your test seems to send them itself';

export function dialectOf({ protocol }: Attempt): Dialect {
  return dialects[protocol];
}

export function wordsOf({ failure: { kind }, shown }: Outcome): FailureWords {
  const hit = shown.seen.find(({ failure }) => failure !== undefined);
  const words = dialectOf(shown).wordsOf(kind, hit);
  if (words === undefined) throw new Error(`${kind} is no fault of ${shown.protocol}`);
  return words;
}

export function ratesOf({ failed, tries, plainFailed, plainTries }: Outcome): string {
  return `failed ${failed} of ${tries} times with it, ${plainFailed} of ${plainTries} without`;
}

export function saidOf({ answer, failure }: Seen, dialect: Dialect): string {
  const said = [answer, failure && dialect.wordsOf(failure)?.short];
  return said.filter((one) => one !== undefined).join(', ') || 'no response';
}
