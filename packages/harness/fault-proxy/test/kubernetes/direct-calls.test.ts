// Tests when a direct call of `Reconcile` is repeated, and which requests belong to it.
import { expect, it } from 'vitest';
import { DirectCalls } from '../../src/kubernetes/injection/direct-calls.js';
import type { AttemptOutcome } from '../../src/kubernetes/injection/direct-calls.js';
import type { KubernetesRequestRecord } from '../../src/kubernetes/requests/request-record.js';

type Attempt = readonly [AttemptOutcome, Partial<KubernetesRequestRecord>?];

const update = { verb: 'update', resource: 'orders' } as const;
const applied = { wrote: [{ from: 'a', to: 'b' }] };

/** Each attempt sends one request. The last attempt repeats for as long as the call does. */
function countAttempts(attempts: readonly Attempt[], callToSettle?: number): number {
  const requests: KubernetesRequestRecord[] = [];
  const calls = new DirectCalls({ requests, getCallToSettle: () => callToSettle });
  using call = calls.start('foreground');
  for (;;) {
    const [outcome, fields] = attempts[requests.length] ?? attempts.at(-1)!;
    requests.push({ ...calls.attribute(update), ...fields } as KubernetesRequestRecord);
    if (call.finishAttempt(outcome).retryAfterMs === undefined) return requests.length;
  }
}

it.each<[string, readonly Attempt[], number]>([
  ['does not repeat a call that fails without a fault', [['requeue', applied]], 1],
  ['repeats a call that fails with a fault', [['requeue', { failure: 'refused' }], ['requeue']], 2],
  ['does not repeat a call that ignores the error', [['done', { failure: 'refused' }]], 1],
  ['repeats a call that ignores a conflict', [['done', { failure: 'conflict' }], ['done']], 2],
])('%s', (_, attempts, expected) => {
  expect(countAttempts(attempts)).toBe(expected);
});

it.each([
  ['done', 'refused', true],
  ['requeue', 'refused', undefined],
  ['done', 'conflict', undefined],
  ['done', undefined, undefined],
] as const)('marks the error of %s after %s as swallowed: %s', (outcome, failure, expected) => {
  const requests: KubernetesRequestRecord[] = [];
  const calls = new DirectCalls({ requests, getCallToSettle: () => undefined });
  using call = calls.start('foreground');
  requests.push({ ...calls.attribute(update), failure } as KubernetesRequestRecord);

  call.finishAttempt(outcome);

  expect(requests[0]?.isErrorSwallowed).toBe(expected);
});

it('repeats the call of a paused run until it neither writes nor requeues, up to a limit', () => {
  expect(countAttempts([['done', applied], ['requeue'], ['done']], 1)).toBe(3);
  expect(countAttempts([['requeue']], 1)).toBe(8);
  expect(countAttempts([['requeue']], 2)).toBe(1);
});

it('attributes requests to the operator only during a call, and never a watch', () => {
  const calls = new DirectCalls({ requests: [], getCallToSettle: () => undefined });
  {
    using _ = calls.start('foreground');
    expect(calls.attribute(update)).toEqual({ sender: 'operator', reconcileCall: 1 });
    expect(calls.attribute({ ...update, verb: 'watch' })).toBeUndefined();
  }
  expect(calls.attribute(update)).toBeUndefined();
});

it.each(['foreground', 'background'] as const)(
  'exempts requests from faults while a %s call overlaps with a call',
  (kind) => {
    const calls = new DirectCalls({ requests: [], getCallToSettle: () => undefined });
    const other = calls.start(kind);
    using _ = calls.start('foreground');
    expect(calls.attribute(update)).toEqual({ sender: 'test' });

    other[Symbol.dispose]();
    expect(calls.attribute(update)).toEqual({ sender: 'operator', reconcileCall: 1 });
  },
);

it("leaves the requests of a lone background call alone, because it may be a manager's", () => {
  const calls = new DirectCalls({ requests: [], getCallToSettle: () => 1 });
  using call = calls.start('background');

  expect(calls.attribute(update)).toBeUndefined();
  expect(call.finishAttempt('requeue').retryAfterMs).toBeUndefined();
});

it('repeats the call of a paused run if it may have written during an overlap', () => {
  const calls = new DirectCalls({ requests: [], getCallToSettle: () => 1 });
  using call = calls.start('foreground');
  calls.attribute({ ...update, verb: 'get' });
  {
    using _ = calls.start('background');
    calls.attribute(update);
  }

  expect(call.finishAttempt('done').retryAfterMs).toBeDefined();
  expect(call.finishAttempt('done').retryAfterMs).toBeUndefined();
});
