// Tests that each etcd rule skips its check if evidence is missing that could change its result, and only then.
import { singleKeyRange } from '@corral/fault-proxy';
import { notObserved, observed } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { TestRun } from '../../../src/runs/test-run.js';
import { classifyRun, wrongValue } from './scenario.js';
import type { Scenario } from './scenario.js';

const unread: Partial<TestRun> = { finalState: notObserved('no response') };

const acquire = 'Txn: if locks/a does not exist: put locks/a';
const leak = {
  baseline: `${acquire}\nPut jobs/a\nDelete locks/a`,
  trace: `${acquire}\nPut jobs/a !refused`,
};
const acquireLeased = `LeaseGrant\n${acquire} (lease 1)`;
const lostLock = {
  baseline: `${acquireLeased}\nDelete locks/a`,
  trace: `${acquireLeased} !answer-lost\n@7000 LeaseKeepAlive 1`,
  callers: { 'LeaseGrant#1': { frames: [{ file: 'lock.go', line: 1 }] } },
};
const counter = {
  baseline: 'Put stock/a = 1',
  trace: 'Put stock/a = 1 !answer-lost\nPut stock/a = 2',
};
const queue = { baseline: 'Put queue/#1', trace: 'Put queue/#1 !answer-lost\nPut queue/#2' };
const register = 'LeaseGrant\nPut services/a (lease 1)\nLeaseKeepAlive 1';
const registerTwo = `${register}\nLeaseGrant\nPut services/b (lease 2)\nLeaseKeepAlive 2`;
const registration = {
  baseline: `${register}\n@500 LeaseKeepAlive 1\n@9000 LeaseKeepAlive 1\n@10000 cleanup`,
  trace: `${register} !renewal-lost\n@2000 expire\n@10000 cleanup`,
};
const watch = 'Watch all below config/';
const outage = `${watch}\nGet jobs/a !unavailable\n@2100 Get jobs/a\ndirect: Put config/a`;
const watching = `${watch}\nGet jobs/a\ndirect: Put config/a\n${watch}: put config/a\n@9000 cancel\n@10000 cleanup`;
const deadWatch = { baseline: watching, trace: `${outage}\n@10000 cleanup` };
const reopenedWatch = { baseline: watching, trace: `${outage}\n${watch}\n@10000 cleanup` };

function withGap(key: string): Partial<TestRun> {
  const keys = [{ key: 'locks/a', digest: '', revision: 2 }];
  const gaps = [{ range: singleKeyRange(key), reason: 'a write got no response' }];
  return { finalState: observed({ keys, gaps }) };
}

describe('a passed run whose final state is unknown', () => {
  it.each<[string, string, Scenario]>([
    ['leaked-lock', 'a lock that is not released', leak],
    ['leaked-lock', 'a lock whose response was lost', lostLock],
    ['applied-twice', 'a retry with another value', counter],
    ['applied-twice', 'a retry with another key', queue],
    ['lost-registration', 'a lease that is no longer renewed', registration],
    ['dead-watch', 'a watch that is not reopened', deadWatch],
    [
      'dead-watch',
      'a dead watch beside an idle one',
      { baseline: `Watch idle\n${watching}`, trace: `Watch idle\n${deadWatch.trace}` },
    ],
    [
      'lost-registration',
      'the second of two leases is no longer renewed',
      {
        baseline: `${registerTwo}\nLeaseKeepAlive 1`,
        trace: `${registerTwo} !renewal-lost\nLeaseKeepAlive 1\nexpire\n@10000 cleanup`,
      },
    ],
    ['missed-events', 'a watch that is reopened at a later revision', reopenedWatch],
  ])('skips %s after %s', (rule, _, scenario) => {
    expect(classifyRun(scenario)).toMatchObject({
      verdict: expect.stringMatching(` ${rule}$`) as unknown,
      skippedChecks: undefined,
    });
    expect(classifyRun({ ...scenario, overrides: unread })).toMatchObject({
      verdict: `undecided ${rule}`,
      skippedChecks: [`${rule}: no response`],
    });
  });

  it.each<[string, Scenario]>([
    ['releases its lock', { ...leak, trace: `${leak.trace}\nDelete locks/a` }],
    [
      'stops renewing the lease of its lock',
      { ...lostLock, trace: `${acquireLeased} !answer-lost\n@20000 exit` },
    ],
    ['retries with the same value', { ...counter, trace: counter.trace.replace('2', '1') }],
    [
      'keeps renewing its lease',
      { ...registration, trace: `${register} !renewal-lost\nLeaseKeepAlive 1` },
    ],
    [
      'removes its registration',
      { ...registration, trace: `${register} !renewal-lost\nLeaseRevoke 1` },
    ],
    [
      'registers again',
      { ...registration, trace: `${register} !renewal-lost\nLeaseGrant\nPut services/a (lease 2)` },
    ],
    [
      'resumes its watch by revision',
      { ...reopenedWatch, trace: `${outage}\n${watch} (from 2)\n@10000 cleanup` },
    ],
    [
      'reads the watched keys again',
      { ...reopenedWatch, trace: `${outage}\n${watch}\nGet all below config/\n@10000 cleanup` },
    ],
    [
      'receives as many events as usual',
      { ...deadWatch, baseline: watching.replace(`${watch}: put config/a`, '') },
    ],
    [
      'also closes its watch early without the fault',
      { ...deadWatch, baseline: watching.replace('@9000 ', '') },
    ],
  ])('survives if the application %s', (_, scenario) => {
    expect(classifyRun({ ...scenario, overrides: unread })).toMatchObject({
      verdict: 'survived',
      skippedChecks: undefined,
    });
  });
});

