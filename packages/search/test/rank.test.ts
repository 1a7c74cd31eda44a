// Which failed runs are findings, which are to review, and which were passed up.
import { describe, expect, it } from 'vitest';
import { rankerOf } from '../src/findings/rank.js';
import { etcdProtocol } from '../src/index.js';
import type { TestFailure } from '../src/runners/runner.js';
import type { TestRun } from '../src/runs/test-run.js';
import type { Outcome } from '../src/classifier/outcome.js';
import { brokenBy, runOf } from './support/runs.js';

const protocol = etcdProtocol({ canLoseLeader: true });
const reset = { kind: 'error', message: '14 UNAVAILABLE: read ECONNRESET' } as const;
const wrong = { kind: 'assertion', message: 'expected 2, got 1' } as const;
const timeout = { kind: 'timeout', message: 'Timeout of 2000ms exceeded' } as const;
const ownWrite = 'Txn a -> condition held !answer-lost\nTxn a -> condition did not hold';
const retried = 'Put a !refused\nPut a -> taken';

/** So many faults at writes of an application were survived, of ten. */
function others(survived: number, request = 'Put'): readonly Outcome[] {
  return Array.from({ length: 10 }, (_, i) => ({
    ...brokenBy(runOf(`${request} other/${i} !answer-lost\n${request} other/${i}`)),
    verdict: i < survived ? 'survived' : 'unclear',
  }));
}

function evidenceOf(
  requests: string,
  failure: TestFailure | undefined,
  beside: readonly Outcome[],
  given: Partial<TestRun> = {},
): string {
  const result = { status: 'failed' as const, ...(failure && { failure }) };
  const outcome = brokenBy(runOf(requests, { result, ...given }));
  const { rank, evidence } = rankerOf(protocol, [outcome, ...beside])(outcome);
  return `${rank} ${evidence}`;
}

const said = (...lines: string[]) => ({ output: lines.map((text) => ({ at: 0, text })) });

describe('a command that no runner reports on', () => {
  const logged = { result: undefined, ...said('warn: injected by corral', 'expected 1, got 2') };

  it.each<[string, string, Partial<TestRun>]>([
    ['passed-up injected-error', 'Put a !refused', {}],
    ['to-review unexplained', 'Put a !refused', { isHung: true }],
    ['to-review unexplained', 'Put a !answer-lost\nGet a\nPut a -> taken', {}],
  ])('is %s after %j with %j', (expected, requests, given) => {
    expect(evidenceOf(requests, undefined, [], { ...logged, ...given })).toBe(expected);
  });
});

describe('in a library that passes errors up', () => {
  it.each<[string, string, TestFailure | undefined, Partial<TestRun>?]>([
    ['passed-up injected-error', 'Put a !answer-lost', reset],
    ['to-review unexplained', 'Put a !refused', { kind: 'error', message: 'TypeError: a is null' }],
    [
      'to-review unexplained',
      'Put a !refused',
      { ...wrong, file: 'a_test.go' },
      said('warn: server stopped'),
    ],
    ['finding own-write', ownWrite, { ...wrong, message: 'the lock is unavailable: held by B' }],
    ['passed-up injected-error', 'Put a !refused', wrong, said('warn: injected by corral')],
    [
      'passed-up injected-error',
      'Put a !lease-expired',
      { ...wrong, message: 'requested lease not found' },
    ],
    ['to-review unexplained', ownWrite, reset],
    [
      'passed-up injected-error',
      'Put a !refused',
      undefined,
      { isHung: true, ...said('Exception in thread: connection reset') },
    ],
    ['finding own-write', ownWrite, wrong, said('warn: retrying after ECONNRESET')],
    ['finding own-write', ownWrite, timeout],
    ['finding lost-lease', 'Put a -> refused: requested lease not found !lease-expired', wrong],
    ['finding hung', 'Put a !refused', undefined, { isHung: true }],
    [
      'finding crashed',
      'Put a !refused',
      { kind: 'crash', message: 'panic: nil' },
      said('panic: nil', '\t/shop/store.go:3'),
    ],
    ['finding wrong-result', 'Put a !overtaken\nPut a', wrong],
    ['to-review unexplained', 'Put a !refused', wrong],
    [
      'to-review unexplained',
      'Put a !refused',
      { kind: 'crash', message: 'panic: nil' },
      said('panic: nil', '\t/shop/store_test.go:3'),
    ],
    ['to-review unexplained', 'Txn a -> condition did not hold !lease-expired', wrong],
    ['to-review unexplained', ownWrite.replaceAll('Txn a', 'Txn a/{lease}'), wrong],
    ['to-review timed-out', retried, timeout],
  ])('%s: %j, %j', (expected, requests, failure, given) => {
    expect(evidenceOf(requests, failure, others(5), given)).toBe(expected);
  });

  it('a write after the loss of a lease is a finding', () => {
    const run = runOf('Get a !lease-expired\nPut b');
    const seen = run.seen.map((one, i) => ({ ...one, isAfterLeaseLoss: i === 1 }));

    expect(evidenceOf('', wrong, others(0), { seen })).toBe('finding lost-lease');
  });

  it('a write that is refused in the baseline too proves nothing', () => {
    const requests = 'Put a -> refused: requested lease not found\nGet b !lease-expired';

    expect(evidenceOf(requests, wrong, others(0), { baseline: runOf(requests) })).toBe(
      'to-review unexplained',
    );
  });

  it('an error that the baseline prints too is not the injected one', () => {
    const line = said('ok 3 - reports that etcd is unavailable');

    expect(
      evidenceOf('Put a !refused', wrong, others(0), { ...line, baseline: runOf('', line) }),
    ).toBe('to-review unexplained');
  });

  it('reads that the client retries by itself promise nothing for writes', () => {
    expect(evidenceOf('Put a !refused', reset, others(10, 'Get'))).toBe('passed-up injected-error');
  });
});

