import type { RequestCaller } from '@corral/fault-proxy';
import { describe, expect, it } from 'vitest';
import { findRelease } from '../../../src/etcd/analysis/locks.js';
import { recordRun } from '../scripted-run.js';
import type { RunScript } from '../scripted-run.js';
import { injectedError, classifyRun, wrongValue } from './scenario.js';
import type { Scenario } from './scenario.js';

const acquire = 'Txn: if locks/a does not exist: put locks/a';
const release = 'Txn: if locks/a has the same value: delete locks/a';

function createLeak(acquisition = acquire, read = 'Get jobs/a', unlock = release) {
  return {
    baseline: `${acquisition}\n${read}\n${unlock}`,
    trace: `${acquisition}\n${read} !answer-lost`,
    failure: injectedError,
    comparisonRun: { trace: `${acquisition} !refused`, failure: injectedError },
  };
}

describe('the leaked-lock rule, which detects a lock that is not released after an error', () => {
  const leak = createLeak();

  it('requests an extra run that rejects the lock request, to learn whether the test or the application took the lock', () => {
    const { baseline, trace, failure } = leak;

    expect(classifyRun({ baseline, trace, failure })).toMatchObject({
      verdict: 'to-review leaked-lock',
      next: { purpose: 'probe', fault: { name: acquire, count: 1, kind: 'refused' } },
    });
  });

  it('does not take a lock as held if its response was lost and the retry failed', () => {
    const trace = `${acquire} !answer-lost\n${acquire} !answer-lost`;

    expect(classifyRun({ ...leak, trace }).verdict).toBe('propagated injected-error');
  });

  it('reports a bug when a call returns the injected error without releasing its lock', () => {
    expect(classifyRun(leak)).toEqual({
      verdict: 'finding leaked-lock',
      proof: [`${acquire} (acquired, and never released)`],
      next: undefined,
    });
  });

  it('reports a bug when the leaked lock was acquired through the etcd v2 API', () => {
    const scenario = createLeak(
      'PUT /v2/keys/locks/a if it does not exist',
      'GET /v2/keys/jobs/a',
      'DELETE /v2/keys/locks/a if it has the same value',
    );

    expect(classifyRun(scenario).verdict).toBe('finding leaked-lock');
  });

  it('reports a bug when the leaked lock is normally released by revoking its lease', () => {
    const acquisition = 'LeaseGrant\nTxn: if busy/a does not exist: put busy/a (lease 1)';

    expect(classifyRun(createLeak(acquisition, 'Get jobs/a', 'LeaseRevoke 1')).verdict).toBe(
      'finding leaked-lock',
    );
  });

  it("still reports the bug when the test's cleanup deletes all locks", () => {
    const trace = `${leak.trace}\ncleanup\nDelete all below locks/`;

    expect(classifyRun({ ...leak, trace }).verdict).toBe('finding leaked-lock');
  });

  it('reports no bug when the lock was taken by the test itself, not by the call that failed', () => {
    const comparisonRun = { ...leak.comparisonRun, failure: { ...injectedError, line: 12 } };

    expect(classifyRun({ ...leak, comparisonRun })).toMatchObject({
      verdict: 'propagated injected-error',
      next: undefined,
    });
  });

  it.each([
    ['releases the lock after the error', `${leak.trace}\n${release}`],
    ['fails to release the lock', `${acquire}\nGet jobs/a\n${release} !refused`],
    ['never got the lock', `direct: Put locks/a\n${leak.trace}`],
  ])('reports no bug when the call %s', (_, trace) => {
    expect(classifyRun({ ...leak, trace }).verdict).toBe('propagated injected-error');
  });

  it('reports no bug when the lock is never released even without a fault', () => {
    expect(classifyRun({ ...leak, baseline: `${acquire}\nGet jobs/a` }).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('does not mistake a conditionally created data record for a lock', () => {
    const create = 'Txn: if users/ann does not exist: put users/ann';

    expect(classifyRun(createLeak(create, 'Get users/ann', 'Delete users/ann')).verdict).toBe(
      'propagated injected-error',
    );
  });

  it('does not match when the failed request was retried', () => {
    const trace = `${leak.trace}\nGet jobs/a`;

    expect(classifyRun({ ...leak, trace, failure: wrongValue }).verdict).not.toContain(
      'leaked-lock',
    );
  });

  it("reports a bug when the lock is not released until the test's cleanup", () => {
    const baseline = `${leak.baseline}\ncleanup\n${release}`;
    const trace = `${leak.trace}\nfail\ncleanup\n${release}`;

    expect(classifyRun({ ...leak, baseline, trace }).verdict).toBe('finding leaked-lock');
  });

  it('reports no bug when the lock is released just after the test has failed', () => {
    const trace = `${leak.trace}\nfail\n${release}`;

    expect(classifyRun({ ...leak, trace }).verdict).toBe('propagated injected-error');
  });

  it.each([
    [
      'the acquisition is retried',
      { comparisonRun: { trace: `${acquire} !refused\n${leak.baseline}` } },
    ],
    [
      'the failure has no line number',
      { failure: { kind: 'error', message: injectedError.message } as const },
    ],
  ])(
    'asks for a manual review when the owner of the lock is unclear because %s',
    (_, overrides) => {
      expect(classifyRun({ ...leak, ...overrides }).verdict).toBe('to-review leaked-lock');
    },
  );

  it('asks for a manual review when the test passes but the lock is still in etcd', () => {
    const { baseline, trace } = leak;

    expect(classifyRun({ baseline, trace }).verdict).toBe('to-review leaked-lock');
  });

  it.each([
    ['the lock is gone at the end', `${leak.trace}\ndirect: Delete locks/a`],
    ['every failed request was retried', `${leak.trace}\nGet jobs/a`],
    [
      'only the cleanup releases the lock',
      `${leak.trace}\ncleanup\n${release}\ndirect: Put locks/a`,
    ],
    ['the response to an acquisition without a lease was lost', `${acquire} !answer-lost`],
  ])('reports nothing when the test passes and %s', (_, trace) => {
    const baseline = `${leak.baseline}\ncleanup\n${release}`;

    expect(classifyRun({ baseline, trace }).verdict).toBe('survived');
  });

  it('needs no further run for a passed test, even if its output names a line', () => {
    const { baseline, trace } = leak;
    const output = ['In [It] at: /a_test.go:7 @ 12:00'];

    expect(classifyRun({ baseline, trace, output })).toMatchObject({
      verdict: 'to-review leaked-lock',
      next: undefined,
    });
  });

  it('reports no bug during an etcd outage, because an attempt to release the lock would be invisible', () => {
    const trace = `${acquire}\nGet jobs/a !unavailable`;

    expect(classifyRun({ ...leak, trace }).verdict).toBe('propagated injected-error');
  });
});

describe('a lock that is named after its lease, which has a TTL of 10 s', () => {
  const key = 'locks/a/{lease}';
  const acquisition = `LeaseGrant\nTxn: if ${key} does not exist: put ${key}; else get ${key} (lease 1)`;
  const leak = {
    ...createLeak(acquisition, 'Get jobs/a', `Delete ${key}`),
    failure: { ...injectedError, isHoldable: true },
  };
  const classifyHeld = (ending: string): string => {
    const longerRun = { trace: `${leak.trace}\nfail\n${ending}`, failure: injectedError };
    return classifyRun({ ...leak, longerRun }).verdict;
  };

  it('holds the test for half a TTL, or until the lease is renewed or the lock released', () => {
    const { next } = classifyRun(leak);
    const hold = next?.purpose === 'repetition' ? next.hold : undefined;
    const endsHold = (ending: string) =>
      hold?.until(recordRun({ trace: `${leak.trace}\n${ending}` }).seen);

    expect(hold?.maxMs).toBeCloseTo(7_000, -2);
    expect(hold?.until([])).toBe(false);
    expect(['', '@3000 LeaseKeepAlive 1', `Delete ${key}`].map(endsHold)).toEqual([
      false,
      true,
      true,
    ]);
  });

  it('is leaked while the lease is still renewed', () => {
    expect(classifyHeld('@3000 LeaseKeepAlive 1\ncleanup')).toBe('finding leaked-lock');
  });

  it.each([
    ['is no longer renewed', '@7000 cleanup'],
    ['gets one last renewal right after the error', '@100 LeaseKeepAlive 1\n@7000 cleanup'],
    ['is not the one that is renewed', 'LeaseGrant\n@3000 LeaseKeepAlive 2\n@7000 cleanup'],
    ['outlives a late release', `@500 Delete ${key}\n@3000 LeaseKeepAlive 1\ncleanup`],
  ])('is not leaked if the lease %s', (_, ending) => {
    expect(classifyHeld(ending)).toBe('propagated injected-error');
  });

  it('requests the run that refuses the acquisition before it holds the test', () => {
    const { baseline, trace, failure } = leak;

    expect(classifyRun({ baseline, trace, failure }).next?.purpose).toBe('probe');
  });

  it.each([
    ['@3000 LeaseKeepAlive 1', 'to-review leaked-lock'],
    ['@3000 LeaseKeepAlive 1 -> lease is gone\n@7000 exit', 'survived'],
    ['@1015 LeaseKeepAlive 1\n@6015 cleanup', 'survived'],
    ['@6014 cleanup\n@9000 exit', 'undecided leaked-lock'],
    ['exit', 'undecided leaked-lock'],
  ])('in a passed test that cannot be held and ends with %j, is %s', (ending, verdict) => {
    const scripts = { baseline: leak.baseline, trace: `${leak.trace}\n${ending}` };

    expect(classifyRun(scripts)).toMatchObject({ verdict, next: undefined });
  });

  it.each([
    ['@4500 LeaseKeepAlive 1\n@12000 cleanup', 'propagated injected-error'],
    ['@5010 LeaseKeepAlive 1\n@12000 cleanup', 'finding leaked-lock'],
  ])('after an error that is returned only at 4 s and %j, is %s', (ending, verdict) => {
    expect(classifyRun({ ...leak, trace: `${leak.trace}\n@4000 fail\n${ending}` }).verdict).toBe(
      verdict,
    );
  });

  it('is classified by the acquisition that the fault followed, not by an earlier one', () => {
    const [baseline, trace] = [leak.baseline, leak.trace].map(
      (script) => `${acquisition}\nDelete ${key}\n${script.replace('lease 1', 'lease 2')}`,
    );

    expect(
      classifyRun({ baseline: baseline!, trace: `${trace}\n@3000 LeaseKeepAlive 2` }).verdict,
    ).toBe('to-review leaked-lock');
  });

  it('is given up after 30 s without a renewal if the TTL of its lease is unknown', () => {
    const [baseline, trace] = [`direct: ${leak.baseline}`, `direct: ${leak.trace}\n@32000 exit`];

    expect(classifyRun({ baseline, trace }).verdict).toBe('survived');
  });

  it('holds a test only once', () => {
    expect(
      classifyRun({ ...leak, longerRun: { trace: leak.trace, failure: injectedError } }).next,
    ).toBeUndefined();
  });

  it('is not reported if the runner cannot hold a test', () => {
    expect(classifyRun({ ...leak, failure: injectedError })).toMatchObject({
      verdict: 'propagated injected-error',
      next: undefined,
    });
  });

  it('needs a manual review if the hold has no effect', () => {
    expect(classifyHeld('exit')).toBe('to-review leaked-lock');
  });

  it.each([
    ['the test itself holds it', { ...injectedError, line: 12 }],
    ['its owner is unclear', undefined],
  ])('is not reported if %s', (_, failure) => {
    expect(classifyRun({ ...leak, comparisonRun: { ...leak.comparisonRun, failure } })).toEqual({
      verdict: 'propagated injected-error',
      proof: [],
      next: undefined,
    });
  });

  it.each(['Unlock', 'Resign'])("is released by the %s call of etcd's own services", (call) => {
    const { seen } = recordRun({ trace: acquisition });
    const [name, text] = [`${call} ${key}`, `${call} locks/a/1`];
    const unlock = { ...seen[0]!, name, text };

    expect(findRelease([...seen, unlock], seen[1]!)).toBe(unlock);
  });
});

describe('a lock with a lease of 10 s, whose acquisition loses its response', () => {
  const key = 'locks/a/{lease}';
  const txn = `Txn: if ${key} does not exist: put ${key}; else get ${key}`;
  const lock = `LeaseGrant\n${txn} (lease 1)`;
  const trace = `${lock} !answer-lost\nfail`;
  const failure = { ...injectedError, isHoldable: true };
  const renewals = '@3000 LeaseKeepAlive 1\n@6000 LeaseKeepAlive 1';
  const hold = (ending: string): RunScript => ({ trace: `${trace}\n${ending}`, failure });
  const leak = {
    baseline: `${lock}\nDelete ${key}\ncleanup\nLeaseRevoke 1`,
    trace,
    failure,
    comparisonRun: { trace: 'LeaseGrant !refused', failure },
    longerRun: hold(`${renewals}\ncleanup`),
  };
  const sentBy = (name: string): Partial<RequestCaller> => ({
    frames: [{ file: 'lock.go', line: 7 }],
    entry: { name, thread: '1' },
  });
  const grantedBy = (caller: Partial<RequestCaller>): Pick<RunScript, 'callers'> => ({
    callers: { 'LeaseGrant#1': caller, [`${txn}#1`]: sentBy('Lock') },
  });
  const propagated = { verdict: 'propagated injected-error', proof: [], next: undefined };

  it('is leaked if the call that failed has requested the lease, which is still renewed', () => {
    expect(classifyRun(leak)).toEqual({
      verdict: 'finding leaked-lock',
      proof: [`${txn} (acquired, and never released)`],
      next: undefined,
    });
  });

  it('is left to other rules if the test fails in another way', () => {
    const scenario = {
      ...leak,
      ...grantedBy(sentBy('Lock')),
      failure: { ...wrongValue, isHoldable: true },
    };

    expect(classifyRun(scenario).verdict).not.toContain('leaked-lock');
  });

  it.each([
    ['the same lease', 'LeaseGrant\nTxn: if b does not exist: put b (lease 1)', 'to-review'],
    ['no lease', 'LeaseGrant\nTxn: if b does not exist: put b', 'finding'],
  ])(
    'directly after the acquisition of another key with %s, is still reported',
    (_, start, category) => {
      const prepend = (script: string): string => script.replace('LeaseGrant', start);
      const scripts = {
        baseline: prepend(`${lock}\nDelete ${key}`),
        trace: prepend(`${trace}\n${renewals}`),
      };

      expect(classifyRun({ ...scripts, failure, ...grantedBy(sentBy('Lock')) }).verdict).toBe(
        `${category} leaked-lock`,
      );
    },
  );

  it('is not confused with a plain put of a key that is named after its lease', () => {
    const put = `LeaseGrant\nPut ${key} (lease 1)`;
    const lost = `${put} !answer-lost\nfail\n${renewals}`;

    expect(classifyRun({ ...leak, baseline: put, trace: lost })).toEqual(propagated);
  });

  it('is leaked even if the test never releases it', () => {
    expect(classifyRun({ ...leak, baseline: lock }).verdict).toBe('finding leaked-lock');
  });

  it.each([
    ['a lock, if the test releases it', release, 'finding leaked-lock'],
    ['a record, if the test keeps it', '', 'propagated injected-error'],
  ])('takes a key that is not named after its lease for %s', (_, ending, verdict) => {
    const fixed = `LeaseGrant\n${acquire} (lease 1)`;
    const lost = `${fixed} !answer-lost\nfail`;
    const [baseline, longerRun] = [
      `${fixed}\n${ending}`,
      { trace: `${lost}\n${renewals}`, failure },
    ];

    expect(classifyRun({ ...leak, baseline, trace: lost, longerRun }).verdict).toBe(verdict);
  });

  it('requests a run that refuses the lease, unless the runner knows who requested it', () => {
    const scenario = { baseline: leak.baseline, trace, failure };

    expect(classifyRun(scenario).next).toMatchObject({ fault: { name: 'LeaseGrant' } });
    expect(classifyRun({ ...leak, ...grantedBy(sentBy('Lock')) }).verdict).toBe(
      'finding leaked-lock',
    );
    expect(classifyRun({ ...scenario, ...grantedBy(sentBy('Lock')) }).next).toMatchObject({
      purpose: 'repetition',
    });
  });

  it.each([
    ['deletes its key', `Delete ${key}`],
    ['tries to delete its key', `Delete ${key} -> refused: no leader`],
    ['revokes its lease', 'LeaseRevoke 1'],
    ['takes over its key', `${txn} (lease 1)`],
    ['reads its key', `Get ${key}`],
  ])('is not leaked if the application %s, at once or in the background', (_, request) => {
    const atOnce = `${lock} !answer-lost\n${request}\nfail`;
    const longerRun = hold(`@3000 LeaseKeepAlive 1\n@5000 ${request}\n@6000 LeaseKeepAlive 1`);

    expect(classifyRun({ ...leak, trace: atOnce })).toEqual(propagated);
    expect(classifyRun({ ...leak, longerRun })).toEqual(propagated);
  });

  it.each<[string, Partial<Scenario>]>([
    ['its lease is no longer renewed', { longerRun: hold('@12000 cleanup') }],
    ['its session ends soon', { longerRun: hold('@3000 LeaseKeepAlive 1\n@12000 cleanup') }],
    ['etcd has not applied the request', { trace: `${lock} !refused\nfail` }],
    ['another client has the key', { trace: `direct: Put ${key}\n${trace}` }],
    ['the test has requested the lease', grantedBy({ isTest: true })],
    [
      'the failure has no line',
      {
        baseline: leak.baseline,
        failure: { kind: 'error', message: failure.message },
        comparisonRun: { trace: 'Get a !refused' },
      },
    ],
    [
      'the application releases it after the failure, before the cleanup',
      { ...grantedBy(sentBy('Lock')), trace: `${trace}\nDelete ${key}` },
    ],
    [
      'the lease may belong to the test',
      { comparisonRun: { ...leak.comparisonRun, failure: { ...failure, line: 12 } } },
    ],
    [
      'the cleanup releases it, as it does without a fault',
      {
        ...grantedBy(sentBy('Lock')),
        baseline: `${lock}\ncleanup\nLeaseRevoke 1`,
        trace: `${trace}\ncleanup\nLeaseRevoke 1`,
      },
    ],
    [
      'the cleanup closes a session of unknown origin',
      { trace: `${trace}\ncleanup\nLeaseRevoke 1` },
    ],
  ])('is not reported if %s', (_, overrides) => {
    expect(classifyRun({ ...leak, ...overrides })).toEqual(propagated);
  });

  it.each<[string, Partial<Scenario>]>([
    ['another call of the application has requested the lease', grantedBy(sentBy('Connect'))],
    [
      'another thread has requested the lease',
      grantedBy({ ...sentBy('Lock'), entry: { name: 'Lock', thread: '2' } }),
    ],
    [
      'the application keeps it until the cleanup shuts it down',
      { ...grantedBy(sentBy('Lock')), trace: `${trace}\ncleanup\nLeaseRevoke 1` },
    ],
    [
      'the test passes',
      { ...grantedBy(sentBy('Lock')), trace: `${lock} !answer-lost\ncleanup`, failure: undefined },
    ],
  ])('needs a manual review if %s', (_, overrides) => {
    expect(classifyRun({ ...leak, ...overrides })).toMatchObject({
      verdict: 'to-review leaked-lock',
      next: undefined,
    });
  });

  it.each([
    ['needs a manual review', grantedBy(sentBy('Lock')), 'to-review leaked-lock'],
    ['is not reported without a known caller', {}, propagated.verdict],
  ])('%s if an earlier lock has used the lease', (_, callers, verdict) => {
    const other = 'locks/b/{lease}';
    const earlier = `Txn: if ${other} does not exist: put ${other} (lease 1)\nDelete ${other}`;
    const reuse = (script: string): string => script.replace('LeaseGrant', `$&\n${earlier}`);
    const scenario = {
      ...leak,
      ...callers,
      baseline: reuse(leak.baseline),
      trace: reuse(trace),
      longerRun: { failure, trace: reuse(leak.longerRun.trace) },
    };

    expect(classifyRun(scenario)).toMatchObject({ verdict, next: undefined });
  });
});