it('skips a check only if the unknown part of the final state has the key that it needs', () => {
  expect(classifyRun({ ...leak, overrides: withGap('jobs/a') }).verdict).toBe(
    'to-review leaked-lock',
  );
  expect(classifyRun({ ...leak, overrides: withGap('locks/a') }).skippedChecks).toEqual([
    'leaked-lock: a write got no response',
  ]);
});

it('takes a run without any report of the final state as unknown', () => {
  expect(classifyRun({ ...leak, overrides: { finalState: undefined } }).skippedChecks).toEqual([
    'leaked-lock: the test environment did not report the contents of etcd',
  ]);
});

it('lets the later rules classify a failed run, and keeps the skipped check', () => {
  expect(classifyRun({ ...counter, failure: wrongValue, overrides: unread })).toMatchObject({
    verdict: 'finding wrong-result',
    skippedChecks: ['applied-twice: no response'],
  });
});

describe('a lock that is kept after a lost response, in a passed run', () => {
  const unknownOwner = { ...lostLock, callers: {} };

  it('skips leaked-lock if the code that requested the lease is unknown', () => {
    expect(classifyRun(unknownOwner)).toMatchObject({
      verdict: 'undecided leaked-lock',
      skippedChecks: ['leaked-lock: it is unknown which code requested the lease of a lock'],
    });
  });

  it('holds a test that ends early, to see whether the lease is still renewed', () => {
    const trace = `${acquireLeased} !answer-lost`;
    const short = { ...unknownOwner, baseline: `${lostLock.baseline}\ncleanup`, trace };
    const classifyHeld = (ending: string) =>
      classifyRun({ ...short, longerRun: { trace: `${trace}\n${ending}` } });

    expect(classifyRun(short).next).toMatchObject({ purpose: 'repetition', hold: {} });
    expect(classifyHeld('@20000 cleanup').verdict).toBe('survived');
    expect(classifyHeld('@7000 LeaseKeepAlive 1')).toMatchObject({
      verdict: 'undecided leaked-lock',
      next: undefined,
    });
  });

  it.each<[string, Partial<Scenario>]>([
    ['the test requested the lease', { callers: { 'LeaseGrant#1': { isTest: true } } }],
    ['the lease is no longer renewed', { trace: `${acquireLeased} !answer-lost\n@20000 exit` }],
  ])('is no leak if %s', (_, changes) => {
    expect(classifyRun({ ...unknownOwner, ...changes }).verdict).toBe('survived');
  });
});

describe('the applied-twice rule', () => {
  it.each([counter, queue])(
    'is skipped if the state after the baseline runs is unknown (%#)',
    (scenario) => {
      const baseline = { trace: scenario.baseline, overrides: unread };

      expect(classifyRun({ ...scenario, baseline }).skippedChecks).toEqual([
        'applied-twice: the contents of etcd after the runs without a fault are unknown',
      ]);
    },
  );

  it.each([
    ['_coreos.com', true],
    ['coreos.com', true],
    ['_etcd', true],
    ['_etcd2', false],
    ['a/v2/keys/_etcd', false],
  ])('is skipped below the v2 directory %s if it outlasts runs (%s)', (directory, isKept) => {
    const move = (trace: string): string => trace.replaceAll('queue', `/v2/keys/${directory}`);
    const scenario = { baseline: move(queue.baseline), trace: move(queue.trace) };

    expect(classifyRun(scenario)).toMatchObject({
      verdict: 'undecided applied-twice',
      skippedChecks: isKept
        ? ['applied-twice: the key is in a directory that is not cleared between runs']
        : undefined,
    });
  });

  it('is skipped if a value differs from that of the only baseline run', () => {
    expect(classifyRun({ ...counter, otherBaselines: [] }).skippedChecks).toEqual([
      'applied-twice: a single run without a fault cannot show whether a value varies between runs',
    ]);
    expect(
      classifyRun({ ...counter, baseline: 'Put stock/a = 2', otherBaselines: [] }).verdict,
    ).toBe('survived');
  });
});

describe('a stream that the proxy has not recorded', () => {
  const overrides = { unrecordedStream: 'a WebSocket' };
  const acquireOwned =
    'LeaseGrant\nTxn: if locks/{lease} does not exist: put locks/{lease}; else get locks/{lease} (lease 1)';

  it('skips the checks on watches and leases after an outage', () => {
    const trace = 'Get a !unavailable\n@2100 Get a';

    expect(classifyRun({ baseline: 'Get a', trace, overrides }).skippedChecks).toEqual([
      'lost-registration: a WebSocket',
      'dead-watch: a WebSocket',
      'missed-events: a WebSocket',
    ]);
  });

  it.each(['refused', 'overtaken'])('does not matter to the fault %s', (kind) => {
    const trace = `Put a !${kind}\nPut a`;

    expect(classifyRun({ baseline: 'Put a', trace, overrides }).verdict).toBe('survived');
  });

  it.each<[string, Scenario]>([
    ['a lost response', { ...lostLock, trace: `${acquireLeased} !answer-lost\n@20000 exit` }],
    [
      'a later error',
      {
        baseline: `${acquireOwned}\nPut jobs/a\nDelete locks/{lease}`,
        trace: `${acquireOwned}\nPut jobs/a !refused\n@20000 exit`,
      },
    ],
  ])('may have renewed the lease of a lock that is kept after %s', (_, scenario) => {
    expect(classifyRun(scenario).verdict).toBe('survived');
    expect(classifyRun({ ...scenario, overrides })).toMatchObject({
      verdict: 'undecided leaked-lock',
      skippedChecks: ['leaked-lock: a WebSocket'],
    });
  });

  it('does not hide what the recorded streams show', () => {
    expect(classifyRun({ ...deadWatch, overrides }).verdict).toBe('to-review dead-watch');
  });
});