describe('in an application that survives most faults', () => {
  it.each<[string, string, TestFailure]>([
    ['finding gave-up', 'Put a !refused', reset],
    ['finding gave-up', 'Put a !leader-killed', reset],
    ['finding wrong-result', 'Event a !watch-ended', wrong],
    ['finding wrong-result', 'Put a !refused', wrong],
    ['finding wrong-result', 'Txn a if unchanged !answer-lost\nGet a\nTxn a if unchanged', wrong],
    ['to-review unexplained', 'Put a !answer-lost\nPut a', wrong],
    ['passed-up injected-error', 'Put a !unavailable\nPut a !unavailable', reset],
    ['passed-up injected-error', 'Put a !refused', { ...reset, phase: 'set-up' }],
    ['to-review timed-out', retried, timeout],
  ])('%s: %j, %j', (expected, requests, failure) => {
    expect(evidenceOf(requests, failure, others(9), { lengthMs: 5_000 })).toBe(expected);
  });

  it.each([
    ['Event a !watch-ended', 500],
    ['Put a !unavailable', 2_500],
    ['Get a !lease-expired', 500],
  ])('a test that does not wait for it to recover from %j is to review', (requests, lengthMs) => {
    expect(evidenceOf(requests, wrong, others(9), { lengthMs })).toBe('to-review unexplained');
  });

  it('which only watches, the faults that show the same bug do not count against it', () => {
    const result = { status: 'failed', failure: wrong } as const;
    const same = ['b', 'c', 'd'].map((key) =>
      brokenBy(runOf(`Event ${key} !watch-ended`, { result })),
    );

    expect(
      evidenceOf('Event a !watch-ended', wrong, [...same, ...others(3, 'Get').slice(0, 3)], {
        lengthMs: 5_000,
      }),
    ).toBe('finding wrong-result');
  });

  it('errors that are ignored promise nothing', () => {
    const ignored = others(10).map((one) => ({
      ...one,
      shown: brokenBy(runOf('Put x !refused')).shown,
    }));

    expect(evidenceOf('Put a !refused', reset, ignored)).toBe('passed-up injected-error');
  });

  it('giving up at several kinds of write is its design', () => {
    const also = brokenBy(
      runOf('Delete b !refused', { result: { status: 'failed', failure: reset } }),
    );

    expect(evidenceOf('Put a !refused', reset, [...others(10), also])).toBe(
      'passed-up injected-error',
    );
  });

  it('one survived fault promises nothing', () => {
    expect(evidenceOf('Put a !refused', reset, others(1).slice(0, 1))).toBe(
      'passed-up injected-error',
    );
  });
});
