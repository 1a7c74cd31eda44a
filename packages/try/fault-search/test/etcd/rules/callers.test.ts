// Tests how the code that sent a request decides whether the etcd rules blame the application.
import { expect, it } from 'vitest';
import { classifyRun, killed, wrongValue } from './scenario.js';
import type { Case } from './scenario.js';

const watched = 'Watch a\nPut a\nWatch a: put a';
const leased = 'LeaseGrant\nPut a (lease 1)';
const fromTest = (id: string) => ({ [id]: { isTest: true } });

it.each<Case>([
  ['test-request', "the test's request fails with --strict", { isStrict: true }],
  ['to-review swallowed-error', "the user has selected the test's request", { isSelected: true }],
  [
    'expected slow-recovery',
    "the test's request starts an outage",
    { trace: 'Put a !unavailable\n@2100 Put a' },
  ],
  [
    'expected slow-recovery',
    "an event of the test's watch starts an outage",
    { baseline: watched, trace: `${watched} !unavailable`, callers: fromTest('Watch a#1') },
  ],
  ['finding wrong-result', "the test's request is only overtaken", { trace: 'Put a !overtaken' }],
  [
    'finding swallowed-error',
    'the test has only granted the lease of the failed write',
    { baseline: leased, trace: `${leased} !answer-lost`, callers: fromTest('LeaseGrant#1') },
  ],
  [
    'finding hung',
    "the test's request only starts an expiry",
    { trace: 'Put a !lease-expired\nPut b (lease 1)\nPut b (lease 1)', overrides: killed },
  ],
  [
    'to-review lost-lease',
    "etcd rejects the test's write after an expiry",
    { baseline: leased, trace: `${leased} !lease-expired` },
  ],
])('returns "%s" when %s', (verdict, _, changes) => {
  const scenario = {
    baseline: 'Put a',
    trace: 'Put a !refused',
    failure: wrongValue,
    callers: fromTest('Put a#1'),
  };

  expect(classifyRun({ ...scenario, ...changes }).verdict).toBe(verdict);
});
